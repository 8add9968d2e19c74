"""A sender or a worker of scripts/dev bench packages, for Baton or Celery. A sender prints its figure.

Both workers have a process for each slot. Celery keeps its default prefetch of four tasks for each slot, and has no call that sends a list.
"""
import os
import statistics
import sys
import time
from collections.abc import Callable

URL, QUEUE = os.environ["BENCH_URL"], os.environ["BENCH_QUEUE"]


def do_nothing(value: int) -> None:
    pass


def give_back(value: int) -> int:
    return value


if os.environ["BENCH_SYSTEM"] == "Baton":
    from baton_client import App

    app = App(URL)
    nothing = app.task(name="nothing", queue=QUEUE, result=False)(do_nothing)
    echo = app.task(name="echo", queue=QUEUE)(give_back)
    WORKER = "baton_client work bench:app"
    send, send_many = nothing.send, nothing.send_many

    def round_trip(value: int) -> None:
        assert echo.send(value).result(timeout=60) == value
else:
    from celery import Celery

    app = Celery("bench", broker=URL, backend="rpc://")
    app.conf.update(task_acks_late=True, broker_transport_options={"confirm_publish": True}, task_default_queue=QUEUE,
                    task_default_queue_type="quorum", worker_enable_remote_control=False)
    nothing = app.task(name="nothing", ignore_result=True)(do_nothing)
    echo = app.task(name="echo")(give_back)
    WORKER = "celery --app bench:app worker --without-gossip --without-mingle --without-heartbeat"
    send = nothing.delay

    def send_many(inputs: list[dict[str, int]]) -> None:
        with app.producer_or_acquire() as producer:
            for arguments in inputs:
                nothing.apply_async(kwargs=arguments, producer=producer)

    def round_trip(value: int) -> None:
        assert echo.delay(value).get(timeout=60) == value


def times_of(call: Callable[[int], object], seconds: float) -> list[float]:
    """Repeats a call after a warm-up."""
    for value in range(50):
        call(value)
    times, end = [], time.monotonic() + seconds
    while (began := time.monotonic()) < end:
        call(7)
        times.append(time.monotonic() - began)
    return times


def main(role: str, amount: str, *worker_flags: str) -> None:
    if role == "work":
        os.execv(sys.executable, [sys.executable, "-m", *WORKER.split(), "--concurrency", amount, *worker_flags])
    elif role == "send":
        print(1 / statistics.mean(times_of(send, float(amount))))
    elif role == "round-trip":
        print(1000 * statistics.median(times_of(round_trip, float(amount))))
    else:
        send(0)  # This connects, and creates the queue.
        began = time.monotonic()
        send_many(inputs := [{"value": value} for value in range(1, int(amount))])
        print(len(inputs) / (time.monotonic() - began))


if __name__ == "__main__":
    main(*sys.argv[1:])
