#!/usr/bin/python3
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
from unittest import mock
from urllib.parse import unquote

HERE = Path(__file__).resolve().parent
from tests.harness.cluster import Cluster
from tests.harness.daemon import run_program
from tests.harness.paths import BIN
from tests.harness.security import cert, issue
from tests.harness.waiting import await_condition
from tests.harness.worker import Worker
from tests.integration.cases import run
from tests.integration.push.receiver import Receiver

SECRET = bytes(range(32))
KEY, OLD_KEY, OTHER_KEY = ("whsec_" + base64.b64encode(key).decode() for key in (SECRET, b"o" * 24, b"x" * 64))
HOUR = 3600


def file_of(name, content):
    (TRIO.folder / name).write_bytes(content)
    return TRIO.folder / name


def posting(url, queue, *flags, keys=None, cluster=None):
    return Worker(cluster or TRIO, queue, "--post", url, "--signing-key-file", keys or KEY_FILE, *flags)


def outcomes(worker, code=0):
    rows, said = worker.finish(code)
    assert "hush" not in said and KEY[6:] not in said and "\x1b" not in said, said
    return [row["outcome"] for row in rows]


def show(task):
    return TRIO.rows("task", "show", task)[0]


def fill(queue, count, *settings):
    """A failed task of this queue does not come back while the test runs."""
    TRIO.baton("queue", "set", queue, "--backoff", "5h..5h", *settings)
    return TRIO.produce(queue, range(count))


def produce_objects(queue, *tasks):
    return TRIO.baton("produce", "-q", queue, "--json-lines", stdin="\n".join(map(json.dumps, tasks))).split()


def standardwebhooks_verifies_a_request_with_each_key_of_the_file():
    TRIO.produce("signed", ['{"name": "Zoë"}'])
    with Receiver() as receiver:
        worker = posting(receiver.url, "signed", "-n", 1, keys=file_of("two", f"\ufeff{KEY}\r\n\r\n {OLD_KEY[6:]}".encode()))
        request = receiver.take().answer(204)
        assert outcomes(worker) == ["done"]
    folder = shutil.copytree(HERE / "verifier", TRIO.folder / "verifier")
    subprocess.run(["npm", "ci", "--silent", "--ignore-scripts", "--prefer-offline", "--no-audit"], cwd=folder, check=True, timeout=240)
    body, headers = request.body.decode(), request.headers
    tries = [(KEY, body, headers), (OLD_KEY, body, headers),
             (OTHER_KEY, body, headers), (KEY, body + " ", headers), (KEY, body, headers | {"webhook-id": "1"})]
    verdicts = subprocess.check_output(["node", folder / "verify.mjs"], input=json.dumps(tries), text=True, timeout=60)
    assert verdicts.splitlines() == ["valid"] * 2 + ["No matching signature found"] * 3


def any_payload_is_sent_and_signed_unchanged():
    text, binary = "text/plain; charset=utf-8", "application/octet-stream"
    types = {b"[1]\r\n": "application/json", b"": text, b"{}\0": binary, b"\xff": binary, b"x" * (1 << 20): text}
    produce_objects("bytes", *({"payload_base64": base64.b64encode(payload).decode()} for payload in types))
    with Receiver() as receiver:
        worker = posting(receiver.url, "bytes", "-n", len(types))
        for payload, content_type in types.items():
            request = receiver.take().answer()
            signed = "{webhook-id}.{webhook-timestamp}.".format_map(request.headers).encode() + payload
            assert (request.headers["content-type"], request.body) == (content_type, payload)
            assert request.headers["webhook-signature"] == "v1," + base64.b64encode(hmac.digest(SECRET, signed, "sha256")).decode()
        assert outcomes(worker) == ["done"] * len(types)


