"""Tests `baton task history` and `baton audit` with a real center."""
import json
import shutil
import signal
import struct
import subprocess
import time
from hashlib import sha256

import pytest

from tests.harness.crc32c import crc32c
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition

HEADER_BYTES = 52  # center/storage/archive/archive_segment.h
FOOTER_BYTES = 48
GRANTED, ACK = 2, 3  # causes


def history(cluster, task):
    return cluster.rows("task", "history", task)


def told(rows):
    return [(row["cause"], row["attempt"], row["uncertain"]) for row in rows]


def audit(folder, code=0):
    """The report of baton audit verify."""
    done = subprocess.run([str(BIN / "baton"), "audit", "verify", "--data", str(folder), "-o", "json"],
                          capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == code, (done.returncode, done.stdout, done.stderr)
    return json.loads(done.stdout)


@pytest.mark.cluster(managers=2)
def test_a_task_tells_its_whole_life(cluster):
    task, = cluster.produce("q", ["x"])
    nacked, = cluster.consume("q", 1, "--exec", "exit 7", managers=cluster.addresses(1))
    # Cut off the second attempt by pausing its consumer for longer than the lease.
    begun = cluster.folder / "begun"
    slow = subprocess.Popen(
        cluster.command("consume", "-q", "q", "-n", "1", "--lease", "3s", "--exec", f"touch {begun}; sleep 1000"),
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        await_condition(begun.exists, 30, "the second attempt begins")
        slow.send_signal(signal.SIGSTOP)
        done, = cluster.consume("q", 1, "--exec", "echo done")
    finally:
        slow.send_signal(signal.SIGCONT)
    slow.wait(60)

    rows = history(cluster, task)
    changes = [row for row in rows if row["from"] is not None]
    assert told(changes) == [
        ("created", None, False), ("granted", 1, False), ("nack", 1, False), ("backoff_over", None, False),
        ("granted", 2, False), ("expired", 2, True), ("granted", 3, False), ("ack", 3, False)], rows
    assert [(row["from"], row["to"]) for row in changes] == [
        ("none", "ready"), ("ready", "claimed"), ("claimed", "delayed"), ("delayed", "ready"),
        ("ready", "claimed"), ("claimed", "ready"), ("ready", "claimed"), ("claimed", "done")], rows
    assert changes[0]["manager"] == "m1", rows
    assert changes[1]["manager"] == changes[2]["manager"] == "m2", rows
    assert changes[2]["reason"] == "exit code 7", rows
    assert changes[1]["consumer"], rows
    assert [row["token"] for row in changes] == [
        None, nacked["token"], nacked["token"], nacked["token"], changes[4]["token"], changes[4]["token"],
        done["token"], done["token"]], rows
    indexes = [row["index"] for row in rows]
    assert indexes == sorted(indexes), rows
    times = [row["time"] for row in rows]
    assert times == sorted(times), rows
    spent = time.time() - time.mktime(time.strptime(times[0][:19], "%Y-%m-%dT%H:%M:%S")) + time.timezone
    assert -5 < spent < 300, times
    # A late operation of the second attempt is recorded but changes nothing.
    assert all(row["cause"] == "superseded" for row in rows if row["from"] is None), rows

    table = cluster.baton("task", "history", task)
    assert table.splitlines()[0].split()[:3] == ["INDEX", "TIME", "CAUSE"], table
    cluster.baton("task", "history", str(int(task) + 100), code=3)
    status, = cluster.rows("audit", "status")
    assert (status["violations"], status["archive_first"], status["replayable"]) == (0, 1, True), status
    assert cluster.rows("center", "status")[0]["audit_violations"] == 0

    # It is the same after a restart of the center, which replays its log.
    cluster.center.restart()
    await_condition(lambda: cluster.baton("center", "status", code=None), 60, "the center serves again")
    assert [row["index"] for row in history(cluster, task)] == indexes
    report = audit(cluster.center.data)
    assert report["ok"] and report["problem"] is None, report


def segments(folder):
    return sorted((folder / "archive").glob("segment-*"))


def records(data):
    """(place, content, hash) of every record of a finished segment."""
    at = HEADER_BYTES
    while at < len(data) - FOOTER_BYTES:
        length, = struct.unpack_from("<I", data, at)
        yield at, data[at + 4:at + 4 + length], data[at + 4 + length:at + 36 + length]
        at += 36 + length


def forge(path, at, change):
    """Changes the content of the record of entry `at`, and makes every hash of the file fit again."""
    data = path.read_bytes()
    chain = data[16:48]
    out = data[:HEADER_BYTES]
    last = 0
    for _, content, _ in records(data):
        last, = struct.unpack_from("<Q", content)
        if last == at:
            content = change(bytearray(content))
        chain = sha256(chain + content).digest()
        out += struct.pack("<I", len(content)) + content + chain
    footer = struct.pack("<IQ", 0xffffffff, last) + chain
    path.write_bytes(out + footer + struct.pack("<I", crc32c(footer)))


def transitions_at(content):
    """Place and cause of every run of transitions in a record of version 4."""
    entry_bytes, count, _ = struct.unpack_from("<III", content, 32)
    place = 44 + entry_bytes
    while count > 0:
        yield place, content[place + 14]
        count -= 1 + content[place + 40]
        place += 41


def find(path, cause):
    """The entries that have such a transition."""
    return [struct.unpack_from("<Q", content)[0] for _, content, _ in records(path.read_bytes())
            if any(found == cause for _, found in transitions_at(content))]


@pytest.mark.cluster(managers=2, center_arguments=["--snapshot-log-bytes", "32KiB"])
def test_a_real_history_is_proved_and_every_change_of_it_is_found(cluster):
    for _ in range(12):
        cluster.produce("q", [f"task {n}" for n in range(100)])
        cluster.consume("q", 100)
    running = audit(cluster.center.data)
    assert running["ok"] and running["completions"] > 0, running
    cluster.center.kill()
    whole = audit(cluster.center.data)
    assert whole["ok"] and whole["entries"] >= running["entries"], whole
    assert (whole["replayed"], whole["replayed_from"]) == (whole["entries"], 0), whole
    assert whole["segments"] > 1 and whole["uncertain"] == 0, whole

    def copy():
        shutil.rmtree(cluster.folder / "copy", ignore_errors=True)
        shutil.copytree(cluster.center.data, cluster.folder / "copy")
        return cluster.folder / "copy"

    # A flipped byte.
    folder = copy()
    path = segments(folder)[0]
    data = bytearray(path.read_bytes())
    place, content, _ = list(records(data))[10]
    data[place + 60] ^= 1
    path.write_bytes(data)
    report = audit(folder, 1)
    assert (report["problem_entry"], report["problem_file"]) == (
        struct.unpack_from("<Q", content)[0], str(path)), report

    # A transition that was edited in the newest finished segment, and every hash with it.
    folder = copy()
    path = [path for path in segments(folder) if path.read_bytes()[-48:-44] == b"\xff\xff\xff\xff"][-1]
    if segments(folder)[-1] != path:
        segments(folder)[-1].unlink()
    at = find(path, GRANTED)[0]

    def other_session(content):
        for place, cause in transitions_at(content):
            if cause == GRANTED:
                content[place + 24] ^= 1
        return bytes(content)

    forge(path, at, other_session)
    report = audit(folder, 1)
    assert report["problem_entry"] == at and "the replay differs" in report["problem"], report

    # Forge a broken invariant: turning an ack into a release would let the task complete twice.
    folder = copy()
    path = folder / path.relative_to(cluster.folder / "copy")
    if segments(folder)[-1] != path:
        segments(folder)[-1].unlink()
    at = find(path, ACK)[0]

    def older_token(content):
        for place, cause in transitions_at(content):
            if cause == ACK:
                content[place + 16] ^= 1
        return bytes(content)

    forge(path, at, older_token)
    report = audit(folder, 1)
    assert report["problem_entry"] == at and "a promise is broken" in report["problem"], report

    done = subprocess.run([str(BIN / "baton"), "audit", "verify", "--data", str(folder)], capture_output=True,
                          text=True, timeout=120, check=False)
    assert done.returncode == 1 and f"entry {at}" in done.stdout, done.stdout
    assert subprocess.run([str(BIN / "baton"), "audit", "verify", "--data", str(cluster.folder / "none")],
                          capture_output=True, timeout=60, check=False).returncode == 3
