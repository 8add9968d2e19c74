"""When its disk fails, a real daemon exits, names the file and the error, and loses nothing."""
import itertools
import os
import re
import resource
import shutil
import subprocess
import tempfile
from contextlib import contextmanager

import pytest

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.tracing import injected, why_no_strace

SEGMENT_HEADER = 512


@pytest.fixture
def strace():
    if reason := why_no_strace():
        pytest.skip(reason)


@pytest.fixture(autouse=True)
def environment(monkeypatch):
    # A sanitizer's search for leaks does not work under a tracer.
    monkeypatch.setenv("ASAN_OPTIONS", os.environ["ASAN_OPTIONS"] + ":detect_leaks=0")


@contextmanager
def full_at(daemon, size):
    """The running daemon may not write beyond `size` in a file: a write up to there is short, the next fails."""
    unlimited = resource.prlimit(daemon.process.pid, resource.RLIMIT_FSIZE)
    resource.prlimit(daemon.process.pid, resource.RLIMIT_FSIZE, (size, unlimited[1]))
    yield


def log_end(daemon):
    """The position of the next batch in the log segment that is being written. Zeros follow it."""
    ends = [len(path.read_bytes().rstrip(b"\0")) for path in sorted((daemon.data / "segments").glob("log-*"))]
    return [end for end in ends if end > SEGMENT_HEADER][-1]


def check_ended(daemon, error):
    """Checks that the daemon exited with code 1 and one line naming the file and the error."""
    daemon.await_exit(1, 30)
    reasons = [line for line in daemon.said().splitlines() if "the node cannot go on" in line]
    assert len(reasons) == 1, f"not one reason:\n{daemon.said()[-1500:]}"
    # The fault may first hit a log segment, a log of the store or, in a center, a segment of the archive.
    file = re.escape(str(daemon.data)) + r"/(segments/(log|scratch)-\d+|store/\d{6}\.log|archive/segment-\d+)"
    assert error in reasons[0] and re.search(file, reasons[0]), reasons[0]


def prepare(cluster):
    """Returns confirmed tasks by payload, and the done ones. The store's logs must outgrow the text
    output, but not their first segment."""
    payloads = [f"{number:04}-{'x' * 300}" for number in range(150)]
    ids = dict(zip(payloads, cluster.produce("q", payloads, managers=cluster.managers[0].address)))
    done = {row["id"] for row in cluster.consume("q", 40)}
    return ids, done


def check_nothing_lost(cluster, ids, done, tried, confirmed):
    """Checks that each confirmed task is delivered once with its payload, unless already done."""
    # A task whose confirmation failed may exist: it is one of those that were tried.
    rest = {task: payload for payload, task in ids.items() if task not in done}
    must = set(rest) | set(confirmed)
    came = {}
    while must - set(came):
        for row in cluster.consume("q", 1, managers=cluster.addresses()):
            assert row["id"] not in came and row["id"] not in done, f"twice: {row['id']}"
            came[row["id"]] = row["payload"]
        if len(must - set(came)) > 1:
            more = len(must - set(came)) - 1
            for row in cluster.consume("q", more, managers=cluster.addresses()):
                assert row["id"] not in came and row["id"] not in done, f"twice: {row['id']}"
                came[row["id"]] = row["payload"]
    for task, payload in came.items():
        assert payload == rest.get(task, payload) and (task in rest or payload in tried), f"{task}: {payload[:30]}"


