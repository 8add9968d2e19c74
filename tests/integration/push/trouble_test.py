"""An endpoint that is down, silent or busy pauses or slows `baton consume --post`, and a task that always fails does not."""
import contextlib
import re
import signal
import socket
import ssl
import struct
import threading

import pytest

from tests.harness.security import cert
from tests.harness.waiting import await_condition
from tests.integration.push.receiver import Receiver
from tests.integration.push.sender import HOUR, file_of, fill, outcomes, posting, produce_objects, wrong_clocks

PAUSED = "sending is paused"
pytestmark = [pytest.mark.slow, pytest.mark.cluster(managers=1, shared=True)]


def await_unsent(worker, count):
    """Returns the first tasks that could not be sent."""
    def unsent():
        return re.findall(r"task (\d+): not sent", worker.said())
    await_condition(lambda: len(unsent()) >= count, 60, f"{count} requests are not sent")
    return unsent()[:count]


def stop(worker):
    worker.signal(signal.SIGTERM)
    return outcomes(worker, 143)


def used(cluster, task):
    row = cluster.task(task)
    return row["attempt"], row["failures"], row["expiries"]


@contextlib.contextmanager
def answering(receiver, answer):
    """Calls `answer` with each request, and yields the list of their bodies."""
    bodies = []

    def serve():
        while request := receiver.requests.get():
            bodies.append(request.body)
            answer(request)

    (thread := threading.Thread(target=serve)).start()
    try:
        yield bodies
    finally:
        receiver.requests.put(None)
        thread.join()


def test_an_outage_costs_no_attempt_and_is_probed_with_different_tasks(cluster):
    tasks = fill(cluster, "outage", 100, "--max-attempts", 1, "--on-uncertain", "hold")
    with Receiver(down=True) as receiver:
        worker = posting(cluster, receiver.url, "outage", "-j", 4)
        assert len(set(await_unsent(worker, 6))) == 6
        assert cluster.queue("outage")["ready"] > 90
        await_condition(lambda: "connected, but busy or paused" in cluster.baton("task", "explain", tasks[-1]), 60, "the pause is named")
        receiver.start()
        assert {receiver.take().answer().headers["baton-attempt"] for _ in tasks} == {"1"}
        cluster.baton("task", "wait", *tasks)
        assert PAUSED in worker.said() and "sending resumes" in worker.said()
        assert stop(worker).count("done") == 100


def test_the_tasks_of_an_ordering_key_keep_their_order_through_an_outage(cluster):
    produce_objects(cluster, "ordered", *({"payload": f"{key}{number}", "order_key": key} for number in range(3) for key in "ab"))
    with Receiver(down=True) as receiver:
        worker = posting(cluster, receiver.url, "ordered", "-j", 4)
        await_unsent(worker, 3)
        receiver.start()
        bodies = [receiver.take().answer().body.decode() for _ in range(6)]
        stop(worker)
    assert sorted(bodies, key=lambda body: body[0]) == ["a0", "a1", "a2", "b0", "b1", "b2"]


def test_no_way_of_failing_before_the_request_uses_an_attempt(cluster, only_variables):
    tasks = iter(fill(cluster, "unsent", 7, "--max-attempts", 1, "--on-uncertain", "hold"))

    def check(url, words, *flags, act=lambda: None):
        worker = posting(cluster, url, "unsent", "--task", task := next(tasks), *flags)
        act()
        worker.await_said(words)
        assert (outcomes(worker), used(cluster, task)) == (["postponed"], (0, 0, 0))

    # A label of 64 letters is too long for DNS, so no name server is asked.
    check(f"http://me:hush@{'a' * 64}.invalid/", "resolve")
    with Receiver() as proxy, Receiver(down=True) as down, socket.create_server(("127.0.0.1", 0)) as mute:
        secure = f"https://me:hush@127.0.0.1:{mute.getsockname()[1]}/"
        check(secure, "not sent", act=lambda: mute.accept()[0].close())
        check(secure, "not sent", "--post-timeout", "100ms")
        only_variables(all_proxy=f"http://me:hush@127.0.0.1:{down.server_port}")
        check(secure, "onnect")
        only_variables(all_proxy=f"http://me:hush@127.0.0.1:{proxy.server_port}")
        for status in (403, 502):
            check(secure, str(status), act=lambda: proxy.take().answer(status))
        check(down.url, "HTTP 407", act=lambda: proxy.take().answer(407))


