"""`baton dev` and `baton bench --self` start and stop a cluster and leave nothing behind."""
import json
import os
import re
import signal
import subprocess
import tempfile
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection
from pathlib import Path

import pytest

from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.harness.watched import check_log
from tests.integration.cli.dev_process import Dev


@pytest.fixture
def start_dev():
    """Starts `baton dev`, and ends it if the case does not."""
    with ExitStack() as stack:
        yield lambda *arguments: stack.enter_context(closing(Dev(*arguments)))


def test_a_cluster_in_one_process_works_and_leaves_nothing(start_dev):
    dev = start_dev()
    assert len(dev.environment["BATON_MANAGER"].split(",")) == 3
    assert len(dev.left_over()) == 1
    assert dev.names("manager", 3) == ["A", "B", "C"]
    dev.baton("produce", "-q", "demo", stdin="a\nb\n")
    assert dev.baton("consume", "-q", "demo", "-n", "2", "--wait", "30s") == "a\nb\n"
    said = dev.stop()
    assert "center lost" not in said, said
    assert [int(port) > 9000 for port in re.findall(r"http://127.0.0.1:(\d+)/", said)] == [True, True], said
    assert dev.left_over() == []


def test_with_three_copies_it_tells_its_managers_once_their_shards_have_them(start_dev):
    dev = start_dev("--replicas", "3")
    shards = json.loads(dev.baton("shard", "ls", "-o", "json"))
    assert [len(shard["copies"]) for shard in shards] == [3, 3, 3]
    dev.baton("produce", "-q", "demo", stdin="a\n")
    dev.stop()


def test_its_data_is_kept_when_a_folder_is_given(start_dev):
    with tempfile.TemporaryDirectory(prefix="baton-test-") as data:
        first = start_dev("--managers", "1", "--data", data)
        first.baton("produce", "-q", "kept", stdin="a\n")
        first.stop(signal.SIGTERM)
        second = start_dev("--managers", "1", "--data", data)
        assert second.baton("consume", "-q", "kept", "-n", "1", "--wait", "30s") == "a\n"
        second.stop()


@pytest.mark.cluster(managers=1)
def test_a_manager_keeps_the_name_that_its_folder_has(start_dev, cluster):
    cluster.produce("kept", ["a"])
    cluster.managers[0].kill()
    cluster.center.kill()
    cluster.managers[0].data.rename(cluster.folder / "manager-1")
    dev = start_dev("--managers", "2", "--data", cluster.folder)
    assert dev.names("manager", 2) == ["B", "m1"]
    assert dev.baton("consume", "-q", "kept", "-n", "1", "--wait", "30s") == "a\n"
    dev.stop()


def processes_with(words):
    """Those that have `words` in their command line or their environment."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if words.encode() in (process / "cmdline").read_bytes() + (process / "environ").read_bytes():
                found.append(int(process.name))
    return found


def start_endless_task(dev):
    task = dev.baton("produce", "-q", "default", "--type", "SHELL", stdin="echo begun; exec tail -f /dev/null\n").strip()
    await_condition(lambda: "begun" in dev.baton("task", "logs", task), 60, "the task runs")
    return task


def test_its_agents_work_and_give_their_tasks_back_at_the_end(start_dev):
    with tempfile.TemporaryDirectory(prefix="baton-test-") as data:
        dev = start_dev("--managers", "2", "--agents", "2", "--data", data)
        assert dev.names("agent", 2) == ["worker-1", "worker-2"]
        assert {json.loads(line)["manager"] for line in dev.baton("agent", "ls", "-o", "jsonl").splitlines()} == {"A", "B"}
        task = start_endless_task(dev)
        assert "without a type" in dev.baton("produce", "-q", "default", "--wait", "60s", stdin="without a type\n")
        said = dev.stop()
        assert "has ended" not in said and "WARN" not in said, said
        assert processes_with(data) == []
        again = start_dev("--managers", "2", "--data", data)
        assert json.loads(again.baton("task", "show", task, "-o", "jsonl"))["state"] == "ready"
        again.stop()


def test_it_outlives_an_agent_but_no_agent_or_task_outlives_it(start_dev):
    dev = start_dev("--managers", "1", "--agents", "2")
    dev.names("agent", 2)
    first = Path(f"/proc/{dev.process.pid}/task/{dev.process.pid}/children").read_text().split()[0]
    os.kill(int(first), signal.SIGKILL)
    assert "worker-1 has ended\n" in dev.process.stderr
    await_condition(lambda: "offline" in dev.baton("agent", "ls").lower(), 60, "the center has noticed")
    start_endless_task(dev)
    assert len(processes_with(dev.scratch.name)) > 2
    dev.process.kill()
    await_condition(lambda: not processes_with(dev.scratch.name), 30, "nothing is left running")
    check_log("baton dev", dev.process.stderr.read())


def test_a_folder_in_use_is_refused_with_one_sentence(start_dev):
    with tempfile.TemporaryDirectory(prefix="baton-test-") as data:
        first = start_dev("--managers", "1", "--data", data)
        second = subprocess.run([str(BIN / "baton"), "dev", "--port-base", "0", "--data", data], capture_output=True,
                                text=True, timeout=60, check=False)
        assert (second.returncode, second.stdout) == (1, "")
        assert second.stderr.startswith("error: center: "), second.stderr
        first.stop()


def test_a_bench_of_its_own_leaves_nothing():
    with tempfile.TemporaryDirectory(prefix="baton-test-") as scratch:
        done = subprocess.run([str(BIN / "baton"), "bench", "backlog", "--self", "--tasks", "2000", "-o", "json"], text=True,
                              capture_output=True, timeout=120, check=False, env={**os.environ, "TMPDIR": scratch})
        assert (done.returncode, os.listdir(scratch)) == (0, [])
        check_log("baton bench", done.stderr)
        report = json.loads(done.stdout)
        assert (report["confirmed"], report["completed"], report["lost"], report["managers"]) == (2000, 2000, 0, 3)
        assert report["ledger_bytes"] > 0 and report["resident_bytes"] > 0 and report["disk_bytes"] > 0, report


def test_it_takes_tasks_as_soon_as_it_has_printed_its_address(start_dev):
    dev = start_dev("--centers", "3")  # Their election delays the managers.
    try:
        door = HTTPConnection(next(found[1] for line in dev.process.stderr if (found := re.search("REST API: http://(.*)/", line))))
        door.request("GET", "/readyz?exclude=disk")
        answer = door.getresponse()
        assert answer.status == 200, answer.read()
    finally:
        dev.stop()
