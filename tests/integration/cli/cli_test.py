"""The baton program as scripts use it: what it prints, in which format, and with which exit code."""
import base64
import json
import os
import pty
import signal
import socket
import subprocess
import tempfile
import time
from datetime import datetime, timezone
from pathlib import Path

import pytest

from tests.harness.paths import BIN
from tests.harness.waiting import await_condition

NOBODY = "127.0.0.1:1"  # no manager listens there

pytestmark = pytest.mark.cluster(shared=True)


def run(*arguments, stdin="", environment=None):
    """Runs baton without a cluster. Returns (exit code, stdout, stderr)."""
    done = subprocess.run([str(BIN / "baton"), *arguments], input=stdin, capture_output=True, text=True, timeout=60,
                          check=False, env={**os.environ, **(environment or {})})
    return done.returncode, done.stdout, done.stderr


@pytest.mark.smoke
def test_ids_come_in_input_order_and_payloads_come_back(cluster):
    payloads = [f"task {n}" for n in range(50)]
    ids = cluster.produce("order", payloads)
    assert len(set(ids)) == 50
    rows = cluster.consume("order", 50)
    assert {row["id"]: row["payload"] for row in rows} == dict(zip(ids, payloads))
    assert [row["payload"] for row in rows] == payloads
    for row in rows:
        assert (row["queue"], row["attempt"], type(row["token"])) == ("order", 1, str)


def test_plain_output_is_the_payload_and_a_newline(cluster):
    cluster.produce("plain", ["one", "", "three"])
    assert cluster.baton("consume", "-q", "plain", "-n", 3, "--wait", "30s") == "one\n\nthree\n"


def test_any_bytes_travel_through_json_lines_and_files(cluster):
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder) / "binary"
        file.write_bytes(b"\x00\xff\nline\n")
        cluster.baton("produce", "-q", "bytes", "--file-per-task", str(file))
        lines = json.dumps({"payload": "a\nb \u00fc"}) + "\n" + json.dumps({"payload_base64": "AP8="}) + "\n"
        cluster.baton("produce", "-q", "bytes", "--json-lines", stdin=lines)
    rows = cluster.consume("bytes", 3)
    got = [base64.b64decode(row["payload_base64"]) if "payload_base64" in row else row["payload"].encode() for row in rows]
    assert sorted(got) == sorted([b"\x00\xff\nline\n", "a\nb \u00fc".encode(), b"\x00\xff"])


@pytest.mark.smoke
def test_every_listing_speaks_json_and_has_a_table(cluster):
    task = cluster.produce("listed", ["x"])[0]
    for command in (["task", "show", task], ["task", "ls", "-q", "listed"], ["queue", "ls"], ["manager", "ls"],
                    ["center", "status"], ["shard", "ls"]):
        document = json.loads(cluster.baton(*command, "-o", "json"))
        lines = [json.loads(line) for line in cluster.baton(*command, "-o", "jsonl").splitlines()]
        first = document[0] if isinstance(document, list) else document
        assert set(lines[0]) == set(first)
        table = cluster.baton(*command)
        assert table and "{" not in table, table
    assert cluster.rows("task", "ls", "-q", "listed")[0]["id"] == task
    shown = cluster.rows("task", "show", task)[0]
    assert (shown["state"], shown["queue"], shown["attempt"]) == ("ready", "listed", 0)
    managers = cluster.rows("manager", "ls")
    assert [row["state"] for row in managers] == ["up"] * 3
    queue = cluster.queue("listed")
    assert (queue["ready"], queue["claimed"]) == (1, 0)
    cluster.consume("listed", 1)


