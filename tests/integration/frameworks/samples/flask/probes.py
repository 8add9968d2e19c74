"""More tasks for the application of the recipe."""
from flask import g
from shop import Customer, app, db


@app.task(queue="mail")
def leave_a_mess():
    g.user = "Mallory"
    db.session.add(Customer(name="Mallory", welcomed=True))
    db.session.flush()
    raise ValueError("before the commit")


@app.task(queue="mail")
def user():
    return {"user": g.get("user")}


@app.task(queue="mail")
def lose_the_connection():
    db.session.execute(db.text("SELECT pg_terminate_backend(pg_backend_pid())"))
