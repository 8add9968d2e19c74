"""Under `baton dev --chaos`, each door still completes each task once, and the handlers of running-once.md do what it says."""
import contextlib
import json
import os
import re
import signal
import subprocess
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.harness.baton_judge import run_baton_judge
from tests.harness.paths import BIN, ROOT
from tests.harness.rest import ask, post
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched, problems_in
from tests.integration.amqp.doors import await_events, channel_at, publish
from tests.integration.exactly_once.history import History

PAGE = (ROOT / "docs/guides/running-once.md").read_text()
PAYLOADS = [f"p0-{number}" for number in range(60)]


class Dev(Watched):
    def __init__(self, folder: Path, *flags: str) -> None:
        super().__init__("dev", folder / "dev.log")
        self.spawn([BIN / "baton", "dev", "--port-base", "0", "--amqp", "127.0.0.1:0", *flags])
        await_condition(lambda: "Ctrl-C" in self.said(), PATIENCE, "it runs")
        self.managers, self.http, self.amqp = (re.search(pattern, self.said())[1] for pattern in (
            r"BATON_MANAGER=(\S+)", r"API: http://(\S+)/", r"AMQP: (\S+)"))

    def command(self, *words: str) -> list:
        return [BIN / "baton", *words, "--manager", self.managers]

    def get(self, path: str) -> dict:
        return json.loads(ask(self.http, f"/api/v1{path}")[1])

    def is_done(self, queue: str, tasks: int = len(PAYLOADS)) -> bool:
        return self.get(f"/queues/{queue}").get("done") == tasks

    def stop(self) -> dict[str, str]:
        """Returns the fate of each task that was hit."""
        self.process.send_signal(signal.SIGINT)
        self.await_exit(0)
        return dict(re.findall(r"^  (\d+) (.*)$", self.said(), re.MULTILINE))


@contextlib.contextmanager
def dev_with(*flags: str):
    with tempfile.TemporaryDirectory(prefix="baton-test-") as folder:
        dev = Dev(Path(folder), *flags)
        try:
            yield dev
        finally:
            dev.kill()
            assert problems_in(Path(folder)) == []


# Each door's run returns the confirmed ids by payload, and a row as of `baton consume` for each delivery.

def through_frames(dev: Dev, queue: str) -> tuple[dict[str, str], list[dict]]:
    ids = subprocess.check_output(dev.command("produce", "-q", queue), input="\n".join(PAYLOADS), text=True).split()
    with tempfile.TemporaryFile("w+") as out, subprocess.Popen(
            dev.command("consume", "-q", queue, "-j", "16", "--exec", "cat", "-o", "jsonl"), stdout=out,
            stderr=subprocess.DEVNULL) as consumer:
        try:
            await_condition(lambda: dev.is_done(queue), PATIENCE, "all are done by frames")
        finally:
            consumer.terminate()
        consumer.wait(PATIENCE)
        out.seek(0)
        return dict(zip(PAYLOADS, ids)), list(map(json.loads, out))


def through_http(dev: Dev, queue: str) -> tuple[dict[str, str], list[dict]]:
    ids = {payload: post(dev.http, "/tasks", {"queue": queue, "payload": payload})["taskId"] for payload in PAYLOADS}
    rows = []

    def work(_: int) -> None:
        while not dev.is_done(queue):
            for claim in post(dev.http, f"/queues/{queue}/claims?wait=1", {})["claims"]:
                while (status := ask(dev.http, f"/api/v1/tasks/{claim['taskId']}/claims/{claim['token']}/complete", {})[0]) == 503:
                    pass
                rows.append({**claim, "id": claim["taskId"], "outcome": {200: "done", 409: "superseded"}[status]})
    with ThreadPoolExecutor(8) as workers:
        list(workers.map(work, range(8)))
    return ids, rows


def through_amqp(dev: Dev, queue: str) -> tuple[dict[str, str], list[dict]]:
    subprocess.run(dev.command("queue", "set", queue, "--keep", "all"), check=True, capture_output=True)
    rows = []

    def work(channel, method, properties, body) -> None:
        task = properties.headers["x-baton-task"]
        rows.append({"id": task, "token": str(properties.headers["x-baton-token"]), "payload": body.decode(),
                     "attempt": 1 + sum(row["id"] == task for row in rows)})
        channel.basic_ack(method.delivery_tag)
    with channel_at(dev.amqp) as channel:
        channel.queue_declare(queue)
        publish(channel, queue, *PAYLOADS)
        channel.basic_consume(queue, work)
        await_events(channel, lambda: dev.is_done(queue), "all are done by AMQP")
    assert [row["payload"] for row in rows if row["attempt"] == 1] == PAYLOADS
    for row in rows:  # An ack has no answer, so the ledger says which has counted.
        row["outcome"] = "done" if dev.get(f"/tasks/{row['id']}")["token"] == row["token"] else "superseded"
    return {row["payload"]: row["id"] for row in rows}, rows