def a_retry_has_the_same_id_and_a_larger_token_and_texts_stay_in_their_headers():
    name = "ü 100%+\r\nx-added: 1"
    TRIO.baton("queue", "set", "retried", "--backoff", "0s..0s")
    task, = produce_objects("retried", {"payload": "x", "name": name, "type": "user.created", "order_key": "alice"})
    with Receiver() as receiver:
        worker = posting(receiver.url, "retried", "-n", 2)
        requests = receiver.take().answer(500), receiver.take().answer(201, b"[42]", content_type="application/json")
        rows, _ = worker.finish(0)
    for attempt, request, row in zip("12", requests, rows, strict=True):
        assert (request.line, request.headers["webhook-id"]) == ("POST /hook?code=hush HTTP/1.1", task)
        assert {header: unquote(value) for header, value in request.headers.items() if header.startswith(("baton-", "x-"))} == {
            "baton-token": row["token"], "baton-attempt": attempt, "baton-queue": "retried", "baton-task-name": name,
            "baton-task-type": "user.created", "baton-order-key": "alice"}
    assert int(rows[0]["token"]) < int(rows[1]["token"])
    result, = TRIO.rows("task", "result", task)
    assert (result["result"], result["content_type"]) == ("[42]", "application/json")


def gone_makes_a_task_dead_and_other_statuses_fail_without_a_redirect():
    tasks = fill("failing", 5)
    with Receiver() as receiver:
        worker = posting(receiver.url, "failing", "-n", 5)
        for status in (410, 404, 502, 302, 307):
            receiver.take().answer(status, b"no\x1bway\xff\r\n", location=receiver.url)
        assert outcomes(worker) == ["nacked"] * 5
    assert [(row["state"], row["reason"]) for row in map(show, tasks)] == [
        ("dead", "HTTP 410: no way�"), ("delayed", "HTTP 404: no way�"), ("delayed", "HTTP 502: no way�"),
        ("delayed", "HTTP 302: redirects are not followed"), ("delayed", "HTTP 307: redirects are not followed")]


def a_busy_service_postpones_a_task_for_as_long_as_it_asks():
    tasks = fill("busy", 3, "--max-attempts", 1)
    with Receiver() as receiver:
        worker = posting(receiver.url, "busy", "-n", 3)
        for status, until in ((429, HOUR), (503, formatdate(time.time() + 2 * HOUR, usegmt=True)), (429, 2**62)):
            receiver.take().answer(status, retry_after=until)
        assert outcomes(worker) == ["postponed"] * 3
    assert [(row["failures"], round(row["ready_in_ms"] / 1000 / HOUR)) for row in map(show, tasks)] == [(0, 1), (0, 2), (0, 24)]


def a_task_is_postponed_without_a_usable_time_too():
    answers = [{}, *({"retry_after": text} for text in ("0", "-5", "soon", formatdate(1, usegmt=True)))]
    fill("vague", 5, "--max-attempts", 1)
    with Receiver() as receiver:
        worker = posting(receiver.url, "vague", "-n", 10)
        for headers in answers:
            receiver.take().answer(503, **headers)
        for _ in answers:
            receiver.take().answer()
        rows, said = worker.finish(0)
    assert [row["outcome"] for row in rows] == ["postponed"] * 5 + ["done"] * 5
    assert "postponed for 0" not in said, said


def clock_ahead(seconds):
    clocks = TRIO.folder / "clocks.so"
    subprocess.run(["gcc", "-shared", "-fPIC", "-o", clocks, HERE.parents[1] / "rig/clocks.c"], check=True)
    return mock.patch.dict(os.environ, LD_PRELOAD=str(clocks), RIG_CLOCK=str(file_of("ahead", struct.pack("<q", seconds * 10**9))))


def a_task_that_is_a_day_old_fails_instead():
    fill("old", 2)
    for hours, outcome in ((23, "postponed"), (25, "nacked")):
        with Receiver() as receiver, clock_ahead(hours * HOUR):
            worker = posting(receiver.url, "old", "-n", 1)
            receiver.take().answer(429, retry_after=HOUR)
            assert outcomes(worker) == [outcome]


def the_day_begins_when_a_task_becomes_due_or_is_redriven():
    redriven, plain = fill("due", 2)
    delayed, = produce_objects("due", {"payload": "x", "delay": "20s"})
    with Receiver() as receiver:
        worker = posting(receiver.url, "due", "--task", redriven)
        receiver.take().answer(410)
        assert outcomes(worker) == ["nacked"]
        await_condition(lambda: show(delayed)["state"] == "ready", 60, "the delay is over")
        TRIO.baton("dead", "redrive", redriven)
        with clock_ahead(24 * HOUR - 19):
            worker = posting(receiver.url, "due", "-n", 3)
        for _ in range(3):
            receiver.take().answer(429, retry_after=HOUR)
        assert {row["id"]: row["outcome"] for row in worker.finish(0)[0]} == {plain: "nacked", redriven: "postponed", delayed: "postponed"}


