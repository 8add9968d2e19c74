"""The example application runs from its one command, does what its README says, and leaves nothing behind."""
import contextlib
import email
import json
import os
import signal
import sqlite3
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from tests.harness.paths import BIN, ROOT
from tests.harness.processes import birth_of, family_of
from tests.harness.rest import ask, connect, post
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import check_log
from tests.integration.manual.blocks import agrees, blocks_in
from tests.integration.packages.user_project import run_in, user_project

SHOP = ROOT / "examples/shop"


class Shop:
    def __init__(self, process):
        self.process = process
        lines = [process.stdout.readline() for _ in range(5)]
        assert lines[-1] == "Ctrl-C stops everything.\n", "".join(lines) + process.stdout.read()
        self.url, self.page, data = (line.split()[-1] for line in lines[:3])
        self.managers = lines[3].strip().split("=")[-1]
        self.data, self.baton = Path(data), self.page.removeprefix("http://")

    def request(self, method, path, **body):
        with contextlib.closing(connect(self.url.removeprefix("http://"))) as connection:
            connection.request(method, path, json.dumps(body))
            response = connection.getresponse()
            return response.status, json.load(response)

    def put(self, path, **body):
        status, answer = self.request("PUT", path, **body)
        assert status < 300, answer

    def fill_cart(self, number, cents, quantity=2):
        """A new customer chooses a new product, of which 5 are in stock. Both have this number."""
        self.put(f"/customers/{number}", email=f"{number}@example.com")
        self.put(f"/products/{number}", name="Lamp", description="", cents=cents)
        self.put(f"/deliveries/{number}", product=number, quantity=5)
        self.put(f"/carts/{number}/{number}", quantity=quantity)

    def order(self, number, cents, quantity=2):
        self.fill_cart(number, cents, quantity)
        self.put(f"/orders/{number}", customer=number)

    def command(self, *words):
        return run_in(ROOT, BIN / "baton", *map(str, words), BATON_MANAGER=self.managers)

    def workflow(self, order):
        return self.await_task(f"queue=orders&requestId=order-{order}")["taskId"]

    def await_order(self, number, status):
        await_condition(lambda: self.request("GET", f"/orders/{number}")[1]["status"] == status, PATIENCE, f"order {number} is {status}")

    def stock(self, product):
        with contextlib.closing(sqlite3.connect(self.data / "shop.sqlite")) as database:
            return database.execute("SELECT stock FROM products WHERE id = ?", [product]).fetchone()[0]

    def subjects(self, address):
        mails = (email.message_from_string(file.read_text()) for file in self.data.glob("mail/*.eml"))
        return sorted(mail["Subject"] for mail in mails if mail["To"] == address)

    def look(self, path):
        status, text = ask(self.baton, "/api/v1" + path)
        assert status == 200, text
        return json.loads(text)

    def await_task(self, query):
        return await_condition(lambda: self.look(f"/tasks?{query}")["tasks"], PATIENCE, query)[0]

    def await_result(self, task):
        await_condition(lambda: self.look(f"/tasks/{task}")["status"] == "SUCCESS", PATIENCE, f"task {task} has succeeded")
        return json.loads(self.look(f"/tasks/{task}")["result"])


@contextlib.contextmanager
def running(*flags, program=ROOT / "scripts/shop.sh", **variables):
    """Ends the shop with Ctrl-C, which a terminal sends to the whole process group. No process may outlive it."""
    with subprocess.Popen([program, "--any-ports", *map(str, flags)], stdout=subprocess.PIPE, text=True, start_new_session=True,
                          env=os.environ | variables) as process:
        try:
            shop = Shop(process)
            yield shop
            check_log("baton dev", (shop.data / "logs/baton.log").read_text())
        finally:
            family = family_of(process.pid)
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGINT)
    assert [pid for pid in family if birth_of(pid)] == []


@pytest.fixture(scope="module")
def shop():
    with running("--rate", 0, "--failure-rate", 0) as started:
        yield started
    assert started.process.returncode == 0 and not started.data.exists()


