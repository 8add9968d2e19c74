"""The application of the cases. shop.mjs has the same tasks. Handlers note what they do in a journal."""
import ctypes
import json
import logging
import os
import signal
import sys
import time
from pathlib import Path

from baton_client import App, BatonError, ChildFailed, ClaimLost, GiveUp, Postpone, Retry, current_job

QUEUE, FOLDER = os.environ["SHOP_QUEUE"], Path(os.environ["SHOP_FOLDER"])
app = App(send_timeout=float(os.environ.get("SHOP_SEND_TIMEOUT", 60)))


def note(what="start", job=None, **more):
    job = job or current_job()
    with open(FOLDER / "journal", "a") as journal:
        journal.write(json.dumps({"what": what, "id": job.id, "token": job.token, "pid": os.getpid(), **more}) + "\n")


def starts_of(job):
    return (FOLDER / "journal").read_text().count(f'"start", "id": "{job.id}"')


@app.task(queue=QUEUE)
def echo(value):
    note()
    return value


@app.task(queue=QUEUE)
async def echo_async(value):
    note()
    return value


@app.task(queue=QUEUE, result=False)
def quiet():
    note()
    return "not kept"


@app.task(queue=QUEUE)
def stumble(how, times):
    note()
    if starts_of(job := current_job()) > times:
        return {"attempt": job.attempt, "failures": job.failures}
    if how == "kill":
        os.kill(os.getpid(), signal.SIGKILL)
    if how == "exit":
        sys.exit(0)
    raise {"raise": ValueError("out of stock"), "retry": Retry(0.01), "postpone": Postpone("10ms"), "give up": GiveUp("no such user")}[how]


@app.task(queue=QUEUE)
def large_result():
    return "ü" * 1_000_000


@app.task(queue=QUEUE)
def result_that_is_no_json():
    return [float("nan")]


@app.task(queue=QUEUE)
def gated(value):
    note()
    job = current_job()
    job.progress(40, "waiting")
    job.log(f"job ✓ {value}")
    print("printed ✓", value)
    logging.getLogger("shop").warning("warned ✓ %s", value)
    while not job.lost and not (FOLDER / "gate").exists():
        time.sleep(0.02)
    if job.lost:
        try:
            job.save("too late")
        except ClaimLost as error:
            note("lost", saving=error.code)
    return value


@app.task(queue=QUEUE)
def chatter(lines):
    for number in range(lines):
        print("🦆", number)


def hold_the_gil(seconds):
    note()
    began = time.monotonic()
    ctypes.PyDLL(None).sleep(seconds)
    return time.monotonic() - began


block = app.task(name="block", queue=QUEUE)(hold_the_gil)


@app.task(queue=QUEUE)
async def block_async(seconds):
    return hold_the_gil(seconds)


@app.task(queue=QUEUE)
def resume():
    job = current_job()
    job.spawn(echo.call(job.attempt), with_completion=True)
    if job.checkpoint is None:
        job.save({"page": 7})
        raise ValueError("paper jam")
    return job.checkpoint


def effect(step, value):
    note("step", step=step, key=current_job().key("charge"))
    return value


@app.task(queue=QUEUE)
def fulfil(order):
    job = current_job()
    charge = job.step("charge", lambda: effect("charge", order))
    job.sleep("cooling-off", "50ms")
    if job.wait("approved", timeout="3d"):
        labels = job.gather("labels", [echo.call(parcel) for parcel in range(2)])
        return job.step("ship", lambda: effect("ship", [charge, labels]))


@app.task(queue=QUEUE)
async def listen(name, timeout):
    return await current_job().wait_async(name, timeout)


@app.task(queue=QUEUE)
async def tolerate(skip=0):
    calls = [echo.call(1), quiet.options(order_key="child").call(), stumble.call("give up", 1)]
    try:
        return await current_job().gather_async("all", calls[skip:])
    except ChildFailed as error:
        return {"reason": error.reason, "results": error.results}


@app.task(queue=QUEUE)
def crowd(spawned, count):
    job = current_job()
    job.step("spawn", lambda: [job.spawn(gated.call(value)).id for value in range(spawned)])
    return job.gather("all", map(echo.call, range(count)))


@app.task(queue=QUEUE)
def insist():
    return current_job().gather("all", [echo.call(1), stumble.call("give up", 1)])


@app.task(queue=QUEUE)
def linger():
    value = current_job().step("charge", lambda: effect("charge", 1))
    return current_job().step("gated", lambda: gated(value))


@app.task(queue=QUEUE)
async def forward(how):
    job, call = current_job(), echo.call(how)
    if how == "send":
        await echo.send_async(how)
    elif how == "list":
        await app.send_many_async([call, call])
    elif how == "spawn":
        await job.spawn_async(call)
    elif how == "gather":
        await job.gather_async("all", [call])
    elif how == "group":
        try:
            await echo.send_async(how)
        except BatonError as error:
            raise ExceptionGroup("sends", [error]) from None
    else:
        try:
            await job.step_async("send", lambda: echo.send(how).id)
        except BatonError:
            return await job.step_async("do without", lambda: "not sent")
    return "sent"


@app.task(queue=QUEUE)
def send_around_gate(before):
    app.send_many([echo.call(value) for value in range(before)])
    echo.send(gated("after"))


if "SHOP_PARTS" in os.environ:
    part = app.task(name="part", queue=f"{QUEUE}.parts")(lambda value: value)

    @app.task(queue=QUEUE)
    def fan_out(count):
        return current_job().gather("parts", map(part.call, range(count)))


@(app.task if "SHOP_NEWER" in os.environ else app.declare)(queue=QUEUE)
def newer():
    return "served"


if "SHOP_TOPIC" in os.environ:
    topic = app.topic(os.environ["SHOP_TOPIC"])

    @topic.on(queue=f"{QUEUE}.events")
    def on_event(event):
        note(event=[event.offset, event.subject, event.payload])

if "SHOP_HOOKS" in os.environ:
    @app.around_send
    def add_tenant(calls):
        for call in calls:
            call.headers["tenant"] = "ada"
        yield

    @app.around_run
    def surround(job):
        note("before", job, tenant=job.headers["tenant"], starts=starts_of(job))
        yield
        note("after", job, starts=starts_of(job))

if "SHOP_MONTHLY" in os.environ:
    @app.workflow(queue=QUEUE)
    def monthly(month):
        job = current_job()
        if month == 1:
            job.restart(month=2)
        note("waits", key=job.key("charge"), month=month)
        job.receive("never")

    app.on_last_failure(lambda job, error: note("told", job, key=job.key("charge"), month=job.arguments["month"]))

if "SHOP_TRACING" in os.environ:
    from opentelemetry import trace
    from opentelemetry.sdk.trace import TracerProvider

    trace.set_tracer_provider(TracerProvider())

    @app.task(queue=QUEUE)
    def traced():
        span = trace.get_current_span()
        return {"trace": f"{span.context.trace_id:032x}", "has_parent": span.parent is not None,
                "links": [f"{link.context.trace_id:032x}" for link in span.links]}
