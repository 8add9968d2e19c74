"""The shop's web service, a WSGI application that speaks JSON. Run it with `python3 -m shop.web PORT`, or in any WSGI server.

A route writes to the database, sends tasks and answers at once. Clients choose the ids, so they can repeat a PUT after an error.
"""

import inspect
import json
import re
import sqlite3
import sys
from collections.abc import Callable
from http import HTTPStatus
from socketserver import ThreadingMixIn
from typing import Any
from urllib.parse import parse_qsl
from wsgiref.simple_server import WSGIServer, make_server
from wsgiref.types import StartResponse, WSGIEnvironment

from baton_client import BatonError, TaskFailed

from . import DATA, db, tasks
from .tasks import app

BODY_BYTES_MAX = 900_000  # Baton accepts payloads of up to 1 MiB.
STATUS_OF_CODE = {"invalid_argument": 400, "not_found": 404, "conflict": 409, "task_cancelled": 410, "result_expired": 410,
                  "too_large": 413}

Response = tuple[int, object]
Route = Callable[..., Response]
routes: dict[str, Route] = {}


def route(pattern: str) -> Callable[[Route], Route]:
    """The function gets the numbers in the path, and then the fields of the query and the body by name."""
    return lambda function: routes.setdefault(pattern.replace("#", "([0-9]{1,18})"), function)


@route("PUT /customers/#")
def sign_up(customer: int, email: str) -> Response:
    db.save_customer(customer, email)
    app.send_many([tasks.mail(customer, "Welcome", "Your account is ready.", key=f"welcome-{customer}")])
    return 200, {}


@route("POST /customers/#/messages")
def send_message(customer: int, text: str) -> Response:
    app.send_many([tasks.notification(db.find("customers", customer)["id"], text)])
    return 202, {}


@route("PUT /products/#")
def edit_product(product: int, name: str, description: str, cents: int) -> Response:
    db.save_product(product, name, cents)
    app.send_many([tasks.index_update(product, name, description)])
    return 200, {}


@route("PUT /deliveries/#")
def receive_delivery(delivery: int, product: int, quantity: int) -> Response:
    db.add_stock(delivery, product, quantity)
    return 200, {}


@route("GET /search")
def search(word: str) -> Response:
    entries = (json.loads(file.read_text()) for file in sorted(DATA.glob("index/*.json")))
    return 200, [entry["name"] for entry in entries if word.lower() in entry["words"]]


@route("PUT /carts/#/#")
def put_in_cart(customer: int, product: int, quantity: int) -> Response:
    db.put_in_cart(customer, product, quantity)
    app.send_many([tasks.cart_reminder(customer)])
    return 200, {}


@route("PUT /orders/#")
def check_out(order: int, customer: int) -> Response:
    db.place_order(order, customer)
    placed = db.find("orders", order)
    if placed["status"] == "placed":
        try:
            app.send_many([tasks.fulfilment(order, customer)])
        except BatonError as error:
            print(f"order {order} is left to resend_orders: {error}", file=sys.stderr)
    return 202, dict(placed)


@route("GET /orders/#")
def show_order(order: int) -> Response:
    return 200, dict(db.find("orders", order))


@route("PUT /orders/#/shipment")
def ship(order: int) -> Response:
    if db.find("orders", order)["status"] in ("placed", "accepted", "paid"):
        try:
            tasks.fulfil_order.signal(tasks.order_key(order), "shipped")
            return 202, {}
        except BatonError as error:
            if error.code == "not_found":
                return 503, {"error": "the order has not been started yet"}
            if error.code != "conflict":  # A conflict means that the workflow has just ended.
                raise
    status = db.find("orders", order)["status"]
    return (202, {}) if status == "shipped" else (409, {"error": f"the order is {status}"})


@route("POST /reports")
def order_report(title: str, csv: str) -> Response:
    return 202, {"url": f"/reports/{tasks.build_report.send(title, csv).id}"}


@route("GET /reports/#")
def show_report(task_id: int) -> Response:
    run = app.run(task_id)
    if run.info().get("taskType") != tasks.build_report.name:  # The other tasks of the cluster are not public.
        return 404, {"error": "there is no such report"}
    try:
        return 200, run.result(timeout=1)
    except TimeoutError:
        return 202, {"status": run.status()}
    except TaskFailed as failure:
        return 422, {"error": failure.reason}


def dispatch(request: WSGIEnvironment) -> Response:
    length = int(request.get("CONTENT_LENGTH") or 0)
    if not 0 <= length <= BODY_BYTES_MAX:
        return 413, {"error": f"send at most {BODY_BYTES_MAX} bytes"}
    body = json.loads(request["wsgi.input"].read(length) or "{}")
    for pattern, function in routes.items():
        if found := re.fullmatch(pattern, f"{request['REQUEST_METHOD']} {request['PATH_INFO']}"):
            return function(**check_arguments(function, found.groups(), dict(parse_qsl(request["QUERY_STRING"])), body))
    return 404, {"error": "there is no such route"}


def check_arguments(function: Route, ids: tuple[str, ...], query: dict[str, str], body: Any) -> dict[str, Any]:
    signature = inspect.signature(function)
    try:
        arguments = signature.bind(*map(int, ids), **query, **body).arguments
    except TypeError as error:
        raise ValueError(str(error)) from None
    for name, value in arguments.items():
        if type(value) is not (expected := signature.parameters[name].annotation):
            raise ValueError(f"{name} must have the type {expected.__name__}")
    return arguments


def application(request: WSGIEnvironment, start_response: StartResponse) -> list[bytes]:
    try:
        status, answer = dispatch(request)
    except BatonError as error:
        status, answer = STATUS_OF_CODE.get(error.code, 503), {"error": error.code}
    except db.NotFound as error:
        status, answer = 404, {"error": str(error)}
    except db.Conflict as error:
        status, answer = 409, {"error": str(error)}
    except (ValueError, OverflowError, sqlite3.IntegrityError) as error:
        status, answer = 400, {"error": str(error)}
    start_response(f"{status} {HTTPStatus(status).phrase}", [("Content-Type", "application/json")])
    return [json.dumps(answer).encode() + b"\n"]


class Server(ThreadingMixIn, WSGIServer):
    daemon_threads = True


db.create()

if __name__ == "__main__":
    with make_server("127.0.0.1", int(sys.argv[1]), application, Server) as server:
        print(f"listening on http://127.0.0.1:{server.server_port}", flush=True)
        server.serve_forever()
