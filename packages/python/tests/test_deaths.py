"""What the application learns about tasks that the cluster makes dead, without a worker's report of a last failure."""

import contextlib
import http.client
import http.server
import json
import threading
import urllib.request

import pytest

from baton_client.running.handler import subscription_name
from baton_client.worker.deaths import wishes_of
from programs import TRACKER, fails, stop
from support import PATIENCE, wait_for

pytestmark = pytest.mark.slow
MODES = pytest.mark.parametrize("flag", ["--concurrency=1", "--threads", "--single-process"])
TASKS = '''
    task(name="hold")(lambda **arguments: (note("holding"), wait_until("go")))
    task(name="divide")(lambda: 1 / 0)

    @app.on_last_failure
    def broken(job, error):
        raise OSError("a broken hook")

    @app.on_last_failure
    async def bury(job, error):
        await asyncio.sleep(0)
        note("last", job.id, job.name, job.arguments, job.attempt, type(error).__name__, getattr(error, "reason", None))
'''
SLOW_HOOK = "app.on_last_failure(lambda job, error: (note('begun'), wait_until('end')))\n"


class Proxy(http.server.BaseHTTPRequestHandler):
    """Records the requests for notices, and has the cluster answer them at the path `route`."""

    def do_POST(self):
        body, path = self.rfile.read(int(self.headers["Content-Length"] or 0)), self.path
        if path.endswith("/dead/notices"):
            self.server.asked.append(json.loads(body))
            path = path.replace("/dead/notices", self.server.route)
        with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection(self.server.upstream)) as cluster:
            cluster.request(self.command, path, body)
            response = cluster.getresponse()
            self.wfile.write(b"HTTP/1.0 %d Status\r\n\r\n%b" % (response.status, response.read()))

    do_GET = do_POST


