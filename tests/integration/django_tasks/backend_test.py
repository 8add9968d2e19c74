"""A Django project with the installed wheel, a real cluster, PostgreSQL and the relay. This process is its web server.

Run pytest with the Python that install_django of scripts/lib/conda.sh installs.
"""
import asyncio
import contextlib
import json
import os
import re
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta
from importlib import import_module
from pathlib import Path
from unittest import mock
from zoneinfo import ZoneInfo

import pytest

from tests.harness.daemon import set_flag
from tests.harness.paths import ROOT
from tests.harness.rest import ask
from tests.harness.waiting import await_condition
from tests.harness.watched import Watched
from tests.integration.packages.user_project import copy_sources, pip_install
from tests.integration.postgres.outbox_relay import database, init

pytest.importorskip("django.tasks", reason="needs Django 6 from conda-forge")
import django
from django.apps import apps
from django.core import checks
from django.core.management import CommandError, call_command
from django.db import ProgrammingError, transaction
from django.tasks import TaskResult, default_task_backend, task_backends
from django.tasks.exceptions import InvalidTask, TaskResultDoesNotExist, TaskResultMismatch
from django.test import Client, override_settings
from django.utils import timezone

TEXT = "O'Neil %s \\ \"ü\" 🎉\r\n"
pytestmark = [pytest.mark.slow, pytest.mark.cluster(managers=1, http=True, shared=True, center_arguments=["--memory-max", "4GiB"])]


@pytest.fixture(scope="module")
def postgres():
    with database() as server:
        server.run("CREATE ROLE web LOGIN PASSWORD 'web'; GRANT CREATE ON SCHEMA public TO web")
        init(server.url())
        server.run("".join(re.findall("^GRANT .*", (ROOT / "docs/reference/django.md").read_text(), re.M)))
        yield server


@pytest.fixture(scope="module", autouse=True)
def main(shared_cluster, postgres):
    """Installs the project, loads it into this process, and runs its worker `main`."""
    project = copy_sources(Path(__file__).with_name("project"), shared_cluster.folder / "project")
    pip_install(project, copy_sources(ROOT / "packages/python", shared_cluster.folder / "package"))
    with pytest.MonkeyPatch.context() as patch, mock.patch.dict(os.environ, DJANGO_SETTINGS_MODULE="shop.settings"):
        os.environ.update(BATON_URL=shared_cluster.managers[0].http, SHOP_DATABASE_HOST=str(postgres.folder))
        patch.syspath_prepend(project)
        django.setup()
        call_command("migrate", run_syncdb=True, verbosity=0)
        shared_cluster.baton("queue", "set", "forgetful", "--keep", "results")
        with worker(shared_cluster, "main") as process:
            yield process


@pytest.fixture
def tasks():
    return import_module("shop.tasks")


@pytest.fixture
def baton_client():
    return import_module("baton_client")


@contextlib.contextmanager
def running(cluster, name, command):
    process = Watched(name, cluster.folder / f"{name}.log")
    process.spawn(command, cwd=cluster.folder)
    try:
        yield process
    except Exception:
        print(process.said()[-3000:])
        raise
    finally:
        process.terminate()


def worker(cluster, name, *flags):
    return running(cluster, name, [sys.executable, cluster.folder / "project/manage.py", "baton_worker", "--name", name, *flags])


def relay(cluster, postgres):
    return running(cluster, "relay", cluster.command("outbox", "run", "--postgres", postgres.url()))


def reaches(status, result):
    await_condition(lambda: result.refresh() or result.status == status or result.is_finished, 120, f"{result.id} is {status}")
    assert result.status == status, result
    return result


def value_of(result):
    return reaches("SUCCESSFUL", result).return_value


def heard(result):
    return sorted(apps.get_model("shop.Heard").objects.filter(result=result.id).values_list("what", flat=True))


def kept(cluster, queue, task):
    cluster.baton("queue", "set", queue, "--keep", "all")
    return task.using(backend="anywhere", queue_name=queue)


