"""Sending through the outbox: calls `baton.enqueue` on the application's own connection to PostgreSQL.

Drivers are recognised by their attributes, so the package depends on none, and proxies such as `django.db.connection` work. Their
errors are passed on unchanged, because applications rely on them to retry a transaction.
"""

import inspect
import re
import uuid
from collections.abc import Sequence
from importlib import import_module
from typing import Any

from ..errors import invalid
from ..transport.waiting import BLOCKING, Waiter
from .call import Call

# One statement takes the whole list. The payload stays a string within the JSON, which keeps its bytes.
_ENQUEUE = ("SELECT count(baton.enqueue(task->>'queue', task->>'payload', options => task - 'queue' - 'payload')) "
            "FROM jsonb_array_elements(CAST(CAST(%s AS text) AS jsonb)) AS task")
_UNSTORABLE = re.compile(rb"\\u(0000|d[89a-f])")


def transaction_of(calls: Sequence[Call[Any]]) -> object:
    """Returns the option `tx`, or None."""
    tx = calls[0].options.get("tx")
    if any(call.options.get("tx") is not tx for call in calls):
        raise invalid("all calls of a list must have the same tx, or none")
    return tx


def for_outbox(call: Call[Any]) -> Call[Any]:
    """Returns the call with a queue and a key. A key that is made here need not be read from rows whose form the application chooses."""
    if call.options.get("parent") or call.options.get("with_completion"):
        raise invalid("a child cannot be sent with tx, because its parent's attempt may be over when the transaction commits")
    if _UNSTORABLE.search(call.encode().replace(b"\\\\", b"")):
        raise invalid("with tx, an option cannot contain a NUL or half of a surrogate pair, which PostgreSQL does not store")
    key = call.options.get("key") or str(uuid.uuid4())
    return call.copy({"queue": call.queue, "key": key}, queue=call.queue, requestId=key)


async def enqueue(waiter: Waiter, tx: Any, calls: Sequence[Call[Any]]) -> None:
    """Neither commits nor rolls back."""
    outcome = _execute(tx, (b"[%b]" % b",".join(call.encode() for call in calls)).decode())
    if inspect.iscoroutine(outcome):
        if waiter is BLOCKING:
            outcome.close()
            raise invalid("tx is an async connection: use send_async() or send_many_async()")
        await outcome


def _execute(tx: Any, tasks: str) -> object:
    def has(*names: str) -> bool:
        return all(hasattr(tx, name) for name in names)

    if has("scalar", "begin_nested"):  # SQLAlchemy. Outside of a transaction, version 1.4 commits only what it takes for a write.
        return tx.scalar(import_module("sqlalchemy").text(_ENQUEUE % ":tasks").execution_options(autocommit=True), {"tasks": tasks})
    if has("pgconn", "execute"):  # psycopg 3
        return tx.execute(_ENQUEUE, [tasks])
    if has("get_backend_pid") or getattr(tx, "vendor", None) == "postgresql":  # psycopg2 and Django
        with tx.cursor() as cursor:
            return cursor.execute(_ENQUEUE, [tasks])
    raise invalid("tx must be a connection to PostgreSQL from psycopg, psycopg2 or Django, or a Session or Connection from SQLAlchemy, "
                  f"but its type is {type(tx).__module__}.{type(tx).__name__}")
