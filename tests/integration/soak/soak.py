"""Runs the shop's mix through three machines, and fails if work is lost or a figure keeps growing. See `scripts/dev soak --help`."""
import argparse
import contextlib
import json
import os
import signal
import sys
import time
from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import Any

from tests.harness.cluster import Cluster
from tests.harness.paths import ROOT
from tests.harness.rest import ask, metrics
from tests.harness.waiting import PATIENCE, Row, await_condition
from tests.harness.watched import Watched, fail_with, problems_in
from tests.integration.soak import retention
from tests.integration.soak.accounts import Accounts
from tests.integration.soak.figures import kind_of, measure
from tests.integration.soak.growth import judge

PYTHON_WORKER = [sys.executable, "-m", "baton_client", "work", "tests.integration.soak.application:app"]
JS_WORKER = ["node", "tests/integration/soak/worker.mjs"]
# A restart hides a leak of memory or files. So the third machine, the sender and one worker of each language run throughout.
STEADY_WORKERS = {"py1": [*PYTHON_WORKER, "--concurrency", "3", "--prefetch", "300"], "js1": JS_WORKER}
DEPLOYED_WORKERS = {"py2": [*PYTHON_WORKER, "--threads", "--concurrency", "16", "--prefetch", "300"], "js2": JS_WORKER}
RESTARTS_MIN, RESTART_EVERY_MAX = 24, 100_000
SAMPLES_MIN, SAMPLE_EVERY_MAX = 240, 10_000
PASSES_MIN = 3
PROGRESS = ["leader ledger", "c3 memory", "c3 snapshot", "m3 memory", "m3 disk"]
WORKER_LOG_BYTES = 1 << 20