def a_request_is_not_repeated_when_its_kept_connection_closes():
    _, crashing = fill("once", 2, "--on-uncertain", "hold")
    with Receiver() as receiver:
        worker = posting(receiver.url, "once", "-n", 2)
        receiver.take().answer()
        receiver.take().hang_up()
        assert outcomes(worker) == ["done", "nacked"]
    assert show(crashing)["state"] == "held"


def idle_connections_that_the_service_closes_cost_no_attempt():
    certs = TRIO.folder / "idle"
    cert("init", "--center", "127.0.0.1", "--manager", "127.0.0.1", "--out", certs)
    for tls_dir in (None, certs / "127.0.0.1/manager"):
        tasks = fill("idle", 8)
        with Receiver(tls_dir) as receiver:
            worker = posting(receiver.url, "idle", "-j", 8, "-n", 9, "--post-ca-file", certs / "admin/ca.crt")
            requests = [receiver.take() for _ in tasks]
            for request in requests:
                request.answer(last=True)
            TRIO.baton("task", "wait", *tasks)
            for request in requests:
                request.hang_up()
            TRIO.produce("idle", ["x"])
            receiver.take().answer()
            assert outcomes(worker) == ["done"] * 9


def a_task_is_held_if_a_proxy_or_a_signal_ends_its_request():
    tasks = fill("holding", 4, "--on-uncertain", "hold")
    with Receiver() as receiver:
        worker = posting(receiver.url, "holding")
        for status in (500, 502, 504):
            receiver.take().answer(status)
        receiver.take()
        worker.signal(signal.SIGTERM)
        assert outcomes(worker, 143) == ["nacked"] * 3 + ["released"]
    assert [show(task)["state"] for task in tasks] == ["delayed", "held", "held", "held"]


def a_refusal_counts_even_if_its_body_breaks_off():
    _, gone = fill("torn", 2)
    with Receiver() as receiver:
        worker = posting(receiver.url, "torn", "-n", 2)
        for status in (503, 410):
            receiver.take().answer(status, b"half", last=True, content_length=8, retry_after=HOUR).hang_up()
        assert outcomes(worker) == ["postponed", "nacked"]
    assert show(gone)["state"] == "dead"


def requests_run_at_once_on_connections_that_are_kept():
    tasks = TRIO.produce("left", range(100)) + TRIO.produce("right", range(100, 200))
    ports, arrived = set(), []
    with Receiver() as receiver:
        worker = posting(receiver.url, "left", "-q", "right", "-j", 100, "-n", 200, "--result-type", "text/csv")
        for _ in range(2):
            requests = [receiver.take() for _ in range(100)]
            arrived.append(time.monotonic())
            for request in reversed(requests):
                ports.add(request.answer(200, request.body, content_type="text/html").port)
        assert {row["id"]: row["result"] for row in worker.finish(0)[0]} == dict(zip(tasks, map(str, range(200))))
    # On a slow machine, some connections may be idle for too long to be reused.
    assert len(ports) == 100 or arrived[1] - arrived[0] > 1, len(ports)
    assert TRIO.rows("task", "result", tasks[0])[0]["content_type"] == "text/csv"


def a_response_is_cut_to_what_the_queue_keeps_and_not_read_to_its_end():
    for queue, limit in (("short", 10), ("long", 1 << 20)):
        tasks = fill(queue, 2, "--output-bytes", limit)
        with Receiver() as receiver:
            worker = posting(receiver.url, queue, "-n", 2)
            receiver.take().answer(200, b"x" * limit, content_type="\xff")
            receiver.take().answer(200, b"x" * (2 << 20), content_length=1 << 40)
            assert [len(row["result"]) for row in worker.finish(0)[0]] == [limit, limit]
        assert [show(task).get("result_cut", False) for task in tasks] == [False, True]