def test_a_result_has_the_arguments_the_value_the_times_and_the_worker(tasks):
    arguments = [1, TEXT, [2]], {"args": None, "queue": {"b": 1, "a": 2}}
    task = tasks.echo.using(priority=7)
    result = task.enqueue(1, TEXT, (2,), **arguments[1])
    assert (result.status, result.attempts, result.started_at) == ("READY", 0, None)
    enqueued_at = result.enqueued_at
    assert value_of(result) == list(arguments)
    assert result.enqueued_at == enqueued_at <= result.started_at
    found = tasks.echo.get_result(result.id)
    assert found == result
    assert (found.task, (found.args, found.kwargs), found.worker_ids, found.errors) == (task, arguments, ["main"], [])
    assert found.enqueued_at.tzinfo and found.started_at == found.last_attempted_at <= found.finished_at, found
    assert heard(result) == ["Backend enqueued READY None", "Backend finished SUCCESSFUL None", "Backend started RUNNING None"]
    with pytest.raises(TaskResultMismatch, match="echo"):
        tasks.flaky.get_result(result.id)


def test_an_exception_fails_a_task_at_once_and_keeps_its_class_and_whole_traceback(cluster, tasks):
    message = "ü" * 100_000
    result = reaches("FAILED", tasks.flaky.enqueue(1, message))
    error, = result.errors
    assert (error.exception_class, result.attempts) == (tasks.OutOfStock, 1)
    assert error.traceback.startswith("Traceback") and error.traceback.endswith(f"OutOfStock: 1: {message}\n") and result.finished_at
    assert f"Backend finished FAILED 1: {message}" in heard(result)
    cluster.baton("dead", "redrive", result.id)
    died_at = result.finished_at
    assert reaches("FAILED", result).started_at > died_at and (result.errors, result.attempts) == ([error], 1)


def test_each_retry_adds_an_error_which_the_context_shows(tasks):
    result = tasks.flaky.using(backend="retrying").enqueue(2)
    assert value_of(result) == [result.id, "RUNNING", ["main"] * 3, 2]
    assert [error.traceback.splitlines()[-1] for error in result.errors] == [f"shop.tasks.OutOfStock: {n}: none left" for n in (1, 2)]
    assert result.started_at < result.last_attempted_at


def test_neither_postponing_nor_a_broken_receiver_fails_a_task(tasks):
    result = tasks.postponed.enqueue()
    assert (value_of(result), result.errors) == (result.attempts, [])
    assert not any("FAILED" in what for what in heard(result))
    assert value_of(tasks.echo.enqueue("upset the receiver")) == [["upset the receiver"], {}]


def test_a_timeout_a_crash_and_a_bad_return_value_are_errors(tasks, baton_client):
    for backend, how, kind, words in [("hasty", "hang", baton_client.TaskFailed, "time"),
                                      ("default", "crash", baton_client.TaskFailed, "code 3"),
                                      ("retrying", "set", TypeError, "set"),
                                      ("retrying", "large", baton_client.BatonError, "1048578 bytes")]:
        error, = reaches("FAILED", tasks.misbehave.using(backend=backend).enqueue(how)).errors
        assert error.exception_class is kind and words in error.traceback, error


def test_an_async_task_uses_the_database_in_a_process_or_a_thread(cluster, tasks):
    with worker(cluster, "threads", "--backend", "anywhere", "--queue", "threads", "--threads", "--concurrency", "4"):
        for task in (tasks.create_customer, kept(cluster, "threads", tasks.create_customer)):
            for result in [asyncio.run(task.aenqueue(str(number))) for number in range(4)]:
                customer, sees_its_job = value_of(result)
                assert sees_its_job and [apps.get_model("shop.Customer").objects.get(pk=customer).name] == result.args
                assert asyncio.run(task.aget_result(result.id)) == result


def test_higher_priorities_run_first(cluster, tasks):
    task = kept(cluster, "ranked", tasks.echo)
    results = [task.using(priority=priority).enqueue() for priority in (-100, -75, -26, -1, 0, 1, 21, 60, 80, 100)]
    assert [default_task_backend.app.run(result.id).info()["priority"] for result in results] == list(range(1, 11))
    with worker(cluster, "ranked", "--backend", "anywhere", "--queue", "ranked"):
        times = [reaches("SUCCESSFUL", result).started_at for result in results]
    assert times == sorted(times, reverse=True)


def test_a_task_waits_for_run_after_and_can_be_cancelled(tasks, baton_client):
    for seconds in (-3600, 1):
        time = timezone.now() + timedelta(seconds=seconds)
        assert reaches("SUCCESSFUL", tasks.echo.using(run_after=time).enqueue()).started_at >= time
    year = timezone.now().year + 2
    for zone in (ZoneInfo("Europe/Berlin"), None):
        with override_settings(USE_TZ=bool(zone)):
            time = datetime(year, 1, 4, 2, 30, 0, 1, zone)
            result = tasks.echo.get_result(tasks.echo.using(run_after=time).enqueue().id)
            run = default_task_backend.app.run(result.id)
            assert (result.status, result.task.run_after, run.info()["runAt"]) == ("READY", time, f"{year}-01-04T01:30:00.001Z")
            run.cancel()
            assert [error.exception_class for error in reaches("FAILED", result).errors] == [baton_client.TaskCancelled]
            assert timezone.is_aware(result.finished_at) == bool(zone)


