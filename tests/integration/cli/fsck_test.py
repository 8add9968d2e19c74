"""baton fsck on directories that real daemons made: what it says, its exit codes, and that it changes nothing."""
import json
import os
import shutil
import struct
import subprocess

import pytest

from tests.harness.cluster import Cluster
from tests.harness.crc32c import crc32c
from tests.harness.folders import contents
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition

FIRST_SEGMENT = "log-*-*001"


def run(*arguments, **options):
    """(exit code, stdout, stderr) of baton fsck."""
    done = subprocess.run([str(BIN / "baton"), "fsck", *map(str, arguments)], capture_output=True, text=True, timeout=120,
                          check=False, **options)
    return done.returncode, done.stdout, done.stderr


def fsck(folder, *arguments):
    """Runs fsck on a stopped daemon's directory. Fails if that changes the directory."""
    before = contents(folder) if folder.is_dir() else None
    outcome = run("--data", folder, *arguments)
    if before is not None:
        assert contents(folder) == before, "fsck changed something"
    return outcome


def rows(folder, code):
    exit_code, out, err = fsck(folder, "-o", "jsonl")
    assert exit_code == code, (exit_code, out, err)
    found = [json.loads(line) for line in out.splitlines()]
    assert found[-1]["found"] == "verdict" and found[-1]["clean"] == (code == 0), found[-1]
    return found


def of_kind(found, kind):
    return [row for row in found if row["found"] == kind]


def one_damage(folder, text):
    """Expects a finding with `text` in its file name or message."""
    found = of_kind(rows(folder, 1), "damage")
    assert any(text in f"{row['file']} {row['what']}" for row in found), (text, found)
    code, out, _ = fsck(folder)
    assert code == 1 and "damage: " in out and out.rstrip().endswith(("problem", "problems")), out
    assert all(row["advice"] for row in found), found


@pytest.fixture(scope="module")
def killed():
    """A cluster whose daemons were killed. Its one manager has tasks in a closed and an open segment."""
    with Cluster(managers=1) as cluster:
        cluster.produce("q", [f"task {n} " + "x" * 300 for n in range(200)])
        cluster.consume("q", 20)
        cluster.managers[0].restart()
        cluster.center.restart()
        cluster.produce("q", [f"more {n}" for n in range(50)])
        await_condition(lambda: (cluster.queue("q") or {}).get("ready") == 230, 30, "the ledger knows all tasks")
        for daemon in cluster.daemons():
            daemon.kill()
        yield cluster


def copy_of(folder):
    target = folder.with_name("damaged")
    shutil.rmtree(target, ignore_errors=True)
    return shutil.copytree(folder, target)


def flip(path, byte):
    data = bytearray(path.read_bytes())
    data[byte] ^= 1
    path.write_bytes(data)


def only(folder, pattern):
    found = sorted(folder.rglob(pattern))
    assert found, f"no {pattern} in {contents(folder).keys()}"
    return found[-1]


def test_directories_that_were_killed_are_clean_and_tell_what_was_acknowledged(killed):
    shard, = of_kind(rows(killed.managers[0].data, 0), "shard")
    assert (shard["durable_end"], shard["tasks"], shard["lost"]) == ("251", 250, 0), shard
    found = rows(killed.center.data, 0)
    known, = of_kind(found, "known_shard")
    # Center and manager agree. Operators compare these numbers to detect an outdated copy.
    assert (known["shard"], known["created_hi"]) == (shard["shard"], "251"), known
    ledger, = of_kind(found, "ledger")
    assert (ledger["waiting"], ledger["completions"]) == (230, 20) and ledger["state_hash"], ledger
    code, out, err = fsck(killed.managers[0].data)
    assert (code, err) == (0, "") and "acknowledged up to offset 250" in out and out.endswith("clean\n"), (out, err)
    code, out, err = fsck(killed.center.data)
    assert (code, err) == (0, "") and "the ledger knows offsets up to 250" in out and out.endswith("clean\n"), (out, err)
    code, out, _ = fsck(killed.center.data, "-o", "json")
    assert code == 0 and json.loads(out)[-1]["clean"] is True


def test_a_flipped_bit_is_found_wherever_it_is(killed):
    for source in (killed.managers[0].data, killed.center.data):
        for pattern, byte in (("*.ldb", 100), ("*.ldb", -60), ("MANIFEST-*", 20), ("*.log", 30), ("identity", 30),
                              ("CURRENT", 3), (FIRST_SEGMENT, 20), (FIRST_SEGMENT, 515), (FIRST_SEGMENT, 600)):
            folder = copy_of(source)
            path = only(folder, pattern)
            flip(path, byte)
            one_damage(folder, "store" if pattern == "CURRENT" else path.name)


