"""The commands that `baton consume --exec` runs: when they end, what they may print, and where they can be run."""
import os
import resource
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.terminal import Terminal
from tests.harness.waiting import await_condition
from tests.harness.watched import check_log
from tests.harness.worker import Worker, alive

UNTIL_ENDED = "while ! test -e {ended}; do sleep 0.05; done; echo finished"

pytestmark = pytest.mark.cluster(managers=1, shared=True)


def state(cluster: Cluster, task: str) -> str:
    return cluster.rows("task", "show", task)[0]["state"]


def test_a_command_that_cannot_start_does_not_blame_the_cluster(cluster):
    worker = Worker(cluster, "local", command="echo $PPID >> {folder}/begun")
    cluster.produce("local", ["1"])
    guardian = worker.await_begun(2).pids()[1]
    resource.prlimit(guardian, resource.RLIMIT_NOFILE, (3, 3))
    cluster.produce("local", ["2"])
    worker.await_said("Too many open files")
    worker.signal(signal.SIGTERM)
    said = worker.finish(143)[1]
    assert "is the cluster running" not in said, said


def test_a_consumer_that_is_ended_while_it_starts_leaves_no_folder(cluster):
    if not shutil.which("strace") or subprocess.run(["strace", "-o", os.devnull, "true"], check=False).returncode != 0:
        pytest.skip("strace is missing, or may not trace here")
    with tempfile.TemporaryDirectory() as folder:
        at_mkdir = ["strace", "-f", "-o", os.devnull, "-e", "inject=/^mkdir:signal=TERM"]  # -f waits for the guardian
        done = subprocess.run([*at_mkdir, *cluster.command("consume", "-q", "never", "--exec", "cat")],
                              env={**os.environ, "TMPDIR": folder}, timeout=60, check=False)
        assert (done.returncode, os.listdir(folder)) == (-signal.SIGTERM, [])


def test_a_result_that_is_too_large_is_cut_in_the_middle_and_the_task_done(cluster):
    task, = cluster.produce("large", ["x"])
    done = subprocess.run(cluster.command("consume", "-q", "large", "-n", 1, "--exec", "seq 1000000"), capture_output=True,
                          text=True, timeout=60, check=True)
    assert done.stdout.startswith(f"{task}\tdone\t1\\n2\\n"), done.stdout[:100]
    assert f"task {task}: its output of 6888896 bytes is more than" in done.stderr, done.stderr
    result = cluster.baton("task", "result", task)
    assert len(result) <= 2 ** 20 and result.startswith("1\n2\n") and result.endswith("\n1000000\n"), result[-100:]
    assert " bytes left out]\n" in result


def test_a_queue_says_how_much_of_an_output_is_kept(cluster):
    cluster.baton("queue", "set", "brief", "--output-bytes", "100")
    cluster.baton("queue", "set", "silent", "--output-bytes", "0")
    cluster.produce("brief", ["9", "1000"])
    cluster.produce("silent", ["x"])
    short, long = cluster.consume("brief", 2, "--exec", "read n; seq $n")
    assert (short["result"], "result_left_out" in short) == ("1\n2\n3\n4\n5\n6\n7\n8\n9\n", False)
    begin, end = long["result"].split(f"\n[baton: {long['result_left_out']} bytes left out]\n")
    assert begin.startswith("1\n2\n3\n") and end.endswith("\n999\n1000\n") and len(long["result"]) <= 100, long
    row, = cluster.consume("silent", 1, "--exec", "echo nothing")
    assert (row["outcome"], row["result"], row["result_left_out"]) == ("done", "", 8)


def test_killing_a_consumer_ends_its_commands_before_the_next_attempt(cluster):
    task, = cluster.produce("killed", ["x"])
    # Descendants with their own process group or session also belong to the command.
    consumer = Worker(cluster, "killed", "--lease", "3s",
                      command="timeout 1000 sh -c 'echo $$ >> {folder}/begun; exec sleep 1000' & "
                      "setsid sh -c 'echo $$ >> {folder}/begun; exec sleep 1000' & wait").await_begun(3)
    pids = consumer.pids()
    consumer.signal(signal.SIGKILL)
    again = cluster.consume("killed", 1)[0]
    assert (again["id"], again["attempt"]) == (task, 2)
    assert [pid for pid in pids if alive(pid)] == []
    await_condition(lambda: not list(consumer.folder.glob("baton-consume-*")), 10, "its files are gone")
    consumer.finish(-signal.SIGKILL)


