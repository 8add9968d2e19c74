"""The measurements of bench/amqp.py, as a program for the Python that has Celery 5.6. Its arguments are the parts."""
import itertools
import json
import os
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from tests.harness.cluster import Cluster
from tests.integration.amqp import celery_cases
from tests.integration.amqp.doors import Inbox, await_count, await_events, channel_at, declare, publish
from tests.integration.amqp.rabbitmq import rabbitmq, url_of

RUNS = int(os.environ.get("BATON_RUNS", 3))
PAUSE_MAX = 10


def new_folder() -> Path:
    return Path(tempfile.mkdtemp(dir=baton.folder))


def compare(title: str, measure: Callable[[str], float]) -> None:
    runs = [[measure(system) for system in urls] for _ in range(RUNS)]
    print(f"{title}:", ", ".join(f"{name} {statistics.median(own):,.2f}" for name, own in zip(urls, zip(*runs))), flush=True)


def gets_per_second(system: str, size: int = 2000) -> float:
    with channel_at(urls[system][0], confirms=False) as channel:
        publish(channel, queue := declare(channel, queue_type="quorum"), *range(size), delivery_mode=2)
        await_count(channel, queue, size)
        began = time.monotonic()
        for _ in range(size):
            channel.basic_ack(channel.basic_get(queue)[0].delivery_tag)
        return size / (time.monotonic() - began)


def tasks_per_second(system: str, queue_type: str, slots: int, size: int = 1000) -> float:
    url = urls[system][0]
    with celery_cases.Worker(new_folder(), url, queue_type, slots=slots) as worker, channel_at(url) as channel:
        inbox = Inbox(channel, results := declare(channel), auto_ack=True)
        began = time.monotonic()
        for number in range(size):
            worker.project.app.send_task("celery_app.add", (number, 0), reply_to=results)
        inbox.await_size(size)
        return size / (time.monotonic() - began)


def celery() -> None:
    compare("Celery tasks/s, one slot, a prefetch of one, quorum queue", lambda system: tasks_per_second(system, "quorum", 1))
    os.environ["CELERY_DEFAULTS"] = "1"
    with Cluster(managers=1, amqp=True) as alone:  # A classic queue has one copy.
        urls["Baton with one copy"] = [alone.amqp_url()]
        compare("Celery tasks/s, four slots, its defaults, classic queue", lambda system: tasks_per_second(system, "classic", 4))
        del urls["Baton with one copy"]
    del os.environ["CELERY_DEFAULTS"]


def routing(size: int = 5000) -> None:
    common = {"vhost": "/", "arguments": {}}
    (file := rabbit.folder / "bindings.json").write_text(json.dumps({
        "queues": [{"name": "devices", "durable": True, "auto_delete": False, **common}],
        "bindings": [{"source": "amq.topic", "destination": "devices", "destination_type": "queue", "routing_key": f"device.{number}.#",
                      **common} for number in range(10_000)]}))
    baton.baton("exchange", "import", file)
    rabbit.control("eval", f'{{ok, Text}} = file:read_file("{file}"), rabbit_definitions:import_raw(Text).')

    def measure(system: str) -> float:
        with channel_at(urls[system][0], confirms=False) as channel:
            channel.queue_purge("devices")
            began = time.monotonic()
            for number in range(size):
                publish(channel, f"device.{number}.heat", "m", exchange="amq.topic")
            await_count(channel, "devices", size)
            return 1e6 * (time.monotonic() - began) / size
    compare("microseconds for a message, 10,000 wildcard bindings", measure)


def worst_lateness(system: str) -> float:
    with channel_at(urls[system][1]) as channel:
        inbox, late = Inbox(channel, grave := declare(channel)), []
        queue = declare(channel, message_ttl=100, dead_letter_exchange="", dead_letter_routing_key=grave)
        for size in range(1, 11):
            began = time.monotonic()
            publish(channel, queue, "m")
            inbox.await_size(size)
            late.append(1000 * (time.monotonic() - began) - 100)
        return max(late)


def pause(system: str, *flags: str) -> float:
    """The worker's node is killed while the worker has a backlog. At Baton, that manager has stored a third of it."""
    with channel_at(urls[system][0]) as channel:
        answered: dict[str, float] = {}
        channel.basic_consume(results := declare(channel), auto_ack=True,
                              on_message_callback=lambda *got: answered.setdefault(got[2].correlation_id, time.monotonic()))
        channel.queue_declare("celery", durable=True)  # With a quorum queue, Celery itself retries the dead address for 17 s.
        for url in urls[system]:
            with channel_at(url) as door:
                for _ in range(200):
                    publish(door, "celery", "[[1, 1], {}, {}]", content_type="application/json", content_encoding="utf-8", reply_to=results,
                            correlation_id=(task := os.urandom(8).hex()), headers={"task": "celery_app.add", "id": task})
        worker = celery_cases.Worker(new_folder(), ";".join(reversed(urls[system])))
        worker.flags += flags
        with worker:
            await_events(channel, lambda: len(answered) >= 100, "the worker is at work")
            if system == "Baton":
                baton.managers[2].kill()
            else:
                rabbit.processes[-1].kill()
            await_events(channel, lambda: len(answered) >= 500 or time.monotonic() > max(answered.values()) + PAUSE_MAX, "it goes on")
            answered["the end"] = time.monotonic()
            if system == "RabbitMQ" and not worker.alive():  # At Baton, this fails the run.
                worker.expect_exit(1)
                print("  the worker at RabbitMQ gave up:", worker.said().strip().splitlines()[-1], flush=True)
        channel.queue_delete("celery")
    if system == "Baton":
        baton.start()
    else:
        rabbit.start_node(2)
        rabbit.await_joined(2)
    return max(later - earlier for earlier, later in itertools.pairwise(answered.values()))


def pauses() -> None:
    compare(f"seconds of a Celery worker's pause when its node dies, up to {PAUSE_MAX}", pause)
    os.environ["CELERY_EXCLUSIVE"] = "1"
    compare("the same with exclusive control queues and --without-mingle", lambda system: pause(system, "--without-mingle"))
    del os.environ["CELERY_EXCLUSIVE"]


PARTS: dict[str, Callable[[], None]] = {
    "get": lambda: compare("basic.get and ack a second, quorum queue", gets_per_second), "celery": celery,
    "ttl": lambda: compare("ms by which the latest of ten dead letters misses a TTL of 100 ms", worst_lateness),
    "pause": pauses, "routing": routing}

with rabbitmq(nodes=3) as rabbit, Cluster(centers=3, copies=3, amqp=True) as baton:
    urls = {"Baton": [baton.amqp_url(door) for door in range(3)], "RabbitMQ": [url_of(rabbit, node) for node in range(3)]}
    for part in sys.argv[1:]:
        PARTS[part]()
