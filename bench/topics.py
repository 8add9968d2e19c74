"""Measures topics.

  scripts/dev bench topics [PART...] [--runs 5] [--seconds 1] [--replicas 1,3] [--no-nats] [FLAGS]

It reads every event back, checks it, and prints lines of JSON with the medians of the runs.

Without a part it runs all. There is one center, and a manager for each replica. Events have 256 bytes.

  publish   four publishers with 256 events in flight each, in turns with NATS JetStream, which does not sync
  replay    one reader after a restart, with the topic's files out of the page cache, and then a second time
            --events 1000000
  deliver   from a publish to its task's arrival, through a subscription: for a lone event, and at 2,000 a second
  fan-out   tasks a second while events are published and acked, with 1 and 10 subscriptions
            --tasks 200000 in all
  ledger    the center's memory while one topic grows by events of 32 bytes. One run with one replica
            --ledger-events 50000000
  entities  the disk of an entity topic whose values are rewritten, each time in another order. One run with one replica
            --entities 1000000  --rewrites 10  --idle-seconds 10
  idle      processor, memory, disk and open files of the daemons without and with many topics of one event. With three
            replicas it then kills the manager that leads most, and times a waiting `baton topic publish` for each topic
            --topics 256  --idle-seconds 10

The data is in TMPDIR. Exits 1 if an event was lost, doubled or corrupted. Installs the systems of the benchmark `peers` if
it needs NATS and that is missing.
"""
import argparse
import json
import math
import os
import statistics
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from bench.lib.baton import Baton
from bench.lib.command_line import Parser, chosen, seconds
from bench.lib.measure import FAULTS, QUEUES, Figures, connected_load
from bench.lib.report import rounded, setting
from bench.lib.server import BenchError, Server
from bench.lib.systems import Nats
from tests.harness.daemon import Daemon
from tests.harness.paths import BIN
from tests.harness.processes import memory_of
from tests.harness.waiting import wait_until


def cluster(replicas: int) -> Baton:
    return Baton(BIN, replicas, replicas=replicas)


def checked(server: Server, adapter: str, kind: str, topic: str, window: int = 256, **flags: Any) -> Figures:
    with connected_load(server, kind, adapter=adapter, queue=topic, window=window, **flags) as figures:
        if any(figures[fault] for fault in FAULTS):
            raise BenchError(f"{adapter} {kind}: events were lost, doubled or corrupted: {figures}")
        return figures


def read_back(server: Server, topic: str, events: int, adapter: str = "topic", **flags: Any) -> Figures:
    return checked(server, adapter, "drain", topic, tasks=events, consumers=1, window=1024, **flags)


def medians(runs: list[Figures], *keys: str) -> Figures:
    """Also gives each run's value of the first key."""
    return {key: statistics.median(figures[key] for figures in runs) for key in keys} | {"runs": [figures[keys[0]] for figures in runs]}


def await_topics(server: Baton) -> None:
    def all_ok() -> bool:
        server.check()
        return all(row["state"] == "ok" and row["leader"] for row in server.cluster.rows("shard", "ls"))

    if not wait_until(all_ok, 120):
        raise BenchError(f"not all shards are ok after 120 s\n{server.output()[-1000:]}")


def new_topic(server: Baton, *settings: str) -> str:
    topic = next(QUEUES)
    server.baton("topic", "create", topic, *settings)
    await_topics(server)
    return topic


def publish(flags: argparse.Namespace) -> Iterator[Figures]:
    def to_baton(replicas: int) -> Figures:
        with cluster(replicas) as server:
            figures = checked(server, "topic", "fill", topic := new_topic(server), seconds=flags.seconds)
            read_back(server, topic, figures["tasks"])
            return figures

    def to_nats(replicas: int, tries: int = 3) -> Figures:
        try:
            with Nats(replicas) as server:
                figures = checked(server, "nats", "fill", "events", seconds=flags.seconds, copies=replicas)
                read_back(server, "events", figures["tasks"], "nats", copies=replicas)
                return figures
        except BenchError as error:
            # Now and then, one of three fresh nodes never hears of the leader.
            if tries == 1 or not any(words in str(error) for words in ("does not answer", "not formed a cluster")):
                raise
            return to_nats(replicas, tries - 1)

    systems = {"Baton": to_baton} | ({} if flags.no_nats else {f"{Nats.title} {Nats().version()}": to_nats})
    runs = [{(name, replicas): once(replicas) for replicas in flags.replicas for name, once in systems.items()} for _ in range(flags.runs)]
    for name, replicas in runs[0]:
        yield {"system": name, "replicas": replicas,
               **medians([turn[name, replicas] for turn in runs], "rate", "confirm_p50_ms", "confirm_p99_ms", "server_cpu_us")}