def test_the_command_of_a_killed_consumer_never_takes_a_part_of_its_payload_for_the_whole(cluster):
    cluster.produce("cut", ["x" * 500_000])  # more than a pipe holds
    consumer = Worker(cluster, "cut", command="trap '' TERM; echo $$ >> {folder}/begun; while ! test -e {ended}; do sleep 0.01; done; "
                      "wc -c > {folder}/read").await_begun(2)
    consumer.signal(signal.SIGKILL)
    consumer.process.wait(10)
    consumer.ended.touch()
    await_condition(lambda: not alive(consumer.pids()[0]), 10, "the command has ended")
    assert "".join(file.read_text() for file in consumer.folder.glob("read")) == ""
    consumer.finish(-signal.SIGKILL)


def test_a_second_signal_ends_consumer_and_commands_at_once(cluster):
    cluster.produce("twice", ["x"])
    consumer = Worker(cluster, "twice", "--drain", "1h", command="trap '' TERM; while :; do sleep 0.05; done").await_begun()
    consumer.signal(signal.SIGTERM)
    consumer.await_said("1 running may take up to 1h")
    consumer.signal(signal.SIGTERM)
    pid, = consumer.pids()
    assert consumer.process.wait(10) == 143
    await_condition(lambda: not alive(pid), 10, "the command has ended")
    consumer.finish(143)


def test_a_drained_consumer_finishes_what_runs_and_claims_nothing_new(cluster):
    first, second = cluster.produce("drained", ["1", "2"])
    consumer = Worker(cluster, "drained", "--drain", "1m", command=UNTIL_ENDED).await_begun()
    consumer.signal(signal.SIGTERM)
    consumer.await_said("running may take")
    consumer.ended.touch()
    rows, _ = consumer.finish(143)
    assert [(row["id"], row["outcome"], row["result"]) for row in rows] == [(first, "done", "finished\n")]
    assert state(cluster, second) == "ready"


def test_what_runs_longer_than_a_consumer_drains_is_released(cluster):
    task, = cluster.produce("slow", ["x"])
    consumer = Worker(cluster, "slow", "--drain", "300ms", command="sleep 1000").await_begun()
    began = time.monotonic()
    consumer.signal(signal.SIGTERM)
    rows, _ = consumer.finish(143)
    assert time.monotonic() - began >= 0.3, "not before the time is over"
    assert [(row["id"], row["outcome"]) for row in rows] == [(task, "released")]
    assert state(cluster, task) == "ready"


def test_closing_the_terminal_ends_commands_and_gives_their_tasks_back(cluster):
    task, = cluster.produce("hangup", ["x"])
    with Terminal(cluster.command("consume", "-q", "hangup", "--exec", "echo pid=$$. >&2; sleep 1000; true")) as terminal:
        terminal.await_text("pid=")
        pid = int(terminal.await_text("."))
        terminal.close()
        assert terminal.process.wait(30) == 129
    assert not alive(pid), "the command outlived its terminal"
    again = cluster.consume("hangup", 1)[0]  # long before the lease of 30 s is over
    assert (again["id"], again["attempt"]) == (task, 2)


def test_under_nohup_commands_go_on_when_the_terminal_is_closed(cluster):
    task, = cluster.produce("nohup", ["x"])
    said, ended = cluster.folder / "nohup-said", cluster.folder / "nohup-ended"
    command = cluster.command("consume", "-q", "nohup", "-n", 1, "--exec",
                              f"echo begun >&2; while ! test -e {ended}; do sleep 0.05; done; echo finished")
    with Terminal(["sh", "-c", f"exec nohup {shlex.join(command)} >{said} 2>&1"]) as terminal:
        await_condition(lambda: said.exists() and "begun" in said.read_text(), 30, "the command has begun")
        terminal.close()
        time.sleep(0.3)  # check that nothing happens
        assert (terminal.process.poll(), state(cluster, task)) == (None, "claimed")
        ended.touch()
        assert terminal.process.wait(30) == 0
    assert cluster.baton("task", "result", task) == "finished\n"


