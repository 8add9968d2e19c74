"""An upgraded cluster keeps its formats until `baton center finalize`.

It starts from the directories of each release. go_back_test.py goes there and back with the real programs of a release.
"""
import json
import subprocess
import tarfile
import urllib.request
from collections.abc import Iterator

import pytest

from scripts.lib.releases import RELEASES
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.waiting import await_condition
from tests.integration.releases.directories import DIRECTORIES, SNAPSHOTS, answer, identity_version, opened, stop_and_check, work
from tests.integration.releases.levels import FORMATS, NEWEST_LEVEL, VERSIONS

IDENTITY = FORMATS[NEWEST_LEVEL]["identity"]
NEWER = [
    ["produce", "-q", "new", "--max-expiries", "2"],
    ["produce", "-q", "new", "--name", "n"],
    ["produce", "-q", "new", "--label", "gpu"],
    ["queue", "set", "spare", "--cut-off=finish"],
    ["queue", "set", "spare", "--strategy=random"],
    ["queue", "remove", "spare", "--yes"],
    ["agent", "ls"],
]


def await_up(cluster: Cluster) -> None:
    for manager in cluster.managers:
        await_condition(lambda: " registered " in manager.said(), 60, f"{manager.name} is registered")


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    """Today's daemons on the directories of 0.1.0."""
    with Cluster(managers=0, start=False, center_arguments=SNAPSHOTS, http=True) as cluster:
        with tarfile.open(DIRECTORIES / "0.1.0/directories.tar.xz") as tar:
            tar.extractall(cluster.folder)
        cluster.center.start()
        for name in ("m1", "m2", "m3"):
            cluster.add_manager(name).start()
        await_up(cluster)
        yield cluster


def archive_formats(cluster: Cluster) -> set[bytes]:
    """The magic and version of the archive's segments."""
    return {path.read_bytes()[:5] for path in cluster.center.data.glob("archive/segment-*")} - {b""}


def http(daemon: Daemon, path: str, body: bytes | None = None) -> str:
    request = urllib.request.Request(f"http://{daemon.http}{path}", body, {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as answer:
        return answer.read().decode()


def test_nothing_newer_is_written_before_finalize(cluster):
    cluster.add_manager("m4").start()
    await_up(cluster)
    work(cluster, "work")
    for line in [*NEWER, ["events", "-q", "work"]]:
        done = subprocess.run(cluster.command(*line), input="x", capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode != 0 and "baton center finalize" in done.stderr, (line, done.stderr)
    assert "done" in {event.get("to") for event in cluster.rows("events", "--from", "10m")}
    cluster.baton("center", "finalize", code=2)  # Nobody has confirmed it.
    status = json.loads(cluster.baton("center", "status", "-o", "json"))
    assert (status["feature_level"], status["final"]) == (1, False), status
    door = cluster.managers[0]
    assert json.loads(http(door, "/api/v1/center"))["featureLevel"] == 1
    http(door, "/api/v1/tasks", b'{"queue": "by-http", "payload": "x", "delay": 100}')
    assert "by-http" in http(door, "/api/v1/tasks?limit=1000")
    assert "workers" in json.loads(http(door, "/api/v1/workers"))
    assert "\nbaton_feature_level 1\n" in http(cluster.center, "/metrics")
    stop_and_check(cluster)
    assert len(archive_formats(cluster)) == 1
    for daemon in cluster.daemons():
        assert identity_version(daemon) == 1 and not (daemon.data / "segments").exists(), daemon.name
        assert daemon.said().count("upgrade is not final") == 1, daemon.said()


def test_finalize_under_load_reaches_a_manager_that_was_away(cluster):
    away = cluster.managers[2]
    away.kill()
    sent = cluster.produce("load", range(100))
    with subprocess.Popen(cluster.command("bench", "paced", "--rate", 200, "--duration", "2s", "-q", "bench"),
                          stdout=subprocess.DEVNULL) as load:
        await_condition(lambda: cluster.queue("bench") or load.poll() is not None, 60, "the load has begun")
        for _ in range(2):
            assert json.loads(cluster.baton("center", "finalize", "--yes", "-o", "json"))["final"]
    assert load.returncode == 0
    await_condition(lambda: [identity_version(daemon) for daemon in cluster.daemons()] == [IDENTITY] * 3 + [1], 60, "identities")
    for line in NEWER:
        cluster.baton(*line, stdin="x")
    away.start()
    await_up(cluster)
    for manager in cluster.managers:
        sent += cluster.produce("load", range(20), managers=manager.address)
    for daemon in cluster.daemons():
        assert identity_version(daemon) == IDENTITY and any(daemon.data.glob("segments/*")), daemon.name
        daemon.restart()
    assert sorted(row["id"] for row in cluster.consume("load", len(sent))) == sorted(sent)
    stop_and_check(cluster)


def test_a_config_key_finalizes_at_start(cluster):
    (cluster.folder / "center.toml").write_text("finalize = true\n")
    cluster.center.arguments += ["--config", str(cluster.folder / "center.toml")]
    cluster.center.restart()
    await_condition(lambda: {identity_version(daemon) for daemon in cluster.daemons()} == {IDENTITY}, 60, "identities")


def test_finalize_is_repeated_if_the_center_answers_late(cluster):
    cluster.center.pause()
    command = cluster.command("center", "finalize", "--yes", "--timeout", "3s", "-o", "json")
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        repeated = any("note: trying again" in line for line in process.stderr or ())
        cluster.center.resume()
        printed, said = process.communicate(timeout=60)
    assert repeated and process.returncode == 0 and json.loads(printed)["feature_level"] == NEWEST_LEVEL, said


@pytest.mark.parametrize("release", RELEASES[1:], ids=VERSIONS[1:])
def test_a_cluster_of_each_later_release_keeps_its_formats_until_finalize(release):
    with opened(DIRECTORIES / release.version, SNAPSHOTS) as (cluster, _):
        def formats() -> tuple[set[int], int]:
            return {identity_version(daemon) for daemon in cluster.daemons()}, answer(cluster, "center", "status")["feature_level"]
        work(cluster, "before")
        assert formats() == ({FORMATS[release.level]["identity"]}, release.level), formats()
        cluster.baton("center", "finalize", "--yes")
        await_condition(lambda: formats() == ({IDENTITY}, NEWEST_LEVEL), 60, "identities and level")
        work(cluster, "after")
        stop_and_check(cluster)