def drop_from_page_cache(folder: Path) -> None:
    for path in filter(Path.is_file, folder.rglob("*")):
        with suppress(FileNotFoundError), open(path) as file:
            os.fsync(file)
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def replay(flags: argparse.Namespace) -> Iterator[Figures]:
    with cluster(1) as server:
        checked(server, "topic", "fill", topic := new_topic(server), tasks=flags.events)
        runs = []
        for _ in range(flags.runs):
            server.crash()
            server.launch()
            await_topics(server)
            drop_from_page_cache(server.folder)
            runs.append(read_back(server, topic, flags.events) | {"cached_rate": read_back(server, topic, flags.events)["rate"]})
        yield {"events": flags.events, **medians(runs, "rate", "cached_rate", "server_cpu_us")}


def deliver(flags: argparse.Namespace) -> Iterator[Figures]:
    def once(server: Baton, kind: str) -> Figures:
        topic = new_topic(server)
        server.baton("topic", "subscribe", topic, "-q", topic)
        pace = {"rate": 2000} if kind == "paced" else {"window": 1}
        return checked(server, "subscription", kind, topic, seconds=flags.seconds, **pace)

    for replicas in flags.replicas:
        with cluster(replicas) as server:
            for kind in ("single", "paced"):
                runs = [once(server, kind) for _ in range(flags.runs)]
                yield {"replicas": replicas, "load": kind, **medians(runs, "end_to_end_p50_ms", "end_to_end_p99_ms", "confirm_p50_ms")}


def fan_out(flags: argparse.Namespace) -> Iterator[Figures]:
    def once(server: Baton, subscriptions: int) -> Figures:
        topic, events = new_topic(server), math.ceil(flags.tasks / subscriptions)
        queues = [f"{topic}s{number}" for number in range(subscriptions)]
        for queue in queues:
            server.baton("topic", "subscribe", topic, "-q", queue)
        connected, began = threading.Semaphore(0), []
        with ThreadPoolExecutor(subscriptions) as pool:
            drains = [pool.submit(checked, server, "baton", "drain", queue, tasks=events, watch=lambda _: connected.release())
                      for queue in queues]
            if not all(connected.acquire(timeout=60) for _ in queues):
                raise BenchError("the consumers did not connect")
            checked(server, "topic", "fill", topic, tasks=events, watch=lambda _: began.append(time.monotonic()))
            ended = max(drain.result()["first_task_at"] + drain.result()["seconds"] for drain in drains)
        server.baton("topic", "remove", topic, "--yes")
        return {"rate": events * subscriptions / (ended - began[0])}

    for replicas in flags.replicas:
        with cluster(replicas) as server:
            for subscriptions in (1, 10):
                runs = [once(server, subscriptions) for _ in range(flags.runs)]
                yield {"replicas": replicas, "subscriptions": subscriptions, **medians(runs, "rate")}


def resident_mb(daemon: Daemon) -> float:
    return memory_of(daemon.process.pid) / 1e6


