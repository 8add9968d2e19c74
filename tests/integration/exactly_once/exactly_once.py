"""Nothing twice, nothing lost, while daemons and consumers die.

A center and three managers as real processes. Producers push to any manager, consumers pull round-robin
and at random, and every few seconds a daemon gets kill -9 or a pause longer than the lease; consumers
die holding tasks, too. In the end everything that was confirmed must have been completed exactly once.
With several centers, each fault strikes a minority of them, often with the leader and a manager at once.
With three copies, the daemons also run in network namespaces, are cut apart and lose their disks (machines.py).

Everything that producers and consumers were told goes into a history (history.py), which the checkers of the
simulation judge in the end (baton_judge); judgement.py adds what only a real ledger has, results and counts. What
each daemon uses of memory, files and disk is sampled and judged, too.

Prints a table and, last, one JSON line. Exit 1 if anything was lost, or completed or produced twice.
"""
import argparse
import itertools
import json
import os
import random
import subprocess
import sys
import threading
import time
from pathlib import Path

from tests.harness.cluster import Cluster
from tests.harness.network import enter_rig
from tests.harness.waiting import await_condition
from tests.harness.watched import fail_with, reports_in
from tests.integration.exactly_once.agents import Agents
from tests.integration.exactly_once.consumers import LEASE_SECONDS, QUEUE, Consumers
from tests.integration.exactly_once.history import History
from tests.integration.exactly_once.judgement import judge
from tests.integration.exactly_once.machines import partition, replace_disk, three_machines, time_lone_tasks

# The judge asks for results, and the ledger keeps those of the last 100,000 tasks of a queue.
TASKS_MAX = 90_000
RATE = 200
MIB = 1 << 20
# Several times what sanitized daemons need for all tasks that a run may have.
CAPS = {"resident_bytes": 256 * MIB, "open_files": 256, "disk_bytes": 512 * MIB}
WIPES_MAX = 5  # Results keep the shard of each lost disk, with its files.
DAEMONS_FROM = 1  # process numbers in the history; a consumer's lives have numbers of their own


class Producers:
    """Threads that run `baton produce` again and again, each time at another manager first."""

    def __init__(self, cluster, history, count, rate, seed):
        self.cluster = cluster
        self.history = history
        self.batch = max(1, int(rate / (2 * count)))
        self.pause = self.batch * count / rate
        self.stop = threading.Event()
        self.failed = 0
        self.problems = []
        self._lock = threading.Lock()
        self._threads = [threading.Thread(target=self._run, args=(n, random.Random(f"{seed}-p{n}"))) for n in range(count)]

    def start(self):
        for thread in self._threads:
            thread.start()

    def finish(self):
        self.stop.set()
        for thread in self._threads:
            thread.join()

    def _run(self, number, rng):
        serial = 0
        while not self.stop.is_set():
            payloads = [f"p{number}-{serial + i}" for i in range(self.batch)]
            serial += self.batch
            self._produce(payloads, rng.randrange(len(self.cluster.managers)))
            self.stop.wait(self.pause)

    def _produce(self, payloads, first):
        command = self.cluster.command("produce", "-q", QUEUE, "-o", "jsonl", "--timeout", "60s",
                                    managers=self.cluster.addresses(first))
        operations = self.history.produce(payloads)
        done = subprocess.run(command, input="\n".join(payloads) + "\n", capture_output=True, text=True, check=False)
        self.problems += reports_in("baton produce", done.stderr)
        rows = [json.loads(line) for line in done.stdout.splitlines()]
        for payload, operation, row in zip(payloads, operations, rows):
            if row.get("id"):
                self.history.confirm(operation, row["id"], payload)
            elif row.get("unknown"):
                self.history.produce_unknown(operation, payload)
            else:
                self.history.produce_failed(operation)
                with self._lock:
                    self.failed += 1
        for payload, operation in list(zip(payloads, operations))[len(rows):]:
            self.history.produce_unknown(operation, payload)


class Sampler(threading.Thread):
    """Samples each running daemon's resource use once a second."""

    def __init__(self, cluster, history):
        super().__init__()
        self.cluster = cluster
        self.history = history
        self.stop = threading.Event()

    def run(self):
        while not self.stop.wait(1):
            for number, daemon in enumerate(self.cluster.daemons(), DAEMONS_FROM):
                try:
                    self._sample(number, daemon)
                except (OSError, IndexError, ValueError):
                    pass  # the daemon or a file vanished meanwhile

    def _sample(self, number, daemon):
        process = Path("/proc") / str(daemon.process.pid)
        pages = int((process / "statm").read_text().split()[1])
        use = {"resident_bytes": pages * os.sysconf("SC_PAGE_SIZE"), "open_files": len(list((process / "fd").iterdir())),
               "disk_bytes": sum(file.stat().st_blocks * 512 for file in daemon.data.rglob("*"))}
        for what, value in use.items():
            self.history.sample(number, f"{daemon.name} {what}", value, CAPS[what])


