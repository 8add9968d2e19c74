"""scripts/demo.sh survives use in a classroom. The tutorial's test covers the scenario and 50 tasks at once."""
import json
import os
import re
import signal
import socket
import subprocess
import urllib.request
from typing import Any

from scripts.lib.demo_cluster import Demo
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.integration.demo.own_demo import ALL, DEMO, demo, own_demo, processes_in, step


def rows(*arguments: str) -> list[dict[str, Any]]:
    managers = re.search(r"BATON_MANAGER=(\S+)", demo("env")).group(1)
    printed = subprocess.check_output([BIN / "baton", *arguments, "-o", "jsonl", "--manager", managers], text=True)
    return [json.loads(line) for line in printed.splitlines()]


def results_of(tasks: list[str]) -> list[str]:
    found = {row["id"]: row["result"].strip() for row in rows("task", "wait", *tasks, "--timeout", "2m")}
    return [found[task] for task in tasks]


def test_fifteen_tasks_outlive_all_three_workers():
    with own_demo(seconds=8) as folder:
        demo("start")
        tasks = demo("create-task", "--count", 15).split()
        assert [row["priority"] for row in rows("task", "ls", "-q", "default")] == [*range(1, 11), *range(1, 6)]
        for worker in (1, "worker-2", "Worker3"):
            assert "Killed" in demo("fail-worker", worker, ends=1)
        assert "already down" in demo("fail-worker", 1)
        assert "recover-worker 1" in demo("overload-worker", 1, code=1)
        for worker in (1, 2, 3):
            demo("recover-worker", worker)
        assert results_of(tasks) == ["150"] * 15
        causes = [event["cause"] for event in rows("events", "--from", "1")]
        assert causes.count("ack") == 15 and "expired" in causes, causes
        demo("stop", ends=ALL)
        await_condition(lambda: not processes_in(folder), 20, "nothing is left running")


def test_centers_are_failed_and_recovered_by_name_and_outlive_a_restart_on_other_ports():
    with own_demo(seconds=0):
        demo("start")
        assert "already running" in demo("recover-center")
        assert "are a majority" in demo("fail-center", "Center-1", ends=1)
        assert "already down" in demo("fail-center", 1)
        assert "No majority" in demo("fail-center", "c2", ends=1)
        for verb in ("status", "fail-center"):
            assert "recover-center" in demo(verb, code=1)
        task = demo("create-task").strip()
        assert "Started c1." in demo("recover-center", 1)
        assert results_of([task]) == ["150"]
        assert re.search(r"^center c2 +down .*, voter, down$", demo("status"), re.M)
        cluster = Demo()
        with step(ends=ALL - 1):
            for name in cluster.running():
                cluster.end(name, signal.SIGKILL)
        demo("start")
        await_condition(lambda: [row["state"] for row in rows("center", "ls")] == ["up"] * 3, 60, "all centers are up")
        assert results_of([task]) == ["150"]


def test_the_tasks_of_a_failed_manager_go_on():
    with own_demo(seconds=0):
        demo("start")
        assert "already running" in demo("recover-manager")
        rows("queue", "pause", "default")
        tasks = demo("create-task", "--count", 3).split()
        assert rows("task", "show", tasks[0])[0]["manager"] == "A"
        assert re.search(r"Killed A\. The others .*\nIt served the page", demo("fail-manager", "a", ends=1))
        assert "already down" in demo("fail-manager", 1)
        rows("queue", "resume", "default")
        assert results_of(tasks + demo("create-task").split()) == ["150"] * 4
        assert "No majority" in demo("fail-manager", "Manager-B", ends=1)
        assert "Started A, B." in demo("recover-manager")
        await_condition(lambda: [row["state"] for row in rows("shard", "ls")] == ["ok"] * 3, 60, "all shards are ok")


def test_ten_tasks_leave_room_for_the_low_priorities_of_an_overloaded_worker():
    def priorities_on(worker: str) -> list[int]:
        held = next(agent["tasks"] for agent in rows("agent", "ls") if agent["name"] == worker)
        return sorted(priority_of[task] for task in held)

    with own_demo(seconds=0):
        demo("start")
        # These outlast the test on any machine.
        priority_of = {demo("create-task", "long").strip(): priority for priority in range(1, 11)}
        await_condition(lambda: rows("queue", "ls")[0]["claimed"] == 10, 60, "all ten run")
        before = priorities_on("worker-2")
        assert before[0] <= 5 < before[-1], before
        api = re.search(r"API=(\S+)", demo("env")).group(1)
        with urllib.request.urlopen(urllib.request.Request(f"{api}/workers/worker-2/overload", method="POST"), timeout=60) as answer:
            assert "note" not in json.load(answer)
        await_condition(lambda: priorities_on("worker-2") == [high for high in before if high > 5], 60, "the low ones have left")
        assert sorted(sum(map(priorities_on, ("worker-1", "worker-2", "worker-3")), [])) == [*range(1, 11)]


def test_two_starts_at_a_taken_port_make_one_cluster_that_runs_every_kind():
    with own_demo(seconds=0), socket.create_server(("127.0.0.1", 0)) as taken:
        os.environ["BATON_DEMO_PORT"] = str(taken.getsockname()[1])
        with subprocess.Popen([DEMO, "start"], stdout=subprocess.PIPE, text=True) as other:
            printed = demo("start") + other.stdout.read()
        assert all(printed.count(words) == 1 for words in ("Started", "already running", "is not available")), printed
        tasks = [demo("create-task", kind).strip() for kind in ("multiplication", "average", "SHELL", "python")]
        assert results_of(tasks) == ["12000000", "30", "counted to 5", "[1, 4, 9, 16, 25]"]


def test_ctrl_c_leaves_no_half_cluster_and_no_dead_worker():
    with own_demo(seconds=10) as folder:
        with subprocess.Popen([DEMO, "start"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as start:
            await_condition(lambda: list(folder.glob("*/c1.log")), 60, "the start has begun")
            start.send_signal(signal.SIGINT)
        if "already running" not in (printed := demo("start")):  # a fast start may have beaten the signal
            assert start.returncode == 130 and "Started c1, c2, c3, A, B, C, worker-1" in printed, printed
        with step(ends=1), subprocess.Popen([DEMO, "demo-scenario"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                            text=True) as scenario:
            assert any("kill -9" in line for line in scenario.stdout)
            scenario.send_signal(signal.SIGINT)
            assert "Interrupted" in scenario.stdout.read()
        assert scenario.returncode == 130 and " down " not in demo("status")
        demo("stop", ends=ALL)
        await_condition(lambda: not processes_in(folder), 20, "nothing is left running")


def test_mistakes_are_named_and_a_reused_pid_is_left_alone():
    with own_demo(seconds=0) as folder, subprocess.Popen(["cat"], stdin=subprocess.PIPE) as stranger:
        assert "not running" in demo("status", code=1)
        assert "use 1, 2 or 3" in demo("fail-worker", 4, code=2)
        assert "not a center" in demo("fail-center", "worker-1", code=2)
        assert "'addition'" in demo("create-task", "adition", code=2)
        (folder / "baton-demo-cluster").mkdir()
        (folder / "baton-demo-cluster/state.json").write_text(json.dumps({"processes": {"center": [stranger.pid, "an earlier boot/1"]}}))
        assert "not running" in demo("stop") and stranger.poll() is None
