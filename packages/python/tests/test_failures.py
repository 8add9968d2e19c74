"""What the application learns about failures through its logging and hooks, and what the cluster stores of them."""

import contextvars
import importlib
import json
import logging
import os
import re
import signal
import sys
from unittest import mock

import pytest

from baton_client import App, GiveUp, Postpone, current_job
from programs import TRACKER, fails, stop
from support import PATIENCE, wait_for

slow = pytest.mark.slow
LAST_FAILURE = '''
    @app.on_last_failure
    def broken(job, error):
        raise OSError("a broken hook")

    @app.on_last_failure
    async def bury(job, error):
        note("last", job.name, job.arguments, job.attempt, type(error).__name__, str(error))
'''


@slow
@pytest.mark.parametrize("flag", ["--max-tasks-per-child=1", "--threads", "--single-process"])
def test_each_failed_attempt_is_one_error_with_name_and_traceback_and_waiting_is_none(program, flag):
    disable_existing_loggers = "import logging.config\nlogging.config.dictConfig({'version': 1})"
    program.write(disable_existing_loggers, TRACKER, '''
        @task
        def divide():
            1 / 0

        @task
        async def divide_async():
            1 / 0

        @task
        def dawdle():
            if not Path("postponed").exists():
                Path("postponed").touch()
                raise Postpone(0)
            current_job().sleep("nap", 0)
    ''')
    worker = program.work(flag)
    for name in ("divide", "divide_async"):
        assert fails(program.send(name, attempts=2), "ZeroDivisionError")["logs"].count("Traceback (most recent call last):") == 2
    program.send("dawdle").wait(PATIENCE)
    stop(worker)
    errors = program.notes("error")
    assert sorted(message.split()[1] for message, _ in errors) == ["divide"] * 2 + ["divide_async"] * 2
    assert all("1 / 0" in traceback for _, traceback in errors)


@slow
def test_without_a_logging_setup_a_failure_is_printed_once(program, output):
    program.write("task(name='divide')(lambda: 1 / 0)\ntask(name='crash')(lambda: os._exit(3))")
    worker = program.work()
    fails(program.send("divide"), "Zero")
    fails(program.send("crash"), "code 3")
    stop(worker)
    assert (output().count("has failed"), output().count("ERROR baton_client: task"), output().count("Traceback")) == (2, 2, 1)


@slow
def test_after_a_crash_or_a_time_limit_the_next_process_logs_the_cause_and_calls_the_hook(program):
    program.write(TRACKER, LAST_FAILURE, '''
        @task
        def crash(order):
            os.kill(os.getpid(), signal.SIGKILL)

        @task
        def overrun():
            time.sleep(999)
    ''')
    worker = program.work("--max-tasks-per-child=1")
    fails(program.send("crash", {"order": 7}, attempts=2), "signal 9")
    fails(program.send("overrun", timeout=0.5), "timeout")
    stop(worker)
    crashed = "the handler's process was killed by signal 9 (Killed)"
    assert program.notes("last") == [["crash", {"order": 7}, 2, "TaskFailed", f"task crash: {crashed}"],
                                     ["overrun", {}, 1, "TaskFailed", "task overrun: timeout after 0.5 s"]]
    errors = sorted(each for each in program.notes("error") if each[0].startswith("task"))
    assert [(message.split()[1], message.partition(": ")[2]) for message, _ in errors] == [
        ("crash", crashed), ("crash", crashed), ("overrun", "timeout after 0.5 s")]
    assert "time.sleep(999)" in errors[2][1]


@slow
def test_after_a_worker_is_killed_the_next_worker_logs_that_once(program):
    program.write(TRACKER, "task(name='wait')(lambda: (note('waiting'), wait_until('go'), 1 / (current_job().attempt - 2)))")
    first, run = program.work("--lease=3s"), program.send("wait", attempts=2)
    program.await_notes("waiting")
    first.kill()
    second = program.work()
    program.await_notes("waiting", 2)
    (program.folder / "go").touch()
    run.wait(PATIENCE)
    stop(second)
    interrupted, failed = [message for message, _ in program.notes("error")]
    assert interrupted.startswith(f"task wait (id {run.id}) has failed in attempt 1: its worker was killed") and "Zero" in failed


