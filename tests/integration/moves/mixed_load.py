"""The clients of the soak, and the check that a cluster has all that was confirmed to them."""
import contextlib
import json
import subprocess
import threading
from collections import Counter
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from tests.harness.cluster import Cluster
from tests.harness.load import Load
from tests.harness.rest import ask
from tests.harness.waiting import PATIENCE, Row, await_condition
from tests.harness.watched import Watched

TICK_SECONDS = 0.1
TICKS_PER_JOB = 10
BENCH_ROUND = "20s"
JOB = 'echo "log of {0}." >&2; printf "result of {0}."'


def payload(number: int) -> str:
    return f"{number:07d}." * 125


def check_once_each(what: str, wanted: Iterable[object], got: Iterable[object]) -> None:
    counts = Counter(got)
    lost, twice = set(wanted) - set(counts), [item for item, count in counts.items() if count > 1]
    assert not lost and not twice, f"{what}: {len(lost)} lost, {len(twice)} twice: {[str(item)[:40] for item in [*lost, *twice][:10]]}"


def take_all(cluster: Cluster, queue: str) -> list[Row]:
    rows = []
    while (left := cluster.queue(queue)) and left["ready"] + left["claimed"] + left["delayed"]:
        rows += cluster.consume(queue, max(1, left["ready"]), "-j", 64, timeout=10 * PATIENCE)
    return rows


class Client(Watched):
    """A command that runs for the whole soak, so it must find the later managers by itself (BATON_SPREAD=1)."""

    def __init__(self, cluster: Cluster, name: str, *words: str) -> None:
        super().__init__(name, cluster.folder / f"{name}.log")
        self.sent = 0
        with open(self.log.with_suffix(".out"), "wb") as out:
            self.spawn(cluster.command(*words, "-o", "jsonl"), stdin=subprocess.PIPE, stdout=out, bufsize=0)

    def send(self, line: str) -> None:
        self.process.stdin.write(f"{line}\n".encode())
        self.sent += 1

    def rows(self) -> list[Row]:
        return [json.loads(line) for line in self.log.with_suffix(".out").read_text().split("\n")[:-1]]

    def finish(self) -> None:
        self.process.stdin.close()
        self.await_exit(0)
        assert len(self.rows()) == self.sent


@dataclass
class Confirmed:
    """What the clients had been told at one moment. The place of a task or event in its list gives its payload."""
    flowing: list[str]
    waiting: list[str]
    offsets: list[int]
    jobs: list[str]  # that are done
    names: list[str]  # each of a user and of a schedule

    def check_in(self, cluster: Cluster, delivered: list[Row]) -> None:
        """Empties the queues. The flowing tasks in `delivered` may have been completed, and so be gone."""
        await_condition(lambda: cluster.queue("waiting")["ready"] >= len(self.waiting) and
                        cluster.queue("subscribed")["ready"] >= len(self.offsets), PATIENCE, "all waiting tasks and events are ready")
        check_once_each("waiting tasks", ((task, payload(number)) for number, task in enumerate(self.waiting)),
                        ((row["id"], row["payload"]) for row in take_all(cluster, "waiting")))
        check_once_each("events", ((offset, payload(number)) for number, offset in enumerate(self.offsets)),
                        ((int(row["offset"]), row["payload"]) for row in cluster.rows("topic", "read", "events")))
        check_once_each("tasks of the subscription", map(payload, range(len(self.offsets))),
                        (row["payload"] for row in take_all(cluster, "subscribed")))
        gone = {row["id"] for row in delivered}
        check_once_each("flowing tasks", ((task, str(number)) for number, task in enumerate(self.flowing) if task not in gone),
                        ((row["id"], row["payload"]) for row in take_all(cluster, "flowing")))
        for number, job in enumerate(self.jobs):
            for path, word in (("result", "result"), ("logs", "log")):
                status, text = ask(cluster.door().http, f"/api/v1/tasks/{job}/{path}")
                assert status == 200 and f"{word} of {number}." in text, (job, path, status, text)
        for kind in ("user", "schedule"):
            check_once_each(f"{kind}s", self.names, (row["name"] for row in cluster.rows(kind, "ls")))
        assert [row for row in cluster.rows("queue", "ls", "--all") if row["quarantined"] or row["dead"]] == []