def a_missing_response_fails_and_is_uncertain_only_if_the_request_was_sent():
    refused, broken, silent = fill("missing", 3, "--on-uncertain", "hold")
    with Receiver() as receiver, socket.socket() as deaf:
        deaf.bind(("127.0.0.1", 0))
        url = f"http://me:hush@127.0.0.1:{deaf.getsockname()[1]}/hush"
        assert outcomes(posting(url, "missing", "--task", refused)) == ["nacked"]
        worker = posting(receiver.url, "missing", "--task", broken)
        receiver.take().answer(200, b"half", content_length=8).socket.shutdown(socket.SHUT_WR)
        assert outcomes(worker) == ["nacked"]
        deaf.listen()
        assert outcomes(posting(url, "missing", "--task", silent, "--post-timeout", "100ms")) == ["nacked"]
    assert (show(refused)["state"], show(broken)["state"]) == ("delayed", "held")
    assert "time" in (reason := show(silent)["reason"]), reason


def a_certificate_needs_a_trusted_authority_and_the_name_of_the_host():
    certs = TRIO.folder / "certs"
    cert("init", "--center", "127.0.0.1", "--manager", "127.0.0.1", "--out", certs)
    stranger = issue(certs / "stranger", certs / "authority", "subjectAltName=DNS:other.invalid")
    trust = ("--post-ca-file", certs / "admin/ca.crt")
    untrusted, misnamed, _ = fill("tls", 3)
    with Receiver(certs / "127.0.0.1/manager") as receiver, Receiver(stranger) as other:
        assert outcomes(posting(receiver.url, "tls", "-n", 1)) == ["nacked"]
        assert outcomes(posting(other.url, "tls", "-n", 1, *trust)) == ["nacked"]
        worker = posting(receiver.url, "tls", "-n", 1, *trust)
        receiver.take().answer()
        assert outcomes(worker) == ["done"]
    assert "certificate problem" in show(untrusted)["reason"] and "subject name" in show(misnamed)["reason"]


def a_signal_releases_open_requests_unless_they_end_within_the_drain():
    task, = fill("stopping", 1, "--max-attempts", 1)
    with Receiver() as receiver:
        for flags, outcome in (([], "released"), (["--drain", "50ms"], "released"), (["--drain", "5m"], "done")):
            worker = posting(receiver.url, "stopping", *flags)
            request = receiver.take()
            worker.signal(signal.SIGTERM)
            if outcome == "done":
                worker.await_said("claiming no more tasks; 1 running")
                await_condition(lambda: show(task).get("started"), 60, "the task counts as started")
                request.answer()
            assert outcomes(worker, 143) == [outcome]


def a_cancelled_task_loses_its_request_and_the_next_is_sent():
    first, _ = fill("cancelled", 2)
    with Receiver() as receiver:
        worker = posting(receiver.url, "cancelled", "-n", 2, "--lease", "6s", "--post-timeout", "1h")
        request = receiver.take()
        TRIO.baton("task", "cancel", first)
        request.await_abort()
        receiver.take().answer()
        assert outcomes(worker) == ["cancelled", "done"]


def mistakes_are_refused_at_the_start_and_no_secret_is_quoted():
    def refusal(*flags, code=2, **options):
        said = run_program("baton", *TRIO.command("consume", "-q", "none", "--wait", "0s", *flags)[1:], code=code, **options)
        assert "hush" not in said and KEY[6:20] not in said, said
        return said

    with Receiver() as receiver:
        post, keys = ("--post", receiver.url), ("--signing-key-file", KEY_FILE)
        for words, *flags in (("requires --signing-key-file", *post), ("requires --post", *keys),
                              ("excludes", *post, *keys, "--exec", "true"), ("1ms to 12h", *post, *keys, "--post-timeout", "0s"),
                              ("not a PEM file", *post, *keys, "--post-ca-file", KEY_FILE),
                              ("must begin with http", "--post", receiver.url.replace("http", "ftp"), *keys),
                              ("URL is invalid", "--post", receiver.url + "\r", *keys),
                              ("not the key itself", *post, keys[0], KEY), ("No such file", *post, keys[0], TRIO.folder / "absent")):
            assert words in (said := refusal(*flags)), said
        for words, text in (("is empty", "\n"), ("24 to 64 bytes", KEY[:34]), ("in base64", f'"{KEY}"'), ("4 KiB", f"{KEY}\n" * 99)):
            assert words in (said := refusal(*post, keys[0], "/dev/stdin", input=text)), said
        file_of("libcurl.so.4", b"")
        assert "install the package libcurl4" in refusal(*post, *keys, code=1, env=os.environ | {"LD_LIBRARY_PATH": str(TRIO.folder)})
    assert b"libcurl" not in subprocess.check_output(["ldd", BIN / "baton"])