@pytest.fixture
def proxy(program, cluster_url, monkeypatch):
    """Only the workers go through it."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as server:
        server.upstream, server.route, server.asked = cluster_url.removeprefix("http://"), "/dead/notices", []
        server.confirmed = lambda: [each["done"] for each in server.asked if "done" in each]
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        monkeypatch.setenv("BATON_URL", f"127.0.0.1:{server.server_port}")
        yield server
        server.shutdown()


def send_doomed(program, name="hold", **arguments):
    """The task becomes dead without an attempt, because the task before it does. No worker knows the type of that one."""
    first = program.send("unknown", queue="unserved", wait_timeout=0.1)
    return program.send(name, arguments, after=[first])


def ask(url, method, path, body):
    urllib.request.urlopen(urllib.request.Request(f"{url}/api/v1{path}", json.dumps(body).encode(), method=method)).close()


def logged_deaths(program):
    return [message for message, _ in program.notes("error") if " is dead: " in message]


@MODES
def test_the_next_worker_tells_of_a_task_whose_only_attempt_was_killed(program, proxy, flag):
    program.write(TRACKER, TASKS)
    first, run = program.work("--lease=3s"), program.send("hold", {"order": 7}, max_total_attempts=1)
    program.await_notes("holding")
    first.kill()
    second = program.work(flag)
    reason = fails(run, None)["reason"]
    wait_for(proxy.confirmed)
    stop(second)
    assert program.notes("last") == [[run.id, "hold", {"order": 7}, 1, "TaskFailed", reason]]
    assert (logged_deaths(program), proxy.confirmed()) == ([f"task hold (id {run.id}) is dead: {reason}"], [run.id])


def test_a_worker_without_a_hook_logs_a_total_timeout_that_passes_during_a_backoff(program, output):
    program.write("task(name='divide')(lambda: 1 / 0)")
    program.work()
    program.send("pid").wait(PATIENCE)
    run = program.send("divide", attempts=2, backoff="1h", total_timeout=2)
    reason = fails(run, None)["reason"]
    wait_for(lambda: f"ERROR baton_client: task divide (id {run.id}) is dead: {reason}" in output())


def test_a_failed_dependency_and_the_last_failure_before_it_are_each_told_once(program, proxy):
    program.write(TRACKER, TASKS)
    failing = program.send("divide")
    blocked = program.send("hold", after=[failing])
    worker = program.work()
    wait_for(lambda: proxy.confirmed() and "done" not in proxy.asked[-1])
    stop(worker)
    assert program.notes("last") == [[failing.id, "divide", {}, 1, "ZeroDivisionError", None],
                                     [blocked.id, "hold", {}, 0, "TaskFailed", blocked.info()["reason"]]]
    assert len(logged_deaths(program)) == 1


def test_two_workers_tell_each_of_many_deaths_once(program, proxy):
    program.write(TRACKER, TASKS)
    workers, runs = [program.work(), program.work("--threads")], [send_doomed(program) for _ in range(100)]
    wait_for(lambda: len(proxy.confirmed()) >= len(runs))
    for worker in workers:
        stop(worker)
    assert sorted(note[0] for note in program.notes("last")) == sorted(proxy.confirmed()) == sorted(run.id for run in runs)
    assert len(logged_deaths(program)) == len(runs)


@MODES
def test_a_busy_worker_tells_of_a_death_when_a_slot_is_free_and_starts_no_extra_process(program, proxy, flag):
    program.write("app.on_worker_start(lambda: note('started'))\n", TASKS)
    program.work(flag)
    run = program.send("hold")
    program.await_notes("holding")
    fails(doomed := send_doomed(program), None)
    (program.folder / "go").touch()
    run.wait(PATIENCE)
    assert wait_for(proxy.confirmed) == [doomed.id]
    assert len(program.notes("started")) == 1


def test_a_worker_that_has_just_become_busy_leaves_a_death_to_an_idle_one(program, proxy):
    program.write(TASKS)
    program.work()
    wait_for(lambda: proxy.asked)
    program.send("hold")
    program.await_notes("holding")
    fails(doomed := send_doomed(program), None)
    fails(program.send("pid", queue="unserved", wait_timeout=3), None)  # By now, the busy worker's next request is overdue.
    program.work()
    assert wait_for(proxy.confirmed) == [doomed.id]


def test_a_subscription_makes_a_worker_ask_for_all_types_of_its_queue_alone():
    handlers = ["welcome", subscription_name("orders", "billing")]
    assert wishes_of(handlers, ["default", "billing"]) == [{"queues": ["default"], "types": handlers}, {"queues": ["billing"]}]
    assert wishes_of([f"{number:070}" for number in range(950)], ["default"]) == [{"queues": ["default"]}]


def test_tasks_take_turns_with_slow_hooks(program):
    program.write("app.on_last_failure(lambda job, error: (note('told'), time.sleep(0.5)))")
    for run in [send_doomed(program, "pid") for _ in range(20)]:
        fails(run, None)
    program.work()
    program.await_notes("told")
    for _ in range(3):
        program.send("pid").wait(PATIENCE)
    assert len(program.notes("told")) < 20


def test_a_notice_stays_with_its_worker_for_longer_than_a_lease(program, proxy):
    program.write(SLOW_HOOK)
    run = send_doomed(program, "pid")
    for _ in range(2):
        program.work("--lease=3s")
    wait_for(lambda: sum("keep" in each for each in proxy.asked) >= 6)
    (program.folder / "end").touch()
    assert wait_for(proxy.confirmed) == [run.id] and len(program.notes("begun")) == 1


def test_the_hook_sees_the_checkpoint_of_the_last_attempt(program):
    program.write('''
        task(name="upload")(lambda: (current_job().save({"upload": "u-7"}), 1 / 0))
        app.on_last_failure(lambda job, error: note("last", job.checkpoint))
    ''')
    program.work()
    program.send("pid").wait(PATIENCE)
    program.send("upload", attempts=2, backoff="1h", total_timeout=2)
    assert program.await_notes("last") == [[{"upload": "u-7"}]]


def test_the_hook_gets_what_a_run_gets_and_can_send_but_not_save(program):
    program.write('''
        import datetime
        app = App(convert=True)
        task = app.task(queue=os.environ["SAMPLE_QUEUE"])
        follow_up = task(name="follow_up")(lambda seen: note("sent", *seen))

        @task
        async def book(day: datetime.date):
            pass

        @app.on_last_failure
        def bury(job, error):
            job.progress(50)
            job.log("too late")
            try:
                job.save(1)
            except ClaimLost:
                job.spawn(follow_up.call([job.arguments["day"].year, job.headers, bool(job.uid), current_job() is job]))
    ''')
    program.send("book", {"day": "2027-01-04"}, headers={"tenant": "acme"}, after=[send_doomed(program)])
    program.work()
    assert program.await_notes("sent") == [[2027, {"tenant": "acme"}, True, True]]


def test_a_death_is_left_to_a_worker_that_has_the_function(program, proxy):
    program.write(TRACKER, TASKS)
    foreign, known = [send_doomed(program, "newer") for _ in range(300)], send_doomed(program)
    fails(known, None)
    worker = program.work()
    wait_for(lambda: proxy.confirmed() and "done" not in proxy.asked[-1])
    stop(worker)
    assert (proxy.confirmed(), len(program.notes("last")), len(logged_deaths(program))) == ([known.id], 1, 1)
    program.write(TASKS, "    task(name='newer')(lambda: None)\n")
    program.work()
    wait_for(lambda: len(proxy.confirmed()) == len(foreign) + 1)


@MODES
def test_a_stopping_worker_confirms_its_notice_and_takes_no_other(program, proxy, output, flag):
    program.write("logging.basicConfig(level=logging.INFO)\n", SLOW_HOOK)
    for _ in range(2):
        fails(send_doomed(program, "pid"), None)
    worker = program.work(flag)
    program.await_notes("begun")
    worker.terminate()
    wait_for(lambda: "stopping" in output())
    (program.folder / "end").touch()
    assert worker.wait(PATIENCE) == 0
    assert [(each.get("max", 1), "done" in each) for each in proxy.asked] == [(1, False), (0, True)]


def test_a_hook_that_outlasts_the_drain_is_not_confirmed(program, proxy, output):
    program.write(SLOW_HOOK)
    send_doomed(program, "pid")
    worker = program.work("--drain=0", "--grace=0")
    program.await_notes("begun")
    stop(worker)
    assert not proxy.confirmed() and "the worker has stopped before it could tell" in output()


def test_a_hook_that_crashes_its_process_is_confirmed(program, proxy, output):
    program.write("app.on_last_failure(lambda job, error: os._exit(4))")
    run = send_doomed(program, "pid")
    program.work()
    assert wait_for(proxy.confirmed) == [run.id] and "exited with code 4" in output()
    program.send("pid").wait(PATIENCE)


@MODES
def test_a_hook_that_runs_into_its_limit_is_confirmed(program, proxy, start_python, output, flag):
    hasty = "import runpy, baton_client.worker.attempt as a; a.NOTICE_TIMEOUT = 0.5; runpy.run_module('baton_client', run_name='__main__')"
    program.write(SLOW_HOOK)
    run = send_doomed(program, "pid")
    start_python("-c", hasty, "work", "program:app", "--grace=0", flag)
    assert wait_for(proxy.confirmed) == [run.id] and "timeout after 0.5 s" in output()


def test_a_confirmation_is_repeated_until_it_is_answered(program, proxy):
    program.write(SLOW_HOOK)
    run = send_doomed(program, "pid")
    program.work()
    program.await_notes("begun")
    proxy.route = "/no/such/route"
    (program.folder / "end").touch()
    wait_for(lambda: proxy.confirmed() == [run.id] * 2)


def test_a_worker_says_nothing_about_a_cluster_without_the_route(program, proxy, output):
    program.write(TASKS)
    proxy.route = "/no/such/route"
    worker = program.work()
    wait_for(lambda: len(proxy.asked) >= 2)
    program.send("pid").wait(PATIENCE)
    stop(worker)
    assert "WARNING" not in output() and "ERROR" not in output()


def test_a_last_attempt_that_its_queue_holds_calls_the_hook_only_when_an_operator_kills_the_task(program, proxy, cluster_url):
    program.write(TRACKER, TASKS, "    task(name='crash')(lambda: os._exit(3))\n")
    run = program.send("crash", attempts=1)
    ask(cluster_url, "PATCH", f"/queues/{run.info()['queue']}", {"onUncertain": "hold"})
    worker = program.work()
    wait_for(lambda: run.info()["state"] == "held")
    stop(worker)
    assert program.notes("error") and not program.notes("last")
    program.work()
    ask(cluster_url, "POST", f"/tasks/{run.id}/kill", {"reason": "it has not booked"})
    wait_for(proxy.confirmed)
    assert [note[-1] for note in program.notes("last")] == ["it has not booked"]
