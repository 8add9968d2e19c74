"""Sending with the option tx, through a real PostgreSQL and a real relay."""
import contextlib
import os
from pathlib import Path

from tests.harness.paths import BIN
from tests.harness.rest import post
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.cases import skip
from tests.integration.packages.shops import Shop, expect_fields, for_each
from tests.integration.postgres.postgres_server import PostgresServer

NEWEST_DRIVERS = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "baton/sqlalchemy/bin/python3"


def check_transactions(shop: Shop, command: list[object]) -> None:
    """The first five ids that the command prints share an ordering key. It also sends a task with many options to another queue."""
    postgres = shop.enter_context(contextlib.closing(PostgresServer()))
    postgres.create()
    postgres.start()
    shop.spawn([BIN / "baton", "outbox", "init", "--postgres", postgres.url()]).await_exit(0)
    shop.spawn(shop.cluster.security.command_of("shop", "outbox", "run", "--postgres", postgres.url()))
    shop.worker(shop.other)
    (sender := shop.spawn(command, PGHOST=postgres.folder, PGUSER="admin", PGDATABASE="postgres")).await_exit(0)
    await_condition(lambda: not postgres.rows("TABLE baton.outbox"), PATIENCE, "the outbox is empty")
    assert postgres.rows("TABLE baton.outbox_refused") == []
    shop.check_done(ids := [line for line in sender.said().splitlines() if line.isdigit()])
    assert [note["id"] for note in shop.notes() if note["id"] in ids[:5]] == ids[:5]
    claim, = post(shop.cluster.door().http, "/claims", {"queues": [f"{shop.queue}.options"], "wait": 30})["claims"]
    expect_fields(claim, priority=9, maxAttempts=2, backoffMax=2, taskName="Grüße", headers={"text": claim["requestId"]})


@for_each()
def with_each_driver_a_commit_makes_one_task_and_a_rollback_none(shop: Shop) -> None:
    check_transactions(shop, ["/usr/bin/python3", "transactions.py"] if shop.language == "python" else ["node", "transactions.mjs"])


def transactions_work_with_sqlalchemy_2_and_the_newest_drivers() -> None:
    if not NEWEST_DRIVERS.exists():
        skip("needs SQLAlchemy 2, which the campaign takes from conda-forge")
    for_each(["python"])(lambda shop: check_transactions(shop, [NEWEST_DRIVERS, "transactions.py"]))()