@slow
def test_a_later_worker_does_not_log_an_old_kill_again(program):
    program.write(TRACKER, '''
        @task
        def nap():
            note("running")
            if current_job().attempt == 1:
                wait_until("never")
            if not Path("go").exists():
                raise Postpone(0.1)
    ''')
    first, run = program.work("--lease=3s"), program.send("nap")
    program.await_notes("running")
    first.kill()
    second = program.work()
    program.await_notes("running", 3)
    stop(second)
    (program.folder / "go").touch()
    third = program.work()
    run.wait(PATIENCE)
    stop(third)
    assert len(program.notes("error")) == 1


@slow
@pytest.mark.parametrize("definition", ["def", "async def"])
@pytest.mark.parametrize("slow_part", ["app.on_last_failure(lambda job, error: (dawdle(), note('last', repr(error))))",
                                       "logging.getLogger('baton_client').addFilter(lambda each: not each.exc_info or dawdle() or True)\n"
                                       "app.on_last_failure(lambda job, error: note('last', repr(error)))"], ids=["hook", "logging"])
def test_a_failure_stands_although_slow_logging_and_hooks_outlast_the_time_limit(program, definition, slow_part):
    program.write(f"dawdle = lambda: wait_until('go')\n{slow_part}\n@task\n{definition} refuse():\n    raise GiveUp('no')")
    program.work("--grace=0")
    run = program.send("refuse", timeout=0.5, attempts=3)
    wait_for(lambda: (info := run.info()).get("duration", 0) > 4 or info["status"] == "FAILED")
    (program.folder / "go").touch()
    assert fails(run, "no")["attempts"] == 1
    assert program.await_notes("last") == [["GiveUp('no')"]]


@slow
@pytest.mark.parametrize("flags", [[], ["--threads"]])
def test_the_hook_for_the_last_failure_knows_the_limit_of_the_queue_and_that_a_step_resets_the_count(program, output, flags):
    program.write(LAST_FAILURE, '''
        @task
        async def always():
            raise ValueError("no")

        @task
        def stepwise():
            job = current_job()
            if job.attempt == 2:
                job.step("progress", int)
            raise ValueError("no")
    ''')
    worker = program.work(*flags)
    fails(program.send("always", attempts=None), "no")
    fails(program.send("stepwise", attempts=2), "no")
    stop(worker)
    assert program.notes("last") == [["always", {}, 5, "ValueError", "no"], ["stepwise", {}, 3, "ValueError", "no"]]
    assert output().count("OSError: a broken hook") == 2


@slow
@pytest.mark.parametrize("failure", ["raise ValueError", "raise GiveUp", "os._exit(3)", "time.sleep(999)"])
def test_a_worker_that_is_killed_during_the_hook_for_the_last_failure_leaves_it_to_the_next(program, failure):
    program.write(f'''
        @task
        def doomed():
            {failure}

        app.on_last_failure(lambda job, error: (note("begun"), wait_until("go"), note("last", job.attempt)))
    ''')
    first, run = program.work("--lease=3s"), program.send("doomed", timeout=0.5 if "sleep" in failure else None)
    program.await_notes("begun")
    wait_for(lambda: (info := run.info())["duration"] > 1.5 or info["status"] == "FAILED")
    first.kill()
    program.work()
    program.await_notes("begun", 2)
    (program.folder / "go").touch()
    assert (fails(run, "ValueError|gave up|code 3|timeout")["attempts"], program.notes("last")) == (2, [[2]])


@slow
@pytest.mark.parametrize("flags", [[], ["--threads"]])
def test_if_the_process_of_the_hook_is_killed_the_next_process_calls_it_again(program, flags):
    program.write('''
        task(name="divide")(lambda: 1 / 0)
        app.on_last_failure(lambda job, error: (note("begun", os.getpid()), wait_until("go"), note("last", str(error))))
    ''')
    program.work(*flags)
    run = program.send("divide")
    os.kill(program.await_notes("begun")[0][0], signal.SIGKILL)
    program.await_notes("begun", 2)
    (program.folder / "go").touch()
    assert fails(run, "Zero")["attempts"] == 1
    assert program.notes("last") == [["task divide: ZeroDivisionError: division by zero"]]


