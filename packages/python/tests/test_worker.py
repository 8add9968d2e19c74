"""The worker's processes, threads and event loop."""

import contextlib
import http.client
import http.server
import os
import signal
import subprocess
import threading
from itertools import permutations
from pathlib import Path

import pytest

from baton_client import App
from programs import has_ended
from support import PATIENCE, raises, wait_for


class StrictProxy(http.server.BaseHTTPRequestHandler):
    """Passes only small requests on to the cluster."""

    def do_POST(self):
        status, answer = 413, b"<html>"
        with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection(self.server.upstream)) as cluster:
            if len(body := self.rfile.read(int(self.headers["Content-Length"]))) <= 10_000:
                cluster.request("POST", self.path, body)
                response = cluster.getresponse()
                status, answer = response.status, response.read()
            self.wfile.write(b"HTTP/1.0 %d Status\r\n\r\n%b" % (status, answer))


@pytest.fixture
def strict_proxy(cluster_url):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), StrictProxy) as server:
        server.upstream = cluster_url.removeprefix("http://")
        threading.Thread(target=server.serve_forever).start()
        yield f"127.0.0.1:{server.server_port}"
        server.shutdown()


def processes_of_a_pair(task):
    """Runs two tasks that wait for each other. Each must have only its own lines in its log."""
    names = [f"{task.name}-a", f"{task.name}-b"]
    runs = [task.send(*names), task.send(*reversed(names))]
    pids = {run.result(PATIENCE) for run in runs}
    assert [run.info()["logs"] for run in runs] == [[f"printed {name}", f"INFO root: logged {name}"] for name in names]
    return pids


def test_def_handlers_have_a_process_each_and_async_handlers_share_another(tasks, start_worker):
    worker = start_worker("--concurrency=2")
    plain, shared = processes_of_a_pair(tasks.meet), processes_of_a_pair(tasks.meet_async)
    assert (len(plain), len(shared), len(plain | shared | {worker.pid})) == (2, 1, 4)


def test_with_threads_all_handlers_share_one_process(tasks, start_worker):
    start_worker("--concurrency=2", "--threads")
    assert len(processes_of_a_pair(tasks.meet) | processes_of_a_pair(tasks.meet_async)) == 1


@pytest.mark.slow
def test_an_async_handler_saves_and_spawns(tasks, start_worker):
    start_worker()
    assert tasks.app.run(tasks.resume_async.send().result(PATIENCE)).result(0) == "child"


@pytest.mark.slow
def test_a_handler_that_holds_the_gil_dies_with_the_worker_and_so_does_its_program(tasks, start_worker):
    worker, run = start_worker(), tasks.hold_the_gil.send()
    handler, program = wait_for(lambda: run.status() == "RUNNING" and run.info()["logs"])[0].split()
    worker.kill()
    wait_for(lambda: has_ended(handler) and has_ended(program))


@pytest.mark.slow
def test_a_worker_that_cannot_replace_a_process_drains_and_exits(tasks, start_worker, output, tmp_path):
    for stops, (change, cause) in enumerate([("renamed", "removed or redefined"), ("broken", "does not start")], 1):
        worker = start_worker("--concurrency=2")
        for run in [tasks.meet.send(*pair) for pair in permutations([f"{change}-a", f"{change}-b"])]:  # Both processes start.
            run.wait(PATIENCE)
        neighbour = tasks.meet.send(change, f"go-{change}")
        wait_for((tmp_path / change).exists)
        with raises("task_failed", "exited with code 3"):
            (run := tasks.crash.send()).wait(PATIENCE)
        assert run.info()["logs"] == ["last words"]
        wait_for(lambda: output().count("stopping") == stops)
        (tmp_path / f"go-{change}").touch()
        assert (worker.wait(PATIENCE), neighbour.status()) == (1, "SUCCESS")
        assert cause in output()


@pytest.mark.slow
def test_a_worker_that_cannot_start_says_why(start_worker, output):
    for app, flags, cause in [("missing:app", [], "no module 'missing'"), ("sample.py:echo", [], "no App named 'echo'"),
                              ("sample", ["--lease=1ms"], "lease"), ("sample", ["--drain=soon"], "not a duration")]:
        assert start_worker(*flags, app=app).wait(PATIENCE) == 1
        assert cause in output()
    assert "Traceback" not in output()


@pytest.mark.slow
def test_a_time_limit_cancels_a_coroutine_and_tells_a_thread(tasks, start_worker):
    start_worker("--threads")
    before = tasks.meet.send("a", "a").result(PATIENCE)
    for task in (tasks.meet, tasks.meet_async):
        with raises("task_failed", "timeout"):
            (run := task.options(timeout=0.2, attempts=2).send("a", "nobody")).wait(PATIENCE)
        assert run.info()["attempts"] == 2
    assert tasks.meet.send("a", "a").result(PATIENCE) == before


@pytest.mark.slow
def test_a_handler_ignores_sigterm_and_a_second_one_ends_the_drain(tasks, start_worker, output, tmp_path):
    worker = start_worker("--drain=1h")
    pid = tasks.meet.send("a", "a").result(PATIENCE)
    run = tasks.meet.options(attempts=2).send("b", "nobody")
    wait_for((tmp_path / "b").exists)
    os.kill(pid, signal.SIGTERM)
    worker.terminate()
    wait_for(lambda: "stopping" in output())
    worker.terminate()
    assert (worker.wait(PATIENCE), run.status(), run.info()["failures"]) == (0, "PENDING", 0)


