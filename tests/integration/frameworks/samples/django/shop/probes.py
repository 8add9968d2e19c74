"""Tasks that use the database in the two ways that Django has."""
import logging

from asgiref.sync import sync_to_async
from django.db import connection
from mysite.baton import app


def first_column(sql):
    with connection.cursor() as cursor:
        cursor.execute(sql)
        return [row[0] for row in cursor.fetchall()]


@app.task
def logs_details():
    return logging.getLogger("library").isEnabledFor(logging.INFO)


@app.task
def query(sql: str = "SELECT name FROM customer"):
    return first_column(sql)


@app.task
async def query_async(sql: str = "SELECT name FROM customer"):
    return await sync_to_async(first_column)(sql)  # Methods such as aget() do the same.
