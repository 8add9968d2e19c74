"""A uid belongs to one piece of work: no other cluster or task has it, and restarts, restores and upgrades keep it."""
import contextlib
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness import backups
from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.old_programs import programs_of
from tests.harness.paths import BIN
from tests.harness.rest import ask, claims, new_claim, operate, post, submit
from tests.harness.waiting import Row
from tests.integration.backup.consequences_test import HOUR, cluster_in_the_past
from tests.integration.backup.restore_test import back_up, cluster_on, restore
from tests.integration.centers.machine import own_machine

PRINTS_UID = 'printf %s "${BATON_TASK_UID-unset}"'


def peek(cluster: Cluster, queue: str, count: int = 1) -> list[Row]:
    """Claims so many tasks, and gives them back."""
    held = [claim for _ in range(count) for claim in claims(cluster.door(), queue)]
    assert [operate(cluster.door(), claim, "release") for claim in held] == [200] * count
    return held


def uids(cluster: Cluster, queue: str, count: int = 1) -> set[str]:
    return {claim["uid"] for claim in peek(cluster, queue, count)}


def uids_of_commands(cluster: Cluster, queue: str, count: int = 1) -> dict[str, str]:
    """Completes the tasks."""
    return {row["id"]: row["result"] for row in cluster.consume(queue, count, "--exec", PRINTS_UID)}


@contextlib.contextmanager
def restored(backup: Path, generation: int, *flags: str) -> Iterator[Cluster]:
    out = backup.parent / f"generation-{generation}"
    restore(backup, out, *flags, generation=generation)
    with cluster_on(out) as cluster:
        cluster.start()
        yield cluster


def test_two_new_clusters_give_out_the_same_id_but_different_uids():
    with Cluster(managers=1, copies=1) as one, Cluster(managers=1, copies=1) as other:
        first, second = (new_claim(cluster.door(), "q") for cluster in (one, other))
    assert first["taskId"] == second["taskId"] and first["uid"] != second["uid"]
    assert re.fullmatch("[A-Za-z0-9-]{1,64}", first["uid"])


@pytest.mark.cluster(managers=2, copies=1)
def test_all_kinds_of_workers_get_the_same_uid_for_a_task_also_from_another_manager(cluster):
    here, there = cluster.managers
    post(there.http, "/tasks", [{"queue": "q"}, {"queue": "q", "uid": "own-1"}, {"queue": "q", "uid": "Own-2"}, {"queue": "q"}])
    by_rest = {claim["taskId"]: claim["uid"] for claim in peek(cluster, "q", 4)}
    assert len(set(by_rest.values())) == 4 and {"own-1", "Own-2"} < set(by_rest.values())
    assert {row["id"]: row["result"] for row in cluster.consume("q", 4, "-j", 4, "--exec", PRINTS_UID, managers=here.address)} == by_rest
    task, = submit(here, "agents")
    uid, = uids(cluster, "agents")
    with AgentProcess(cluster, "a1", "-q", "agents", "--exec", PRINTS_UID):
        cluster.baton("task", "wait", task)
    assert cluster.baton("task", "result", task).strip() == uid


@pytest.mark.cluster(managers=1, copies=1)
def test_a_uid_with_other_characters_or_too_many_is_refused(cluster):
    for uid in ("a b", "ü", "x" * 65):
        status, text = ask(cluster.door().http, "/api/v1/tasks", {"uid": uid})
        assert status == 400 and "uid" in text, text
    status, text = ask(cluster.door().http, "/api/v1/tasks", {"uid": "x" * 64})
    assert status == 201, text


@pytest.mark.cluster(managers=1, copies=1)
@pytest.mark.parametrize("options", [{}, {"uid": "own"}])
def test_a_redrive_keeps_the_uid_and_a_copy_gets_another(cluster, options):
    task, = submit(cluster.door(), "q", **options)
    claim, = claims(cluster.door(), "q")
    assert operate(cluster.door(), claim, "fail", dead=True) == 200
    cluster.baton("task", "retry", task)
    cluster.baton("dead", "redrive", task)
    seen = uids_of_commands(cluster, "q", 2)
    assert seen[task] == claim["uid"] and len(set(seen.values())) == 2


@pytest.mark.cluster(centers=3, copies=3)
def test_uids_survive_a_failover_and_a_restart(cluster):
    first = cluster.door()
    cluster.produce("q", ["plain"], managers=first.address)
    submit(first, "q", uid="own")
    before = uids(cluster, "q", 2)
    with cluster.without(cluster.group.leader(), first):
        # Unlike a REST request, the command waits for the election. Its attempts fail, so that the tasks remain.
        rows = cluster.consume("q", 2, "-j", 2, "--exec", f'{PRINTS_UID} >> {cluster.folder}/$BATON_TASK_ID; false', code=None)
        assert {(cluster.folder / row["id"]).read_text() for row in rows} == before
    for daemon in cluster.daemons():
        daemon.kill()
    cluster.start()
    assert set(uids_of_commands(cluster, "q", 2).values()) == before


