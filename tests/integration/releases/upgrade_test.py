#!/usr/bin/python3
"""An upgraded cluster keeps its formats until `baton center finalize`.

It starts from the directories of 0.1.0. If BATON_OLD_BIN names a folder of older programs, it also goes there and back
with those.
"""
import json
import os
import subprocess
import sys
import tarfile
import urllib.request
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
from trio import BIN, Daemon, StartError, Trio, await_condition, run_cases  # noqa: E402  (the path must be set first)

OLD_BIN = os.environ.get("BATON_OLD_BIN", "")
SNAPSHOTS = ["--snapshot-log-bytes", "8KiB"]
NEWER = [
    ["produce", "-q", "new", "--max-expiries", "2"],
    ["produce", "-q", "new", "--name", "n"],
    ["produce", "-q", "new", "--label", "gpu"],
    ["queue", "set", "spare", "--cut-off=finish"],
    ["queue", "set", "spare", "--strategy=random"],
    ["queue", "remove", "spare", "--yes"],
    ["agent", "ls"],
]


def await_up(trio: Trio) -> None:
    for manager in trio.managers:
        await_condition(lambda: " registered " in manager.said(), 60, f"{manager.name} is registered")


@contextmanager
def upgraded() -> Iterator[Trio]:
    with Trio(managers=0, start=False, center_arguments=SNAPSHOTS, http=True) as trio:
        with tarfile.open(HERE.parents[1] / "formats/directories/0.1.0/directories.tar.xz") as tar:
            tar.extractall(trio.folder)
        trio.center.start()
        for name in ("m1", "m2", "m3"):
            trio.add_manager(name).start()
        await_up(trio)
        yield trio


def identity_version(daemon: Daemon) -> int:
    return (daemon.data / "identity").read_bytes()[8]


def archive_formats(trio: Trio) -> set[bytes]:
    """The magic and version of the archive's segments."""
    return {path.read_bytes()[:5] for path in trio.center.data.glob("archive/segment-*")} - {b""}


