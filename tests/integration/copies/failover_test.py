"""When a manager goes, a keeper serves its shard, and its clients go on at the others."""
import contextlib
import re
import signal
import subprocess

import pytest

from tests.harness.agent_process import AgentProcess
from tests.harness.daemon import Daemon, start
from tests.harness.load import Load
from tests.harness.old_programs import programs_of
from tests.harness.rest import ask, await_ready, claims, new_claim, operate, submit
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.machine import own_machine
from tests.integration.releases.directories import answer

RESUMES = 'cat "$BATON_CHECKPOINT_FILE" && exit; echo begun; printf half > "$BATON_CHECKPOINT_FILE"; while :; do sleep 0.1; done'


@pytest.mark.cluster(copies=3)
def test_tasks_results_and_checkpoints_outlive_a_manager_that_is_killed_paused_or_stopped(cluster):
    owner, other, _ = cluster.managers
    shard = cluster.shards.owned_by(owner)
    for end in (Daemon.kill, Daemon.pause, Daemon.terminate):
        queue = end.__name__
        done, saved = new_claim(owner, queue), new_claim(owner, queue)
        assert operate(owner, done, "complete", result="the result") == 200
        assert operate(owner, saved, "checkpoint", checkpoint="half") == 200
        waiting = submit(owner, queue, "waits", requestId="k")
        term = int(cluster.shards.rows()[shard]["term"])
        with Load(cluster, f"load-{queue}") as load:  # A new producer begins at the owner.
            end(owner)

            keeper = cluster.shards.await_keeper(shard, owner)
            assert re.search(rf"leading shard .*shard={shard}\b.*as=keeper", keeper.said()), keeper.said()
            assert submit(other, queue, "waits", requestId="k") == waiting
            assert ask(other.http, f"/api/v1/tasks/{done['taskId']}/result") == (200, "the result")
            assert operate(other, saved, "release") == 200
            got = {claim["taskId"]: (claim["payload"], claim.get("checkpoint")) for _ in range(2) for claim in claims(other, queue)}
            assert got == {saved["taskId"]: ("x", "half"), **dict.fromkeys(waiting, ("waits", None))}
            load.await_progress()
            if owner.paused:
                owner.resume()
                owner.await_said("lead lost")
            cluster.start()
        assert int(cluster.shards.rows()[shard]["term"]) >= term + 2
    cluster.stop_and_verify()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_manager_that_stops_hands_over_first(cluster):
    owner = cluster.managers[0]
    shard = cluster.shards.owned_by(owner)
    owner.terminate()
    assert "lead lost" in owner.said(), owner.said()
    cluster.shards.await_keeper(shard, owner)


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_keeper_reports_what_the_ledger_never_heard_of(cluster):
    owner = cluster.managers[0]
    cluster.center.kill()
    tasks = submit(owner, "q", "unreported")
    submit(owner, "later", delay="30m")
    owner.wipe()
    cluster.center.start()
    cluster.check_delivers("q", tasks)
    delayed, = cluster.rows("task", "ls", "-q", "later")
    assert delayed["state"] == "delayed" and 1800 - PATIENCE < delayed["ready_in_ms"] / 1000 <= 1801, delayed


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_a_task_whose_agent_died_with_its_manager_resumes_from_its_checkpoint(cluster):
    owner, other, _ = cluster.managers
    task, = submit(owner, "scripts", RESUMES, taskType="SHELL")
    with AgentProcess(cluster, "first", "-q", "scripts", "--allow", "shell", managers=owner.address) as first:
        await_condition(lambda: answer(cluster, "task", "show", task).get("checkpoint_bytes")
                        and "begun" in cluster.baton("task", "logs", task), PATIENCE, "it has saved and written")
        owner.wipe()
        first.kill()
    with AgentProcess(cluster, "second", "-q", "scripts", "--allow", "shell", managers=other.address):
        assert [row["result"] for row in cluster.rows("task", "wait", task, "--timeout", "100s")] == ["half"]
    assert (1, "begun\n") in [(piece["attempt"], piece["text"]) for piece in cluster.rows("task", "logs", task)]


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_clients_of_0_1_0_go_on_at_other_managers(cluster):
    programs = programs_of("0.1.0")
    for end in (Daemon.kill, Daemon.pause, Daemon.terminate):
        with Load(cluster, end.__name__, rate=1000, programs=programs) as load:
            end(cluster.managers[0])
            load.await_progress()
            cluster.managers[0].resume()
            cluster.start()


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_managers_may_swap_their_addresses_and_their_names_may_resolve_late(cluster):
    tasks = {task: payload for manager in cluster.managers for task, payload in submit(manager, "q", manager.name).items()}
    addresses = [manager.address for manager in cluster.managers]
    for manager, address in zip(cluster.managers, addresses[1:] + addresses[:1]):
        manager.terminate()
        manager.address = address
    cluster.start()

    for manager in cluster.managers:
        manager.terminate()
        manager.address = cluster.free_address()
        manager.variables = own_machine(cluster.folder, manager.name)
        manager.arguments += ["--advertise", manager.address.replace("127.0.0.1", "center.test")]
    start(*cluster.managers)
    assert claims(cluster.door(), "q", wait=2) == []
    assert [ask(manager.http, "/readyz")[0] for manager in cluster.managers] == [503] * 3
    (cluster.folder / "names").touch()
    cluster.start()
    cluster.managers[0].kill()
    cluster.check_delivers("q", tasks)


@pytest.mark.slow
@pytest.mark.cluster(copies=3, manager_arguments=["--connections-max", "30"])
def test_an_owner_returns_although_clients_fill_the_other_managers(cluster):
    with contextlib.ExitStack() as clients:
        owner, *others = cluster.managers
        owner.terminate()
        for manager in others:
            for _ in range(30):
                client = subprocess.Popen(cluster.command("consume", "-q", "idle", managers=manager.address), stderr=subprocess.DEVNULL)
                clients.callback(client.wait)
                clients.callback(client.kill)
            manager.await_said("too many connections")
        owner.start()
        await_ready(owner)


@pytest.mark.slow
@pytest.mark.cluster(copies=3, start=False)
def test_a_manager_with_a_longer_election_timeout_keeps_its_lead(cluster):
    owner = cluster.managers[0]
    owner.arguments += ["--election-timeout", "10s"]
    cluster.start()
    shard = cluster.shards.owned_by(owner)
    term = cluster.shards.rows()[shard]["term"]
    assert claims(owner, "q", wait=5) == []
    assert cluster.shards.rows()[shard]["term"] == term


@pytest.mark.slow
@pytest.mark.cluster(copies=3, manager_arguments=["--drain", "30s"])
def test_no_other_manager_may_stop_while_one_drains(cluster):
    draining = cluster.managers[2]
    draining.process.send_signal(signal.SIGTERM)
    draining.await_said("draining")
    cluster.shards.await_state(cluster.shards.owned_by(draining), "degraded")
    cluster.baton("manager", "can-stop", "m2", code=4)
    draining.kill()
