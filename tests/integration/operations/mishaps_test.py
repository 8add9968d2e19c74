"""What commands and daemons say when a limit is reached, or a part of the cluster is missing."""
import re
import shutil
import signal
import subprocess

import pytest

from tests.harness.daemon import run_program
from tests.harness.paths import BIN
from tests.harness.rest import ask, ask_on, metrics
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched


def said(cluster, *words, code=0, stdin="", managers=None):
    return run_program("baton", *cluster.command(*words, managers=managers)[1:], code=code, input=stdin)


@pytest.mark.cluster(managers=2, http=True)
def test_at_the_limit_of_queues_the_old_ones_work_and_no_door_adds_one(cluster):
    first, second = cluster.managers
    for queue in ("a", "b", "c"):
        said(cluster, "produce", "-q", queue, stdin="x\n", managers=first.address)
    assert len(cluster.rows("queue", "ls")) == 3
    cluster.baton("topic", "create", "news")
    cluster.baton("topic", "subscribe", "news", "-q", "fed")
    for daemon in (cluster.center, second):
        daemon.kill()
    cluster.center.arguments += ["--queues-max", "2"]
    for daemon in (cluster.center, second):
        daemon.start()

    said(cluster, "produce", "-q", "c", stdin="x\n", managers=second.address)
    assert "limit of 2 queues" in said(cluster, "produce", "-q", "new", stdin="x\n", code=1, managers=second.address)
    assert "--queues-max" in said(cluster, "queue", "set", "new", "--max-attempts", 1, code=1)
    assert "--queues-max" in ask(second.http, "/api/v1/tasks", {"queue": "new"})[1]
    assert metrics(cluster.center.http)["baton_queues"] == 3
    consumer = Watched("consumer", cluster.folder / "consumer.log")
    consumer.spawn(cluster.command("consume", "-q", "new"))
    await_condition(lambda: "--queues-max" in consumer.said(), PATIENCE, "the consumer says why it waits")
    consumer.kill()

    cluster.baton("topic", "publish", "news", stdin="x\n")
    await_condition(lambda: len(cluster.rows("queue", "ls")) == 4, PATIENCE, "the older subscription gets its queue")

    for queue in ("a", "b", "fed"):
        cluster.baton("queue", "purge", queue, "--yes")
        cluster.baton("queue", "remove", queue, "--yes")
    await_condition(lambda: ask(second.http, "/api/v1/tasks", {"queue": "new"})[0] == 201, PATIENCE, "there is room again")


@pytest.mark.cluster(managers=1)
def test_a_whole_number_may_have_a_decimal_point(cluster):
    task = cluster.baton("produce", "-q", "q", "--json-lines", stdin='{"payload": "x", "priority": 7.0, "ttl": "10y"}').strip()
    assert cluster.rows("task", "show", task)[0]["priority"] == 7
    said(cluster, "produce", "-q", "q", "--json-lines", stdin='{"payload": "x", "priority": 7.5}', code=2)


@pytest.mark.cluster(managers=1)
def test_a_daemon_whose_directory_is_gone_says_so_and_exits(cluster):
    cluster.produce("q", ["x"])
    for daemon in (cluster.managers[0], cluster.center):
        daemon.pause()
        shutil.rmtree(daemon.data)
        daemon.resume()
        daemon.await_exit(1)
        assert "disk almost full" not in daemon.said(), daemon.said()
        assert re.search(f"cannot go on .*{daemon.data}.* hint=", daemon.said()), daemon.said()


@pytest.mark.cluster(copies=3)
def test_a_manager_that_has_just_fallen_silent_counts_for_no_majority(cluster):
    first, paused, dead = cluster.managers
    dead.kill()
    await_condition(lambda: metrics(cluster.center.http)['baton_manager_up{manager="m3"}'] == 0, PATIENCE, "m3 is down")
    paused.pause()
    assert "no majority" in said(cluster, "manager", "remove", dead.name, code=4, managers=first.address)
    paused.kill()
    assert "nothing has been confirmed" in said(cluster, "produce", "-q", "q", "--timeout", "7s", stdin="x\n", code=5,
                                                managers=first.address)


@pytest.mark.cluster(centers=3, managers=2, tls=True)
def test_nobody_is_told_that_a_daemon_which_is_cut_off_knows_the_users(cluster):
    secret = cluster.security.add_user("prometheus", "metrics")
    cluster.security.add_user("leaver", "look:*")
    cluster.managers[1].pause()
    await_condition(lambda: metrics(cluster.group.leader().http)['baton_manager_up{manager="m2"}'] == 0, PATIENCE, "m2 is down")
    assert "manager m2 cannot be reached" in said(cluster, "user", "remove", "leaver", managers=cluster.managers[0].address)
    for center in cluster.centers:
        center.kill()
    cluster.center.start()
    status, text = ask_on(cluster.security.https(cluster.center), "/metrics", Authorization=f"Bearer {secret}")
    assert status == 503
    assert "until it has caught up" in text


@pytest.mark.cluster(managers=1)
def test_daemons_work_and_stop_while_nobody_reads_their_log(cluster, full_pipe):
    for daemon in cluster.daemons():
        daemon.kill()
        daemon.popen["stderr"] = full_pipe
        daemon.launch()
    task, = cluster.produce("mail", ["x"])
    assert [row["id"] for row in cluster.consume("mail", 1)] == [task]
    for daemon in reversed(cluster.daemons()):
        assert daemon.terminate() == 0


@pytest.mark.cluster(managers=1)
@pytest.mark.parametrize("words", [["agent", "--name", "w1", "--allow", "shell", "--work-dir", "work"],
                                   ["consume", "-q", "default", "--exec", "sh"]], ids=lambda words: words[0])
def test_a_worker_works_and_stops_while_nobody_reads_its_messages(cluster, full_pipe, words):
    worker = Watched("worker", cluster.folder / "worker.log")
    worker.spawn(cluster.command(*words, "--verbose"), stderr=full_pipe, cwd=cluster.folder)
    try:
        assert "ran" in cluster.baton("produce", "-q", "default", "--type", "SHELL", "--wait", "1m", stdin="echo ran")
        worker.process.terminate()
        worker.await_exit(0 if words[0] == "agent" else 128 + signal.SIGTERM)
    finally:
        worker.kill()


def test_baton_dev_works_and_stops_while_nobody_reads_its_messages(tmp_path, full_pipe):
    dev = Watched("dev", tmp_path / "dev.log")
    dev.spawn([BIN / "baton", "dev", "--port-base", "0", "--http", "off", "--agents", "1", "--data", tmp_path / "data"], stderr=full_pipe)
    try:
        await_condition(lambda: dev.said().endswith("\n"), PATIENCE, "baton dev prints its managers")
        managers = dev.said().strip().removeprefix("BATON_MANAGER=")
        assert "ran" in subprocess.check_output([BIN / "baton", "produce", "--manager", managers, "-q", "default", "--type", "SHELL",
                                                 "--wait", "1m"], input="echo ran", text=True)
        assert dev.terminate() == 0
    finally:
        dev.kill()
