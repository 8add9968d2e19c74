"""The API and the page's files below a path of a real nginx. tests/integration/page opens the page there."""
import contextlib
import json
import re
from typing import Any
from urllib.parse import quote, urljoin

import pytest

from tests.harness.rest import ask, connect, post
from tests.integration.operations.nginx import EXAMPLE, nginx_for
from tests.integration.operations.operator_tools import hang_up_while_waiting

API = "/baton/api/v1"
pytestmark = pytest.mark.cluster(managers=2, http=True, shared=True)


def call(front: str, path: str, body: object = None, **headers: str) -> Any:
    status, text = ask(front, path, body, **headers)
    assert status in (200, 201), f"{path}: {status} {text}"
    return json.loads(text)


def work_through(front: str, *queues: str) -> None:
    """Follows only the links that it is given."""
    api = call(front, f"{API}/openapi.json")["servers"][0]["url"]
    for queue in queues:
        with contextlib.closing(connect(front)) as connection:
            connection.request("POST", f"{api}/tasks", json.dumps({"queue": queue}), {"Origin": f"http://{front}"})
            location = connection.getresponse().headers["Location"]
        call(front, f"{api}/tasks", {"queue": queue})
        path = f"{api}/queues/{quote(queue, safe='')}"
        claim, = call(front, f"{path}/claims?wait=50", {})["claims"]
        following, = call(front, f"{claim['url']}/complete", {"next": queue, "wait": 50})["claims"]
        call(front, f"{following['url']}/complete", {})
        assert [call(front, location)["status"], call(front, path)["name"], call(front, path)["done"]] == ["SUCCESS", queue, 2]


def test_links_and_all_queue_names_work_with_the_example(cluster):
    with nginx_for(cluster) as front:
        work_through(front, "mail", "team/mail", "a//b", "a/../b", "/a/", "lost+a")
        files = re.findall(r'(?:src|href)="([^"]+)"', ask(front, "/baton/")[1])
        assert {ask(front, urljoin("/baton/", file))[0] for file in files if not file.startswith("data:")} == {200}


def test_the_example_passes_on_hang_ups_events_and_large_requests(cluster):
    with nginx_for(cluster) as front, contextlib.closing(connect(front)) as stream:
        hang_up_while_waiting(front, "/baton")
        stream.request("GET", f"{API}/events?queue=large")
        events = iter(stream.getresponse())
        assert b"event: ready\n" in events
        call(front, f"{API}/tasks", {"queue": "large", "payload": "\1" * 2**20}, Cookie="x" * 30_000)
        assert b"event: task\n" in events


def test_a_proxy_may_decode_the_slashes_of_a_name(cluster):
    with nginx_for(cluster, EXAMPLE.replace("baton$below_prefix", "baton/")) as front:
        work_through(front, "team/post", "a/b/c", "insurance/claims")
    direct = cluster.managers[0].http
    assert post(direct, "/queues/team/post/pause", {})["name"] == "team/post"
    assert ask(direct, "/api/v1/queues/insurance/claims")[0] == 405