def test_a_command_in_the_background_of_a_terminal_is_not_stopped_by_reading_from_it(cluster):
    task, = cluster.produce("tty", ["x"])
    with Terminal() as terminal:
        words = " ".join(cluster.command("consume", "-q", "tty", "-n", 1, "--exec", "'read x </dev/tty || echo no terminal'"))
        terminal.type(f"{words} & wait; echo all $((1 + 1))")
        terminal.await_text("all 2")
    assert cluster.baton("task", "result", task) == "no terminal\n"


def contained(command: list[str]) -> list[str]:
    """Wraps `command` to run as process 1 of a container. Skips the case if that is not permitted."""
    namespace = ["unshare", "--pid", "--fork", "--mount-proc", "--kill-child"]
    if os.getuid() == 0 and shutil.which("unshare") and subprocess.run([*namespace, "true"], check=False).returncode == 0:
        return [*namespace, *command]
    pytest.skip("needs root and namespaces")


def test_as_process_1_a_consumer_leaves_no_zombies(cluster):
    # Each command leaves a short-lived orphan, and the last one counts the zombies.
    command = contained(cluster.command("consume", "-q", "first", "-n", 3, "--exec",
                                        "(sleep 0.1 & echo) >/dev/null; sleep 0.3; read n; test $n = 3 || exit 0; "
                                        "ps -eo stat= | grep -c ^Z; ps -o args= 1 | cut -d' ' -f2"))
    cluster.produce("first", ["1", "2", "3"])
    done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=True)
    assert done.stdout.splitlines()[-1].split("\t")[1:] == ["done", "0\\nconsume"]


def test_as_process_1_nobody_keeps_the_zombies_of_those_who_come_in(cluster):
    for words in (cluster.command("consume", "-q", "idle", "--exec", "true"),
                  [str(BIN / "baton-center"), "--listen", "127.0.0.1:0", "--data", str(cluster.folder / "contained")],
                  [str(BIN / "baton"), "dev", "--port-base", "0"]):
        command = contained(words)
        process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                   env={**os.environ, "TMPDIR": str(cluster.folder)})
        try:
            children = Path(f"/proc/{process.pid}/task/{process.pid}/children")
            first = int(await_condition(children.read_text, 30, "process 1 is there"))
            ignored = await_condition(lambda pid=first: ignores(pid, signal.SIGPIPE), 30, "it has begun")
            # Imitate a container health check that leaves a process behind.
            subprocess.run(["nsenter", f"--pid=/proc/{first}/ns/pid", "sh", "-c", "(sleep 0.1 &)"], check=True, timeout=30)
            time.sleep(0.3)  # outlast that process
            left = [pid for pid in Path(f"/proc/{first}/task/{first}/children").read_text().split() if not alive(int(pid))]
            assert (ignored, words[1], left) == (True, words[1], [])
            assert process.poll() is None, f"{words[:2]} has ended unasked"
        finally:
            process.kill()  # and its container with it
            check_log(words[:2], process.communicate()[0].decode(errors="replace"))


def ignores(pid: int, number: signal.Signals) -> bool:
    mask = next(line for line in Path(f"/proc/{pid}/status").read_text().splitlines() if line.startswith("SigIgn"))
    return bool(int(mask.split()[1], 16) >> (number - 1) & 1)


def test_commands_run_without_standard_input_and_in_a_session_of_their_consumers_own(cluster):
    cluster.produce("plain", ["1", "2"])
    for prefix in (["setsid", "--wait"], ["env"]):
        done = subprocess.run([*prefix, *cluster.command("consume", "-q", "plain", "-n", 1, "--exec", "cat")],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=True)
        assert done.stdout.split("\t")[1] == "done"