class MixedLoad:
    """Half of the rate flows through plain clients. The other half goes through `baton bench`, which judges its own history.

    Beside them run tasks that wait until the end, events with a subscription, and jobs that store a result and a log.
    """

    def __init__(self, cluster: Cluster, rate: int) -> None:
        self._cluster, self._rate = cluster, rate
        self._over = threading.Event()
        self._names: list[str] = []
        self.judged = 0  # tasks of `baton bench`
        cluster.baton("topic", "create", "events")
        cluster.baton("topic", "subscribe", "events", "-q", "subscribed", "--ahead", 10**6)
        self.flowing = Load(cluster, "flowing", max(Load.TURNS, rate // 2))
        self._waiting = Client(cluster, "waiting", "produce", "-q", "waiting")
        self._events = Client(cluster, "events", "topic", "publish", "events")
        self._jobs = Client(cluster, "jobs", "produce", "-q", "jobs", "--type", "SHELL", "--wait", "10m")
        self._agent = Watched("agent", cluster.folder / "agent.log")
        self._agent.spawn(cluster.command("agent", "--name", "a1", "-q", "jobs", "--work-dir", cluster.folder / "work"))

    @contextlib.contextmanager
    def running(self) -> Iterator["MixedLoad"]:
        with self.flowing, ThreadPoolExecutor() as pool:
            self._threads = [pool.submit(self._feed), pool.submit(self._bench)]
            try:
                self.await_progress()
                yield self
            finally:
                self._over.set()
        for thread in self._threads:
            thread.result()
        for sender in (self._waiting, self._events, self._jobs):
            sender.finish()
        self._agent.terminate()

    def await_progress(self) -> None:
        for thread in self._threads:
            if thread.done():
                thread.result()
        self.flowing.await_progress()
        for client in (self._waiting, self._events, self._jobs):
            sent = client.sent
            await_condition(lambda: len(client.rows()) > sent, PATIENCE, f"the client `{client.name}` makes progress")

    def add_to_catalog(self, name: str) -> None:
        self._cluster.baton("user", "add", name, "--allow", "look:jobs", "--timeout", "1m")
        self._cluster.baton("schedule", "set", name, "-q", "scheduled", "--every", "10s", "--timeout", "1m")
        self._names.append(name)

    def confirmed(self) -> Confirmed:
        return Confirmed(self.flowing.confirmed(), [row["id"] for row in self._waiting.rows()],
                         [int(row["offset"]) for row in self._events.rows()],
                         [row["id"] for row in self._jobs.rows()], list(self._names))

    def _feed(self) -> None:
        while not self._over.wait(TICK_SECONDS):
            for sender in (self._waiting, self._events):
                sender.send(payload(sender.sent))
            if self._waiting.sent % TICKS_PER_JOB == 0:
                self._jobs.send(JOB.format(self._jobs.sent))

    def _bench(self) -> None:
        """Few of its results are kept, so that the managers have something to collect."""
        while not self._over.is_set():
            queue = f"judged-{self.judged}"
            self._cluster.baton("queue", "set", queue, "--keep-count", 50, "--timeout", "1m")
            row, = self._cluster.rows("bench", "paced", "-q", queue, "--rate", max(1, self._rate // 2), "--duration", BENCH_ROUND,
                                      "--bytes", 2000, "--keys", "--order-keys", 500, "--results", "--timeout", "1m",
                                      "--history", self._cluster.folder / "history.jsonl", timeout=10 * PATIENCE)
            assert row["completed"] and not row["failed"] and not row["unknown"], row
            self.judged += row["completed"]
