"""The task `order` of the earlier releases as an app.workflow of the same name, as a careless deployment would have it."""
import os

from baton_client import App, current_job

app = App()
WORKER = os.environ["WORKER"]


@app.workflow(name="order", queue="python")
def order(waits_for):
    job = current_job()
    before = [job.step("mail", lambda: WORKER)]
    return {"before": before, "received": job.wait("approved"), "after": job.step("ship", lambda: WORKER)}


if __name__ == "__main__":
    print("signal", order.send(waits_for="signal").id)
