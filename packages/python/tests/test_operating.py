"""How many processes a worker has and when it replaces them, its health check, and its flags for development."""

import http.client
import os
import re
import signal
import socket
import subprocess
import sys

import pytest

from programs import fails, has_ended, stop
from support import PATIENCE, wait_for

pytestmark = pytest.mark.slow
COUNTED = '''
    app.on_worker_start(lambda: note("start", os.getpid()))
    app.on_worker_stop(lambda: note("stop", os.getpid()))
    task(name="wait")(lambda: (note("waiting"), wait_until("go")))

    @task
    async def wait_async():
        note("waiting")
        while not Path("go").exists():
            await asyncio.sleep(0.01)
        return os.getpid()
'''


def test_processes_start_only_when_tasks_need_them(program):
    program.write(COUNTED)
    worker, runs = program.work("--concurrency=16"), [program.send("wait_async") for _ in range(14)]
    program.await_notes("waiting", 14)
    assert len(program.notes("start")) == 1
    assert len({program.send("pid").result(PATIENCE) for _ in range(5)}) == 1
    runs += [program.send("wait") for _ in range(2)]
    program.await_notes("waiting", 16)
    (program.folder / "go").touch()
    stop(worker)
    assert (len(program.notes("start")), {run.status() for run in runs}) == (3, {"SUCCESS"})


def test_async_handlers_of_a_queue_that_is_not_served_get_no_process(program, queue):
    program.write(COUNTED.replace("@task", "@task(queue='elsewhere')"))
    program.work("--queue", queue)
    assert [[program.send("pid").result(PATIENCE)]] == program.notes("start")


@pytest.mark.parametrize("first", ["wait", "wait_async"])
def test_a_task_is_given_back_once_and_keeps_its_time_limit_while_its_process_imports_slowly(program, first):
    def releases():
        events = run._backend.read(f"/tasks/{run.id}/history")["events"]
        return sum((event.get("from"), event.get("to")) == ("claimed", "ready") for event in events)

    handlers = COUNTED if first == "wait_async" else COUNTED.partition("@task")[0]
    program.write(handlers, "if Path('journal').exists():\n    wait_until('imported')")
    program.work("--concurrency=2")
    program.send(first)
    program.await_notes("waiting")
    run = program.send("pid", timeout=1, max_total_attempts=1)
    wait_for(lambda: releases() == 1)
    program.send("pid", delay=1.5, queue=(other := f"{run.id}-clock"))  # The cluster's clock shows that the time limit is over.
    wait_for(lambda: run._backend.read(f"/queues/{other}")["ready"])
    (program.folder / "imported").touch()
    run.wait(PATIENCE)
    assert releases() == 1


@pytest.mark.parametrize("name", ["pid", "wait_async"])
def test_a_process_is_replaced_after_its_number_of_tasks(program, name):
    program.write(COUNTED)
    (program.folder / "go").touch()
    program.work("--max-tasks-per-child=2", "--concurrency=3" if name == "wait_async" else "--concurrency=1")
    pids = [run.result(PATIENCE) for run in [program.send(name) for _ in range(6)]]
    assert [pids.count(pid) for pid in pids] == [2] * 6
    assert {pid for pid, in program.await_notes("stop", 3)} == set(pids)


@pytest.mark.parametrize("flags", [[], ["--threads"]])
def test_a_process_is_replaced_after_a_task_that_leaves_it_too_large(program, flags):
    program.write("kept = []\ntask(name='grow')(lambda: (kept.append(b'x' * 100 * 2**20), os.getpid())[1])")
    program.work("--max-memory-per-child", "100 MiB", *flags)
    first, second, grown, fresh = [program.send(name).result(PATIENCE) for name in ("pid", "pid", "grow", "pid")]
    assert first == second == grown != fresh
    wait_for(lambda: has_ended(grown))


@pytest.mark.parametrize("kills", [2, 3])
def test_a_process_that_is_killed_while_it_starts_is_started_again_twice(program, output, kills):
    program.write(f"note('import')\nif len(Path('journal').read_text().split()) <= {kills}:\n    os.kill(os.getpid(), signal.SIGKILL)")
    worker = program.work()
    if kills == 2:
        assert program.send("pid").result(PATIENCE)
    else:
        assert worker.wait(PATIENCE) == 1 and "does not start: its process was killed by signal 9" in output()


def test_wrong_flags_are_refused_with_their_cause(program, output):
    program.write()
    with socket.create_server(("127.0.0.1", 0)) as taken:
        for flags, cause in [(["--max-memory-per-child=1GB"], "not a size"), (["--max-tasks-per-child=0"], "above 0"),
                             (["--max-memory-per-child=200000"], "with a unit"),
                             (["--single-process", "--max-tasks-per-child=1"], "exclude"), (["--grace=soon"], "not a duration"),
                             (["--health=8080"], "HOST:PORT"), ([f"--health=127.0.0.1:{taken.getsockname()[1]}"], "in use")]:
            assert program.work(*flags).wait(PATIENCE) > 0
            assert cause in output().splitlines()[-1]


def health_of(output):
    port = wait_for(lambda: re.findall(r"health check is at http://127.0.0.1:(\d+)", output()))[-1]
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE)
    connection.request("GET", "/")
    with connection.getresponse() as response:
        return response.status, response.read().decode().strip()