@slow
def test_the_hooks_of_many_async_tasks_leave_the_threads_of_the_loop_free(program):
    program.write('''
        count = min(32, os.cpu_count() + 4) + 1  # One more than the loop's executor has threads.
        together = asyncio.Barrier(count)
        task(name="count")(lambda: count)

        @task
        async def divide():
            1 / 0

        @app.on_last_failure
        async def bury(job, error):
            await together.wait()
            await asyncio.to_thread(note, "last")
    ''')
    program.work("--concurrency=40")
    runs = [program.send("divide") for _ in range(program.send("count").result(PATIENCE))]
    assert [fails(run, "Zero")["attempts"] for run in runs] == [1] * len(program.notes("last"))


@slow
def test_the_hook_of_a_hung_thread_does_not_wait_for_a_slot(program):
    program.write("task(name='hang')(lambda: (note('hung'), time.sleep(999)))\napp.on_last_failure(lambda job, error: note('last'))")
    program.work("--threads", "--concurrency=3", "--grace=0")
    for _ in range(2):
        program.send("hang")
    program.await_notes("hung", 2)
    fails(program.send("hang", timeout=0.5), "timeout")
    assert program.notes("last")


@slow
def test_a_stopping_worker_reports_a_last_failure_whose_hook_hangs(program, output):
    program.write("task(name='divide')(lambda: 1 / 0)\napp.on_last_failure(lambda job, error: (note('begun'), wait_until('never')))")
    worker, run = program.work("--drain=0", "--grace=0"), program.send("divide")
    program.await_notes("begun")
    stop(worker)
    assert (run.status(), run.info()["attempts"]) == ("FAILED", 1)
    assert "the worker has stopped before it could tell" in output()


@slow
def test_a_hook_that_crashes_its_process_is_not_called_for_ever(program, output):
    program.write("task(name='crash')(lambda: os._exit(3))\napp.on_last_failure(lambda job, error: (note('last'), os._exit(4)))")
    worker = program.work()
    fails(program.send("crash"), "code 3")
    program.send("pid").wait(PATIENCE)
    stop(worker)
    assert len(program.notes("last")) == 1 and "exited with code 4" in output()


@slow
@pytest.mark.parametrize("line", ["'app: ' + super().format(record)", "json.dumps({'message': super().format(record)})"])
def test_what_the_cluster_stores_obeys_the_levels_filters_and_formatter_of_the_application(program, line):
    program.write(f'''
        class Masking(logging.Formatter):
            def format(self, record):
                return ({line}).replace("hunter" + "2", "***")

        handler = logging.FileHandler("app.log")
        handler.setLevel(logging.INFO)
        handler.setFormatter(Masking())
        handler.addFilter(lambda record: "noise" not in record.getMessage())
        logging.basicConfig(level=logging.DEBUG, handlers=[handler])

        def refuse():
            raise ValueError('the token "hunter2"\\nis wrong')

        @task
        def log_in():
            logging.debug("a detail")
            logging.info("noise")
            logging.getLogger("shop").info("using %s", "hunter2")
            refuse()
    ''')
    program.work()
    info = fails(program.send("log_in"), "wrong")
    assert info["reason"] == 'ValueError: the token "***"\nis wrong'
    assert info["logs"][0] in ("app: using ***", '{"message": "using ***"}') and info["logs"][1] == "Traceback (most recent call last):"
    assert "hunter2" not in json.dumps(info)


@slow
@pytest.mark.parametrize("start, stored", [("listener.start()", ["INFO root: using ***"]), ("del listener", [])])
def test_behind_a_queue_the_handlers_of_its_listener_decide_and_without_one_no_record_is_stored(program, start, stored):
    program.write(f'''
        import logging.handlers, queue

        def mask(record):
            record.msg, record.args = record.getMessage().replace("hunter2", "***"), ()
            return True

        handler, records = logging.FileHandler("app.log"), queue.Queue()
        handler.setLevel(logging.INFO)
        handler.addFilter(mask)
        listener = logging.handlers.QueueListener(records, handler, respect_handler_level=True)
        {start}
        logging.root.addHandler(logging.handlers.QueueHandler(records))
        logging.root.setLevel(logging.DEBUG)
        task(name="chat")(lambda: (logging.root.debug("a detail"), logging.root.info("using hunter2"), 1 / 0))
    ''')
    program.work()
    logs = fails(program.send("chat"), "Zero")["logs"]
    assert logs[:logs.index("Traceback (most recent call last):")] == stored


