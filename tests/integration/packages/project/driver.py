"""Makes one call of the package for each line of its input, and prints the value or the error. driver.mjs has the same calls."""
import asyncio
import itertools
import json
import sys
from concurrent.futures import ThreadPoolExecutor

from baton_client import BatonError, verify_webhook

import shop
from shop import app, echo


def describe(outcome):
    if not isinstance(outcome, BatonError):
        return {"id": outcome.id, "duplicate": outcome.duplicate}
    return {"type": type(outcome).__name__, "code": outcome.code, "retryable": outcome.retryable, "message": str(outcome),
            "reason": getattr(outcome, "reason", None), "outcomes": list(map(describe, getattr(outcome, "outcomes", [])))}


def ids_of(runs):
    return [run.id for run in runs]


def send_no_json(kind):
    """The bad value comes behind more good ones than a request takes."""
    cycle = []
    cycle.append(cycle)
    echo.send_many([{"value": 1}] * 1100 + [{"value": {"nan": float("nan"), "set": {1}, "cycle": cycle, "foreign": b"1"}[kind]}])


def round_trips_at_once(count):
    """Half of the callers are threads, and half are coroutines."""
    def in_thread(value):
        run = echo.send(value)
        return run.id, run.result(timeout=50)

    async def in_coroutine(value):
        run = await echo.send_async(value=value)
        return run.id, await run.result_async(timeout=50)

    async def in_coroutines():
        return await asyncio.gather(*map(in_coroutine, range(count // 2, count)))

    with ThreadPoolExecutor(16) as pool:
        return list(itertools.chain(pool.map(in_thread, range(count // 2)), asyncio.run(in_coroutines())))


def follow(task_id, timeout):
    """Prints each item as an answer of its own, and returns None at the end."""
    for item in app.run(task_id).follow(timeout):
        print(json.dumps({"value": item}), flush=True)


def create_topic(match):
    shop.topic.create()
    shop.topic.subscribe(f"{shop.QUEUE}.events", match=match, start="first")


def send_traced(options):
    with shop.trace.get_tracer("shop").start_as_current_span("request") as span:
        return f"{span.context.trace_id:032x}", shop.traced.options(**options).send().id


CALLS = {
    "send": lambda task, arguments, options: describe(getattr(shop, task).options(**options).send(**arguments)),
    "send_many": lambda task, inputs: ids_of(getattr(shop, task).send_many(inputs)),
    "send_calls": lambda options: ids_of(app.send_many([echo.options(**own).call(0) for own in options])),
    "send_each": lambda count: ids_of(map(echo.send, range(count))),
    "declare": lambda name: bool(app.declare(name=name)(ids_of)),
    "result": lambda task_id, timeout: app.run(task_id).result(timeout=timeout),
    "wait": lambda task_id, timeout: app.run(task_id).wait(timeout=timeout),
    "status": lambda task_id: app.run(task_id).status(),
    "statuses_at_once": lambda task_id, count: list(ThreadPoolExecutor(count).map(lambda _: app.run(task_id).status(), range(count))),
    "follow": follow,
    "cancel": lambda task_id: app.run(task_id).cancel(),
    "signal": lambda task_id, name, value: app.run(task_id).signal(name, value),
    "find": lambda queue, key: (run := app.find(queue, key)) and run.id,
    "verify_webhook": lambda body, headers, key, options: verify_webhook(body, headers, key, **options),
    "publish": lambda subject, payload: shop.topic.publish(payload, subject=subject),
    "read": lambda count: [(event.offset, event.subject, event.payload) for event in itertools.islice(shop.topic.read(), count)],
    **{call.__name__: call for call in (send_no_json, round_trips_at_once, create_topic, send_traced)},
}

for line in sys.stdin:
    name, *arguments = json.loads(line)
    try:
        answer = {"value": CALLS[name](*arguments)}
    except BatonError as error:
        answer = {"error": describe(error)}
    print(json.dumps(answer), flush=True)
app.close()
