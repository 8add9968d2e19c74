"""Tests `baton consume --post` against web services on loopback."""
import base64
import hmac
import json
import os
import shutil
import signal
import socket
import struct
import subprocess
import time
from email.utils import formatdate
from pathlib import Path
from urllib.parse import unquote

import pytest

from tests.harness.paths import BIN
from tests.harness.security import cert, issue
from tests.harness.waiting import await_condition
from tests.integration.push.receiver import Receiver
from tests.integration.push.sender import (HOUR, KEY, SECRET, file_of, fill, key_file, outcomes, posting, produce_objects, refusal,
                                           wrong_clocks)

OLD_KEY, OTHER_KEY = ("whsec_" + base64.b64encode(key).decode() for key in (b"o" * 24, b"x" * 64))
pytestmark = pytest.mark.cluster(managers=1, shared=True)


def test_standardwebhooks_verifies_a_request_with_each_key_of_the_file(cluster):
    cluster.produce("signed", ['{"name": "Zoë"}'])
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "signed", "-n", 1,
                         keys=file_of(cluster, "two", f"\ufeff{KEY}\r\n\r\n {OLD_KEY[6:]}".encode()))
        request = receiver.take().answer(204)
        assert outcomes(worker) == ["done"]
    folder = shutil.copytree(Path(__file__).with_name("verifier"), cluster.folder / "verifier")
    subprocess.run(["npm", "ci", "--silent", "--ignore-scripts", "--prefer-offline", "--no-audit"], cwd=folder, check=True, timeout=240)
    body, headers = request.body.decode(), request.headers
    tries = [(KEY, body, headers), (OLD_KEY, body, headers),
             (OTHER_KEY, body, headers), (KEY, body + " ", headers), (KEY, body, headers | {"webhook-id": "1"})]
    verdicts = subprocess.check_output(["node", folder / "verify.mjs"], input=json.dumps(tries), text=True, timeout=60)
    assert verdicts.splitlines() == ["valid"] * 2 + ["No matching signature found"] * 3


@pytest.mark.smoke
def test_any_payload_is_sent_and_signed_unchanged(cluster):
    text, binary = "text/plain; charset=utf-8", "application/octet-stream"
    types = {b"[1]\r\n": "application/json", b"": text, b"{}\0": binary, b"\xff": binary, b"x" * (1 << 20): text}
    produce_objects(cluster, "bytes", *({"payload_base64": base64.b64encode(payload).decode()} for payload in types))
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "bytes", "-n", len(types))
        for payload, content_type in types.items():
            request = receiver.take().answer()
            signed = "{webhook-id}.{webhook-timestamp}.".format_map(request.headers).encode() + payload
            assert (request.headers["content-type"], request.body) == (content_type, payload)
            assert request.headers["webhook-signature"] == "v1," + base64.b64encode(hmac.digest(SECRET, signed, "sha256")).decode()
        assert outcomes(worker) == ["done"] * len(types)


@pytest.mark.smoke
def test_a_retry_has_the_same_id_and_a_larger_token_and_texts_stay_in_their_headers(cluster):
    name = "ü 100%+\r\nx-added: 1"
    cluster.baton("queue", "set", "retried", "--backoff", "0s..0s")
    task, = produce_objects(cluster, "retried", {"payload": "x", "name": name, "type": "user.created", "order_key": "alice"})
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "retried", "-n", 2)
        requests = receiver.take().answer(500), receiver.take().answer(201, b"[42]", content_type="application/json")
        rows, _ = worker.finish(0)
    for attempt, request, row in zip("12", requests, rows, strict=True):
        assert (request.line, request.headers["webhook-id"]) == ("POST /hook?code=hush HTTP/1.1", task)
        assert {header: unquote(value) for header, value in request.headers.items() if header.startswith(("baton-", "x-"))} == {
            "baton-token": row["token"], "baton-attempt": attempt, "baton-queue": "retried", "baton-task-name": name,
            "baton-task-type": "user.created", "baton-order-key": "alice", "baton-task-uid": requests[0].headers["baton-task-uid"]}
    assert requests[0].headers["baton-task-uid"].endswith(f"-{task}")
    assert int(rows[0]["token"]) < int(rows[1]["token"])
    result, = cluster.rows("task", "result", task)
    assert (result["result"], result["content_type"]) == ("[42]", "application/json")


def test_gone_makes_a_task_dead_and_other_statuses_fail_without_a_redirect(cluster):
    tasks = fill(cluster, "failing", 5)
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "failing", "-n", 5)
        for status in (410, 404, 502, 302, 307):
            receiver.take().answer(status, b"no\x1bway\xff\r\n", location=receiver.url)
        assert outcomes(worker) == ["nacked"] * 5
    assert [(row["state"], row["reason"]) for row in (cluster.task(task) for task in tasks)] == [
        ("dead", "HTTP 410: no way�"), ("delayed", "HTTP 404: no way�"), ("delayed", "HTTP 502: no way�"),
        ("delayed", "HTTP 302: redirects are not followed"), ("delayed", "HTTP 307: redirects are not followed")]