def survives(which, broken, error):
    with Cluster(managers=2) as cluster:
        victim = cluster.center if which == "center" else cluster.managers[0]
        ids, done = prepare(cluster)
        tried = [f"late-{number}-{'y' * 3000}" for number in range(8)]
        with broken(victim):
            # Produce at the victim or, if the victim is the center, at a manager that reports to
            # it.
            producer = subprocess.Popen(cluster.command("produce", "-q", "q", "--timeout", "60s",
                                                        managers=cluster.managers[0].address),
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
            try:
                producer.stdin.write("".join(f"{payload}\n" for payload in tried))
                producer.stdin.close()
                check_ended(victim, error)
            except BaseException:
                producer.kill()
                raise
        victim.start()
        confirmed = producer.stdout.read().split()
        said = producer.stderr.read()
        assert producer.wait(90) == 0 and len(confirmed) == len(tried), f"the producer: {said}"
        producer.stdout.close()
        producer.stderr.close()
        check_nothing_lost(cluster, ids, done, tried, confirmed)


def survives_failing(which, call, error, text):
    survives(which, lambda daemon: injected(daemon, call, f"error={error}"), text)


@pytest.mark.usefixtures("strace")
def test_a_manager_whose_sync_fails_ends_and_has_lost_nothing():
    survives_failing("manager", "fdatasync", "EIO", "Input/output error")


@pytest.mark.usefixtures("strace")
def test_a_center_whose_sync_fails_ends_and_has_lost_nothing():
    survives_failing("center", "fdatasync", "EIO", "Input/output error")


@pytest.mark.usefixtures("strace")
def test_a_manager_whose_overwrite_finds_no_room_ends_and_has_lost_nothing():
    survives_failing("manager", "pwritev", "ENOSPC", "No space left on device")


def test_a_manager_whose_write_is_cut_short_ends_and_has_lost_nothing():
    survives("manager", lambda daemon: full_at(daemon, log_end(daemon) + 500), "File too large")


def test_a_center_whose_write_is_cut_short_ends_and_has_lost_nothing():
    survives("center", lambda daemon: full_at(daemon, log_end(daemon) + 20), "File too large")


def run_failing(calls, when, paths, command):
    """Runs a command in which these calls fail for these paths. Returns it, or None if none has failed."""
    with tempfile.NamedTemporaryFile("r") as trace:
        ran = subprocess.run(["strace", "-o", trace.name, "-e", f"trace={calls}", *(f"-P{path}" for path in paths),
                              "-e", f"inject={calls}:error=EIO:when={when}", *command],
                             capture_output=True, text=True, timeout=60, check=False)
        return ran if "INJECTED" in trace.read() else None


@pytest.mark.usefixtures("strace")
@pytest.mark.cluster(managers=1)
def test_a_look_into_the_directory_that_fails_at_a_start_loses_nothing(cluster):
    ids, done = prepare(cluster)
    center = cluster.center
    center.kill()
    intact = center.folder / "intact"
    shutil.copytree(center.data, intact)
    # The manager has that port, so a start that comes through ends all the same.
    start = [center.command()[0], "--data", center.data, "--listen", cluster.managers[0].address]
    fsck = [BIN / "baton", "fsck", "--data", center.data]
    for calls, onwards, names in (("getdents64", "", ["store"]),
                                  ("?access,faccessat", "+", ["identity", "store/CURRENT"])):
        for call in itertools.count(1):
            shutil.rmtree(center.data)
            shutil.copytree(intact, center.data)
            if not run_failing(calls, f"{call}{onwards}", [center.data / name for name in names], start):
                break
            found = subprocess.run(fsck, capture_output=True, text=True, timeout=60, check=False)
            assert found.returncode == 0, f"after {calls} failed at call {call}: {found.stdout}"
        assert call > 2
    center.start()
    check_nothing_lost(cluster, ids, done, [], [])


@pytest.mark.usefixtures("strace")
@pytest.mark.cluster(managers=1)
def test_an_archive_that_cannot_be_listed_is_not_clean(cluster):
    cluster.center.kill()
    data = cluster.center.data
    found = run_failing("getdents64", "1+", [data / "archive"], [BIN / "baton", "fsck", "--data", data])
    assert found.returncode == 1 and "a read has failed" in found.stdout, found.stdout
    cluster.center.start()


@pytest.mark.usefixtures("strace")
@pytest.mark.cluster(managers=1)
def test_a_torn_write_is_not_cut_unless_its_copy_is_there(cluster):
    center = cluster.center
    center.kill()
    log = max((center.data / "store").glob("*.log"))
    copy = center.data / "dropped" / f"{log.name}.from-{log.stat().st_size}"
    with log.open("ab") as file:
        file.write(b"a write that tore")
    assert run_failing("?access,faccessat", "1+", [copy],
                       [center.command()[0], "--data", center.data, "--listen", cluster.managers[0].address])
    center.start()
    assert copy.read_bytes() == b"a write that tore"
