"""The consumers of exactly_once.py."""
import itertools
import json
import os
import random
import signal
import subprocess
import threading
from pathlib import Path

from tests.harness.watched import reports_in

QUEUE = "exactly-once"
LEASE_SECONDS = 3
CONSUMERS_FROM = 100  # process numbers in the history


class Consumers:
    """`baton consume --exec` processes; each is replaced when it ends, some are killed on purpose."""

    # The command reports its task first, so that deliveries to killed consumers are known. It is
    # sometimes slow, so that kills hit live claims. It prints judgement.answer().
    WORK = ('read task; echo "$LIFE $BATON_TASK_ID $BATON_TOKEN $BATON_ATTEMPT $task" >> "$DELIVERIES"; '
            '{delay}; echo "done $task $BATON_TOKEN"')
    DELAY = 'case "$BATON_TOKEN" in *7) sleep 0.3;; esac'

    def __init__(self, cluster, history, count, seed):
        self.cluster = cluster
        self.history = history
        self.rng = random.Random(f"{seed}-consumers")
        self.stop = threading.Event()
        self.superseded = 0
        self.kills = 0
        self.pauses = 0
        self.drains = 0
        self.migrations = 0
        self.problems = []
        self._signalled = {}  # process: the signals that may end it
        self.deliveries = Path(cluster.folder) / "deliveries"
        self._lives = itertools.count(CONSUMERS_FROM)
        self._lock = threading.Lock()
        self._processes = {}
        self._threads = [threading.Thread(target=self._run, args=(n,)) for n in range(count)]

    def arguments(self, number):
        return ["consume", "-q", QUEUE, "-j", "4", "--lease", f"{LEASE_SECONDS}s",
                "--pick", ("round-robin", "random")[number % 2]]

    def start(self):
        for thread in self._threads:
            thread.start()

    def finish(self):
        self.stop.set()
        told = set()
        for thread in self._threads:
            while thread.is_alive():  # it may just be starting another process
                for process in set(self._processes.values()) - told:
                    self._end(process, signal.SIGTERM)
                    told.add(process)
                thread.join(0.1)
        if self.deliveries.exists():
            for line in self.deliveries.read_text().splitlines():
                life, task, token, attempt, payload = line.split(" ", 4)
                self.history.deliver(int(life), task, token, attempt, payload)

    def kill_one(self):
        """Kills one consumer. Its commands have their own process groups and keep running."""
        process = self._choose()
        if process is not None:
            self._end(process, signal.SIGKILL)
            self.kills += 1

    def pause_one(self, stop, seconds=LEASE_SECONDS * 2):
        """Pauses a consumer until its lease has expired and others have its tasks."""
        process = self._choose()
        if process is not None:
            process.send_signal(signal.SIGSTOP)
            self.pauses += 1
            stop.wait(seconds)
            process.send_signal(signal.SIGCONT)

    def _end(self, process, number):
        self._signalled.setdefault(process, set()).add(number)
        process.send_signal(number)

    def _choose(self):
        running = [process for process in self._processes.values() if process.poll() is None]
        return self.rng.choice(running) if running else None

    def _run(self, number):
        while not self.stop.is_set():
            command = self.cluster.command(
                *self.arguments(number), "--exec", self.WORK.format(delay=self.DELAY), "-o", "jsonl",
                managers=self.cluster.addresses(number % len(self.cluster.managers)))
            with self._lock:
                life = next(self._lives)
            process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                       start_new_session=True,
                                       env={**os.environ, "LIFE": str(life), "DELIVERIES": str(self.deliveries)})
            self._processes[number] = process
            said = []
            errors = threading.Thread(target=self._read_errors, args=(process.stderr, said))
            errors.start()
            for line in process.stdout:
                self._account(life, line)
            errors.join()
            code = process.wait()
            if not any(code in (0, -sent, 128 + sent) for sent in self._signalled.get(process, ())):
                self.problems.append(f"consumer {life} ended unasked, with code {code}: {''.join(said[-20:])}")
            self.problems += reports_in(f"consumer {life}", "".join(said))

    def _read_errors(self, stream, said):
        for line in stream:
            said.append(line)
            with self._lock:
                self.superseded += "superseded" in line

    def _account(self, life, line):
        try:
            row = json.loads(line)
        except ValueError:
            return  # cut off by kill -9 in the middle of a line
        with self._lock:
            self.migrations += row.get("outcome") == "migrated"
        if row.get("outcome") not in (None, "unknown"):
            self.history.outcome(life, row)