def test_the_order_of_the_readme_is_shipped(shop):
    block, = (block for block in blocks_in((SHOP / "README.md").read_text()) if block.language == "console")
    for command, shown in list(block.commands())[1:]:
        def shows_it():
            printed = run_in(ROOT, "bash", "-c", command, SHOP=shop.url, no_proxy="*")
            assert agrees(shown, printed) or " -X " not in command, printed
            return agrees(shown, printed)
        await_condition(shows_it, PATIENCE, command)
    await_condition(lambda: shop.subjects("ada@example.com") == ["Order 4711: shipped", "Welcome"], PATIENCE, "both mails have come")
    message, = await_condition(lambda: list(shop.data.glob("push/7/*.txt")), PATIENCE, "the message has come")
    assert message.read_text() == "Order 4711: shipped\n"
    assert [file.read_text() for file in shop.data.glob("payments/*")].count("5800 cents from customer 7\n") == 1
    assert shop.stock(1) == 3


def test_repeated_requests_make_one_mail_and_one_order(shop):
    shop.order(20, cents=100)
    shop.put("/customers/20", email="20@example.com")
    shop.put("/orders/20", customer=20)
    shop.put("/orders/20/shipment")
    await_condition(lambda: len(shop.subjects("20@example.com")) >= 2, PATIENCE, "both mails have come")
    assert shop.subjects("20@example.com") == ["Order 20: shipped", "Welcome"] and shop.stock(20) == 3
    shop.await_result(shop.workflow(20))
    shop.put("/orders/20/shipment")
    shop.put("/products/20", name="Lamp", description="", cents=100)
    shop.put("/deliveries/20", product=20, quantity=5)
    assert shop.stock(20) == 3


def test_an_id_that_is_taken_is_a_conflict(shop):
    shop.order(21, cents=100)
    shop.fill_cart(22, cents=100)
    assert shop.request("PUT", "/orders/21", customer=22) == (409, {"error": "another order has the id 21"})
    assert shop.request("PUT", "/deliveries/21", product=22, quantity=5)[0] == 409 and shop.stock(22) == 5


def test_an_order_whose_send_is_refused_is_started_by_the_schedule(shop):
    assert shop.look("/schedules/shop%2Fresend_orders")["queue"] == "upkeep"
    shop.order(23, cents=100)
    shop.fill_cart(24, cents=100)
    shop.command("queue", "set", "orders", "--max-tasks", 1, "--yes")
    try:
        assert shop.request("PUT", "/orders/24", customer=24)[0] == 202
        assert shop.request("PUT", "/orders/24/shipment")[0] == 503
    finally:
        shop.command("queue", "set", "orders", "--max-tasks", 0, "--yes")
    shop.command("schedule", "run", "shop/resend_orders")
    shop.await_order(24, "paid")


def test_the_mail_of_an_order_is_a_child_whose_death_does_not_harm_the_order(shop):
    shop.order(25, cents=100)
    await_condition(lambda: shop.subjects("25@example.com"), PATIENCE, "the welcome has come")
    shop.put("/customers/25", email="nobody@example.invalid")
    shop.put("/orders/25/shipment")
    assert shop.await_result(shop.workflow(25)) == "shipped"
    mail = shop.look("/tasks/" + shop.await_task("queue=mail&requestId=closed-25")["taskId"])
    assert (mail["status"], mail["parent"]) == ("FAILED", shop.workflow(25))


def test_only_dead_orders_stay_for_ever(shop):
    settings = {queue["name"]: shop.look(f"/queues/{queue['name']}")["settings"] for queue in shop.look("/queues")["queues"]}
    assert {name for name in settings if not settings[name]["discardDeadAfter"]} - {"default", "other"} == {"orders"}


def test_reading_does_not_wait_for_a_writer(shop):
    shop.order(26, cents=100)
    shop.await_order(26, "paid")
    program = "from shop import db; print(db.sales_of(db.find('orders', 26)['day']))"
    with contextlib.closing(sqlite3.connect(shop.data / "shop.sqlite", timeout=PATIENCE)) as writer:
        writer.execute("BEGIN IMMEDIATE")
        assert "26,2,200" in run_in(SHOP, sys.executable, "-c", program, SHOP_DATA=str(shop.data)).split()


@pytest.mark.parametrize("number, cents, quantity, status", [(30, 30_000, 2, "declined"), (31, 100, 6, "sold out")])
def test_an_order_that_fails_leaves_the_stock_as_it_was(shop, number, cents, quantity, status):
    shop.order(number, cents, quantity)
    shop.await_order(number, status)
    assert shop.stock(number) == 5
    assert shop.request("PUT", f"/orders/{number}/shipment") == (409, {"error": f"the order is {status}"})


