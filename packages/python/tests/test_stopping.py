"""Stopping a handler at its time limit and at the end of a drain, and what one attempt can do to the next."""

import subprocess
import sys
from pathlib import Path

import pytest

from programs import TRACKER, fails, has_ended, stop
from support import PATIENCE, wait_for

pytestmark = pytest.mark.slow
KINDS = [("plain", []), ("plain", ["--threads"]), ("plain", ["--single-process"]), ("awaiting", []), ("awaiting", ["--single-process"])]
TIDY = '''
    @task
    def plain():
        try:
            note("running")
            wait_until("never")
        except Exception:
            note("wrong")
        finally:
            note("stopped", type(sys.exception()).__name__, current_job().lost)
            wait_until("tidy")
            current_job().save({"tidied": True})

    @task
    async def awaiting():
        try:
            note("running")
            await asyncio.sleep(999)
        finally:
            note("stopped", type(sys.exception()).__name__, current_job().lost)
            await asyncio.to_thread(wait_until, "tidy")
            await current_job().save_async({"tidied": True})
'''
OFFSPRING = '''
    def start(*command, **options):
        return subprocess.Popen(command, **options).pid

    @task
    def detach():
        return start("sleep", "60", start_new_session=True)

    @task
    def sprawl(crash=False):
        orphan = subprocess.check_output("setsid env -i sleep 60 >/dev/null & echo $!", shell=True)
        if not (fork := os.fork()):
            os.setsid()
            time.sleep(60)
        note("started", start("timeout", "60", "sleep", "60"), start("sleep", "60", start_new_session=True, env={}), int(orphan), fork)
        os._exit(3) if crash else time.sleep(999)
'''


def checkpoint_of(run):
    return run._backend.read(f"/tasks/{run.id}/checkpoint")


@pytest.mark.parametrize("name, flags", KINDS)
def test_at_a_time_limit_finally_runs_while_the_claim_is_still_held(program, name, flags):
    program.write(TIDY)
    program.work("--grace=1m", *flags)
    run = program.send(name, timeout=1)
    assert program.await_notes("stopped") == [["Stopped" if name == "plain" else "CancelledError", True]]
    assert wait_for(lambda: (info := run.info())["duration"] > 2.5 and info)["status"] == "RUNNING"
    (program.folder / "tidy").touch()
    assert fails(run, "timeout after 1 s")["failures"] == 1
    assert checkpoint_of(run) == {"tidied": True} and not program.notes("wrong")
    program.send("pid").wait(PATIENCE)


@pytest.mark.parametrize("name, flags", KINDS)
def test_at_the_end_of_a_drain_finally_runs_and_nothing_fails(program, name, flags):
    program.write(TRACKER, TIDY, "app.on_worker_stop(lambda: note('ended'))")
    worker, run = program.work("--drain=0", "--grace=1m", *flags), program.send(name)
    program.await_notes("running")
    worker.terminate()
    program.await_notes("stopped")
    assert run.info()["state"] == "claimed"
    (program.folder / "tidy").touch()
    assert (worker.wait(PATIENCE), run.status(), run.info()["failures"]) == (0, "PENDING", 0)
    assert checkpoint_of(run) == {"tidied": True} and program.notes("ended") and not program.notes("error")


@pytest.mark.parametrize("name, flags", [each for each in KINDS if "--single-process" not in each[1]])
def test_a_handler_that_outlasts_the_grace_period_is_killed(program, name, flags):
    program.write(TIDY)
    worker = program.work("--grace=200ms", "--drain=0", *flags)
    fails(program.send(name, timeout=0.5), "timeout")
    run = program.send(name)
    program.await_notes("running", 2)
    stop(worker)
    assert (run.status(), run.info()["failures"]) == ("PENDING", 0)


@pytest.mark.parametrize("flags", [[], ["--threads"]])
@pytest.mark.parametrize("reaction", ["raise", "raise OSError", "return 'half'"])
def test_a_stop_is_not_saved_as_the_outcome_of_a_step_and_no_step_or_result_follows_it(program, reaction, flags):
    program.write(f'''
        def work():
            try:
                return "whole" if current_job().attempt > 1 else wait_until("never")
            except Stopped:
                {reaction}

        @task
        def stubborn():
            job, outcomes = current_job(), []
            for name, function in [("work", work), ("next", lambda: note("next", job.attempt))]:
                try:
                    outcomes.append(job.step(name, function))
                except BaseException:
                    pass
            return outcomes
    ''')
    program.work(*flags)
    assert program.send("stubborn", timeout=1, attempts=2).result(PATIENCE) == ["whole", None]
    assert program.notes("next") == [[2]]


@pytest.mark.parametrize("crash", [False, True])
def test_nothing_is_left_of_what_a_stopped_attempt_has_started_but_an_earlier_attempt_keeps_its_program(program, cleanup, crash):
    program.write(OFFSPRING)
    program.work()
    earlier = program.send("detach").result(PATIENCE)
    cleanup.callback(subprocess.run, ["kill", str(earlier)])
    fails(program.send("sprawl", {"crash": crash}, timeout=2), "code 3" if crash else "timeout")
    pids, = program.notes("started")
    wait_for(lambda: all(map(has_ended, pids)))
    assert not has_ended(earlier)


