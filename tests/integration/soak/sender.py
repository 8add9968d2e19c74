"""Sends the shop's mix through the Python package, as fast as the workers take it, until the cluster has created enough tasks.

Arguments: the number of tasks, the highest rate, and the seed. At the end it prints how many tasks it has sent to each queue.
"""
import json
import random
import sys
import time
from collections import Counter, OrderedDict, deque
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from itertools import count, islice
from typing import Any

from baton_client import BatonError, Call, Run
from shop import tasks

from tests.integration.soak.accounts import HEADER, NUMBERS_PER_TASK
from tests.integration.soak.application import accounts, app, remind_in_days

BATCH = 500
READY_MAX = 2000
# New customers and products keep coming and old ones never return, so a table that remembers every key grows.
ACTIVE = 2000
LATEST_KEYS_KEPT = 20_000  # More than there are among the active customers and products.
# Now and then a reminder really waits for days. The first of them wait until the end, and the others replace each other.
LASTING_EVERY, LASTING_FOR_EVER, LASTING_REPLACED = 500, 20, 20


def mix(seed: int) -> Iterator[Call[Any]]:
    dice = random.Random(seed)
    sales = "".join(f"{dice.randrange(100)},{dice.randint(1, 3)},{dice.randint(200, 45_000)}\n" for _ in range(45_000))
    # An order takes about 16 requests of its own, while the other tasks share theirs. So orders decide the speed of the soak.
    kinds = dice.choices(["mail", "cart", "edits", "message", "order", "report"], [340, 160, 100, 280, 4, 1], k=100_003)
    for visit in count():
        someone, kind = visit // 20 + dice.randrange(ACTIVE), kinds[visit % len(kinds)]
        if kind == "mail":
            yield tasks.mail(someone, "Welcome", "Your account is ready.", key=f"welcome-{visit}")
        elif kind == "cart":
            yield tasks.cart_reminder(someone)
        elif kind == "edits":
            for edit in range(dice.randint(1, 4)):
                yield tasks.index_update(someone, f"Kettle {edit}", "A red kettle for every day.")
        elif kind == "message":
            yield tasks.notification(someone if visit % 50 else 1, f"Offer {visit}")  # Customer 1 is always at the limit of its rate.
        elif kind == "order":
            yield tasks.fulfilment(visit, someone)
        else:
            csv = sales[:sales.index("\n", dice.randrange(50_000, len(sales) - 20)) + 1]
            yield tasks.build_report.call("Sales of a marketplace", csv if dice.random() < 0.9 else csv + "total,,")
        if visit % LASTING_EVERY == 0:
            nth = visit // LASTING_EVERY
            customer = nth if nth < LASTING_FOR_EVER else LASTING_FOR_EVER + nth % LASTING_REPLACED
            yield remind_in_days.options(latest=f"lasting-{customer}", title=f"Cart of customer {customer}").call(customer)


def follow_up(call: Call[Any], run: Run[Any]) -> None:
    """Does what the shop's web service does next: it ships nine orders in ten, and fetches each report."""
    try:
        if call.name == "build_report":
            run.result()
        elif call.arguments["order"] % 10 and (workflow := app.find("orders", call.options["key"])):
            workflow.signal("shipped")
    except BatonError as error:  # The order may have been declined, and the report may be malformed or no longer kept.
        if error.code not in ("conflict", "not_found", "task_failed", "result_expired"):
            raise


def main(tasks_wanted: int, rate: int, seed: int) -> None:
    calls, numbers, began = mix(seed), count(0, NUMBERS_PER_TASK), time.monotonic()
    backend = app.internals.sender.backend
    sent: Counter[str] = Counter()
    newest: OrderedDict[str, int] = OrderedDict()
    follow_ups: deque[Future[None]] = deque()
    with ThreadPoolExecutor(4) as threads:
        while True:
            queues = backend.read("/queues")["queues"]
            created = sum(queue["created"] for queue in queues)
            if max(created, sent.total()) >= tasks_wanted:
                break
            if sum(queue["ready"] for queue in queues) > READY_MAX or created > rate * (time.monotonic() - began):
                time.sleep(0.05)
                continue
            backend.cluster.leave(backend.cluster.current)  # Otherwise it would settle at the manager that is never restarted.
            batch = list(zip(islice(calls, min(BATCH, tasks_wanted - sent.total())), numbers))
            for call, number in batch:
                call.headers[HEADER] = str(number)
            for (call, number), run in zip(batch, app.send_many(call for call, _ in batch)):
                sent[call.queue] += 1
                accounts.confirm(number, call.options["attempts"])
                if key := call.options.get("latest"):
                    if key in newest:
                        accounts.excuse(newest.pop(key))
                    newest[key] = number
                if call.name in ("fulfil_order", "build_report"):
                    follow_ups.append(threads.submit(follow_up, call, run))
            while len(newest) > LATEST_KEYS_KEPT:
                newest.popitem(last=False)
            while follow_ups and (follow_ups[0].done() or len(follow_ups) > 100):
                follow_ups.popleft().result()
    for future in follow_ups:
        future.result()
    print(json.dumps(sent))


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