def test_a_cart_has_one_reminder_in_three_days(shop):
    shop.put("/customers/40", email="40@example.com")
    shop.put("/products/40", name="Lamp", description="", cents=100)
    for quantity in (1, 2, 3):
        shop.put("/carts/40/40", quantity=quantity)
    reminder, = (task for task in shop.look("/tasks?queue=reminders&status=SCHEDULED")["tasks"] if task["taskName"].endswith(" 40"))
    assert datetime.fromisoformat(reminder["runAt"]) > datetime.now(UTC) + timedelta(days=2)
    post(shop.baton, "/actions", {"action": "run-now", "taskIds": [reminder["taskId"]]})
    assert shop.await_result(reminder["taskId"]) is True
    await_condition(lambda: "Your cart is waiting" in shop.subjects("40@example.com"), PATIENCE, "the reminder has come")


def test_a_customer_who_gets_many_messages_does_not_hold_up_the_others(shop):
    for customer, messages in ((50, 30), (51, 1)):
        shop.put(f"/customers/{customer}", email=f"{customer}@example.com")
        assert {shop.request("POST", f"/customers/{customer}/messages", text="Sale")[0] for _ in range(messages)} == {202}
    await_condition(lambda: list(shop.data.glob("push/51/*.txt")), PATIENCE, "the other customer has the message")
    assert len(list(shop.data.glob("push/50/*.txt"))) < 30


def test_ordinary_exceptions_make_tasks_dead(shop):
    shop.put("/customers/199", email="nobody@example.invalid")
    shop.request("POST", "/customers/199/messages", text="Sale")
    assert "the mail server refuses nobody@example.invalid" in shop.await_task("queue=mail&status=FAILED")["reason"]
    assert "POST /devices/199 returned 404" in shop.await_task("queue=push&status=FAILED")["reason"]
    shop.put("/customers/198", email="other.name@example.invalid")
    await_condition(lambda: "other.name" in str(shop.look("/tasks?queue=mail&status=FAILED")), PATIENCE, "the second mail is dead")
    mails, = shop.look("/dead/groups?queue=mail")["groups"]
    assert mails["fingerprint"] == "SMTPRecipientsRefused 550 in deliver_mail" and mails["count"] >= 2
    assert [group["fingerprint"] for group in shop.look("/dead/groups?queue=push")["groups"]] == ["HttpError 404 in sendPush"]


@pytest.mark.parametrize("csv, expected", [
    ("1,1,200\n2,3,900\n" * 40_000, (200, {"title": "Sales", "cents": 44_000_000,
                                          "best": [{"product": 2, "cents": 36_000_000}, {"product": 1, "cents": 8_000_000}]})),
    ("1,1,200\ntotal", (422, {"error": 'line 2 is not "product,quantity,cents"'})),
], ids=["large", "malformed"])
def test_a_report_has_its_result_or_its_reason(shop, csv, expected):
    url = shop.request("POST", "/reports", title="Sales", csv=csv)[1]["url"]
    await_condition(lambda: shop.request("GET", url)[0] != 202, PATIENCE, "the report has ended")
    assert shop.request("GET", url) == expected


def test_the_nightly_report_has_the_sales_of_the_day_before(shop):
    schedule = shop.look("/schedules/shop%2Freport_yesterday")
    assert (schedule["cron"], schedule["zone"]) == ("30 2 * * *", "Europe/Berlin")
    shop.order(60, cents=20_000)
    shop.await_order(60, "paid")
    night = datetime.fromisoformat(shop.request("GET", "/orders/60")[1]["day"]).replace(tzinfo=UTC) + timedelta(hours=25)
    run = post(shop.baton, "/tasks", {"queue": "nightly", "taskType": "report_yesterday", "payload": {}, "taskName": f"x@{night:%FT%TZ}"})
    assert shop.await_result(run["taskId"])["best"][0] == {"product": 60, "cents": 40_000}