def test_masking_does_not_change_the_error_that_a_replay_raises(app, recorder, caplog):
    def mask(record):
        record.msg = record.msg.replace("4242", "****")
        return True

    @app.task
    def pay():
        try:
            current_job().step("charge", mock.Mock(side_effect=ValueError("card 4242")))
        except ValueError as error:
            current_job().sleep("pause", 0)
            return str(error)

    with mock.patch.object(caplog.handler, "filters", [mask]):
        run = pay.send()
        recorder.drain()
    assert run.result() == "card 4242"
    assert json.loads(run.info()["checkpoint"])["steps"][0]["error"] == "ValueError: card ****"


def test_a_logger_that_shortens_its_own_records_does_not_shorten_the_reason_of_a_failure(app, recorder):
    with mock.patch.object(logging.getLogger("queries"), "filters", [lambda record: not setattr(record, "msg", record.msg[:20])]):
        run = app.task(name="divide", attempts=1)(lambda: 1 / 0).send()
        recorder.drain()
    assert run.info()["reason"] == "ZeroDivisionError: division by zero"


def test_a_logger_that_keeps_only_first_lines_does_not_shorten_the_traceback(app, recorder):
    with mock.patch.object(logging.getLogger("queries"), "filters", [lambda each: not setattr(each, "msg", each.msg.partition("\n")[0])]):
        run = app.task(name="divide", attempts=1)(lambda: 1 / 0).send()
        recorder.drain()
    assert run.info()["logs"][-1] == "ZeroDivisionError: division by zero"


@pytest.mark.parametrize("pattern", ["password=.*", "password=[^&]+"])
def test_a_logger_that_masks_to_the_end_of_its_records_masks_the_reason_of_a_failure(app, recorder, pattern):
    def mask(record):
        record.msg = re.sub(pattern, "password=***", record.msg)
        return True

    with mock.patch.object(logging.getLogger("shop"), "filters", [mask]):
        run = app.task(name="log_in", attempts=1)(lambda text: int(text)).send("password=hunter2")
        recorder.drain()
    assert run.info()["reason"].endswith("password=***") and "hunter2" not in str(run.info()["logs"])


@pytest.mark.parametrize("key", [lambda record: (record.name, record.levelno), lambda record: None], ids=["duplicates", "rate"])
def test_masking_does_not_use_up_what_a_filter_lets_pass(app, recorder, caplog, key):
    class Once(logging.Filter):
        def filter(self, record):
            return key(record) not in self.seen and not self.seen.add(key(record))

    (once := Once()).seen = set()
    with mock.patch.object(caplog.handler, "filters", [once]):
        app.task(name="divide", attempts=1)(lambda: 1 / 0).send()
        recorder.drain()
    assert [record.exc_info[0] for record in caplog.records] == [ZeroDivisionError]


@slow
def test_an_application_that_has_set_up_only_its_own_logger_keeps_its_levels_and_masks_and_gets_the_failure(program):
    program.write('''
        def mask(word):
            def replace(record):
                record.msg, record.args = record.getMessage().replace(word, "***"), ()
                return True
            return replace

        logging.getLogger("program").addHandler(handler := logging.FileHandler("app.log"))
        handler.addFilter(mask("hunter2"))
        logging.getLogger("payments").addFilter(mask("sesame"))

        @task
        def call(secrets):
            logging.getLogger("library").info("a detail")
            logging.getLogger("library").warning("sending %s", secrets)
            raise ValueError(secrets)
    ''')
    program.work()
    info = fails(program.send("call", {"secrets": "hunter2 sesame"}), "ValueError")
    assert (info["logs"][0], info["reason"]) == ("WARNING library: sending *** ***", "ValueError: *** ***")
    assert "has failed in attempt 1" in (program.folder / "app.log").read_text()


@slow
def test_the_handlers_that_libraries_give_their_own_loggers_are_no_logging_setup(program):
    (installed := program.folder / "site-packages").mkdir()
    (installed / "sentry_sdk.py").touch()
    (installed / "chatty").mkdir()  # A namespace package.
    (installed / "chatty/client.py").write_text("import logging\nlogging.getLogger('Chatty.client').addHandler(logging.StreamHandler())")
    program.write('''
        sys.path.insert(0, os.path.abspath("site-packages"))
        import chatty.client, sentry_sdk
        logging.getLogger("urllib3").addHandler(logging.NullHandler())
        logging.getLogger("sentry_sdk.errors").addHandler(logging.StreamHandler())
        task(name="chat")(lambda: (logging.getLogger("shop").info("a detail"), 1 / 0))
    ''')
    program.work()
    assert fails(program.send("chat"), "Zero")["logs"][0] == "INFO shop: a detail"