def test_the_task_of_a_killed_worker_runs_again(cluster, tasks):
    result = kept(cluster, "killed", tasks.hang_once).enqueue()
    with worker(cluster, "first", "--backend", "anywhere", "--queue", "killed", "--lease", "3s") as first:
        await_condition(lambda: "Backend started RUNNING None" in heard(result), 120, "the task starts")
        assert reaches("RUNNING", result).finished_at is None
        first.kill()
    with worker(cluster, "second", "--backend", "anywhere", "--queue", "killed"):
        assert (value_of(result), result.worker_ids, result.errors) == (None, ["first", "second"], [])


def test_the_hook_learns_of_a_task_that_an_operator_has_killed(cluster, tasks, monkeypatch):
    monkeypatch.setenv("SHOP_HOOK", "1")
    result = kept(cluster, "doomed", tasks.echo).enqueue(7)
    cluster.baton("task", "kill", result.id)
    with worker(cluster, "mourner", "--backend", "anywhere", "--queue", "doomed") as mourner:
        await_condition(lambda: "hook [7] TaskFailed" in heard(result), 120, "the hook is called")
        assert f"task shop.tasks.echo (id {result.id}) is dead" in mourner.said()


def test_a_database_connection_is_reused_until_the_server_closes_it(postgres, tasks):
    session = value_of(tasks.session.enqueue())
    assert value_of(tasks.session.enqueue()) == session
    postgres.run(f"SELECT pg_terminate_backend({session}, 60000)")
    assert value_of(tasks.session.enqueue()) != session


def test_only_the_tasks_of_the_project_are_imported_and_run(cluster, main, tasks, baton_client):
    def produce(path, payload):
        return cluster.baton("produce", "-q", "default", "--type", path, stdin=payload).strip()

    assert value_of(import_module("shop.reports").report.using(backend="default").enqueue()) == "reported"
    assert value_of(tasks.echo.get_result(produce("shop.tasks.echo", '{"args": [7]}'))) == [[7], {}]
    for path in ("os.getpid", "this.s"):  # Importing `this` prints a poem.
        task_id = produce(path, "{}")
        await_condition(lambda: f"unknown type {path!r}" in main.said(), 120, "the worker postpones the task")
        with pytest.raises(TaskResultDoesNotExist, match="not a task of this project"):
            default_task_backend.get_result(task_id)
        default_task_backend.app.run(task_id).cancel()
    assert "this" not in sys.modules and "Zen of Python" not in main.said()
    task_id = produce("shop.tasks.echo", '{"user": 7}')
    with pytest.raises(baton_client.TaskFailed, match="must look like"):
        default_task_backend.app.run(task_id).wait(120)
    with pytest.raises(TaskResultDoesNotExist, match="must look like"):
        tasks.echo.get_result(task_id)


def test_the_run_of_a_schedule_gets_the_options_that_it_lacks(cluster, tasks):
    def run_of(queue: str, name: str, args: list[object], *flags: object) -> TaskResult:
        cluster.baton("schedule", "set", name, "-q", queue, "--cron", "0 0 29 2 *", "--overlap", "allow", "--type", f"shop.tasks.{name}",
                      "--payload", json.dumps({"args": args}), *flags)
        return task_backends["anywhere"].get_result(cluster.baton("schedule", "run", name).strip())

    error, = reaches("FAILED", run_of("default", "flaky", [1])).errors
    assert error.exception_class == tasks.OutOfStock
    assert reaches("SUCCESSFUL", run_of("default", "flaky", [1], "--max-attempts", 2, "--backoff-min", "1ms")).attempts == 2
    cluster.baton("queue", "set", "nightly", "--backoff", "1h..1h")
    interrupted = run_of("nightly", "echo", [])
    with urllib.request.urlopen(f"http://{cluster.managers[0].http}/api/v1/queues/nightly/claims?lease=3&wait=30", b"") as answer:
        assert len(json.load(answer)["claims"]) == 1
    with worker(cluster, "nightly", "--backend", "nightly"):
        assert ["timeout after 0.5 s" in error.traceback
                for error in reaches("FAILED", run_of("nightly", "misbehave", ["hang"])).errors] == [True, True]
        assert "interrupted" in reaches("FAILED", interrupted).errors[0].traceback and not heard(interrupted)