def test_manager_ls_tells_since_when_how_many_tasks_and_the_lag(cluster):
    before = {row["name"]: int(row["tasks"]) for row in cluster.rows("manager", "ls")}
    cluster.produce("counted", [str(n) for n in range(7)], managers=cluster.managers[1].address)

    def rows():
        found = {row["name"]: row for row in cluster.rows("manager", "ls")}
        return found if int(found["m2"]["tasks"]) - before["m2"] == 7 else None

    found = await_condition(rows, 30, "the tasks are counted where they are")
    assert {name: int(row["tasks"]) - before[name] for name, row in found.items()} == {"m1": 0, "m2": 7, "m3": 0}
    now = datetime.now(timezone.utc)
    for row in found.values():
        age = (now - datetime.fromisoformat(row["since"].replace("Z", "+00:00"))).total_seconds()
        assert -5 < age < 3600, f"{row['name']} is up since {row['since']}"
    await_condition(lambda: all(int(row["lag"]) == 0 for row in cluster.rows("manager", "ls")), 30, "all is reported")
    cluster.consume("counted", 7)


def test_what_happens_to_a_task_is_no_line_of_a_log(cluster):
    def lines():
        return sum(len(daemon.said().splitlines()) for daemon in cluster.daemons())

    cluster.produce("logged", ["warm-up"])
    cluster.consume("logged", 1)
    before = lines()
    cluster.produce("logged", [str(n) for n in range(200)])
    cluster.consume("logged", 200, "--exec", "cat")
    assert lines() - before < 50, [daemon.said()[-2000:] for daemon in cluster.daemons()]


def test_a_finished_task_still_says_done(cluster):
    task = cluster.produce("finished", ["x"])[0]
    cluster.consume("finished", 1)
    assert cluster.rows("task", "show", task)[0]["state"] == "done"
    assert cluster.rows("task", "ls", "-q", "finished") == []


@pytest.mark.smoke
def test_a_result_is_kept_and_shown(cluster):
    task = cluster.produce("results", ["7"])[0]
    row = cluster.consume("results", 1, "--exec", 'read n; echo "$BATON_TASK_ID $BATON_ATTEMPT $((n * n))"')[0]
    assert (row["outcome"], row["result"]) == ("done", f"{task} 1 49\n")
    assert cluster.baton("task", "result", task) == f"{task} 1 49\n"
    shown = cluster.rows("task", "show", task)[0]
    assert (shown["state"], shown["result"], shown["token"]) == ("done", f"{task} 1 49\n", row["token"])


@pytest.mark.smoke
def test_a_command_that_fails_nacks_and_says_why(cluster):
    cluster.baton("queue", "set", "failing", "--backoff", "1h..1h")  # even on a slow machine
    task = cluster.produce("failing", ["x"])[0]
    line = cluster.baton("consume", "-q", "failing", "-n", 1, "--wait", "30s", "--exec", "exit 3")
    assert line == f"{task}\tnacked\t\n"
    shown = cluster.rows("task", "show", task)[0]
    assert (shown["state"], shown["failures"], shown["reason"]) == ("delayed", 1, "exit code 3")


def test_what_is_not_there_is_exit_code_3(cluster):
    code, out, err = run("task", "show", "17592186099999", "--manager", cluster.addresses())
    assert (code, out) == (3, "")
    assert err.startswith("error: not_found: "), err
    cluster.baton("task", "result", cluster.produce("noresult", ["x"])[0], code=3)
    cluster.baton("manager", "remove", "nobody", code=3)


def test_a_manager_that_is_up_cannot_be_removed(cluster):
    cluster.baton("manager", "remove", "m1", code=4)
    cluster.baton("manager", "can-stop", "m1", code=4)  # Its shard has no other copy.


def test_a_format_or_flag_that_a_verb_does_not_have_is_refused_in_both_places():
    for words in (["consume", "-q", "x", "-o", "json"], ["-o", "json", "consume", "-q", "x"],
                  ["produce", "-q", "x", "-o", "json"], ["-o", "json", "produce", "-q", "x"],
                  ["consume", "-q", "x", "--timeout", "1s"], ["--timeout", "1s", "consume", "-q", "x"]):
        code, out, err = run(*words)
        assert (words, code, out) == (words, 2, "")
        assert err.startswith("error: "), err
        assert "json" not in words or "this command prints table, jsonl, not 'json'" in err, err


