"""Tests input and output: resuming interrupted runs, and closed standard streams."""
import contextlib
import os
import re
import shlex
import signal
import socket
import subprocess
from pathlib import Path

import pytest

from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.integration.shell.command_tree import Command

LINES = 20_000
NUMBERS = "".join(f"{number}\n" for number in range(1, LINES + 1))

pytestmark = pytest.mark.cluster(managers=2, shared=True)


def await_ready(cluster, queue, count):
    await_condition(lambda: (cluster.queue(queue) or {"ready": 0})["ready"] == count, 60, f"{count} tasks in {queue}")


def test_an_empty_value_is_refused_by_every_flag_but_a_reason():
    for program in ("baton", "baton-center", "baton-manager"):
        for command in Command(BIN / program, [program]).all():
            for flag in command.flags:
                if not flag.startswith("--") or flag in ("--help", "--version"):
                    continue
                if flag == "--reason" and command.words[-1] in ("ls", "reasons"):
                    continue  # It is valid there, and lists all tasks.
                words = [str(BIN / program), *command.words[1:], f"{flag}="]
                done = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
                                      timeout=60)
                assert (str(command), flag, done.returncode) == (str(command), flag, 2)
                assert flag == "--reason" or "the value must not be empty" in done.stderr, f"{command} {flag}=: {done.stderr}"


def said(cluster, *words, stdin="", managers=None):
    return subprocess.run(cluster.command(*words, managers=managers), input=stdin, capture_output=True, text=True, check=False,
                          timeout=60).stderr


def test_an_error_is_printed_once(cluster):
    assert said(cluster, "produce", "-q", "large", stdin="x" * (2 << 20)).count("too_large") == 1
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        nobody = f"127.0.0.1:{closed.getsockname()[1]}"
        for words in (["produce", "-q", "q"], ["task", "cancel", 1 << 44 | 1], ["events"], ["bench", "single"]):
            text = said(cluster, *words, "--timeout", "100ms", stdin="x\n", managers=nobody)
            assert (text.count("unavailable"), text.count("is the cluster running?"), text) == (1, 1, text)


def test_only_what_may_pass_is_advised_again(cluster):
    for words, stdin in ((["missing.txt"], ""), (["--json-lines"], "{\n"), (["--resume", "run"], "x" * (2 << 20))):
        text = said(cluster, "produce", "-q", "futile", *words, stdin=stdin)
        assert "nothing was confirmed" in text and "again" not in text, text


def test_a_named_run_that_is_killed_goes_on_and_makes_no_line_twice(cluster):
    path = cluster.folder / "killed.txt"
    path.write_text(NUMBERS)
    words = cluster.command("produce", "-q", "killed", "--resume", "first", path)
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as run:
        begun = [run.stdout.readline().strip() for _ in range(100)]
        run.kill()
    ids = cluster.baton("produce", "-q", "killed", "--resume", "first", path).split()
    assert (ids[:100], len(set(ids))) == (begun, LINES)
    await_ready(cluster, "killed", LINES)


def test_after_ctrl_c_the_printed_command_makes_the_rest(cluster):
    with subprocess.Popen(cluster.command("produce", "-q", "stopped"), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True) as run:
        run.stdin.write(NUMBERS[:NUMBERS.index("\n1001\n") + 1])
        run.stdin.flush()  # and more may come
        run.stdout.readline()
        run.send_signal(signal.SIGINT)
        assert run.wait(60) == 130
        said = run.stderr.read()
    assert " 0 without an answer" in said, said
    words = shlex.split(re.search(r"To continue: \(with the same input\)\n +(.*)\n", said).group(1))
    assert words[:2] == ["baton", "produce"]
    subprocess.run([str(BIN / "baton"), *words[1:]], check=True, input=NUMBERS, text=True, stdout=subprocess.DEVNULL,
                   timeout=60)
    await_ready(cluster, "stopped", LINES)


def opened_by(process):
    """Returns the targets of the process's file descriptors."""
    links = {}
    for file in Path(f"/proc/{process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):  # closed meanwhile
            links[int(file.name)] = os.readlink(file)
    return links


def test_standard_input_that_is_closed_is_an_error_and_hangs_nothing(cluster):
    for words in (["produce", "-q", "closed"], ["task", "cancel", "-", "--yes"]):
        done = subprocess.run(["/bin/sh", "-c", 'exec "$0" "$@" <&-', *cluster.command(*words)], capture_output=True,
                              text=True, timeout=60, check=False)
        assert (done.returncode, done.stdout) == (2, "")
        assert "standard input is closed" in done.stderr, done.stderr


def test_a_daemon_without_standard_files_keeps_its_log_out_of_its_store(cluster):
    data = cluster.folder / "silent"
    silent = subprocess.Popen(["/bin/sh", "-c", 'exec "$0" "$@" <&- >&- 2>&-', str(BIN / "baton-center"), "--listen",
                               "127.0.0.1:0", "--disk-free-min", "16MiB", "--data", str(data)])
    try:
        await_condition(lambda: any(str(data) in link for link in opened_by(silent).values()), 60, "an open store")
        assert [opened_by(silent)[number] for number in range(3)] == ["/dev/null"] * 3
    finally:
        silent.terminate()
    assert silent.wait(60) == 0
    subprocess.run([str(BIN / "baton"), "fsck", "--data", str(data)], check=True, capture_output=True, timeout=60)
