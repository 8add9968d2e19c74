"""The shop as the soak runs it: its own tasks and handlers, with days shortened to seconds, and without its database and files.

The sender and the Python workers import this module. SOAK_ACCOUNTS names the file of accounts.
"""
import os
from collections.abc import Iterator, Sequence
from datetime import timedelta
from pathlib import Path
from typing import Any

from baton_client import BatonError, Call, GiveUp, Job, current_job
from shop import services, tasks

from tests.integration.soak.accounts import HEADER, Accounts

app = tasks.app
accounts = Accounts(Path(os.environ["SOAK_ACCOUNTS"]))
FOLLOW_UPS = {"send_mail": 1, "notify_customer": 2}  # What is added to the number of the task that sends them.


class Database:
    """Answers by the ids alone, so that it neither grows nor takes time."""

    def email_of(self, customer: int) -> str:
        return f"customer{customer}@example.{'invalid' if customer % 50 == 7 else 'com'}"

    def has_cart(self, customer: int) -> bool:
        return customer % 16 == 0

    def placed_orders(self) -> list[tuple[int, int]]:
        return []

    def accept_order(self, order: int) -> list[dict[str, int]]:
        return [{"product": product, "cents": 60_000 if order % 20 == 1 else 2_500} for product in range(1 + order % 7 % 3)]

    def reserve(self, order: int, product: int) -> bool:
        return order % 20 != 2

    def sales_of(self, day: str) -> str:
        return "".join(f"{product},3,7500\n" for product in range(1000))

    def mark_paid(self, order: int) -> None:
        pass

    def close_order(self, order: int, status: str) -> None:
        pass


def close_order(order: int, customer: int, status: str, close: Any = tasks.close_order) -> None:
    """A hook cannot tell the end of a workflow from a suspension, so its last step reports the end."""
    close(order, customer, status)
    accounts.end(int(current_job().headers[HEADER]))


@app.around_run
def account_for_attempt(job: Job) -> Iterator[None]:
    if HEADER not in job.headers:  # A gather or a schedule has made this task.
        yield
        return
    number = int(job.headers[HEADER])
    try:
        yield
    except GiveUp:
        accounts.end(number)
        raise
    except Exception:
        accounts.fail(number, job.failures + 1)
        raise
    if job.name != "fulfil_order":
        accounts.end(number)


@app.around_send
def account_for_follow_ups(calls: Sequence[Call[Any]]) -> Iterator[None]:
    try:
        numbers = [(int(current_job().headers[HEADER]) + FOLLOW_UPS[call.name], call) for call in calls if call.name in FOLLOW_UPS]
    except BatonError:  # This is the sender, and not a handler.
        numbers = []
    for number, call in numbers:
        call.headers[HEADER] = str(number)
    yield
    for number, call in numbers:
        accounts.confirm(number, call.options["attempts"])


@app.task(queue="logs", attempts=3, every="5s")
def print_long_log() -> None:
    """Only whole chunks are cut out of a log, and the worker sends this in three."""
    print(("x" * 99 + "\n") * 3000)


remind_in_days = tasks.remind_of_cart
tasks.remind_of_cart = tasks.remind_of_cart.options(delay="5s")
tasks.send_mail = tasks.send_mail.options(backoff="200ms..2s")
tasks.fulfil_order = tasks.fulfil_order.options(backoff="200ms..2s")
# A claim that is lost with a manager must expire before its time limit, or it would count as a failure that no worker has seen.
tasks.notify_customer = tasks.notify_customer.options(backoff="200ms..2s", timeout="1m")
tasks.SHIPPING_TIME = timedelta(seconds=10)
app.task(name="report_often", queue="nightly", attempts=3, every="2s")(tasks.report_yesterday.__wrapped__)

tasks.db = Database()
tasks.close_order = close_order
services.save = services.save_mail = lambda *_: None