def test_a_busy_service_postpones_a_task_for_as_long_as_it_asks(cluster):
    tasks = fill(cluster, "busy", 3, "--max-attempts", 1)
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "busy", "-n", 3, "-j", 3)
        answers = (429, HOUR), (503, formatdate(time.time() + 2 * HOUR, usegmt=True)), (429, 2**62)
        for request in [receiver.take() for _ in answers]:
            status, until = answers[int(request.body)]
            request.answer(status, retry_after=until)
        assert outcomes(worker) == ["postponed"] * 3
    assert [(row["failures"], round(row["ready_in_ms"] / 1000 / HOUR)) for row in (cluster.task(task) for task in tasks)] == [
        (0, 1), (0, 2), (0, 24)]


@pytest.mark.slow
def test_a_task_is_postponed_without_a_usable_time_too(cluster):
    answers = [{}, *({"retry_after": text} for text in ("0", "-5", "soon", formatdate(1, usegmt=True)))]
    fill(cluster, "vague", 5, "--max-attempts", 1)
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "vague", "-n", 10, "-j", 5)
        requests = [receiver.take() for _ in answers]
        cluster.baton("queue", "pause", "vague")
        for request, headers in zip(requests, answers):
            request.answer(503, **headers)
        await_condition(lambda: worker.said().count("postponed for") == 5, 60, "all tasks are postponed")
        cluster.baton("queue", "resume", "vague")
        for _ in answers:
            receiver.take().answer()
        rows, said = worker.finish(0)
    assert [row["outcome"] for row in rows] == ["postponed"] * 5 + ["done"] * 5
    assert "postponed for 0" not in said, said


def clock_ahead(cluster, seconds):
    return wrong_clocks(cluster, RIG_CLOCK=str(file_of(cluster, "ahead", struct.pack("<q", seconds * 10**9))))


def test_a_task_that_is_a_day_old_fails_instead(cluster):
    fill(cluster, "old", 2)
    for hours, outcome in ((23, "postponed"), (25, "nacked")):
        with Receiver() as receiver, clock_ahead(cluster, hours * HOUR):
            worker = posting(cluster, receiver.url, "old", "-n", 1)
            receiver.take().answer(429, retry_after=HOUR)
            assert outcomes(worker) == [outcome]


@pytest.mark.slow
def test_the_day_begins_when_a_task_becomes_due_or_is_redriven(cluster):
    redriven, plain = fill(cluster, "due", 2)
    delayed, = produce_objects(cluster, "due", {"payload": "x", "delay": "20s"})
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "due", "--task", redriven)
        receiver.take().answer(410)
        assert outcomes(worker) == ["nacked"]
        await_condition(lambda: cluster.task(delayed)["state"] == "ready", 60, "the delay is over")
        cluster.baton("dead", "redrive", redriven)
        with clock_ahead(cluster, 24 * HOUR - 19):
            worker = posting(cluster, receiver.url, "due", "-n", 3, "-j", 3)
        for request in [receiver.take() for _ in range(3)]:
            request.answer(429, retry_after=HOUR)
        assert {row["id"]: row["outcome"] for row in worker.finish(0)[0]} == {plain: "nacked", redriven: "postponed", delayed: "postponed"}


def test_a_request_is_not_repeated_when_its_kept_connection_closes(cluster):
    _, crashing = fill(cluster, "once", 2, "--on-uncertain", "hold")
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "once", "-n", 2)
        receiver.take().answer()
        receiver.take().hang_up()
        assert outcomes(worker) == ["done", "nacked"]
    assert cluster.task(crashing)["state"] == "held"


@pytest.mark.slow
def test_idle_connections_that_the_service_closes_cost_no_attempt(cluster):
    certs = cluster.folder / "idle"
    cert("init", "--center", "127.0.0.1", "--manager", "127.0.0.1", "--out", certs)
    for tls_dir in (None, certs / "127.0.0.1/manager"):
        tasks = fill(cluster, "idle", 8)
        with Receiver(tls_dir) as receiver:
            worker = posting(cluster, receiver.url, "idle", "-j", 8, "-n", 9, "--post-ca-file", certs / "admin/ca.crt")
            requests = [receiver.take() for _ in tasks]
            for request in requests:
                request.answer(last=True)
            cluster.baton("task", "wait", *tasks)
            for request in requests:
                request.hang_up()
            cluster.produce("idle", ["x"])
            receiver.take().answer()
            assert outcomes(worker) == ["done"] * 9