class Chaos(threading.Thread):
    """Every few seconds a daemon gets kill -9 or a pause longer than the lease, and comes back."""

    def __init__(self, cluster, consumers, seed, period, copies):
        super().__init__()
        self.cluster = cluster
        self.consumers = consumers
        self.rng = random.Random(f"{seed}-chaos")
        self.period = period
        self.copies = copies
        self.stop = threading.Event()
        self.kills = 0
        self.pauses = 0
        self.leaders = 0  # struck, among several centers
        self.partitions = 0
        self.wipes = 0
        self.failure = None

    def run(self):
        # In turns, so that even a short run has every kind.
        faults = itertools.cycle([self._strike, self._partition, self._wipe, self._strike] if self.copies else [self._strike])
        try:
            while not self.stop.wait(self.rng.uniform(0.5, 1.5) * self.period):
                next(faults)()
        except Exception as error:  # the main thread reports a daemon that fails to restart
            self.failure = error

    def _strike(self):
        fate = 1 if isinstance(self.consumers, Agents) else self.rng.random()  # agents have faults of their own
        if fate < 0.25:
            self.consumers.kill_one()
        elif fate < 0.45:
            self.consumers.pause_one(self.stop)
        paused, killed = [], []
        for daemon in self._victims():
            if self.rng.random() < 0.35:
                daemon.pause()
                paused.append(daemon)
            else:
                daemon.kill()
                killed.append(daemon)
        self.pauses += len(paused)
        self.kills += len(killed)
        self.stop.wait(LEASE_SECONDS * self.rng.uniform(1.2, 1.8) if paused else self.rng.uniform(0.0, 1.5))
        for daemon in paused:
            daemon.resume()
        for daemon in killed:
            daemon.start()

    def _partition(self):
        with partition(self.cluster, self.rng):
            self.partitions += 1
            self.stop.wait(LEASE_SECONDS * self.rng.uniform(0.3, 1.8))

    def _wipe(self):
        if self.wipes < WIPES_MAX:
            replace_disk(self.cluster, self.rng)
            self.wipes += 1

    def _victims(self):
        if len(self.cluster.centers) == 1:
            return [self.rng.choice(self.cluster.daemons())]
        leader = self.cluster.group.leader()
        count = self.rng.randint(1, len(self.cluster.centers) // 2)
        centers = self.rng.sample([center for center in self.cluster.centers if center is not leader], count)
        if self.rng.random() < 0.6:
            centers[0] = leader
            self.leaders += 1
        return centers + self.rng.sample(self.cluster.managers, self.rng.randint(0, 1))


def queue_row(cluster):
    """The row of `queue ls`, or None while nobody can answer."""
    rows = [json.loads(line) for line in cluster.baton("queue", "ls", "-o", "jsonl", code=None).splitlines()]
    return next((row for row in rows if row["name"] == QUEUE), None)


def all_reported(cluster):
    """Whether the ledger knows of everything that the managers have."""
    rows = [json.loads(line) for line in cluster.baton("manager", "ls", "-o", "jsonl", code=None).splitlines()]
    return len(rows) == len(cluster.managers) and all(row["state"] == "up" and int(row["lag"]) == 0 for row in rows)


def await_drained(cluster, seconds):
    """Waits until no task of the queue waits or is claimed."""
    last = {}

    def drained():
        if not all_reported(cluster):
            return False
        last["row"] = row = queue_row(cluster)
        return row is not None and not any(int(row[state]) for state in ("ready", "delayed", "claimed"))

    try:
        await_condition(drained, seconds, "the queue is empty")
        return True
    except AssertionError:
        print(f"not drained: {last.get('row')}", file=sys.stderr)
        return False


def judge_run(cluster, history):
    def show(task):
        return next(iter(cluster.rows("task", "show", task, code=None)), None)

    counts = {"center status": int(cluster.rows("center", "status")[0]["completions"]), "queue ls": int(queue_row(cluster)["done"])}
    verdict = judge(history, show, counts)
    for text in verdict.broken[:20]:
        print(text, file=sys.stderr)
    print(verdict.report)
    return verdict


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=60, help="how long faults go on (60)")
    parser.add_argument("--seed", type=int, default=None, help="of everything random (drawn and printed)")
    parser.add_argument("--centers", type=int, choices=(1, 3, 5), default=1)
    parser.add_argument("--replicas", type=int, choices=(1, 3), default=1, help="copies of each payload; 3 needs root")
    parser.add_argument("--round-trip", type=int, default=0, metavar="MS", help="between the machines, with --replicas 3 (0)")
    parser.add_argument("--producers", type=int, default=3)
    parser.add_argument("--consumers", type=int, default=4)
    parser.add_argument("--agents", action="store_true", help="the consumers are agents, which are also drained")
    parser.add_argument("--rate", type=float, default=None,
                        help=f"tasks per second, about ({RATE}, or what makes {TASKS_MAX:,} in --seconds)")
    parser.add_argument("--period", type=float, default=3, help="seconds between two faults, about (3)")
    parser.add_argument("--heal-seconds", type=float, default=120, help="how long draining may take (120)")
    parser.add_argument("--keep", action="store_true", help="keep the data and the logs")
    options = parser.parse_args()
    rate = options.rate or min(RATE, TASKS_MAX / options.seconds)
    if rate * options.seconds > TASKS_MAX:
        parser.error(f"more than {TASKS_MAX:,} tasks cannot be judged: the ledger keeps no more results; lower --rate")
    copies = options.replicas > 1
    if not 0 <= options.round_trip <= (300 if copies else 0):
        parser.error("--round-trip needs --replicas 3, and 0 to 300 ms")
    if copies:
        enter_rig()
    seed = options.seed if options.seed is not None else random.SystemRandom().randrange(1 << 31)
    print(f"seed {seed}", flush=True)

    began = time.monotonic()
    several = options.centers > 1
    with (three_machines(options.centers, options.round_trip, options.keep) if copies else
          Cluster(centers=options.centers if several else None, keep=options.keep)) as cluster:
        lone = {"round_trip_ms": options.round_trip, **time_lone_tasks(cluster)} if copies else {}
        began = time.monotonic() if copies else began
        history = History(Path(cluster.folder) / "history.jsonl")
        producers = Producers(cluster, history, options.producers, rate, seed)
        consumers = (Agents if options.agents else Consumers)(cluster, history, options.consumers, seed)
        chaos = Chaos(cluster, consumers, seed, options.period, copies)
        sampler = Sampler(cluster, history)
        producers.start()
        consumers.start()
        chaos.start()
        sampler.start()
        disturber = threading.Thread(target=consumers.disturb if options.agents else None, args=(chaos.stop,))
        disturber.start()
        while time.monotonic() - began < options.seconds and chaos.is_alive():
            time.sleep(0.2)
        chaos.stop.set()
        chaos.join()
        disturber.join()
        producers.finish()
        drained = chaos.failure is None and await_drained(cluster, options.heal_seconds)
        consumers.finish()
        sampler.stop.set()
        sampler.join()
        if chaos.failure is not None:
            raise chaos.failure
        verdict = judge_run(cluster, history)
        fail_with(producers.problems + consumers.problems)
        if (several or copies) and drained and verdict.good():
            cluster.await_up(*cluster.centers)
            cluster.stop_and_verify()

    result = {
        "produced": len(history.confirmed), "completed": verdict.completed, "lost": verdict.count("C1", "C8"),
        "duplicated_completions": verdict.count("C3", "C5", "C6", "N"), "superseded": consumers.superseded,
        "kills": chaos.kills, "pauses": chaos.pauses, "seconds": round(time.monotonic() - began, 1), "seed": seed,
        "consumer_kills": consumers.kills, "consumer_pauses": consumers.pauses,
        "consumer_drains": consumers.drains, "migrations": consumers.migrations,
        "unknown_produces": len(history.unknown), "failed_produces": producers.failed,
        "wrong_payloads": verdict.count("C7", "R"), "broken_promises": len(verdict.broken),
        "completed_unconfirmed": len(set(history.accepted) - set(history.confirmed)), "drained": drained,
        **({"centers": options.centers, "leaders_struck": chaos.leaders} if several else {}),
        **({"replicas": options.replicas, "partitions": chaos.partitions, "wipes": chaos.wipes, **lone} if copies else {}),
    }
    width = max(map(len, result))
    for key, value in result.items():
        print(f"{key.replace('_', ' '):<{width}}  {value}")
    print(json.dumps(result), flush=True)
    good = drained and verdict.good()
    worked = len(history.confirmed) > 0 and chaos.kills + chaos.pauses > 0 and (not copies or chaos.wipes > 0)
    if good and not worked:
        print("error: nothing was produced or nothing was broken: this run proves nothing", file=sys.stderr)
    return 0 if good and worked else 1


if __name__ == "__main__":
    sys.exit(main())
