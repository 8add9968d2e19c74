#!/usr/bin/python3
"""The main job of scripts/run.sh: three managers share real work, and nothing is done twice.

Starts a center and managers A, B and C on loopback; pushes the paths of 2,000 headers under /usr/include
to A; consumers at B and C compute their SHA-256 with `baton consume --exec`; compares every result with
hashlib. Prints a table; exit 1 if a task is missing, came twice or has a wrong result, or if a daemon fails.
"""
import argparse
import contextlib
import hashlib
import json
import os
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

sys.dont_write_bytecode = True  # This file is also installed as an example, with these modules beside it.
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, StartError
from tests.harness.paths import ROOT
from tests.harness.processes import uninterrupted
from tests.harness.watched import REPORT, STOP_SECONDS

# The programs of a build, or those that are installed.
BIN = Path(os.environ.get("BATON_BIN") or Path(shutil.which("baton") or "/usr/bin/baton").parent).absolute()
WAIT_SECONDS = 5  # consumers exit after this long without a task
KEPT_PORTS = {"center": 10000, "A": 7101, "B": 7102, "C": 7103}
HTTP_PORTS = {"center": 8180, "A": 8080, "B": 8081, "C": 8082}  # or the next free ones
KEPT_FOLDER = Path(os.environ.get("XDG_STATE_HOME", Path.home() / ".local/state")) / "baton"


def taken(ports):
    """Returns those of the loopback ports that are in use."""
    found = []
    for port in ports:
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)  # ignore sockets in TIME_WAIT
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                found.append(port)
    return found


def free_port_from(first):
    """Returns a free port at or up to a hundred above `first`, or 0 (any port)."""
    return next((port for port in range(first, first + 100) if not taken([port])), 0)


@uninterrupted()
def stop(processes: list[subprocess.Popen]) -> None:
    for process in reversed(processes):
        process.terminate()
    for process in processes:
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(STOP_SECONDS)
        process.kill()
        process.wait()


def start(daemon: Daemon, keep: bool) -> None:
    if keep:
        daemon.address = f"127.0.0.1:{KEPT_PORTS[daemon.name]}"
        daemon.http = f"127.0.0.1:{free_port_from(HTTP_PORTS[daemon.name])}"
        daemon.log.unlink(missing_ok=True)
    try:
        daemon.start()
    except (StartError, AssertionError):
        sys.exit(f"error: {daemon.name} did not start:\n{daemon.said()[-2000:].rstrip()}")
    daemon.log.with_suffix(".pid").write_text(f"{daemon.process.pid}\n")


def check(daemon: Daemon, has_ended: bool) -> None:
    said = daemon.said()
    if (report := REPORT.search(said)) or has_ended:
        words = said[said.rfind("\n", 0, report.start()) + 1:][:2000] if report else said[-2000:]
        sys.exit(f"error: {daemon.name} has failed:\n{words.rstrip()}")


@contextlib.contextmanager
def running_cluster(keep: bool) -> Iterator[Cluster]:
    """Runs a center and the managers A, B and C. With `keep`, they stay after a block that ends without an error."""
    if keep and (ports := taken(KEPT_PORTS.values())):
        sys.exit(f"error: something listens on {', '.join(map(str, ports))} already, and --keep needs the default ports "
                 f"(a cluster that was left running?): stop it, or run without --keep")
    with tempfile.TemporaryDirectory(prefix="baton-run-") as temporary:
        folder = KEPT_FOLDER if keep else Path(temporary)
        folder.mkdir(parents=True, exist_ok=True)
        # Each process has its own session, so that Ctrl-C reaches only this script, which stops them in order.
        cluster = Cluster(folder=folder, programs=BIN, disk_floor=(), popen={"start_new_session": True})
        started, stays = [], False
        try:
            start(cluster.center, keep)
            for name in "ABC":
                start(cluster.add_manager(name), keep)
            started = cluster.daemons()
            yield cluster
            stays = keep
        finally:
            ended = [daemon for daemon in started if not daemon.alive()]
            if not stays:
                stop([daemon.process for daemon in cluster.daemons() if daemon.process])
                for name in KEPT_PORTS:
                    (folder / f"{name}.pid").unlink(missing_ok=True)
            for daemon in started:
                check(daemon, daemon in ended)


class Progress:
    """A bar on stderr when that is a terminal, nothing otherwise."""

    def __init__(self, total):
        self.total = total
        self.done = 0
        self.shown = 0.0
        self.began = time.monotonic()
        self.tty = sys.stderr.isatty()
        self._lock = threading.Lock()

    def add(self):
        with self._lock:
            self.done += 1
            if self.tty and (time.monotonic() - self.shown > 0.1 or self.done == self.total):
                self.shown = time.monotonic()
                filled = 40 * self.done // max(1, self.total)
                rate = self.done / max(0.001, time.monotonic() - self.began)
                end = "\n" if self.done == self.total else ""
                print(f"\r[{'#' * filled}{' ' * (40 - filled)}] {self.done}/{self.total}  {rate:,.0f}/s ", end=end,
                      file=sys.stderr, flush=True)


def headers(limit):
    found = sorted(str(path) for path in Path("/usr/include").rglob("*.h*")
                   if path.suffix in (".h", ".hh", ".hpp", ".hxx") and path.is_file() and "\n" not in str(path))
    return found[:limit] if limit else found


def push(cluster, queue, paths):
    """The tasks' ids, in the order of the paths."""
    produced = subprocess.run(cluster.command("produce", "-q", queue, managers=cluster.named("A").address), input="\n".join(paths) + "\n",
                              stdout=subprocess.PIPE, text=True, check=False, start_new_session=True)
    if produced.returncode != 0:
        sys.exit(f"error: baton produce ended with {produced.returncode}")
    return produced.stdout.split()


