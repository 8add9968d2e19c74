#!/usr/bin/python3
"""Plays the shop's customers and staff against its web service. The same seed gives the same requests."""

import argparse
import itertools
import json
import random
import time
from collections import Counter, deque
from collections.abc import Iterator
from urllib.error import HTTPError
from urllib.request import ProxyHandler, Request, build_opener

PRODUCTS = 100
COLOURS = "red green blue black white yellow".split()
THINGS = "kettle teapot lamp chair blanket clock mirror basket".split()

Action = tuple[str, str, dict[str, object]]  # The method, the path and the body of a request.


def actions(seed: int) -> Iterator[Action]:
    """Never ends. Each seed has customers and orders of its own, so several generators can share a shop."""
    dice = random.Random(seed)
    first = seed * 1_000_000 + 1
    new_customers, new_orders, new_deliveries = (itertools.count(first) for _ in range(3))
    products: list[int] = []
    customers: deque[int] = deque(maxlen=1000)
    unshipped: deque[int] = deque()

    def sign_up() -> Iterator[Action]:
        customers.append(customer := next(new_customers))
        domain = "example.invalid" if dice.random() < 0.02 else "example.com"
        yield "PUT", f"/customers/{customer}", {"email": f"customer{customer}@{domain}"}

    def edit_product() -> Iterator[Action]:
        if len(products) < PRODUCTS:
            products.append(product := len(products) + 1)
        else:
            product = dice.choice(products)
        for _ in range(dice.randint(1, 4)):
            name = f"{dice.choice(COLOURS)} {THINGS[product % len(THINGS)]}"
            yield "PUT", f"/products/{product}", {"name": name, "description": f"A {name} for every day.",
                                                  "cents": dice.randint(200, 15_000)}
        yield "PUT", f"/deliveries/{next(new_deliveries)}", {"product": product, "quantity": dice.randint(1, 40)}

    def go_shopping() -> Iterator[Action]:
        customer = dice.choice(customers)
        for _ in range(dice.randint(1, 3)):
            yield "PUT", f"/carts/{customer}/{dice.choice(products)}", {"quantity": dice.randint(1, 3)}
        if dice.random() < 0.6:
            unshipped.append(order := next(new_orders))
            yield "PUT", f"/orders/{order}", {"customer": customer}
        if len(unshipped) > 20:
            yield "PUT", f"/orders/{unshipped.popleft()}/shipment", {}

    def send_messages() -> Iterator[Action]:
        customer = dice.choice(customers)
        for number in range(dice.choice([1, 1, 1, 10])):
            yield "POST", f"/customers/{customer}/messages", {"text": f"Offer {number + 1}: the {dice.choice(THINGS)} is on sale"}

    def search() -> Iterator[Action]:
        yield "GET", f"/search?word={dice.choice(THINGS)}", {}

    def upload_sales() -> Iterator[Action]:
        lines = [f"{dice.choice(products)},{dice.randint(1, 3)},{dice.randint(200, 45_000)}" for _ in range(dice.randint(5_000, 45_000))]
        if dice.random() < 0.1:
            lines.append("total,,")
        yield "POST", "/reports", {"title": "Sales of a marketplace", "csv": "\n".join(lines)}

    yield from sign_up()
    yield from edit_product()
    while True:
        visit, = dice.choices([sign_up, edit_product, go_shopping, send_messages, search, upload_sales], [25, 15, 35, 15, 9, 1])
        yield from visit()


def send(url: str, method: str, path: str, body: dict[str, object]) -> str:
    """Returns the status of the response, or the name of the error."""
    request = Request(url + path, json.dumps(body).encode(), {"Content-Type": "application/json"}, method=method)
    try:
        with build_opener(ProxyHandler({})).open(request, timeout=90) as response:
            response.read()
            return str(response.status)
    except HTTPError as refusal:
        return str(refusal.code)
    except OSError as error:
        return type(error).__name__


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("url", help="the address of the web service, such as http://127.0.0.1:8000")
    parser.add_argument("--rate", type=float, default=20, help="requests a second; 0 is as fast as possible (default: 20)")
    parser.add_argument("--requests", type=int, help="stop after this many requests (default: never)")
    parser.add_argument("--seed", type=int, default=0, help="chooses the requests (default: 0)")
    flags = parser.parse_args()

    outcomes: Counter[str] = Counter()
    for action in itertools.islice(actions(flags.seed), flags.requests):
        began = time.monotonic()
        outcomes[send(flags.url, *action)] += 1
        if outcomes.total() % 200 == 0 or outcomes.total() == flags.requests:
            print(json.dumps(outcomes, sort_keys=True), flush=True)
        if flags.rate:
            time.sleep(max(began + 1 / flags.rate - time.monotonic(), 0))


if __name__ == "__main__":
    main()