@pytest.mark.slow
def test_a_handler_can_use_multiprocessing_and_atexit(tasks, start_worker, output, tmp_path):
    worker = start_worker()
    assert tasks.use_processes.send().result(PATIENCE) == [1, 2]
    worker.terminate()
    assert (worker.wait(PATIENCE), (tmp_path / "exited").exists()) == (0, True)
    assert "Traceback" not in output()


@pytest.mark.slow
def test_large_values_and_a_flood_of_output_get_through(tasks, start_worker):
    start_worker("--concurrency=12", "--threads")
    value = '"\ud83eü' * 100_000
    for run in tasks.echo.send_many([{"value": value}] * 12):
        assert run.result(PATIENCE) == value
    (run := tasks.flood.send(30_000)).wait(PATIENCE)
    assert run.info()["logs"][-2:] == ["🦆" * 250, "last"]


@pytest.mark.slow
def test_an_app_may_set_up_loggers_and_sockets_in_its_own_way(tasks, start_worker, tmp_path):
    (tmp_path / "impatient").touch()
    start_worker()
    (run := tasks.use_loggers.send()).wait(PATIENCE)
    assert run.info()["logs"] == ["apart", "joined", "ERROR plain: plain"]


@pytest.mark.slow
def test_what_is_too_large_for_a_proxy_fails_alone(tasks, start_worker, strict_proxy, monkeypatch):
    monkeypatch.setenv("BATON_URL", strict_proxy)
    with raises("too_large", "proxy"):
        App().send_many([tasks.echo.call("x" * 20_000)])
    large, *others = tasks.echo.send_many({"value": "x" * size} for size in [20_000] + [6000] * 15)
    start_worker("--concurrency=8", "--threads")
    with raises("task_failed", "too large"):
        large.wait(PATIENCE)
    assert {len(run.result(PATIENCE)) for run in others} == {6000}
    tasks.flood.send(100).wait(PATIENCE)


@pytest.mark.slow
def test_a_hung_shared_process_is_replaced_and_fails_no_other_task(tasks, start_worker, tmp_path):
    start_worker("--concurrency=4", "--threads")
    for task, count in [(tasks.hang_async, 1), (tasks.hang, 2)]:
        neighbour = tasks.meet_async.send(task.name, f"go-{task.name}")
        wait_for((tmp_path / task.name).exists)
        hung = task.options(timeout=2).send_many([{}] * count)
        wait_for((tmp_path / "hanging").exists)
        tasks.meet_async.options(timeout=2, max_total_attempts=1).send("a", "a").wait(PATIENCE)
        wait_for(lambda: neighbour.info()["attempts"] == 2)
        (tmp_path / f"go-{task.name}").touch()
        neighbour.wait(PATIENCE)
        assert {run.info()["reason"] for run in hung} == {"timeout after 2 s"}


@pytest.mark.slow
def test_a_process_that_dies_before_it_starts_a_task_does_not_fail_it(tasks, start_worker):
    start_worker()
    for task in (tasks.meet, tasks.meet_async):
        os.kill(pid := task.send("a", "a").result(PATIENCE), signal.SIGSTOP)
        wait_for(lambda: "(stopped)" in Path(f"/proc/{pid}/status").read_text())
        run = task.send("a", "a")
        wait_for(lambda: run.status() == "RUNNING")
        os.kill(pid, signal.SIGKILL)
        assert run.result(PATIENCE) != pid


@pytest.mark.slow
def test_prefetched_tasks_are_given_back_unstarted_behind_a_slow_one(tasks, start_worker, tmp_path):
    once = tasks.echo.options(max_total_attempts=1)
    runs = tasks.app.send_many([once.call(1)] * 100 + [tasks.hang.call()] + [once.call(2)] * 20)
    worker = start_worker("--prefetch=16", "--drain=0")
    wait_for((tmp_path / "hanging").exists)
    start_worker("--prefetch=16")
    assert {run.result(PATIENCE) for run in runs[101:]} == {2}
    worker.terminate()
    assert worker.wait(PATIENCE) == 0


@pytest.mark.slow
def test_a_drain_repeats_no_task_that_has_one_attempt_in_all(tasks, start_worker, tmp_path):
    worker, run = start_worker("--drain=0"), tasks.hang.options(max_total_attempts=1).send()
    wait_for((tmp_path / "hanging").exists)
    worker.terminate()
    assert (worker.wait(PATIENCE), run.status()) == (0, "FAILED")


@pytest.mark.slow
def test_a_handler_may_block_its_loop_beyond_the_time_limit_of_a_neighbour(tasks, start_worker, tmp_path):
    start_worker("--concurrency=4")
    tasks.meet_async.options(timeout=3).send("neighbour", "nobody")
    wait_for((tmp_path / "neighbour").exists)
    run = tasks.block_until.send("go")
    wait_for(lambda: run.info().get("duration", 0) > 8)
    (tmp_path / "go").touch()
    run.wait(PATIENCE)
    assert run.info()["attempts"] == 1


@pytest.mark.slow
def test_spare_processes_that_are_killed_are_replaced(tasks, start_worker):
    worker = start_worker("--concurrency=2")
    tasks.echo.send(1).wait(PATIENCE)
    children = subprocess.check_output(["pgrep", "-P", str(worker.pid)], text=True).split()
    for pid in children:
        os.kill(int(pid), signal.SIGKILL)
    wait_for(lambda: all(map(has_ended, children)))
    assert tasks.echo.send(2).result(PATIENCE) == 2