def ledger(flags: argparse.Namespace) -> Iterator[Figures]:
    with cluster(1) as server:
        topic, samples = new_topic(server), []

        def sample(events: int) -> None:
            status = server.status()
            samples.append({"events": events, "ledger_bytes": status["memory_bytes"], "ledger_entries": status["index"],
                            "center_mb": resident_mb(server.cluster.center), "manager_mb": resident_mb(server.cluster.managers[0]),
                            "disk_mb": server.disk_bytes() / 1e6})

        checked(server, "topic", "fill", topic, tasks=flags.ledger_events, bytes=32, window=1024,
                progress=max(flags.ledger_events // 5, 1), watch=sample)
        read_back(server, topic, flags.ledger_events, bytes=32)
        yield from samples


def await_steady(figure: Callable[[], int], span: float) -> None:
    """Waits until the figure has not fallen for `span` seconds."""
    before = math.inf
    while (now := figure()) < before:
        before = now
        time.sleep(span)


def entities(flags: argparse.Namespace) -> Iterator[Figures]:
    with cluster(1) as server:
        topic = new_topic(server, "--compact")
        strides = (stride for stride in range(1, 10**9, 7918) if math.gcd(stride, flags.entities) == 1)
        for rewrite, stride in zip(range(flags.rewrites + 1), strides):
            # Only the last values have the size that the reader expects, so that it takes an older one for corrupted.
            figures = checked(server, "topic", "fill", topic, tasks=flags.entities, entities=flags.entities, stride=stride,
                              bytes=256 if rewrite == flags.rewrites else 255)
            yield {"rewrite": rewrite, "disk_mb": server.disk_bytes() / 1e6, "manager_mb": resident_mb(server.cluster.managers[0]),
                   **{key: figures[key] for key in ("rate", "confirm_max_ms", "server_cpu_us")}}
        await_steady(server.disk_bytes, flags.idle_seconds)
        yield {"entities": flags.entities, "values_mb": flags.entities * 256 / 1e6, "disk_mb_at_rest": server.disk_bytes() / 1e6,
               "read_rate": read_back(server, topic, flags.entities)["rate"]}


def at_rest(server: Baton, span: float) -> Figures:
    server.settle()
    time.sleep(span)  # A topic falls quiet and closes its files only some seconds after its last event.
    cpu = server.cpu_seconds()
    time.sleep(span)
    return {"cpu_percent": 100 * (server.cpu_seconds() - cpu) / span, "memory_mb": server.memory_bytes() / 1e6,
            "disk_mb": server.disk_bytes() / 1e6,
            "open_files_of_a_manager": max(len(os.listdir(f"/proc/{one.process.pid}/fd")) for one in server.cluster.managers)}


def fail_over(server: Baton, topics: list[str], turn: int) -> Figures:
    """Publishes one event to each topic before the kill, and one after it."""
    victim, leads = Counter(row["leader"] for row in server.cluster.rows("topic", "ls")).most_common(1)[0]
    with ExitStack() as stack:
        publishers = [stack.enter_context(subprocess.Popen([BIN / "baton", "topic", "publish", topic, "--manager", server.address],
                                                           stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)) for topic in topics]

        def publish_to_all(offset: int) -> None:
            for publisher in publishers:
                assert publisher.stdin
                publisher.stdin.write(b"%d\n" % offset)
            if any(not publisher.stdout or publisher.stdout.readline() != b"%d\n" % offset for publisher in publishers):
                raise BenchError(f"an event did not get the offset {offset}\n{server.output()[-1000:]}")

        publish_to_all(2 * turn + 2)
        began = time.monotonic()
        server.cluster.named(victim).kill()
        publish_to_all(2 * turn + 3)
        took = time.monotonic() - began
    server.cluster.named(victim).launch()
    await_topics(server)
    return {"fail_over_seconds": took, "leads_lost": leads}


def idle(flags: argparse.Namespace) -> Iterator[Figures]:
    for replicas in flags.replicas:
        with cluster(replicas) as server:
            yield {"replicas": replicas, "topics": 0, **at_rest(server, flags.idle_seconds)}
            topics = [next(QUEUES) for _ in range(flags.topics)]
            for topic in topics:
                server.baton("topic", "create", topic)
            await_topics(server)
            for topic in topics:
                server.baton("topic", "publish", topic, stdin="1\n")
            figures = at_rest(server, flags.idle_seconds)
            runs = [fail_over(server, topics, turn) for turn in range(flags.runs if replicas > 1 else 0)]
            for topic in topics:
                events = [row["payload"] for row in server.cluster.rows("topic", "read", topic)]
                if events != [str(offset) for offset in range(1, 2 * len(runs) + 2)]:
                    raise BenchError(f"topic {topic} has the events {events}")
            yield {"replicas": replicas, "topics": flags.topics, **figures, **(medians(runs, *runs[0]) if runs else {})}


PARTS = {"publish": publish, "replay": replay, "deliver": deliver, "fan-out": fan_out, "ledger": ledger, "entities": entities, "idle": idle}


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_argument("--replicas", type=lambda text: list(map(int, chosen("number of replicas", text, "13"))), default=[1, 3])
    parser.add_argument("--seconds", type=seconds, default=1)
    parser.add_argument("--idle-seconds", type=seconds, default=10)
    parser.add_argument("--no-nats", action="store_true")
    return parser.flags(PARTS, runs=5, events=10**6, tasks=200_000, ledger_events=50 * 10**6, entities=10**6, rewrites=10, topics=256)


def main(flags: argparse.Namespace) -> int:
    print(json.dumps(setting(), ensure_ascii=False), flush=True)
    for part in flags.parts:
        for figures in PARTS[part](flags):
            print(json.dumps({"part": part, **rounded(figures)}), flush=True)
    return 0