@pytest.mark.smoke
def test_wrong_usage_is_exit_code_2_with_a_hint():
    for words in (["produce"], ["produce", "-q", "no spaces"], ["consume", "-q", "x", "-n", "0"],
                  ["consume", "-q", "x", "--lease", "1s"], ["consume", "-q", "x", "--wait", "soon"],
                  ["task", "show", "first"], ["task", "ls", "-q", "x", "--state", "lost"], ["queue", "ls", "-o", "xml"],
                  ["produce", "-q", "x", "--file-per-task", "--json-lines"], ["bench", "sideways"], []):
        code, out, err = run(*words)
        assert (code, out) == (2, "")
        assert err.startswith("error: ") and "--help" in err, err
    assert "did you mean 'produce'" in run("prodcue")[2]
    assert run()[2] == "error: a verb is required\n\n" + run("--help")[1]


def test_help_and_version_need_no_cluster():
    code, out, _ = run("--version")
    assert code == 0 and out.startswith("baton "), out
    for verb in (["produce"], ["consume"], ["task", "show"], ["task", "ls"], ["task", "result"], ["queue", "ls"],
                 ["manager", "ls"], ["manager", "remove"], ["center", "status"], ["dev"], ["bench"],
                 ["manager", "can-stop"], ["manager", "drain"], ["shard", "ls"], ["shard", "recover"], ["center", "set"]):
        code, out, _ = run(*verb, "--help")
        assert code == 0 and "Examples:" in out, f"{verb}: {out}"


def test_nobody_there_is_exit_code_5_with_the_next_step():
    for words in (["queue", "ls"], ["center", "status"]):
        began = time.monotonic()
        code, out, err = run(*words, "--manager", NOBODY, "--timeout", "500ms")
        assert (code, out) == (5, "")
        assert "baton dev" in err, err
        assert time.monotonic() - began < 10
    code, out, _ = run("produce", "-q", "x", "--manager", NOBODY, "--timeout", "500ms", stdin="a\nb\n")
    assert (code, out) == (5, "")
    assert run("consume", "-q", "x", "--manager", NOBODY, "--wait", "500ms")[0] == 5
    assert run("queue", "ls", "--timeout", "500ms", environment={"BATON_MANAGER": NOBODY})[0] == 5