@slow
def test_without_task_logs_the_cluster_stores_only_the_reason(program, output):
    (program.folder / "no-logs").touch()
    program.write("task(name='chat')(lambda: (print('printed'), logging.warning('logged'), 1 / 0))")
    program.work()
    assert fails(program.send("chat"), "Zero")["logs"] == ["ZeroDivisionError: division by zero"]  # The cluster shows the reason there.
    wait_for(lambda: all(word in output() for word in ("printed", "logged", "Traceback")))


@slow
@pytest.mark.parametrize("flag", ["--concurrency=1", "--threads", "--single-process"])
def test_each_process_calls_its_hooks_and_only_their_context_variables_reach_every_task(program, flag):
    program.write('''
        imported, hooked, awaited, leaked = (contextvars.ContextVar(name, default=None) for name in "abcd")
        imported.set(1)

        @app.on_worker_start
        def first():
            hooked.set(2)
            note("start", os.getpid())

        @app.on_worker_start
        async def second():
            global loop
            loop = asyncio.get_running_loop()
            awaited.set(3)

        app.on_worker_stop(lambda: 1 / 0)

        @app.on_worker_stop
        async def last():
            assert loop is asyncio.get_running_loop()
            note("stop", os.getpid())

        def look():
            seen = [each.get() for each in (imported, hooked, awaited, leaked)]
            leaked.set(4)
            return seen, os.getpid()

        task(look)

        @task
        async def look_async():
            assert loop is asyncio.get_running_loop()
            return look()
    ''')
    worker = program.work(flag)
    results = [program.send(name).result(PATIENCE) for name in ("look", "look_async") * 3]
    assert [seen for seen, _ in results] == [[1, 2, 3, None]] * 6 and not program.notes("stop")
    stop(worker)
    assert sorted(program.notes("start")) == sorted(program.notes("stop")) == [[pid] for pid in sorted({pid for _, pid in results})]


@slow
@pytest.mark.parametrize("flags", [[], ["--single-process"]])
def test_a_start_hook_that_fails_stops_the_worker_with_its_cause(program, output, flags):
    program.write("@app.on_worker_start\ndef connect():\n    raise OSError('no database')")
    assert program.work(*flags).wait(PATIENCE) == 1
    assert output().endswith("the start hook connect has failed: OSError: no database\n")


def test_under_testing_hooks_see_arguments_result_and_the_last_failure(app, recorder, caplog):
    seen = []

    @app.around_run
    def watch(job):
        yield
        seen.append((job.arguments, job.result))

    @app.task
    def double(number):
        if number <= 0:
            raise GiveUp("negative") if number else Postpone(1)
        return 2 * current_job().arguments["number"]

    app.on_last_failure(lambda job, error: seen.append((job.arguments, str(error))))
    double.send_many([{"number": 4}, {"number": 0}, {"number": -1}])
    recorder.drain()
    assert seen == [({"number": 4}, 8), ({"number": -1}, "negative")]
    assert [(record.levelname, record.exc_info[0]) for record in caplog.records] == [("ERROR", GiveUp)]


def test_the_error_is_logged_with_the_context_variables_that_the_hooks_had_set(app, recorder, caplog):
    tenant = contextvars.ContextVar("tenant", default=None)

    @app.around_run
    def scope(job):
        token = tenant.set("acme")
        try:
            yield
        finally:
            tenant.reset(token)

    with caplog.at_level("ERROR"), mock.patch.object(caplog.handler, "filters", [lambda record: tenant.get() == "acme"]):
        app.task(name="divide", attempts=1)(lambda: 1 / 0).send()
        recorder.drain()
    assert len(caplog.records) == 1


def test_a_reloaded_module_does_not_add_its_hooks_twice(tmp_path, monkeypatch):
    monkeypatch.setattr(sys, "shared_app", app := App(), raising=False)
    monkeypatch.syspath_prepend(tmp_path)
    (tmp_path / "hooked.py").write_text("from sys import shared_app\nsends = []\n"
                                        "@shared_app.around_send\ndef count(calls):\n    yield sends.append(calls)")
    module = importlib.reload(importlib.import_module("hooked"))
    del sys.modules["hooked"]
    with app.testing():
        app.task(name="nothing")(lambda: None).send()
    assert len(module.sends) == 1