def collect(consumer, outcomes, progress):
    """Appends (id, outcome, result) to `outcomes` until the consumer ends."""
    for row in map(json.loads, consumer.stdout):
        outcomes.append((row["id"], row["outcome"], row.get("result")))
        progress.add()


def work(cluster, queue, total):
    """Runs the consumers at B and C. Returns {manager: [(id, outcome, result)]}."""
    progress = Progress(total)
    outcomes: dict[str, list] = {"B": [], "C": []}
    consumers, threads = [], []
    try:
        for name in outcomes:
            command = cluster.command("consume", "-q", queue, "-j", 2, "--wait", f"{WAIT_SECONDS}s", "-o", "jsonl",
                                      "--exec", 'sha256sum "$(cat)"', managers=cluster.named(name).address)
            with uninterrupted():
                consumers.append(subprocess.Popen(command, stdout=subprocess.PIPE, text=True, start_new_session=True))
            threads.append(threading.Thread(target=collect, args=(consumers[-1], outcomes[name], progress)))
            threads[-1].start()
        for thread in threads:
            thread.join()
    finally:
        stop(consumers)  # They need the daemons to give their tasks back.
    return outcomes


def report(paths, ids, outcomes, push_seconds, work_seconds):
    """Prints the table and returns whether the run succeeded."""
    seen = outcomes["B"] + outcomes["C"]
    done = {task: result for task, outcome, result in seen if outcome == "done"}
    expected = {task: f"{hashlib.sha256(Path(path).read_bytes()).hexdigest()}  {path}\n" for task, path in zip(ids, paths)}
    missing = [task for task in ids if task not in done]
    twice = len(seen) - len({task for task, _, _ in seen})
    wrong = [task for task in done if done[task] != expected.get(task)]
    rows = [
        ("tasks pushed to A", f"{len(ids):,}", f"{len(ids) / push_seconds:,.0f}/s, each confirmed after fsync"),
        ("done by the consumer at B", f"{len(outcomes['B']):,}", ""),
        ("done by the consumer at C", f"{len(outcomes['C']):,}", ""),
        ("together", f"{len(seen):,}", f"{len(seen) / work_seconds:,.0f}/s, a process for each"),
        ("missing", f"{len(missing):,}", ""),
        ("done twice", f"{twice:,}", ""),
        ("wrong results", f"{len(wrong):,}", "compared with hashlib, task by task"),
    ]
    for what, count, remark in rows:
        print(f"{what:<28}{count:>10}  {remark}".rstrip())
    good = len(ids) == len(set(ids)) == len(paths) and not missing and not twice and not wrong
    print("All there, none twice." if good else "FAILED: see above.")
    return good


def tell_what_to_try() -> None:
    print("\nNext, send a task of your own through a development cluster:\n"
          f'  export PATH={shlex.quote(str(BIN))}:"$PATH"\n'
          "  baton dev &\n"
          "  echo hello | baton produce -q mail\n"
          "  baton consume -q mail -n 1\n"
          "  kill $!")
    if (demo := ROOT / "scripts/demo.sh").exists():
        print(f"Or start the cluster of docs/guides/tutorial.md, with workers and a web page:\n  {shlex.quote(str(demo))} start")


def tell_how_to_go_on(cluster):
    baton = shlex.quote(str(BIN / "baton"))
    print(f"\nThe cluster is left running; its data and logs are in {cluster.folder}. Talk to it:\n"
          f"  {baton} queue ls\n"
          f"  {baton} manager ls\n"
          f"  echo hello | {baton} produce -q mail\n"
          f"  {baton} consume -q mail -n 1\n"
          f"Stop it:\n"
          f"  kill $(cat {shlex.quote(str(cluster.folder))}/*.pid)", flush=True)
    print(f"Page and REST API: http://{cluster.named('A').http}/\nMetrics of the cluster: http://{cluster.center.http}/metrics",
          file=sys.stderr)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--limit", type=int, default=2000, metavar="N", help="take the first N headers (default: %(default)s)")
    parser.add_argument("--all", action="store_const", const=0, dest="limit", help="take all headers")
    parser.add_argument("--check", action="store_true", help=argparse.SUPPRESS)  # Only checks the other flags.
    parser.add_argument("--keep", action="store_true", help="leave the cluster running on the default ports")
    options = parser.parse_args()
    if options.limit < 0:
        parser.error("--limit must not be negative")
    if options.check:
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))

    paths = headers(options.limit)
    if not paths:
        sys.exit("error: there is no header under /usr/include")
    # A new queue has no tasks that an earlier kept run has left.
    queue = time.strftime("headers-%Y%m%d-%H%M%S-") + os.urandom(3).hex() if options.keep else "headers"
    with running_cluster(options.keep) as cluster:
        print(f"A center and managers A, B, C are up. Pushing {len(paths)} tasks to A ...", file=sys.stderr)
        began = time.monotonic()
        ids = push(cluster, queue, paths)
        pushed = time.monotonic()
        print("Consumers at B and C run sha256sum on each ...", file=sys.stderr)
        outcomes = work(cluster, queue, len(paths))
        work_seconds = max(0.001, time.monotonic() - pushed - WAIT_SECONDS)  # exclude the final idle wait
        good = report(paths, ids, outcomes, pushed - began, work_seconds)
        if options.keep:
            tell_how_to_go_on(cluster)
    if good and not options.keep:
        tell_what_to_try()
    return 0 if good else 1


def run():
    try:
        return main()
    except KeyboardInterrupt:
        return 130


if __name__ == "__main__":
    sys.exit(run())
