"""baton_load notices what a queue does wrong. The queue is a stand-in for beanstalkd that mistreats its third task."""
import itertools
import json
import queue
import socketserver
import subprocess
import threading
import time
from collections.abc import Callable
from typing import Any

from tests.harness.paths import BIN

Fault = Callable[[bytes], list[bytes]]


def run(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BIN / "baton_load", *arguments], capture_output=True, text=True, timeout=100, check=False)


def load(fault: Fault, kind: str = "cycle", *flags: str) -> tuple[int, dict[str, Any]]:
    jobs: queue.Queue[bytes] = queue.Queue()
    numbers = itertools.count(1)

    class Handler(socketserver.StreamRequestHandler):
        disable_nagle_algorithm = True

        def handle(self) -> None:
            for words in map(bytes.split, self.rfile):
                self.wfile.write(self.answer(words) + b"\r\n")

        def answer(self, words: list[bytes]) -> bytes:
            if words[0] == b"reserve":
                job = jobs.get()
                return b"RESERVED 1 %d\r\n%s" % (len(job), job)
            if words[0] == b"put":
                payload = self.rfile.read(int(words[-1]) + 2)[:-2]
                for job in fault(payload) if next(numbers) == 3 else [payload]:
                    jobs.put(job)
            return {b"put": b"INSERTED 1", b"use": b"USING q", b"watch": b"WATCHING 1", b"delete": b"DELETED"}[words[0]]

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        done = run("beanstalkd", kind, f"127.0.0.1:{server.server_address[1]}", "--tasks=10", "--producers=1", "--consumers=1",
                   "--window=1", *flags)
        server.shutdown()
    assert done.stdout, done.stderr
    return done.returncode, json.loads(done.stdout)


def check_counts(fault: Fault, *flags: str, **faults: int) -> None:
    code, figures = load(fault, "cycle", *flags)
    assert {key: figures[key] for key in ("lost", "duplicated", "corrupted") if figures[key]} == faults
    assert (code, figures["tasks"]) == (1 if faults else 0, 10)


def test_an_honest_queue_passes_even_if_a_task_takes_several_reads() -> None:
    check_counts(lambda payload: [payload], "--bytes=1048576")


def test_a_lost_task_is_counted() -> None:
    check_counts(lambda _: [], "--patience=3", lost=1)


def test_a_doubled_task_is_counted() -> None:
    check_counts(lambda payload: [payload, payload], duplicated=1)


def test_every_changed_byte_and_every_other_size_is_counted() -> None:
    def damage(payload: bytes) -> list[bytes]:
        changed = [payload[:at] + bytes([payload[at] ^ 1]) + payload[at + 1:] for at in range(len(payload))]
        return [*changed, b"", payload[:-1], payload + b"x", payload]
    check_counts(damage, "--bytes=32", corrupted=35)


def test_a_stall_also_counts_for_the_tasks_that_it_held_back() -> None:
    def stall(payload: bytes) -> list[bytes]:
        time.sleep(0.2)
        return [payload]
    _, figures = load(stall, "paced", "--rate=1000")
    assert figures["confirm_p50_ms"] > 150
    assert len(figures["stalls"]) == 1


def test_bad_flags_are_refused_with_the_cause() -> None:
    for line, cause in (("kafka cycle x", "kafka"), ("baton paced x", "--rate"), ("baton drain x", "--tasks"),
                        ("baton cycle x --bytes=8", "--bytes"), ("baton cycle x --tasks=-1", "--tasks"),
                        ("redis cycle x --queues=2", "needs baton"), ("baton cycle x", "an address looks like")):
        done = run(*line.split())
        assert done.returncode != 0
        assert cause in done.stderr