def test_a_service_that_demands_a_client_certificate_uses_no_attempt(cluster):
    task, = fill(cluster, "mutual", 1, "--on-uncertain", "hold")
    cert("init", "--center", "127.0.0.1", "--manager", "127.0.0.1", "--out", certs := cluster.folder / "mutual")
    folder = certs / "127.0.0.1/manager"
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "tls.crt", folder / "tls.key")
    context.verify_mode = ssl.CERT_REQUIRED
    with socket.create_server(("127.0.0.1", 0)) as server:
        url = f"https://127.0.0.1:{server.getsockname()[1]}/"
        worker = posting(cluster, url, "mutual", "-n", 1, "--post-ca-file", certs / "admin/ca.crt")
        with context.wrap_socket(server.accept()[0], server_side=True, do_handshake_on_connect=False) as connection:
            with pytest.raises(ssl.SSLError):
                connection.do_handshake()
            assert outcomes(worker) == ["postponed"]
    assert used(cluster, task) == (0, 0, 0)


def test_a_request_that_was_read_stays_uncertain_if_the_next_handshake_is_refused(cluster):
    _, task = fill(cluster, "reconnect", 2, "--on-uncertain", "hold")
    cert("init", "--center", "127.0.0.1", "--manager", "127.0.0.1", "--out", certs := cluster.folder / "reconnect")
    with Receiver(certs / "127.0.0.1/manager") as receiver:
        worker = posting(cluster, receiver.url, "reconnect", "-n", 2, "--post-ca-file", certs / "admin/ca.crt")
        receiver.take().answer()
        request = receiver.take()
        receiver.socket.context.maximum_version = ssl.TLSVersion.TLSv1_2
        receiver.socket.context.set_ciphers("PSK")  # The sender offers none of these.
        request.hang_up()
        assert outcomes(worker) == ["done", "nacked"]
    assert cluster.task(task)["state"] == "held"


def test_a_time_limit_or_a_signal_before_the_request_uses_no_attempt(cluster):
    for queue, settings, outcome in (("slow-limit", ["--attempt-timeout", "3s"], "postponed"), ("slow-signal", [], "released")):
        task, = fill(cluster, queue, 1, *settings)
        with socket.create_server(("127.0.0.1", 0)) as mute:
            worker = posting(cluster, f"https://127.0.0.1:{mute.getsockname()[1]}/", queue, "-n", 1, "--post-timeout", "1h")
            with mute.accept()[0]:
                assert (outcomes(worker) if settings else stop(worker)) == [outcome]
        assert used(cluster, task) == (0, 0, 0)


def test_missing_responses_pause_the_sender_and_their_tasks_are_held(cluster):
    tasks = fill(cluster, "silent", 10, "--on-uncertain", "hold")
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "silent", "-n", 10, "--post-timeout", "3s")
        receiver.take().answer(502)
        receiver.take().hang_up()
        receiver.take().await_abort()
        worker.await_said(PAUSED)
        receiver.take().answer(504)
        for _ in range(6):
            receiver.take().answer()
        assert outcomes(worker) == ["nacked"] * 4 + ["done"] * 6
    assert [cluster.task(task)["state"] for task in tasks[:5]] == ["held"] * 4 + ["done"]


@pytest.mark.parametrize("status", [502, 521, 401])
def test_probes_do_not_use_up_the_attempts_of_the_first_tasks(cluster, status):
    fill(cluster, queue := f"spared-{status}", 8, "--max-attempts", 2, backoff="0s..0s")
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, queue, "-j", 3, "-n", 100)
        first = [receiver.take() for _ in range(3)]
        cluster.baton("queue", "pause", queue)
        for request in first:
            request.answer(status)
        worker.await_said(PAUSED)
        cluster.baton("queue", "resume", queue)
        assert [receiver.take().answer(status).headers["baton-attempt"] for _ in range(2)] == ["1", "1"]
        for _ in range(8):
            receiver.take().answer()
        await_condition(lambda: cluster.queue(queue)["done"] == 8, 60, "all tasks are done")
        assert stop(worker).count("nacked") == 5


@pytest.mark.parametrize("status, count", [(404, 3), (500, 3), (502, 1)])
def test_an_outage_that_looks_like_failing_tasks_does_not_use_up_their_attempts(cluster, status, count):
    tasks = fill(cluster, queue := f"braked-{status}", count, "--max-attempts", 3, backoff="0s..0s")
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, queue, "-j", count, "-n", 3 * count)
        for _ in range(2):
            for request in [receiver.take() for _ in tasks]:
                request.answer(status)
        worker.await_said("retries are held back")
        for _ in tasks:
            receiver.take().answer()
        assert outcomes(worker).count("done") == count


@pytest.mark.parametrize("poisoned, healthy", [(1, 0), (4, 20)])
def test_tasks_that_always_fail_die_and_the_others_are_done(cluster, poisoned, healthy):
    tasks = fill(cluster, queue := f"poison-{poisoned}", poisoned + healthy, "--max-attempts", 3, backoff="0s..0s")

    def answer(request):
        return request.hang_up() if int(request.body) < poisoned else request.answer()

    with Receiver() as receiver, answering(receiver, answer):
        worker = posting(cluster, receiver.url, queue, "-n", 3 * poisoned + healthy)
        assert outcomes(worker).count("done") == healthy
    assert [cluster.task(task)["state"] for task in tasks[:poisoned]] == ["dead"] * poisoned