@pytest.mark.cluster(managers=1, copies=1)
def test_uids_survive_a_restore_and_a_restore_of_that_and_new_tasks_get_new_ones(cluster):
    submit(cluster.door(), "q")
    submit(cluster.door(), "q", uid="own")
    before = uids(cluster, "q", 2)
    backup = back_up(cluster)
    later = [new_claim(cluster.door(), "later")["uid"]]
    with restored(backup, 2) as second:
        assert uids(second, "q", 2) == before
        submit(second.door(), "q")
        before = uids(second, "q", 3)
        backup = back_up(second)
        later.append(new_claim(second.door(), "later")["uid"])
        with restored(backup, 3) as third:
            assert uids(third, "q", 3) == before
            later.append(new_claim(third.door(), "later")["uid"])
            third.stop_and_verify()
    assert len({*before, *later}) == 6


@pytest.mark.cluster(managers=1, http=True)
def test_uids_survive_a_restore_of_copied_directories(cluster):
    cluster.produce("q", ["x"])
    backups.back_up(cluster)
    before = uids_of_commands(cluster, "q")
    cluster.produce("q", ["lost"])
    lost = uids_of_commands(cluster, "q")
    backups.restore(cluster, 2)
    assert uids_of_commands(cluster, "q") == before
    cluster.produce("q", ["new"])
    assert {*uids_of_commands(cluster, "q").values()}.isdisjoint([*before.values(), *lost.values()])


def test_a_time_that_runs_again_after_a_restore_has_the_same_uid_and_no_lookalike_has_it():
    def runs(cluster: Cluster) -> dict[str, tuple[str, str]]:
        return {claim["taskName"]: (claim["taskId"], claim["uid"]) for claim in peek(cluster, "runs", 4)}

    with cluster_in_the_past(2 * 24 * HOUR) as live:
        for name in ("one", "other"):
            live.baton("schedule", "set", name, "-q", "runs", "--every", "1d", "--missed", "all", "--overlap", "allow")
        backup = back_up(live)
        for daemon in live.daemons():
            daemon.kill()
            own_machine(live.folder, daemon.name)
        live.start()
        first = runs(live)
        with restored(backup, 2) as cluster:
            again = runs(cluster)
            assert {name: uid for name, (_, uid) in again.items()} == {name: uid for name, (_, uid) in first.items()}
            assert all(again[name][0] != task for name, (task, _) in first.items())
            cluster.baton("schedule", "run", "one")
            submit(cluster.door(), "runs", taskName=min(first))
            assert len(uids(cluster, "runs", 6)) == 6


def test_an_event_that_reuses_an_offset_after_a_restore_gets_a_new_uid():
    with Cluster(managers=1, copies=1) as live:
        live.topics.run("create t")
        live.topics.run("subscribe t -q fed")
        backup = back_up(live)
        live.topics.publish("t", ["lost"])
        lost, = peek(live, "fed")
        with restored(backup, 2, "--continue-topics") as cluster:
            cluster.topics.publish("t", ["other"])
            other, = peek(cluster, "fed")
    assert lost["taskName"] == other["taskName"] and lost["uid"] != other["uid"]


def test_the_tasks_of_release_0_4_0_get_uids_at_level_8_which_a_restore_of_an_older_backup_keeps(monkeypatch):
    monkeypatch.setenv("BATON_TASK_UID", "of-an-enclosing-command")
    with Cluster(managers=1, copies=1, programs=programs_of("0.4.0")) as cluster:
        cluster.produce("q", ["x"])
        backup = back_up(cluster)
        cluster.programs = BIN
        for daemon in cluster.daemons():
            daemon.kill()
            daemon.programs = BIN
        cluster.start()
        claim, = claims(cluster.door(), "q")
        assert claim.keys().isdisjoint(["uid", "attemptLimit", "maxGrace"])
        assert operate(cluster.door(), claim, "release") == 200
        status, text = ask(cluster.door().http, "/api/v1/tasks", {"uid": "own"})
        assert status >= 400 and "unsupported_version" in text and "finalize" in text, text
        task, = cluster.produce("commands", ["x"])
        assert uids_of_commands(cluster, "commands") == {task: "unset"}

        cluster.baton("center", "finalize", "--yes")
        before = uids(cluster, "q")
        cluster.door().restart()
        cluster.await_up()
        assert uids(cluster, "q") == before
        with restored(backup, 2) as second:
            second.baton("center", "finalize", "--yes")
            assert uids(second, "q") == before