def http(daemon: Daemon, path: str, body: bytes | None = None) -> str:
    request = urllib.request.Request(f"http://{daemon.http}{path}", body, {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
        return answer.read().decode()


def stop_and_check(trio: Trio, programs: Path) -> None:
    for daemon in reversed(trio.daemons()):
        assert not daemon.alive() or daemon.terminate() == 0, daemon.said()
    for *verb, daemon in [*(("fsck", daemon) for daemon in trio.daemons()), ("audit", "verify", trio.center)]:
        done = subprocess.run([programs / "baton", *verb, "--data", daemon.data], capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{verb} of {daemon.name}: {done.stdout}{done.stderr}"


def work(trio: Trio, queue: str, payload_bytes: int = 10) -> None:
    """Does what the levels write in different ways: delays, types, keys, timed pauses, backoffs, results and runs."""
    trio.baton("queue", "set", queue, "--backoff-min=100ms", "--backoff-max=100ms")
    trio.baton("queue", "pause", queue, "--until", "200ms")
    task = trio.baton("produce", "-q", queue, "--delay", "100ms", "--type", "mail", "--key", queue, stdin="x").strip()
    trio.consume(queue, 2, "--exec", '[ "$BATON_ATTEMPT" = 2 ] && printf %s "$BATON_TASK_TYPE"', code=None)
    assert trio.baton("task", "result", task).strip() == "mail"
    sent = [task for manager in trio.managers
            for task in trio.produce(queue, ["x" * payload_bytes] * 100, managers=manager.address)]
    assert sorted(row["id"] for row in trio.consume(queue, len(sent))) == sorted(sent)


def nothing_newer_is_written_before_finalize() -> None:
    with upgraded() as trio:
        trio.add_manager("m4").start()
        await_up(trio)
        work(trio, "work")
        for line in [*NEWER, ["events", "-q", "work"]]:
            done = subprocess.run(trio.command(*line), input="x", capture_output=True, text=True, timeout=60, check=False)
            assert done.returncode != 0 and "baton center finalize" in done.stderr, (line, done.stderr)
        assert "done" in {event.get("to") for event in trio.rows("events", "--from", "10m")}
        trio.baton("center", "finalize", code=2)  # Nobody has confirmed it.
        status = json.loads(trio.baton("center", "status", "-o", "json"))
        assert (status["feature_level"], status["final"]) == (1, False), status
        door = trio.managers[0]
        assert json.loads(http(door, "/api/v1/center"))["featureLevel"] == 1
        http(door, "/api/v1/tasks", b'{"queue": "by-http", "payload": "x", "delay": 100}')
        assert "by-http" in http(door, "/api/v1/tasks?limit=1000")
        assert "workers" in json.loads(http(door, "/api/v1/workers"))
        assert "\nbaton_feature_level 1\n" in http(trio.center, "/metrics")
        stop_and_check(trio, BIN)
        assert len(archive_formats(trio)) == 1
        for daemon in trio.daemons():
            assert identity_version(daemon) == 1 and not (daemon.data / "segments").exists(), daemon.name
            assert daemon.said().count("upgrade is not final") == 1, daemon.said()


def finalize_under_load_reaches_a_manager_that_was_away() -> None:
    with upgraded() as trio:
        away = trio.managers[2]
        away.kill()
        sent = trio.produce("load", range(100))
        with subprocess.Popen(trio.command("bench", "paced", "--rate", 200, "--duration", "2s", "-q", "bench"),
                              stdout=subprocess.DEVNULL) as load:
            await_condition(lambda: trio.queue("bench") or load.poll() is not None, 60, "the load has begun")
            for _ in range(2):
                assert json.loads(trio.baton("center", "finalize", "--yes", "-o", "json"))["final"]
        assert load.returncode == 0
        await_condition(lambda: [identity_version(daemon) for daemon in trio.daemons()] == [2, 2, 2, 1], 60, "identities")
        for line in NEWER:
            trio.baton(*line, stdin="x")
        away.start()
        await_up(trio)
        for manager in trio.managers:
            sent += trio.produce("load", range(20), managers=manager.address)
        for daemon in trio.daemons():
            assert identity_version(daemon) == 2 and any(daemon.data.glob("segments/*")), daemon.name
            daemon.restart()
        assert sorted(row["id"] for row in trio.consume("load", len(sent))) == sorted(sent)
        stop_and_check(trio, BIN)


def a_config_key_finalizes_at_start() -> None:
    with upgraded() as trio:
        (trio.folder / "center.toml").write_text("finalize = true\n")
        trio.center.arguments += ["--config", str(trio.folder / "center.toml")]
        trio.center.restart()
        await_condition(lambda: {identity_version(daemon) for daemon in trio.daemons()} == {2}, 60, "identities")


def switch(daemons: Sequence[Daemon], programs: Path) -> None:
    for daemon in daemons:
        daemon.program = str(programs.resolve() / Path(daemon.program).name)
        daemon.restart()


def older_programs_take_the_data_back_until_finalize() -> None:
    old = Path(OLD_BIN)
    with Trio(managers=0, start=False, center_arguments=SNAPSHOTS) as trio:
        switch([trio.center], old)
        switch([trio.add_manager("m1"), trio.add_manager("m2")], old)
        work(trio, "old")
        switch([trio.managers[0], trio.center], BIN)
        work(trio, "mixed")
        trio.baton("center", "finalize", "--yes", managers=trio.managers[0].address, code=4)
        switch([trio.managers[1], trio.add_manager("m3")], BIN)
        left = trio.produce("left", range(50)) + trio.baton("produce", "-q", "left", "--delay", "1s", stdin="x").split()
        work(trio, "new", 100_000)  # Enough to collect stretches.
        work(trio, "newer")
        assert "snapshot saved" in trio.center.said()
        trio.center.kill()
        stop_and_check(trio, old)

        switch(trio.daemons(), old)
        assert sorted(row["id"] for row in trio.consume("left", len(left))) == sorted(left)
        work(trio, "back")
        stop_and_check(trio, old)

        switch(trio.daemons()[:-1], BIN)
        trio.baton("center", "finalize", "--yes")
        trio.managers[-1].start()
        work(trio, "final")
        stop_and_check(trio, BIN)
        for daemon in trio.daemons()[:-1]:
            try:
                switch([daemon], old)
            except StartError as refusal:
                assert "it has format 2" in str(refusal), refusal
            assert not daemon.alive(), daemon.name


run_cases([nothing_newer_is_written_before_finalize, finalize_under_load_reaches_a_manager_that_was_away,
           a_config_key_finalizes_at_start, *([older_programs_take_the_data_back_until_finalize] if OLD_BIN else [])])
