"""What a worker tells the cluster about itself, and what it leaves out for a cluster of release 0.4.0."""

import json
import platform
import socket
import threading
import urllib.request

import pytest

import baton_client
from baton_client.running.handler import subscription_name
from baton_client.worker.announcer import Offer
from baton_client.worker.messages import HandlerInfo
from mock_manager import mock_manager
from programs import fails, stop
from support import PATIENCE, wait_for

FAILING = '''
@task
def push():
    raise ConnectionResetError(104, "reset")
'''


def offer_of(homes, queues):
    return Offer({name: HandlerInfo(queue, False, None) for name, queue in homes.items()}, queues)


def served(offer):
    return {each["queue"]: (each["types"], each["anyType"]) for each in offer.served()}


def test_a_function_is_offered_in_its_queue_and_where_it_has_come_from():
    offer = offer_of({"mail": "a", "push": "b", subscription_name("orders", "c"): "c"}, ["a", "b", "c", "other"])
    assert served(offer) == {"a": (["mail"], False), "b": (["push"], False), "c": ([], True), "other": (["mail", "push"], False)}
    offer.note("a", "push")
    assert served(offer)["a"] == (["mail", "push"], False)


@pytest.mark.parametrize("count, length", [(1024, 4), (250, 200)])
def test_a_list_beyond_the_limits_becomes_any_type(count, length):
    homes = {"mail": "a", "push": "c"} | {str(number).zfill(length): "b" for number in range(count)}
    assert served(offer_of(homes, ["a", "b", "c"])) == {"a": (["mail"], False), "b": ([], True), "c": (["push"], False)}


@pytest.mark.parametrize("is_old", [True, False], ids=["0.4.0", "silent"])
def test_a_manager_that_refuses_or_ignores_announcements_does_not_hinder_the_work(program, queue, monkeypatch, cleanup, output, is_old):
    claim = {"taskId": "1", "token": "1", "queue": queue, "taskType": "push", "lease": 30} | ({} if is_old else {"attemptLimit": 1})
    claims, poll_ended, over = [claim], threading.Event(), threading.Event()

    def answer(route, fields):
        if route == "/operations":
            return {"results": [{}] * len(fields["operations"])}
        if route != "/claims":
            over.wait(0 if is_old or route != "/workers/announce" else PATIENCE)
            return {"code": "not_found", "detail": "no such route", "retryable": False}
        if not fields["max"]:
            poll_ended.set()
        return {"claims": [claims.pop()] if claims or not poll_ended.wait(PATIENCE) else []}

    manager = cleanup.enter_context(mock_manager(answer))
    cleanup.callback(over.set)
    cleanup.callback(poll_ended.set)
    monkeypatch.setenv("BATON_URL", manager.url)
    program.write(FAILING)
    worker = program.work()
    failure, = wait_for(lambda: [each for _, fields in manager.asked for each in fields.get("operations", ()) if each["op"] == "fail"])
    stop(worker)
    assert failure.get("fingerprint") == (None if is_old else "ConnectionResetError ECONNRESET in push")
    assert not is_old or [route for route, _ in manager.asked].count("/workers/announce") == 1
    assert "tried again" not in output()


@pytest.mark.slow
@pytest.mark.parametrize("flags", [[], ["--threads"], ["--single-process"]], ids=str)
def test_the_cluster_knows_a_worker_and_its_failures_until_it_stops(program, queue, cluster_url, flags):
    def look(path):
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{cluster_url}/api/v1{path}") as answer:
            return json.load(answer)

    def profiles():
        return [each for each in look("/workers")["workers"] if each["name"] == queue and "software" in each]

    program.write(FAILING, '''
        @app.workflow(queue=os.environ["SAMPLE_QUEUE"])
        def order():
            current_job().step("push", push, attempts=3, backoff=0)
    ''')
    worker = program.work("--name", queue, "--concurrency", "2", *flags)
    profile = wait_for(profiles)[0]
    assert profile["software"] == f"baton-client {baton_client.__version__} (Python {platform.python_version()})"
    assert (profile["host"], profile["concurrency"]) == (socket.gethostname(), 2)
    assert profile["serves"] == [{"queue": queue, "types": ["order", "pid", "push"], "anyType": False}]
    for name in ("push", "order"):
        assert fails(program.send(name), "reset")["fingerprint"] == "ConnectionResetError ECONNRESET in push"
    assert {each["type"]: each["total"]["failed"] for each in look(f"/types?queue={queue}")["types"]} == {"order": 3, "pid": 0, "push": 1}
    stop(worker)
    assert not profiles()