def test_a_missing_result_says_why(main, tasks):
    result = tasks.echo.using(queue_name="forgetful").enqueue()
    default_task_backend.app.run(result.id).wait(120)
    with pytest.raises(TaskResultDoesNotExist, match="baton queue set forgetful --keep all"):
        result.refresh()
    assert re.findall(r"baton queue set (\w+) --keep all", main.said()) == ["forgetful"]
    for result_id in ("", "0", 123, str(int(result.id) + 10**6), "9" * 20, "../queues", "a@default", "a@nowhere", "a@..", "\0@a", TEXT):
        with pytest.raises(TaskResultDoesNotExist, match="there is no task"):
            default_task_backend.get_result(result_id)


def test_wrong_settings_arguments_and_flags_are_refused_with_their_cause(tasks):
    assert checks.run_checks() == []
    baton = import_module("shop.settings").baton
    for entry, words in [(baton([], URL="x"), "no option 'URL'"), (baton([], url="ftp://127.0.0.1"), "not the URL"),
                         (baton([], outbox=True), "alias"), (baton([], outbox="lite"), "PostgreSQL"), (baton([], attempts="3"), "number"),
                         (baton([], timeout="soon"), "duration"), (baton([], imports="shop"), "list"), (baton(["a b"]), "characters")]:
        with override_settings(TASKS={"default": entry}), pytest.raises(CommandError, match=rf"baton_client.E00\d.*{words}"):
            call_command("check")
    for flag, words in [("--backend=immediate", "BACKEND"), ("--backend=x", "BACKEND"), ("--queue=x", "QUEUES"),
                        ("--concurrency=0", "from 1")]:
        with pytest.raises(CommandError, match=words):
            call_command("baton_worker", flag)
    with pytest.raises(InvalidTask, match="characters"):
        tasks.echo.using(backend="anywhere", queue_name="a b")
    with pytest.raises(TypeError, match="Unsupported type"):
        tasks.echo.enqueue(timezone.now())


def test_the_worker_prints_each_of_djangos_records_once(cluster, tasks):
    for name, variables in (("plain", {}), ("debug", {"SHOP_DEBUG": "1"})):
        result = kept(cluster, name, tasks.echo).enqueue()
        with mock.patch.dict(os.environ, variables), worker(cluster, name, "--backend", "anywhere", "--queue", name) as process:
            value_of(result)
            assert process.said().count("state=RUNNING") == 1


@pytest.mark.parametrize("name, flags", [("children", []), ("alone", ["--single-process"])])
def test_manage_py_prepares_each_process_and_its_path_reaches_no_program(cluster, tasks, name, flags):
    result = kept(cluster, name, tasks.surroundings).enqueue()
    with mock.patch.dict(os.environ, PYTHONPATH="/given"), worker(cluster, name, "--backend", "anywhere", "--queue", name, *flags):
        assert value_of(result) == {"prepared": True, "PYTHONPATH": "/given", "headers": {}}


def test_a_failure_is_printed_once_whether_django_or_the_worker_logs_it(cluster, tasks):
    with worker(cluster, "failing", "--backend", "anywhere", "--queue", "failing") as process:
        reaches("FAILED", kept(cluster, "failing", tasks.flaky).enqueue(1))
        reaches("FAILED", kept(cluster, "failing", tasks.misbehave).enqueue("crash"))
    assert re.findall(r"ERROR (\S+): .*(shop.tasks.\w+)", process.said()) == [("django.tasks", "shop.tasks.flaky"),
                                                                              ("baton_client", "shop.tasks.misbehave")]


def test_a_missing_outbox_names_the_command_that_creates_it(postgres, tasks):
    postgres.run("ALTER SCHEMA baton RENAME TO away")
    try:
        with pytest.raises(ProgrammingError, match="does not exist") as caught:
            tasks.echo.using(backend="outbox").enqueue()
        assert "baton outbox init" in caught.value.__notes__[0]
    finally:
        postgres.run("ALTER SCHEMA away RENAME TO baton")


def test_threads_share_an_app():
    with ThreadPoolExecutor(1) as thread:
        other = thread.submit(lambda: task_backends["default"]).result()
    assert other is not task_backends["default"] and other.app is default_task_backend.app