def test_what_is_lost_is_named_and_the_rest_is_counted(killed):
    folder = copy_of(killed.managers[0].data)
    flip(only(folder, FIRST_SEGMENT), 5000)
    found = rows(folder, 1)
    damage = [row for row in of_kind(found, "damage") if row["first_batch"]]
    assert damage and all(row["log"] == of_kind(found, "shard")[0]["shard"] for row in damage), found
    # Records after the damaged batch still count as acknowledged.
    assert of_kind(found, "shard")[0]["durable_end"] == "251", found


def test_a_torn_end_is_a_note_and_a_cut_in_the_middle_is_damage(killed):
    folder = copy_of(killed.managers[0].data)
    log = only(folder, "*.log")
    log.write_bytes(log.read_bytes()[:-3])
    found = rows(folder, 0)
    note, = of_kind(found, "note")
    assert note["file"].endswith(log.name) and "not finished" in note["what"], note
    # Only a record about the segments is gone, and a start makes it again.
    assert of_kind(found, "shard")[0]["durable_end"] == "251", found
    for file in (only(folder, FIRST_SEGMENT), only(folder, "*.ldb")):
        file.write_bytes(file.read_bytes()[:-3])
        one_damage(folder, file.name)


def test_a_missing_file_is_named(killed):
    for source in (killed.managers[0].data, killed.center.data):
        for pattern in ("*.ldb", "*.log", "MANIFEST-*", "CURRENT", "identity", FIRST_SEGMENT):
            folder = copy_of(source)
            path = only(folder, pattern)
            path.unlink()
            one_damage(folder, str(int(path.stem)) if pattern == "*.log" else path.name)
        for lost in ("store", "segments"):
            folder = copy_of(source)
            shutil.rmtree(folder / lost)
            one_damage(folder, lost)


@pytest.mark.cluster(managers=1)
def test_a_running_daemon_makes_it_refuse(cluster):
    for daemon in cluster.daemons():
        code, out, err = run("--data", daemon.data)
        assert code == 5 and not out and "a daemon is using it" in err.replace(str(daemon.data), "it"), (code, out, err)
        assert len(err.splitlines()) == 1, err


def test_wrong_directories_are_one_clear_error(killed):
    code, out, err = fsck(killed.folder / "nowhere")
    assert code == 3 and not out and err.startswith("error: not_found: there is no directory"), (code, out, err)
    assert not (killed.folder / "nowhere").exists()
    file = killed.folder / "a-file"
    file.write_text("x")
    empty = killed.folder / "empty"
    empty.mkdir()
    for wrong, text in ((file, "not a directory"), (empty, "is not a Baton data directory")):
        code, out, err = fsck(wrong)
        assert code == 2 and not out and text in err, (code, out, err)
    code, _, err = fsck(killed.managers[0].data, "-o", "yaml")
    assert code == 2 and "yaml" in err, (code, err)
    code, _, err = run()
    assert code == 2 and "--data" in err, err


def test_a_newer_format_is_not_judged(killed):
    folder = copy_of(killed.managers[0].data)
    file = folder / "identity"
    now = file.read_bytes()
    newer = now[:8] + struct.pack("<I", 99) + now[12:-4]
    file.write_bytes(newer + struct.pack("<I", crc32c(newer)))
    code, out, err = fsck(folder)
    assert code == 1 and not out and err.startswith("error: unsupported_version: "), (code, out, err)
    assert "format 99" in err, err


@pytest.mark.cluster(managers=1)
def test_an_older_identity_is_named(cluster):
    manager = cluster.managers[0]
    await_condition(lambda: b"m1" in (manager.data / "identity").read_bytes(), 10, "it has its name")
    cluster.produce("q", ["x"])
    manager.kill()
    now = (manager.data / "identity").read_bytes()
    # As the first start made it: no name, no shard.
    fixed = now[:14 + 16] + bytes(16 + 4 + 8) + b"\0\0"
    (manager.data / "identity").write_bytes(fixed + struct.pack("<I", crc32c(fixed)))
    one_damage(manager.data, "older than the store")
    manager.launch()
    manager.await_exit(1)
    assert "does not list shard" in manager.said(), manager.said()


def test_nobody_may_read_it(killed):
    folder = copy_of(killed.managers[0].data)
    folder.parent.chmod(0o755)
    folder.chmod(0)
    nobody = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}  # root may read everything
    try:
        # The folders above the program may be closed to that user.
        code, _, err = run("--data", folder, cwd=BIN, executable="./baton", **nobody)
    except PermissionError:
        pytest.skip("the user nobody may not run this build")
    finally:
        folder.chmod(0o700)
    assert code == 2 and "cannot be read" in err, err
