"""Sending with the option tx, through a real PostgreSQL and a real relay."""
import pytest

from tests.harness.paths import BIN, CACHE
from tests.harness.rest import post
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.packages.shops import Shop, assert_fields
from tests.integration.postgres.outbox_relay import database

NEWEST_DRIVERS = CACHE / "sqlalchemy/bin/python3"


def check_transactions(shop: Shop, command: list[object]) -> None:
    """The first five ids that the command prints share an ordering key. It also sends a task with many options to another queue."""
    postgres = shop.enter_context(database())
    shop.spawn([BIN / "baton", "outbox", "init", "--postgres", postgres.url()]).await_exit(0)
    shop.spawn(shop.cluster.security.command_of("shop", "outbox", "run", "--postgres", postgres.url()))
    shop.worker(shop.other)
    (sender := shop.spawn(command, PGHOST=postgres.folder, PGUSER="admin", PGDATABASE="postgres")).await_exit(0)
    await_condition(lambda: not postgres.rows("TABLE baton.outbox"), PATIENCE, "the outbox is empty")
    assert postgres.rows("TABLE baton.outbox_refused") == []
    shop.check_done(ids := [line for line in sender.said().splitlines() if line.isdigit()])
    assert [note["id"] for note in shop.notes() if note["id"] in ids[:5]] == ids[:5]
    claim, = post(shop.cluster.door().http, "/claims", {"queues": [f"{shop.queue}.options"], "wait": 30})["claims"]
    assert_fields(claim, priority=9, maxAttempts=2, backoffMax=2, taskName="Grüße", headers={"text": claim["requestId"]})


def test_with_each_driver_a_commit_makes_one_task_and_a_rollback_none(shop: Shop):
    check_transactions(shop, ["/usr/bin/python3", "transactions.py"] if shop.language == "python" else ["node", "transactions.mjs"])


@pytest.mark.slow
@pytest.mark.parametrize("language", ["python"])
def test_transactions_work_with_sqlalchemy_2_and_the_newest_drivers(shop: Shop):
    if not NEWEST_DRIVERS.exists():
        pytest.skip("needs SQLAlchemy 2 from conda-forge")
    check_transactions(shop, [NEWEST_DRIVERS, "transactions.py"])
