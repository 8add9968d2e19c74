#!/usr/bin/python3
"""The real programs of a release take their data back from today's, until the upgrade is final.

BATON_OLD_BIN names their folder. scripts/go_back.sh builds them and runs this for each release.
"""
import os
import re
import subprocess
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path

HERE = Path(__file__).resolve().parent
from tests.harness.backups import back_up, restore
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, StartError
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.integration.cases import run_cases, skip
from tests.integration.postgres.postgres_server import PostgresServer
from tests.integration.releases.directories import DIRECTORIES, SNAPSHOTS, answer, check_tasks, identity_version, opened, stop_and_check, up, work
from tests.integration.releases.three_machines import await_sent, check_recorded_state, opened_machines, send

if not os.environ.get("BATON_OLD_BIN"):
    skip("needs the programs of a release, which scripts/go_back.sh builds")
OLD = Path(os.environ["BATON_OLD_BIN"])
VERSION = re.search(r"\d+\.\d+\.\d+", subprocess.check_output([OLD / "baton", "--version"], text=True))[0]


def switch(daemons: Sequence[Daemon], programs: Path) -> None:
    for daemon in daemons:
        daemon.program = str(programs.resolve() / Path(daemon.program).name)
        daemon.restart()


def check_refusal(daemon: Daemon) -> None:
    try:
        switch([daemon], OLD)
    except StartError as refusal:
        assert f"it has format {identity_version(daemon)}" in str(refusal), refusal
    assert not daemon.alive(), f"{VERSION} runs on the finalized {daemon.name}"


def older_programs_take_the_data_back_until_finalize() -> None:
    with Cluster(managers=0, start=False, center_arguments=SNAPSHOTS) as trio:
        switch([trio.center], OLD)
        switch([trio.add_manager("m1"), trio.add_manager("m2")], OLD)
        work(trio, "old")
        switch([trio.managers[0], trio.center], BIN)
        work(trio, "mixed")
        same_level = answer(trio, "center", "status")["final"]
        trio.baton("center", "finalize", "--yes", managers=trio.managers[0].address, code=0 if same_level else 4)
        switch([trio.managers[1], trio.add_manager("m3")], BIN)
        left = trio.produce("left", range(50)) + trio.baton("produce", "-q", "left", "--delay", "1s", stdin="x").split()
        work(trio, "new", 100_000)  # Enough to collect stretches.
        work(trio, "newer")
        assert "snapshot saved" in trio.center.said()
        trio.center.kill()
        stop_and_check(trio, OLD)

        switch(trio.daemons(), OLD)
        assert sorted(row["id"] for row in trio.consume("left", len(left))) == sorted(left)
        work(trio, "back")
        stop_and_check(trio, OLD)

        switch(trio.daemons()[:-1], BIN)
        trio.baton("center", "finalize", "--yes")
        trio.managers[-1].start()
        work(trio, "final")
        stop_and_check(trio)
        if not same_level:
            for daemon in trio.daemons()[:-1]:
                check_refusal(daemon)


def older_programs_take_their_recorded_directories_back() -> None:
    """Those that the release has left, and those that a later one has used without finalizing them."""
    recordings = [*DIRECTORIES.glob(VERSION), *DIRECTORIES.glob(f"{VERSION}-from-*"), *DIRECTORIES.glob(f"*-from-{VERSION}")]
    assert recordings, f"nothing is recorded of {VERSION}"
    for recording in sorted(recordings):
        print(f"  {recording.name}", flush=True)
        with opened(recording, SNAPSHOTS, http=False) as (trio, told):
            work(trio, "today")
            left = trio.produce("left", range(50))
            trio.center.kill()
            trio.managers[0].kill()
            stop_and_check(trio, OLD)
            switch(trio.daemons(), OLD)
            await_condition(lambda: len(up(trio)) == 3, 60, "all managers are up")
            check_tasks(trio, [task for task in told["tasks"] if task["show"]["state"] not in ("claimed", "pending")])
            assert sorted(row["id"] for row in trio.consume("left", len(left))) == sorted(left)
            stop_and_check(trio, OLD)


def an_older_manager_and_archiver_go_on_after_a_restore() -> None:
    with Cluster(managers=0, start=False) as trio, closing(PostgresServer()) as server:
        server.create()
        server.start()

        def work_and_archive(result: str) -> None:
            trio.produce("q", [result])
            trio.consume("q", 1, "--exec", "cat")
            programs = BIN if VERSION == "0.1.0" else OLD  # It had no archiver, and its manager no feed.
            subprocess.run([programs / "baton", "archive", "--once", "--postgres", server.url(), "--manager",
                            trio.managers[1].address], check=True, timeout=60)

        trio.center.start()
        trio.add_manager("m1").program = str(OLD.resolve() / "baton-manager")
        trio.add_manager("m2")
        for manager in trio.managers:
            manager.start()
        work_and_archive("before")
        back_up(trio)
        work_and_archive("lost")
        restore(trio, 2)
        work_and_archive("after")
        assert server.rows("SELECT count(*) FROM baton.gaps") == [(1,)]
        assert sorted(server.rows("SELECT text FROM baton.results")) == [("after",), ("before",), ("lost",)]
        await_condition(lambda: up(trio) == {"m1", "m2"}, 60, "both managers have a new shard")


def three_older_machines_take_their_recorded_directories_back() -> None:
    with opened_machines(VERSION) as (cluster, told):
        work(cluster, "today")
        left = cluster.produce("left", range(50))
        for daemon in cluster.daemons():
            daemon.kill()
        switch(cluster.daemons(), OLD)
        cluster.start()
        check_recorded_state(cluster, told)
        assert sorted(row["id"] for row in cluster.consume("left", len(left))) == sorted(left)
        send(cluster, "back")
        await_sent(cluster, len(told["sent"]) + 1)
        cluster.stop_and_verify()


WITH_COPIES = [three_older_machines_take_their_recorded_directories_back] if (DIRECTORIES / f"{VERSION}-three-machines").exists() else []
run_cases([older_programs_take_the_data_back_until_finalize, older_programs_take_their_recorded_directories_back,
           an_older_manager_and_archiver_go_on_after_a_restore, *WITH_COPIES])