def test_the_web_service_refuses_bad_requests(shop):
    shop.put("/customers/70", email="70@example.com")
    other_task = post(shop.baton, "/tasks", {"queue": "other", "payload": "secret"})["taskId"]
    for status, method, path, body in [(400, "PUT", "/customers/71", {}), (400, "PUT", "/customers/71", {"email": 5}),
                                       (400, "PUT", "/carts/70/12345", {"quantity": 1}), (400, "PUT", "/orders/70", {"customer": 70}),
                                       (404, "GET", "/orders/70", {}), (404, "PUT", "/orders/70/shipment", {}),
                                       (404, "GET", f"/reports/{other_task}", {}), (404, "GET", "/", {})]:
        assert shop.request(method, path, **body)[0] == status, path


def test_an_order_that_is_never_shipped_is_refunded(tmp_path):
    program = """if True:
        from shop import db, tasks
        db.create(), db.save_customer(1, "ada@example.com"), db.save_product(1, "Lamp", 100), db.add_stock(1, 1, 5)
        db.put_in_cart(1, 1, 2), db.place_order(1, 1)
        with tasks.app.testing() as recorder:
            run, = tasks.app.send_many([tasks.fulfilment(1, 1)])
            recorder.drain(), recorder.drain()
            print(run.result(), db.find("products", 1)["stock"])"""
    printed = run_in(SHOP, sys.executable, "-c", program, PYTHONPATH=str(ROOT / "packages/python"), SHOP_DATA=str(tmp_path),
                     SHOP_FAILURE_RATE="0")
    assert printed.endswith("refunded 5\n")
    assert sorted(file.suffix for file in tmp_path.glob("payments/*")) == [".charge", ".refund"]


def test_an_order_outlasts_an_outage_of_the_payment_provider(tmp_path):
    with running("--rate", 0, "--failure-rate", 1, "--data", tmp_path) as shop:
        shop.order(1, cents=100)
        shop.await_order(1, "accepted")
        workflow = shop.workflow(1)

        def has_failed_ten_times():
            assert shop.look(f"/tasks/{workflow}")["status"] != "FAILED"
            post(shop.baton, "/actions", {"action": "run-now", "taskIds": [workflow]})
            return shop.command("task", "checkpoint", workflow).count('"is":"retry"') >= 10
        await_condition(has_failed_ten_times, PATIENCE, "the charge has failed ten times")
    with running("--rate", 0, "--failure-rate", 0, "--data", tmp_path) as shop:
        post(shop.baton, "/actions", {"action": "run-now", "taskIds": [workflow]})
        shop.await_order(1, "paid")
    assert len(list(tmp_path.glob("payments/*"))) == 1


def test_a_seed_decides_the_requests_of_the_load_generator():
    program = "import itertools, sys, load; print(*itertools.islice(load.actions(int(sys.argv[1])), 100))"
    first, again, other = (run_in(SHOP, sys.executable, "-c", program, seed) for seed in (1, 1, 2))
    assert first == again != other


def test_a_copy_runs_under_load_with_the_installed_packages(tmp_path):
    with user_project(SHOP, with_tools=False) as copy:
        with running("--rate", 100, "--failure-rate", 0.2, "--data", tmp_path, program=copy / "run.py", PYTHONPATH="",
                     PATH=f"{BIN}:{os.environ['PATH']}") as shop:
            await_condition(lambda: (tmp_path / "logs/load.log").read_text().count("\n") >= 3, 3 * PATIENCE, "600 requests are made")
            for queue in ("mail", "orders", "stock", "search", "push", "reports"):
                await_condition(lambda: shop.look(f"/queues/{queue}")["done"], PATIENCE, f"a task of {queue} is done")
    outcomes = json.loads((tmp_path / "logs/load.log").read_text().splitlines()[-1])
    assert {"200", "202"} <= set(outcomes) <= {"200", "202", "409"}, "only an order that has ended may refuse its shipment"
    assert "SMTPServerDisconnected" in (tmp_path / "logs/python-worker.log").read_text()
    assert shop.process.returncode == 0


def test_everything_stops_if_one_program_dies(tmp_path, capfd):
    with running("--rate", 0, "--data", tmp_path) as shop:
        family = family_of(shop.process.pid)
        worker, = (pid for pid in family if b"js/worker.mjs" in Path(f"/proc/{pid}/cmdline").read_bytes())
        os.kill(worker, signal.SIGKILL)
        assert shop.process.wait(PATIENCE) == 1
        assert [pid for pid in family if birth_of(pid)] == [] and "js-worker has ended" in capfd.readouterr().err