def test_a_task_is_held_if_a_proxy_or_a_signal_ends_its_request(cluster):
    tasks = fill(cluster, "holding", 4, "--on-uncertain", "hold")
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "holding")
        for status in (500, 502, 504):
            receiver.take().answer(status)
        receiver.take()
        worker.signal(signal.SIGTERM)
        assert outcomes(worker, 143) == ["nacked"] * 3 + ["released"]
    assert [cluster.task(task)["state"] for task in tasks] == ["delayed", "held", "held", "held"]


def test_a_refusal_counts_even_if_its_body_breaks_off(cluster):
    _, gone = fill(cluster, "torn", 2)
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "torn", "-n", 2)
        for status in (503, 410):
            receiver.take().answer(status, b"half", last=True, content_length=8, retry_after=HOUR).hang_up()
        assert outcomes(worker) == ["postponed", "nacked"]
    assert cluster.task(gone)["state"] == "dead"


def test_requests_run_at_once_on_connections_that_are_kept(cluster):
    """With 100 requests open, each answer frees one connection for the next task. The consumer drops a connection after an idle second."""
    tasks = cluster.produce("left", range(100)) + cluster.produce("right", range(100, 200))
    later, reused = [], 0
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "left", "-q", "right", "-j", 100, "-n", 200, "--result-type", "text/csv",
                         "--post-timeout", "1h")
        for request in reversed([receiver.take() for _ in range(100)]):
            freed = time.monotonic()
            request.answer(200, request.body, content_type="text/html")
            later.append(receiver.take())
            reused += later[-1].port == request.port
            assert later[-1].port == request.port or time.monotonic() - freed > 1
        for request in reversed(later):
            request.answer(200, request.body, content_type="text/html")
        assert {row["id"]: row["result"] for row in worker.finish(0)[0]} == dict(zip(tasks, map(str, range(200))))
    assert reused >= 90  # A slow run is no excuse, because a stall costs only the one connection that is idle.
    assert cluster.rows("task", "result", tasks[0])[0]["content_type"] == "text/csv"


def test_a_response_is_cut_to_what_the_queue_keeps_and_not_read_to_its_end(cluster):
    for queue, limit in (("short", 10), ("long", 1 << 20)):
        tasks = fill(cluster, queue, 2, "--output-bytes", limit)
        with Receiver() as receiver:
            worker = posting(cluster, receiver.url, queue, "-n", 2)
            receiver.take().answer(200, b"x" * limit, content_type="\xff")
            receiver.take().answer(200, b"x" * (2 << 20), content_length=1 << 40)
            assert [len(row["result"]) for row in worker.finish(0)[0]] == [limit, limit]
        assert [cluster.task(task).get("result_cut", False) for task in tasks] == [False, True]


def test_a_missing_response_fails_and_is_uncertain_only_if_the_request_was_sent(cluster):
    refused, broken, silent = fill(cluster, "missing", 3, "--on-uncertain", "hold")
    with Receiver() as receiver, socket.socket() as deaf:
        deaf.bind(("127.0.0.1", 0))
        url = f"http://me:hush@127.0.0.1:{deaf.getsockname()[1]}/hush"
        assert outcomes(posting(cluster, url, "missing", "--task", refused)) == ["postponed"]
        worker = posting(cluster, receiver.url, "missing", "--task", broken)
        receiver.take().send(b"HTTP/1.").hang_up()
        assert outcomes(worker) == ["nacked"]
        deaf.listen()
        assert outcomes(posting(cluster, url, "missing", "--task", silent, "--post-timeout", "100ms")) == ["nacked"]
    assert (cluster.task(refused)["failures"], cluster.task(broken)["state"]) == (0, "held")
    assert "time" in (reason := cluster.task(silent)["reason"]), reason


def test_a_certificate_needs_a_trusted_authority_and_the_name_of_the_host(cluster):
    certs = cluster.folder / "certs"
    cert("init", "--center", "127.0.0.1", "--manager", "127.0.0.1", "--out", certs)
    stranger = issue(certs / "stranger", certs / "authority", "subjectAltName=DNS:other.invalid")
    trust = ("--post-ca-file", certs / "admin/ca.crt")
    fill(cluster, "tls", 3)
    with Receiver(certs / "127.0.0.1/manager") as receiver, Receiver(stranger) as other:
        for words, url, flags in (("certificate problem", receiver.url, ()), ("subject name", other.url, trust)):
            worker = posting(cluster, url, "tls", "-n", 1, *flags)
            worker.await_said(words)
            assert outcomes(worker) == ["postponed"]
        worker = posting(cluster, receiver.url, "tls", "-n", 1, *trust)
        receiver.take().answer()
        assert outcomes(worker) == ["done"]