def a_request_is_aborted_at_the_time_limit_of_its_task():
    task, = fill("limited", 1, "--attempt-timeout", "3s")
    with Receiver() as receiver:
        worker = posting(receiver.url, "limited", "-n", 1, "--post-timeout", "1h")
        receiver.take().await_abort()
        assert outcomes(worker, 4) == ["superseded"]
    assert (show(task)["expiries"], show(task)["failures"]) == (1, 0)


def without_a_center_a_request_is_aborted_unless_it_may_finish():
    with Cluster(managers=1) as trio, Receiver() as receiver:
        workers, requests = {}, {}
        for policy in ("stop", "finish"):
            trio.produce(policy, ["x"])
            workers[policy] = posting(receiver.url, policy, "-n", 1, "--lease", "3s", "--cut-off", policy, cluster=trio)
            requests[policy] = receiver.take()
        trio.center.kill()
        requests["stop"].await_abort()
        workers["finish"].await_said("the request stays open")
        requests["finish"].answer()
        trio.center.start()
        assert (outcomes(workers["stop"], 4), outcomes(workers["finish"])) == (["superseded"], ["done"])


def the_right_to_consume_is_enough_to_send_a_topic_with_its_tombstones():
    with Cluster(managers=1, tls=True) as cluster, Receiver() as receiver:
        cluster.security.add_user("hook", "consume:crm")
        cluster.baton("topic", "create", "users", "--compact")
        cluster.baton("topic", "subscribe", "users", "-q", "crm")
        cluster.baton("topic", "delete", "users", "alice")
        worker = posting(receiver.url, "crm", "-n", 2, "--tls-dir", cluster.security.trust_only(), "--secret-file", cluster.security.secret_file("hook"),
                         cluster=cluster)
        receiver.take().answer(429, retry_after=1)
        request = receiver.take().answer()
        assert outcomes(worker) == ["postponed", "done"]
    assert (request.body, request.headers["baton-order-key"], request.headers["baton-tombstone"]) == (b"", "alice", "1")


if __name__ == "__main__":
    os.environ["no_proxy"] = ",".join(filter(None, ["127.0.0.1", os.environ.get("no_proxy")]))
    with Cluster(managers=1) as TRIO:
        KEY_FILE = file_of("key", f"{KEY}\n".encode())
        run([standardwebhooks_verifies_a_request_with_each_key_of_the_file, any_payload_is_sent_and_signed_unchanged,
             a_retry_has_the_same_id_and_a_larger_token_and_texts_stay_in_their_headers,
             gone_makes_a_task_dead_and_other_statuses_fail_without_a_redirect, a_busy_service_postpones_a_task_for_as_long_as_it_asks,
             a_task_that_is_a_day_old_fails_instead, requests_run_at_once_on_connections_that_are_kept,
             a_response_is_cut_to_what_the_queue_keeps_and_not_read_to_its_end,
             a_missing_response_fails_and_is_uncertain_only_if_the_request_was_sent,
             a_certificate_needs_a_trusted_authority_and_the_name_of_the_host,
             a_signal_releases_open_requests_unless_they_end_within_the_drain, a_cancelled_task_loses_its_request_and_the_next_is_sent,
             a_request_is_not_repeated_when_its_kept_connection_closes, a_task_is_held_if_a_proxy_or_a_signal_ends_its_request,
             a_refusal_counts_even_if_its_body_breaks_off, mistakes_are_refused_at_the_start_and_no_secret_is_quoted],
            slow=[a_task_is_postponed_without_a_usable_time_too, a_request_is_aborted_at_the_time_limit_of_its_task,
                  the_day_begins_when_a_task_becomes_due_or_is_redriven, idle_connections_that_the_service_closes_cost_no_attempt,
                  without_a_center_a_request_is_aborted_unless_it_may_finish,
                  the_right_to_consume_is_enough_to_send_a_topic_with_its_tombstones])
