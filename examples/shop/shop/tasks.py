"""The shop's tasks. The web service imports this module to send them, and the Python worker to run them.

Any task can run more than once, so every handler is safe to repeat.
"""

import os
from datetime import UTC, datetime, timedelta
from smtplib import SMTPRecipientsRefused
from typing import Any

from baton_client import App, Call, GiveUp, current_job

from . import db, services

# While Baton refuses tasks or cannot be reached, a send holds up its web request or worker for this long.
app = App(name="shop", convert=True, send_timeout=os.environ.get("SHOP_SEND_TIMEOUT", "5s"))

SHIPPING_TIME = timedelta(days=7)


# Tasks of the Python worker

@app.task(queue="mail", attempts=8, backoff="2s..1h", timeout="30s")
def send_mail(customer: int, subject: str, text: str) -> str:
    address = db.email_of(customer)
    message_id = current_job().key("mail")  # It is the same in every attempt.
    try:
        services.deliver_mail(message_id, address, subject, text)
    except SMTPRecipientsRefused as error:  # Any other exception leads to a retry.
        raise GiveUp(f"the mail server refuses {address}") from error
    print(f"sent {subject!r} to {address}")  # This line shows in the task's log on Baton's page.
    return message_id


# Handlers start their mails as children. With on_failed="ignore", a mail that is dead does not make its parent dead.
@app.task(queue="reminders", attempts=3, delay="3d", on_failed="ignore")
def remind_of_cart(customer: int) -> bool:
    if not db.has_cart(customer):
        return False
    job = current_job()
    job.spawn(mail(customer, "Your cart is waiting", "You have left something in your cart.", key=job.key("reminder")))
    return True


@app.workflow(queue="orders", attempts=20, backoff="2s..1h", timeout="1m", on_failed="ignore")
def fulfil_order(order: int, customer: int) -> str:
    """After a wait or a crash, a workflow runs again from the top and skips the steps that it has saved. Each step has 20 attempts."""
    job = current_job()
    items = job.step("accept", lambda: db.accept_order(order))

    if not all(job.gather("reserve", [reserve_stock.call(order, item["product"]) for item in items])):
        status = "sold out"
    elif not job.step("charge", lambda step: charge(order, customer, sum(item["cents"] for item in items), step.key)):
        status = "declined"
    elif job.wait("shipped", timeout=SHIPPING_TIME):  # No worker is occupied meanwhile.
        status = "shipped"
    else:
        job.step("refund", lambda: services.refund(job.key("charge")))  # This is the key of the step "charge".
        status = "refunded"

    job.step("close", lambda: close_order(order, customer, status))
    return status


def charge(order: int, customer: int, cents: int, key: str) -> bool:
    try:
        services.charge_card(key, customer, cents)
    except services.CardDeclined:
        return False
    db.mark_paid(order)
    return True


def close_order(order: int, customer: int, status: str) -> None:
    db.close_order(order, status)
    news, key = f"Order {order}: {status}", f"closed-{order}"
    current_job().spawn(mail(customer, news, "Thank you for your visit.", key=key))
    current_job().spawn(notification(customer, news, key=key))


@app.task(queue="stock", attempts=3)
def reserve_stock(order: int, product: int) -> bool:
    return db.reserve(order, product)


@app.task(queue="upkeep", attempts=1, every="1m")
def resend_orders() -> None:
    """Starts the workflows that the web service could not send. Their keys prevent duplicates."""
    app.send_many(fulfilment(order, customer) for order, customer in db.placed_orders())


@app.workflow(queue="nightly", attempts=3, cron="30 2 * * *", zone="Europe/Berlin")
def report_yesterday() -> dict[str, Any] | None:
    job = current_job()
    day = job.step("day", lambda: f"{(job.scheduled_for or datetime.now(UTC)) - timedelta(days=1):%F}")
    sales = job.step("sales", lambda: db.sales_of(day))
    return job.gather("report", [build_report.call(f"Sales of {day}", sales)])[0] if sales else None


# Tasks of the JavaScript worker, whose handlers are in js/tasks.mjs

@app.declare(queue="search", attempts=3, delay="2s", max_delay="30s")
def index_product(product: int, name: str, description: str) -> None: ...


@app.declare(queue="push", attempts=3, backoff="1s..1m", timeout="10s")
def notify_customer(customer: int, text: str) -> None: ...


@app.declare(queue="reports", attempts=2, timeout="5m")
def build_report(title: str, csv: str) -> dict[str, Any]:
    raise NotImplementedError


# Calls whose options depend on their arguments. Send them with app.send_many() or job.spawn().

def mail(customer: int, subject: str, text: str, *, key: str) -> Call[str]:
    """Sending the same key again creates no second mail."""
    return send_mail.options(key=key).call(customer, subject, text)


def cart_reminder(customer: int) -> Call[bool]:
    """Replaces the customer's earlier reminder, so the three days count from the last change of the cart."""
    return remind_of_cart.options(latest=f"cart-{customer}", title=f"Cart of customer {customer}").call(customer)


def fulfilment(order: int, customer: int) -> Call[str]:
    """The key also lets the web service find the workflow again."""
    return fulfil_order.options(key=order_key(order), title=f"Order {order}").call(order, customer)


def order_key(order: int) -> str:
    return f"order-{order}"


def index_update(product: int, name: str, description: str) -> Call[None]:
    """Debounces: a burst of edits updates the index once, 2 seconds after the last edit or 30 seconds after the first."""
    return index_product.options(latest=f"product-{product}").call(product, name, description)


def notification(customer: int, text: str, *, key: str | None = None) -> Call[None]:
    """queues.toml limits the rate for each fairness key, and so for each customer."""
    return notify_customer.options(fair_key=f"customer-{customer}", key=key).call(customer, text)