def test_a_signal_releases_open_requests_unless_they_end_within_the_drain(cluster):
    task, = fill(cluster, "stopping", 1, "--max-attempts", 1)
    with Receiver() as receiver:
        for flags, outcome in (([], "released"), (["--drain", "50ms"], "released"), (["--drain", "5m"], "done")):
            worker = posting(cluster, receiver.url, "stopping", *flags)
            request = receiver.take()
            worker.signal(signal.SIGTERM)
            if outcome == "done":
                worker.await_said("claiming no more tasks; 1 running")
                await_condition(lambda: cluster.task(task).get("started"), 60, "the task counts as started")
                request.answer()
            assert outcomes(worker, 143) == [outcome]


def test_a_cancelled_task_loses_its_request_and_the_next_is_sent(cluster):
    first, _ = fill(cluster, "cancelled", 2)
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "cancelled", "-n", 2, "--lease", "6s", "--post-timeout", "1h")
        request = receiver.take()
        cluster.baton("task", "cancel", first)
        request.await_abort()
        receiver.take().answer()
        assert outcomes(worker) == ["cancelled", "done"]


def test_mistakes_are_refused_at_the_start_and_no_secret_is_quoted(cluster):
    with Receiver() as receiver:
        post, keys = ("--post", receiver.url), ("--signing-key-file", key_file(cluster))
        for words, *flags in (("requires --signing-key-file", *post), ("requires --post", *keys),
                              ("excludes", *post, *keys, "--exec", "true"), ("1ms to 12h", *post, *keys, "--post-timeout", "0s"),
                              ("not a PEM file", *post, *keys, "--post-ca-file", key_file(cluster)),
                              ("must begin with http", "--post", receiver.url.replace("http", "ftp"), *keys),
                              ("URL is invalid", "--post", receiver.url + "\r", *keys),
                              ("not the key itself", *post, keys[0], KEY), ("No such file", *post, keys[0], cluster.folder / "absent")):
            assert words in (said := refusal(cluster, *flags)), said
        for words, text in (("is empty", "\n"), ("24 to 64 bytes", KEY[:34]), ("in base64", f'"{KEY}"'), ("4 KiB", f"{KEY}\n" * 99)):
            assert words in (said := refusal(cluster, *post, keys[0], "/dev/stdin", input=text)), said
        file_of(cluster, "libcurl.so.4", b"")
        broken = os.environ | {"LD_LIBRARY_PATH": str(cluster.folder)}
        assert "install the package libcurl4" in refusal(cluster, *post, *keys, code=1, env=broken)
    assert b"libcurl" not in subprocess.check_output(["ldd", BIN / "baton"])


@pytest.mark.slow
def test_a_request_is_aborted_at_the_time_limit_of_its_task(cluster):
    task, = fill(cluster, "limited", 1, "--attempt-timeout", "3s")
    with Receiver() as receiver:
        worker = posting(cluster, receiver.url, "limited", "-n", 1, "--post-timeout", "1h")
        receiver.take().await_abort()
        assert outcomes(worker, 4) == ["superseded"]
    assert (cluster.task(task)["expiries"], cluster.task(task)["failures"]) == (1, 0)


@pytest.mark.slow
@pytest.mark.cluster(managers=1)
def test_without_a_center_a_request_is_aborted_unless_it_may_finish(cluster):
    with Receiver() as receiver:
        workers, requests = {}, {}
        for policy in ("stop", "finish"):
            cluster.produce(policy, ["x"])
            workers[policy] = posting(cluster, receiver.url, policy, "-n", 1, "--lease", "3s", "--cut-off", policy)
            requests[policy] = receiver.take()
        cluster.center.kill()
        requests["stop"].await_abort()
        workers["finish"].await_said("the request stays open")
        requests["finish"].answer()
        cluster.center.start()
        assert (outcomes(workers["stop"], 4), outcomes(workers["finish"])) == (["superseded"], ["done"])


@pytest.mark.slow
@pytest.mark.cluster(managers=1, tls=True)
def test_the_right_to_consume_is_enough_to_send_a_topic_with_its_tombstones(cluster):
    with Receiver() as receiver:
        cluster.security.add_user("hook", "consume:crm")
        cluster.baton("topic", "create", "users", "--compact")
        cluster.baton("topic", "subscribe", "users", "-q", "crm")
        cluster.baton("topic", "delete", "users", "alice")
        worker = posting(cluster, receiver.url, "crm", "-n", 2, "--tls-dir", cluster.security.trust_only(), "--secret-file",
                         cluster.security.secret_file("hook"))
        receiver.take().answer(429, retry_after=1)
        request = receiver.take().answer()
        assert outcomes(worker) == ["postponed", "done"]
        assert (request.body, request.headers["baton-order-key"], request.headers["baton-tombstone"]) == (b"", "alice", "1")