def test_a_view_makes_a_task_exactly_if_its_transaction_commits(cluster, postgres):
    urls = import_module("shop.urls")
    regretted = Client().post("/sign-up", {"name": "nobody", "regret": 1}).text
    result = urls.welcome.get_result(Client().post("/sign-up", {"name": TEXT}).text)
    assert result.status == "READY" and result.enqueued_at.tzinfo and result.task == urls.welcome and len(result.id) < 64, result
    with relay(cluster, postgres):
        assert value_of(result) == [TEXT, result.id]
    with pytest.raises(TaskResultDoesNotExist, match="there is no task"):
        urls.welcome.get_result(regretted)
    assert [row["priority"] for row in cluster.rows("task", "ls", "-q", "default", "--type", "shop.urls.welcome")] == [7]


def test_the_outbox_heeds_savepoints_and_run_after_and_shows_a_refusal(cluster, postgres, tasks):
    task, time = tasks.echo.using(backend="outbox"), timezone.now() + timedelta(seconds=2)
    cluster.baton("queue", "set", "tiny", "--max-bytes", "1KiB")
    waiting = task.using(queue_name="new").enqueue()
    assert task.get_result(waiting.id) == waiting and waiting.attempts == 0
    with relay(cluster, postgres):
        with transaction.atomic():
            result = reaches("READY", task.using(run_after=time).enqueue(TEXT, "\0"))
            with transaction.atomic():
                undone = task.enqueue()
                transaction.set_rollback(True)
        assert value_of(result) == [[TEXT, "\0"], {}]
        assert result.started_at >= time
        assert value_of(asyncio.run(task.aenqueue(1))) == [[1], {}]
        error, = reaches("FAILED", task.using(queue_name="tiny").enqueue("x" * 2000)).errors
        assert postgres.rows("SELECT reason FROM baton.outbox_refused")[0][0] in error.traceback
    with pytest.raises(TaskResultDoesNotExist, match="there is no task"):
        undone.refresh()


def test_a_result_of_the_outbox_outlives_its_key(cluster, postgres, tasks, baton_client):
    cluster.baton("queue", "set", "brief", "--keep", "all", "--key-count", 1, "--keep-unfinished-keys", "false")
    app, result = default_task_backend.app, tasks.echo.using(backend="outbox", queue_name="brief").enqueue(7)
    with relay(cluster, postgres):
        row, = await_condition(lambda: cluster.rows("task", "ls", "-q", "brief"), 120, "the row is relayed")
    cluster.baton("produce", "-q", "brief", "--key", "newer", stdin="x")
    assert app.find("brief", result.id.partition("@")[0]) is None
    assert reaches("READY", result).args == [7]
    app.run(row["id"]).cancel()
    cluster.baton("task", "retry", row["id"])
    assert [error.exception_class for error in reaches("FAILED", result).errors] == [baton_client.TaskCancelled]


def test_only_the_outbox_takes_a_task_while_the_cluster_is_down(cluster, postgres, tasks, baton_client):
    cluster.managers[0].kill()
    try:
        result = tasks.echo.using(backend="outbox").enqueue(1)
        for call in (tasks.echo.enqueue, result.refresh):
            with pytest.raises(baton_client.BatonError, match="no manager can be reached"):
                call()
    finally:
        cluster.managers[0].start()
    with relay(cluster, postgres):
        assert value_of(result) == [[1], {}]


def test_a_task_whose_enqueue_finds_no_memory_is_postponed_only_if_it_may_be_retried(cluster, tasks):
    def set_memory_max(size, status_of_a_send):
        set_flag(cluster.center, "--memory-max", size)
        cluster.center.restart()
        await_condition(lambda: ask(cluster.managers[0].http, "/api/v1/tasks", {"queue": "probe"})[0] == status_of_a_send, 120, size)

    once = kept(cluster, "short", tasks.forward).enqueue()
    retried = tasks.forward.using(backend="impatient", queue_name="short").enqueue()
    set_memory_max("64KiB", 429)
    with worker(cluster, "short", "--backend", "impatient", "--queue", "short", "--concurrency", "2"):
        try:
            await_condition(lambda: "postponed by 60 s" in cluster.baton("task", "logs", retried.id), 120, "it is postponed")
            assert reaches("FAILED", once).errors[0].exception_class_path.startswith("baton_client.")
            assert "Backend finished FAILED" in heard(once)[1]
            assert not any("finished" in what for what in heard(retried))
        finally:
            set_memory_max("4GiB", 201)
        cluster.baton("task", "run-now", retried.id)
        assert reaches("SUCCESSFUL", retried).errors == []