def test_a_consumer_that_waits_for_ever_says_that_nobody_is_there():
    process = subprocess.Popen([str(BIN / "baton"), "consume", "-q", "x", "--manager", NOBODY], text=True,
                               stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    try:
        line = process.stderr.readline()
        assert NOBODY in line and "unavailable" in line and "still trying" in line, line
    finally:
        process.send_signal(signal.SIGINT)
    assert process.wait(60) == 130
    assert (process.stdout.read(), process.stderr.read()) == ("", "")


def test_the_next_manager_of_the_list_answers(cluster):
    cluster.baton("queue", "ls", managers=f"{NOBODY},{cluster.addresses()}")
    cluster.baton("produce", "-q", "failover", stdin="x\n", managers=f"{NOBODY},{cluster.addresses()}")
    cluster.baton("consume", "-q", "failover", "-n", 1, "--wait", "30s", managers=f"{NOBODY},{cluster.addresses()}")


def test_an_empty_queue_is_exit_code_6(cluster):
    cluster.baton("consume", "-q", "never-made", "--wait", "300ms", code=6)
    cluster.produce("short", ["x"])
    assert cluster.baton("consume", "-q", "short", "-n", 2, "--wait", "1s", code=6) == "x\n"
    cluster.produce("short", ["y"])
    assert cluster.baton("consume", "-q", "short", "--wait", "1s", code=0) == "y\n"


def test_a_wait_of_zero_takes_what_is_there_and_ends(cluster):
    cluster.produce("there", ["x", "y"])
    await_condition(lambda: (cluster.queue("there") or {"ready": 0})["ready"] == 2, 30, "the ledger knows them")
    assert cluster.baton("consume", "-q", "there", "--wait", "0s", code=0) == "x\ny\n"
    began = time.monotonic()
    cluster.baton("consume", "-q", "there", "--wait", "0s", code=6)
    assert time.monotonic() - began < 30, "it did not end by itself"


def test_some_confirmed_and_some_not_is_exit_code_8(cluster):
    too_large = "x" * (2 << 20)
    done = subprocess.run(cluster.command("produce", "-q", "partly"), input=f"one\n{too_large}\nthree\n", text=True,
                          capture_output=True, check=False, timeout=60)
    assert (done.returncode, len(done.stdout.split())) == (8, 2)
    assert "task 2: too_large" in done.stderr, done.stderr
    assert [row["payload"] for row in cluster.consume("partly", 2)] == ["one", "three"]


def test_one_task_can_be_asked_for(cluster):
    ids = cluster.produce("one-of", ["a", "b", "c"])
    assert [row["payload"] for row in cluster.rows("consume", "-q", "one-of", "--task", ids[1], "--wait", "30s")] == ["b"]
    assert sorted(row["payload"] for row in cluster.consume("one-of", 2)) == ["a", "c"]


def test_a_progress_line_is_for_terminals_only(cluster):
    def stderr_of(terminal):
        reader, writer = pty.openpty() if terminal else os.pipe()
        process = subprocess.Popen(cluster.command("produce", "-q", "progress"), stdin=subprocess.PIPE,
                                   stdout=subprocess.DEVNULL, stderr=writer, text=True)
        os.close(writer)
        process.stdin.write("x\n")
        process.stdin.flush()
        text = b""
        if terminal:  # it is drawn a few times a second while the input stays open
            text = os.read(reader, 4096)
        process.stdin.close()
        assert process.wait(60) == 0
        if not terminal:
            text = os.read(reader, 4096)
        os.close(reader)
        return text

    assert b"produced" in stderr_of(terminal=True)
    assert stderr_of(terminal=False) == b""


def test_ids_of_a_slow_input_are_printed_while_it_is_still_open(cluster):
    process = subprocess.Popen(cluster.command("produce", "-q", "slow-input"), stdin=subprocess.PIPE,
                               stdout=subprocess.PIPE, text=True)
    for payload in ("first", "second"):
        process.stdin.write(f"{payload}\n")
        process.stdin.flush()
        assert process.stdout.readline().strip().isdigit()
    process.stdin.close()
    assert process.wait(60) == 0
    cluster.consume("slow-input", 2)


def test_a_manager_that_hangs_is_named_and_stops_no_command(cluster):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        silent = f"127.0.0.1:{listener.getsockname()[1]}"
        for words in (["center", "ls"], ["topic", "ls"], ["produce", "-q", "hangs"], ["consume", "-q", "hangs", "-n", "1"]):
            code, _, err = run(*words, "--manager", f"{silent},{cluster.addresses()}", stdin="x\n")
            assert (code, err.count(f"{silent} does not answer")) == (0, 1), (words, code, err)


def test_a_bench_run_finds_nothing_lost_twice_or_damaged(cluster):
    for mode, size in (("cycle", ["--duration", "1s"]), ("single", ["--tasks", "50"]), ("backlog", ["--tasks", "2000"]),
                       ("paced", ["--rate", "200", "--duration", "1s"])):
        report = json.loads(cluster.baton("bench", mode, *size, "-o", "json"))
        assert (report["lost"], report["duplicates"], report["damaged"]) == (0, 0, 0)
        assert report["completed"] == report["confirmed"]
        assert report["confirmed"] >= 50 and report["confirm_ms"]["p50"] > 0, report