def test_each_door_completes_each_task_once():
    with dev_with("--chaos", "delay=50ms, again=10%, cut=3%", "--chaos-seed", "7") as dev, ThreadPoolExecutor() as pool:
        doors = (through_frames, through_http, through_amqp)
        late = set()
        for door, (ids, rows) in zip(doors, pool.map(lambda door: door(dev, door.__name__), doors)):
            history = History(dev.log.with_name(f"{door.__name__}.jsonl"))
            for payload, operation in zip(PAYLOADS, history.produce(PAYLOADS)):
                history.confirm(operation, ids[payload], payload)
            for row in sorted(rows, key=lambda row: int(row["token"])):
                history.outcome(1, row)
            history.close()
            assert run_baton_judge(history.path, "--healed", "--max-attempts", "0").found == []
            assert Counter(row["payload"] for row in rows if row["outcome"] == "done") == Counter(PAYLOADS)
            assert dev.get(f"/queues/{door.__name__}")["created"] == len(PAYLOADS)
            refused = [row["id"] for row in rows if row["outcome"] == "superseded"]
            assert refused and len(refused) == len(set(refused)), (door, refused)
            late |= set(refused)
        fates = dev.stop()
        assert {task for task, fate in fates.items() if re.fullmatch(r"in \w+: done, deliveries: \d, late ack refused", fate)} == late
        assert re.search(r"deliveries delayed: [1-9]\d*, connections cut: [1-9]", dev.said()), dev.said()


def book_with(handler: str) -> tuple[int, set[str]]:
    """Types the page's block. Returns the bookings and the tasks that were hit."""
    blocks = dict(re.findall(r"<!-- run: (\w+) -->\n```\w+\n(.*?)```", PAGE, re.DOTALL))
    start, *rest, stop = blocks["chaos"].splitlines()
    with dev_with(*start.split()[2:-1], "--managers", "1") as dev:
        dev.log.with_name("book.py").write_text(blocks[handler])
        said = subprocess.check_output("\n".join(rest), shell=True, cwd=dev.log.parent, text=True, stderr=subprocess.DEVNULL,
                                       env={**os.environ, "PATH": f"{BIN}:/usr/bin", "BATON_MANAGER": dev.managers})
        assert stop.startswith("kill") and dev.is_done("pay", 20)
        return int(said.split()[-1]), set(dev.stop())


def test_one_handler_books_twice_and_the_other_once_and_a_seed_hits_the_same_tasks():
    with ThreadPoolExecutor() as pool:
        (too_many, hit), right = pool.map(book_with, ("twice", "once"))
    assert hit
    assert (too_many, right) == (20 + len(hit), (20, hit))


def test_a_delay_reorders_deliveries():
    with dev_with("--chaos", "delay=200ms") as dev:
        subprocess.run(dev.command("produce", "-q", "q"), input="\n".join(PAYLOADS), text=True, check=True, capture_output=True)
        got = subprocess.check_output(dev.command("consume", "-q", "q", "-j", "60", "-n", "60"), text=True).split()
        assert got != PAYLOADS and sorted(got) == sorted(PAYLOADS), got
        assert dev.stop() == {}


def test_a_busy_door_answers_each_request_although_its_connection_is_cut():
    with dev_with("--chaos", "cut=20%", "--managers", "1") as dev:
        for _ in range(300):
            assert ask(dev.http, "/api/v1/queues")[0] == 200
        dev.stop()
        assert re.search(r"connections cut: [1-9]", dev.said()), dev.said()


def test_a_wrong_plan_is_refused_by_its_cause():
    for words, plan in (("such as 0.5%", "again=2"), ("0% to 20%", "cut=21%"), ("up to 2s", "delay=1h"), ("only once", "cut=1%,cut=2%"),
                        ("any of delay=", "agian=2%"), ("any of delay=", ","), ("such as 0.5%", "again=nan%"),
                        ("such as 0.5%", "again=0,5%"), ("commas between", "delay=50ms again=2%")):
        done = subprocess.run([BIN / "baton", "dev", "--chaos", plan], capture_output=True, text=True, timeout=PATIENCE)
        assert done.returncode == 2 and words in done.stderr, done