class Soak:
    def __init__(self, cluster: Cluster, flags: argparse.Namespace) -> None:
        self.cluster, self.flags = cluster, flags
        self.accounts = Accounts.create(cluster.folder / "accounts", flags.tasks)
        self.clients = {name: Watched(name, cluster.folder / f"{name}.log") for name in [*STEADY_WORKERS, *DEPLOYED_WORKERS, "sender"]}
        self.archived: dict[str, int] = {}  # The size of each segment that the third center's archive has had.
        self.cut_logs: set[str] = set()
        self.restarts = 0
        self.began = time.monotonic()

    def start(self, name: str, command: list[str], **options: Any) -> None:
        variables = {"SOAK_ACCOUNTS": str(self.cluster.folder / "accounts"), "SHOP_SEND_TIMEOUT": "1m",
                     "BATON_URL": ",".join(f"http://{manager.http}" for manager in self.cluster.managers)}
        self.clients[name].spawn(command, cwd=ROOT, env=os.environ | variables, **options)

    def request(self, path: str, body: object = None) -> Any:
        """Asks the manager that is never restarted, and waits out an election."""
        def answer() -> Any:
            status, text = ask(self.cluster.managers[2].http, "/api/v1" + path, body)
            assert status in (200, 503), f"{path}: {status} {text}"
            return status == 200 and json.loads(text)
        return await_condition(answer, PATIENCE, path)

    def queues(self) -> dict[str, Row]:
        return {queue["name"]: queue for queue in self.request("/queues")["queues"]}

    def run(self) -> None:
        """Returns when the sender has sent everything."""
        retention.shorten(self.cluster, self.flags.leak)
        for name, command in (STEADY_WORKERS | DEPLOYED_WORKERS).items():
            self.start(name, command)
        self.start("sender", [sys.executable, "-m", "tests.integration.soak.sender", *map(str, [
            self.flags.tasks, self.flags.rate, self.flags.seed])])
        self.clients["sender"].expect_exit(0)
        sample_every = min(self.flags.tasks // SAMPLES_MIN, SAMPLE_EVERY_MAX)
        restart_every = min(self.flags.tasks // RESTARTS_MIN, RESTART_EVERY_MAX)
        self.began, sampled_at, progress_time = time.monotonic(), 0, time.monotonic()
        while self.clients["sender"].alive():
            fail_with(problems_in(self.cluster.folder))
            queues = self.queues()
            tasks = sum(queue["created"] for queue in queues.values())
            if tasks < sampled_at + sample_every:
                assert time.monotonic() < progress_time + 5 * PATIENCE, f"the work has stalled: {queues}"
                time.sleep(0.2)
                continue
            sampled_at, progress_time = tasks, time.monotonic()
            sample = measure(self.cluster, self.clients.values(), queues.values())
            self.tidy_up()
            if tasks >= (self.restarts + 1) * restart_every:
                self.show_progress(tasks, sample)
                self.cut_logs |= retention.find_cut_logs(self.cluster.managers[2].http, self.cut_logs)
                sample |= self.restart_machine()
                self.deploy_workers()
            with open(self.flags.samples, "a") as file:
                print(json.dumps({"tasks": tasks, "seconds": round(progress_time - self.began, 1), **sample}), file=file)
        fail_with(problems_in(self.cluster.folder))

    def tidy_up(self) -> None:
        """Keeps the workers' logs short, and notes the archive's segments before they are dropped."""
        for name in STEADY_WORKERS | DEPLOYED_WORKERS:
            if self.clients[name].log.stat().st_size > WORKER_LOG_BYTES:
                os.truncate(self.clients[name].log, 0)
        for segment in (self.cluster.centers[2].data / "archive").glob("segment-*"):
            with contextlib.suppress(FileNotFoundError):
                self.archived[segment.name] = segment.stat().st_size

    def restart_machine(self) -> dict[str, float]:
        """Takes the first two machines in turns. Each is alternately killed and shut down. Returns the times of the starts."""
        center, manager = self.cluster.centers[self.restarts % 2], self.cluster.managers[self.restarts % 2]
        self.cluster.shards.await_rows(lambda shards: all(row["state"] == "ok" for row in shards.values()), "all are ok", 3 * PATIENCE)
        for daemon in (manager, center):
            if self.restarts % 4 < 2:
                daemon.kill()
            else:
                assert daemon.terminate() == 0, daemon.said()
        self.restarts += 1
        times = {}
        for name, daemon in (("center", center), ("manager", manager)):
            began = time.monotonic()
            daemon.start()
            await_condition(lambda: ask(daemon.http, "/readyz?exclude=quorum,center,registered,shard")[0] == 200, PATIENCE,
                            f"{daemon.name} has read its data")
            times[f"{name} restart"] = time.monotonic() - began
        self.cluster.group.await_rows("state", **{center.called: "up"})
        return times

    def deploy_workers(self) -> None:
        """Replaces one worker. Every fourth time, the old one is killed with the tasks that it holds."""
        name = list(DEPLOYED_WORKERS)[self.restarts % 2]
        worker = self.clients[name]
        if self.restarts % 8 < 2:
            worker.kill()
        else:
            worker.process.terminate()
            worker.await_exit(0)
        self.start(name, DEPLOYED_WORKERS[name])

    def show_progress(self, tasks: int, sample: dict[str, float]) -> None:
        seconds = time.monotonic() - self.began
        shown = ", ".join(f"{name} {sample[name]:.1f} {kind_of(name).unit}" for name in PROGRESS if name in sample)
        print(f"{seconds:6.0f} s {tasks:11,} tasks {tasks / seconds:6,.0f}/s   {shown}", flush=True)

    def finish_work(self) -> None:
        """Runs the reminders that would wait for days, and waits until no task is left."""
        for schedule in ("report_often", "print_long_log", "resend_orders"):
            self.request(f"/schedules/shop%2F{schedule}/pause", {})

        def unfinished() -> dict[str, int]:
            if reminders := self.request("/tasks?queue=reminders&state=delayed&limit=1000")["tasks"]:
                action = "cancel" if self.flags.lose else "run-now"
                self.request("/actions", {"action": action, "taskIds": [task["taskId"] for task in reminders]})
            left.clear()
            left.update({f"{name} {state}": queue[state] for name, queue in self.queues().items()
                         for state in ("ready", "claimed", "delayed", "blocked", "held", "quarantined") if queue[state]})
            return left
        left: dict[str, int] = {}
        await_condition(lambda: not unfinished(), 3 * PATIENCE, ("all tasks have ended, but", left))

    def check_work(self) -> Iterator[str]:
        sent, queues = json.loads(self.clients["sender"].said().splitlines()[-1]), self.queues()
        print(f"\n{sum(queue['created'] for queue in queues.values()):,} tasks, {self.restarts} restarts of a machine and a worker. "
              f"{self.accounts.count_confirmed():,} tasks had to run.")
        if lost := list(islice(self.accounts.lost(), 20)):
            yield f"confirmed tasks have not run to their end; the first have the numbers {lost}"
        for name in ("reminders", "search", "orders"):  # Only the sender sends to these.
            if queues[name]["created"] != sent[name]:
                yield f"{sent[name]:,} tasks were sent to {name}, but it has created {queues[name]['created']:,}"
        if violations := sum(metrics(center.http)["baton_audit_violations_total"] for center in self.cluster.centers):
            yield f"the auditors have found {violations:.0f} violations"
        passes = retention.passes(queues, sent.get("reports", 0), time.monotonic() - self.began, sum(self.archived.values()),
                                  len(self.cut_logs))
        print("Times that each limit was passed:", ", ".join(f"{name} {times:.0f}" for name, times in passes.items()))
        yield from (f"the run is too short to pass the limit of {name}" for name, times in passes.items() if times < PASSES_MIN)


def check_growth(file: Path) -> Iterator[str]:
    """Prints the table of all figures. The first third of the run is not judged, because the limits are being reached."""
    samples = [json.loads(line) for line in file.read_text().splitlines()]
    samples = [sample for sample in samples if sample["tasks"] >= samples[-1]["tasks"] / 3 and sample["seconds"] > retention.KEY_SECONDS]
    if not samples:
        yield "the run is too short to judge"
        return
    print(f"\nMedians of the three parts from {samples[0]['tasks']:,} to {samples[-1]['tasks']:,} tasks, without the ring of claims:")
    figures = {name for sample in samples for name in sample} - {"tasks", "seconds"}
    for figure in sorted(figures, key=lambda name: name.split()[::-1]):
        kind = kind_of(figure)
        try:
            verdict = judge([(sample["tasks"], sample[figure]) for sample in samples if figure in sample], kind.tolerance, kind.jump)
        except ValueError as error:
            yield f"{figure}: {error}"
            continue
        print(f"  {figure:18}", *(f"{median:10,.2f}" for median in verdict.medians), f"{kind.unit:3}", "GROWS" if verdict.grows else "")
        if verdict.grows:
            yield f"{figure} keeps growing"


def report(problems: list[str]) -> bool:
    print("".join(f"\nerror: {problem}" for problem in problems), flush=True)
    return not problems


def soak(flags: argparse.Namespace) -> bool:
    flags.samples.parent.mkdir(parents=True, exist_ok=True)
    flags.samples.write_text("")
    print(f"seed {flags.seed}; the samples go to {flags.samples}", flush=True)
    with Cluster(centers=3, managers=3, copies=3, center_arguments=retention.CENTER_FLAGS, keep=flags.keep) as cluster:
        run = Soak(cluster, flags)
        run.run()
        run.finish_work()
        passed = report([*run.check_work(), *check_growth(flags.samples)])
        for worker in run.clients.values():
            worker.terminate()
        cluster.stop_and_verify()
    return passed


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/dev soak")
    parser.add_argument("--tasks", type=int, default=1_200_000)
    parser.add_argument("--rate", type=int, default=5000)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--leak", action="store_true")
    parser.add_argument("--lose", action="store_true")
    parser.add_argument("--samples", type=Path, default=ROOT / "build/soak/samples.jsonl")
    parser.add_argument("--judge", action="store_true")
    parser.add_argument("--keep", action="store_true")
    flags = parser.parse_args()
    if flags.tasks < 1000 or flags.rate < 1:
        parser.error("--tasks must be at least 1000, and --rate at least 1")
    flags.samples = Path(os.environ.get("CALLED_IN", "")) / flags.samples
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    if not (report(list(check_growth(flags.samples))) if flags.judge else soak(flags)):
        sys.exit(1)
    print("Nothing keeps growing.")


if __name__ == "__main__":
    main()