def test_retry_after_pauses_the_whole_sender_which_can_be_stopped_meanwhile(cluster):
    fill(cluster, "limited", 300)
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "limited", "-j", 8)
        for request in [receiver.take() for _ in range(8)]:
            request.answer(429, retry_after=60)
        await_condition(lambda: cluster.queue("limited")["delayed"] >= 8, 60, "the tasks are postponed")
        worker.await_said(PAUSED)
        assert stop(worker) == ["postponed"] * 8
    assert cluster.queue("limited")["ready"] == 292


def test_no_request_comes_before_the_retry_after_of_several_tasks(cluster):
    fill(cluster, "heeded", 20)
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "heeded", "-j", 3, "-n", 4)
        for request in [receiver.take() for _ in range(3)]:
            request.answer(429, retry_after=12)
        probe = receiver.take().answer()
        assert outcomes(worker) == ["postponed"] * 3 + ["done"]
    assert int(probe.headers["webhook-timestamp"]) - int(request.headers["webhook-timestamp"]) >= 12


def test_a_busy_service_does_not_fail_a_backlog_that_is_a_day_old(cluster):
    fill(cluster, "backlog", 8)
    ahead = file_of(cluster, "day", struct.pack("<q", 25 * HOUR * 10**9))
    with Receiver() as receiver, wrong_clocks(cluster, RIG_CLOCK=str(ahead)):
        worker = posting(cluster, receiver.url, "backlog", "-j", 6, "-n", 8)
        for request in [receiver.take() for _ in range(6)]:
            request.answer(503)
        for _ in range(2):
            receiver.take().answer(429)
        assert sorted(outcomes(worker)) == ["nacked"] * 3 + ["postponed"] * 5


def test_the_tasks_of_an_old_backlog_return_soon_after_a_refusal_and_not_together(cluster):
    fill(cluster, "spread", 6)
    ahead = file_of(cluster, "hour", struct.pack("<q", HOUR * 10**9))
    with Receiver() as receiver, wrong_clocks(cluster, RIG_CLOCK=str(ahead)):
        worker = posting(cluster, receiver.url, "spread", "-j", 6, "-n", 6)
        for request in [receiver.take() for _ in range(6)]:
            request.answer(429)
        _, said = worker.finish(0)
    delays = re.findall(r"postponed for (\w+)", said)
    assert len(set(delays)) > 3 and all(re.fullmatch(r"1s(\d+ms)?", delay) for delay in delays), said


def test_a_refusal_without_a_time_halves_the_open_requests(cluster):
    fill(cluster, "halved", 20)
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "halved", "-j", 4)
        requests = [receiver.take() for _ in range(4)]
        requests[0].answer(503)
        worker.await_said("postponed for")
        requests[1].answer()
        await_condition(lambda: cluster.queue("halved")["done"] == 1, 60, "a task is done")
        assert cluster.queue("halved")["claimed"] == 2
        assert sorted(stop(worker)) == ["done", "postponed", "released", "released"]


@pytest.mark.parametrize("retry_after", [1, 24 * HOUR])
def test_a_task_that_alone_is_refused_does_not_stop_the_others(cluster, retry_after):
    refused, *others = fill(cluster, queue := f"alone-{retry_after}", 30, "--max-attempts", 1)
    with Receiver() as receiver, answering(receiver, lambda request: request.answer(503 if request.body == b"0" else 200,
                                                                                    retry_after=retry_after)):
        worker = posting(cluster, receiver.url, queue)
        cluster.baton("task", "wait", *others)
        assert worker.said().count(PAUSED) == 1
        stop(worker)
    assert cluster.task(refused)["failures"] == 0


def test_a_pause_does_not_count_as_waiting_for_a_task(cluster):
    fill(cluster, "waiting", 20)
    with Receiver(down=True) as receiver, answering(receiver, lambda request: request.answer()) as bodies:
        worker = posting(cluster, receiver.url, "waiting", "--wait", "3s")
        await_unsent(worker, 3)  # The next probe comes after 4 seconds.
        receiver.start()
        assert outcomes(worker).count("done") == len(bodies) == 20


def test_a_sender_with_wait_gives_up_after_a_minute_of_pause(cluster):
    fill(cluster, "hopeless", 20)
    with Receiver(down=True) as receiver, wrong_clocks(cluster, RIG_CLOCK_RATE="4"):
        worker = posting(cluster, receiver.url, "hopeless", "--wait", "30s")
        worker.await_said("paused for longer than --wait")
        assert set(outcomes(worker, 5)) == {"postponed"}