def test_the_health_check_succeeds_only_between_the_start_and_the_drain(program, output):
    program.write(COUNTED, "wait_until('imported')")
    worker = program.work("--health=127.0.0.1:0")
    assert health_of(output) == (503, "starting")
    (program.folder / "imported").touch()
    program.send("wait")
    program.await_notes("waiting")
    assert health_of(output) == (200, "ok")
    worker.terminate()
    wait_for(lambda: health_of(output) == (503, "stopping"))


def test_the_health_check_fails_while_no_manager_answers(program, output, monkeypatch):
    program.write()
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        monkeypatch.setenv("BATON_URL", f"127.0.0.1:{closed.getsockname()[1]}")
        program.work("--health=127.0.0.1:0")
        wait_for(lambda: health_of(output) == (503, "no manager answers"))


@pytest.mark.parametrize("flags", [[], ["--single-process"]])
def test_reload_follows_each_edit_and_survives_a_syntax_error(program, output, cleanup, flags):
    (module := program.folder / "parts/version.py").parent.mkdir()
    module.write_text("number = 1")
    program.write("from parts.version import number\nnote('loaded', number)\ntask(name=f'version{number}')(lambda: os.getpid())")
    cleanup.callback(stop, program.work("--reload", *flags))
    first = program.send("version1").result(PATIENCE)
    module.write_text("number = (")
    wait_for(lambda: "SyntaxError" in output())
    module.write_text("number = 2")
    program.await_notes("loaded", 2)
    assert program.send("version2").result(PATIENCE) != first and has_ended(first)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_with_reload_a_signal_to_the_process_group_begins_the_drain_and_another_ctrl_c_ends_it(program, cleanup, number):
    program.write(COUNTED)
    command = [sys.executable, "-m", "baton_client", "work", "program", "--reload", "--drain=1h"]
    watcher = cleanup.enter_context(subprocess.Popen(command, cwd=program.folder, process_group=0))
    cleanup.callback(lambda: watcher.poll() is None and os.killpg(watcher.pid, signal.SIGKILL))
    run = program.send("wait")
    program.await_notes("waiting")
    began = run.info().get("duration", 0)
    os.killpg(watcher.pid, number)
    wait_for(lambda: (info := run.info())["state"] != "claimed" or info.get("duration", 0) > began + 1.5)
    assert run.info()["state"] == "claimed"
    wait_for(lambda: watcher.poll() is not None or os.killpg(watcher.pid, signal.SIGINT))
    assert run.status() == "PENDING"


def test_a_breakpoint_in_a_child_process_names_the_flag_that_it_needs(program, monkeypatch):
    monkeypatch.delenv("PYTHONBREAKPOINT", raising=False)
    program.write("task(name='debug')(lambda: breakpoint())")
    program.work()
    fails(program.send("debug"), "--single-process")


@pytest.mark.parametrize("definition", ["def", "async def"])
def test_in_a_single_process_a_breakpoint_has_the_terminal_and_keeps_its_claim(program, cleanup, definition):
    program.write(f"@task\n{definition} debug(number):\n    breakpoint()\n    return number")
    command = [sys.executable, "-m", "baton_client", "work", "program", "--single-process", "--lease=3s"]
    worker = cleanup.enter_context(subprocess.Popen(command, cwd=program.folder, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
    cleanup.callback(worker.kill)
    assert program.send("pid").result(PATIENCE) == worker.pid
    run = program.send("debug", {"number": 6})
    wait_for(lambda: run.info().get("duration", 0) > 4.5)
    print("p number * 7\ncontinue", file=worker.stdin, flush=True)
    assert (run.result(PATIENCE), run.info()["attempts"]) == (6, 1)
    stop(worker)
    assert "(Pdb) 42" in worker.stdout.read()


def test_a_single_process_exits_if_a_handler_does_not_stop(program, output):
    program.write("@task\ndef stubborn():\n    try:\n        time.sleep(999)\n    finally:\n        time.sleep(999)")
    worker = program.work("--single-process", "--grace=100ms")
    fails(program.send("stubborn", timeout=0.3), "timeout")
    assert worker.wait(PATIENCE) == 1 and "does not stop" in output()


@pytest.mark.parametrize("flags", [["--reload"], ["--concurrency=2"]])
def test_sending_and_a_single_process_need_nothing_that_windows_or_macos_lacks(program, start_python, output, cleanup, flags):
    program.write(COUNTED, """
        @task
        async def forward():
            return (await pid.send_async()).id

        @task
        def overrun():
            try:
                current_job().step("send", lambda: pid.send().id)
                print("x" * 10_000)
                wait_until("never")
            except Stopped:
                note("stopped")
    """)
    command = ["-m", "deprived", "work", "program", "--health=127.0.0.1:0"]
    assert start_python(*command).wait(PATIENCE) == 2 and "needs --single-process" in output()
    cleanup.callback(stop, worker := start_python(*command, "--single-process", *flags))
    program.send("pid", after=[program.send("forward").result(PATIENCE)]).wait(PATIENCE)
    fails(program.send("overrun", timeout=1), "timeout")
    assert program.notes("stopped") and health_of(output) == (200, "ok")
    stop(worker)
    assert program.notes("stop") and "Error" not in output()