def test_a_killed_worker_leaves_nothing_of_its_running_attempts_but_an_earlier_attempt_keeps_its_program(program, cleanup):
    program.write(OFFSPRING)
    worker = program.work("--concurrency=2")
    earlier = program.send("detach").result(PATIENCE)
    cleanup.callback(subprocess.run, ["kill", str(earlier)])
    for _ in range(2):
        program.send("sprawl")
    first, second = program.await_notes("started", 2)
    own = Path(f"/proc/{worker.pid}/task/{worker.pid}/children").read_text().split()
    worker.kill()
    wait_for(lambda: all(map(has_ended, first + second + own)))
    assert not has_ended(earlier)


@pytest.mark.parametrize("crash", [False, True])
def test_nothing_is_left_of_what_a_stopped_attempt_has_started_through_the_pool_of_an_earlier_one(program, crash):
    program.write(OFFSPRING, '''
        from concurrent.futures import ProcessPoolExecutor
        from multiprocessing import get_context
        pool = ProcessPoolExecutor(1, get_context("fork"))
        task(name="warm")(lambda: pool.submit(int).result())

        @task
        def pooled(crash):
            note("started", pool.submit(start, "timeout", "999", "sleep", "999").result(),
                 pool.submit(start, "sleep", "999", start_new_session=True).result())
            os._exit(3) if crash else time.sleep(999)
    ''')
    program.work()
    program.send("warm").wait(PATIENCE)
    fails(program.send("pooled", {"crash": crash}, timeout=1), "code 3" if crash else "timeout")
    pids, = program.notes("started")
    wait_for(lambda: all(map(has_ended, pids)))


def test_as_the_first_process_of_a_container_the_worker_leaves_neither_programs_nor_zombies(program, cleanup):
    unshare = ["unshare", "--map-root-user", "--pid", "--kill-child", "--mount-proc"]
    if subprocess.run([*unshare, "true"]).returncode:
        pytest.skip("this system allows no namespaces")
    program.write(OFFSPRING, "task(name='list')(lambda: [os.getppid(), [path.read_text() for path in Path('/proc').glob('[0-9]*/comm')]])")
    command = [*unshare, sys.executable, "-m", "baton_client", "work", "program"]
    container = cleanup.enter_context(subprocess.Popen(command, cwd=program.folder))
    cleanup.callback(container.kill)
    fails(program.send("sprawl", timeout=2), "timeout")
    assert program.notes("started")
    parent, _ = wait_for(lambda: len((found := program.send("list", attempts=3).result(PATIENCE))[1]) == 2 and found)
    assert parent == 1


def test_what_a_handler_does_with_signals_does_not_reach_the_next_attempt(program):
    program.write('''
        signal.signal(signal.SIGUSR2, lambda *_: None)

        @task
        def state():
            return [os.getpid(), [repr(signal.getsignal(number)) for number in signal.Signals if number != signal.SIGURG],
                    list(signal.pthread_sigmask(signal.SIG_BLOCK, ())), signal.getitimer(signal.ITIMER_REAL)]

        @task
        def meddle():
            os.killpg(0, signal.SIGTERM)
            for number in (signal.SIGCHLD, signal.SIGTERM, signal.SIGUSR2, signal.SIGURG):
                signal.signal(number, signal.SIG_IGN)
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1, signal.SIGURG])
            signal.pthread_kill(threading.get_ident(), signal.SIGUSR1)
            signal.alarm(100)

        task(name="kill_group")(lambda: os.killpg(0, signal.SIGKILL))
        task(name="wait")(lambda: (note("waiting"), wait_until("go")))
    ''')
    program.work("--concurrency=2")
    neighbour = program.send("wait")
    program.await_notes("waiting")
    before = program.send("state").result(PATIENCE)
    program.send("meddle").wait(PATIENCE)
    assert program.send("state").result(PATIENCE) == before
    fails(program.send("kill_group"), "signal 9")
    (program.folder / "go").touch()
    neighbour.wait(PATIENCE)


@pytest.mark.parametrize("flags", [[], ["--threads"]])
def test_a_fork_that_leaves_the_handler_neither_ends_the_attempt_nor_takes_another(program, flags):
    program.write('''
        @task
        def fork():
            job, codes = current_job(), []
            for leave in (lambda: "from the child", lambda: sys.exit(7), lambda: job.save(1)):
                if not (child := os.fork()):
                    return leave()
                codes.append(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
            return codes
    ''')
    program.work(*flags)
    assert [program.send("fork").result(PATIENCE) for _ in range(2)] == [[0, 7, 1]] * 2


def test_a_signal_or_a_stop_during_a_large_message_does_not_corrupt_it(program):
    program.write('''
        def ring(*_):
            raise InterruptedError

        @task
        def alarmed():
            signal.signal(signal.SIGALRM, ring)
            for _ in range(40):
                try:
                    signal.setitimer(signal.ITIMER_REAL, 0.01)
                    while True:
                        current_job().log("\\1" * 100_000)
                except InterruptedError:
                    pass
            return "finished"

        @task
        def flood():
            try:
                while True:
                    current_job().log("\\1" * 100_000)
            finally:
                current_job().log("\\nlast words")
    ''')
    worker = program.work("--grace=1m")
    assert program.send("alarmed").result(PATIENCE) == "finished"
    assert "last words" in fails(program.send("flood", timeout=0.5), "timeout")["logs"]
    stop(worker)
