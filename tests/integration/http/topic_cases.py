"""The cases of api_test.py for topics. It runs them, because it checks that all of openapi.json is exercised."""
import base64

import pytest

from tests.harness.waiting import await_condition
from tests.integration.http.checked_api import Api, Events, assert_has_fields


def publish(api, topic, *subjects):
    answer = api(f"POST /topics/{topic}/events", [{"subject": subject, "payload": subject} for subject in subjects])
    return [outcome["offset"] for outcome in answer["events"]]


def offsets(api, topic, query=""):
    return [event["offset"] for event in api(f"GET /topics/{topic}/events?{query}")["events"]]


def told(events):
    return [event.get("offset", event["event"]) for event in events]


def await_shown(api, topic, condition):
    return await_condition(lambda: condition(shown := api(f"GET /topics/{topic}")) and shown, 60, f"the state of {topic}")


def drop_all(api, topic):
    api(f"PATCH /topics/{topic}", {"keepAge": 1})
    await_shown(api, topic, lambda shown: shown["first"] == shown["end"])
    api(f"PATCH /topics/{topic}", {"keepAge": 0})


@pytest.mark.cluster(managers=2, http=True)
def test_topics_are_created_set_listed_and_removed(a, b):
    wish = {"name": "eu/orders", "keepAge": "2h", "keepBytes": "1GiB"}
    for api in (a, b):
        assert_has_fields(api("POST /topics", wish), {"name": "eu/orders", "compact": False, "keepAge": 7200, "keepBytes": 2**30})
    a("POST /topics", {"name": "eu/orders"}, 409)
    for wrong in ({}, {"name": "a b"}, {"name": "x", "keepBytes": "much"}, {"name": "x", "compact": True, "keepAge": 5}):
        a("POST /topics", wrong, 400)
    assert_has_fields(b("PATCH /topics/eu%2Forders", {"keepBytes": 0}), {"keepAge": 7200, "keepBytes": 0})
    assert publish(a, "eu%2Forders", "x") == [1]
    shown, = b("GET /topics")["topics"]
    assert_has_fields(shown, {"name": "eu/orders", "first": 1, "end": 2, "sealed": False, "subscriptions": []})
    shard, = [shard for shard in a("GET /shards")["shards"] if "topic" in shard]
    assert_has_fields(shard, {"shard": shown["shard"], "topic": "eu/orders", "owner": None, "leader": shown["leader"]})
    assert b.send("DELETE /topics/eu%2Forders/", None).getresponse().status == 404
    b("DELETE /topics/eu%2Forders", status=204)
    assert_has_fields(a("GET /topics"), {"topics": []})


@pytest.mark.cluster(managers=2, http=True)
def test_a_proxy_may_decode_the_slashes_in_names(a):
    a("POST /topics", {"name": "a/b", "compact": True})
    for headers in ({}, {"X_Forwarded_Prefix": "/baton"}):
        for request, body, status in (("PUT /topics/a/b/entities/c/events", {"payload": "v"}, 200), ("GET /topics/a/b", None, 200),
                                      ("GET /topics/a/b/events", None, 200), ("PUT /topics/a/b/subscriptions/q/r", None, 200),
                                      ("POST /topics/a/b/subscriptions/q/r/seek", {"to": "end"}, 200),
                                      ("DELETE /topics/a/b/subscriptions/q/r", None, 204), ("DELETE /topics/a/b/entities/", None, 404)):
            assert [request, a.send(request, body, **headers).getresponse().status] == [request, status]
    assert_has_fields(a("GET /topics/a%2Fb/entities/c%2Fevents"), {"offset": 2, "entity": "c/events"})


@pytest.mark.cluster(managers=2, http=True)
def test_events_keep_their_bytes_and_order_and_a_list_has_one_outcome_each(a, b):
    a("POST /topics", {"name": "log"})
    binary = base64.b64encode(bytes(range(256)) * 400).decode()
    assert_has_fields(b("POST /topics/log/events", {"subject": "a.é", "entity": "e", "payload": {"n": [1]}}, 201), {"offset": 1})
    items = [{"payloadBase64": binary}, {"paylod": 1}, {"subject": "a.*"}, {}, {"deleted": True}, {"payload": ""}]
    outcomes = a("POST /topics/log/events", items)["events"]
    assert [outcome.get("offset") or outcome["error"]["status"] for outcome in outcomes] == [2, 400, 400, 400, 400, 3]
    assert_has_fields(a("POST /topics/log/events", []), {"events": []})
    a("POST /topics/log/events?subject=x", status=400)
    a("POST /topics/log/events", {"payload": "x" * (2**20 + 1)}, 413)
    page = b("GET /topics/log/events")
    assert_has_fields(page, {"next": 4, "gone": 0, "caughtUp": True})
    for event, wanted in zip(page["events"], ({"subject": "a.é", "entity": "e", "payload": '{"n":[1]}'},
                                              {"payloadBase64": binary, "payload": None}, {"payload": ""}), strict=True):
        assert_has_fields(event, wanted)
    assert publish(b, "log", *["s"] * 1024) == list(range(4, 1028))


@pytest.mark.cluster(managers=2, http=True)
def test_pages_start_anywhere_match_subjects_and_tell_what_is_gone(a, b):
    a("POST /topics", {"name": "paged"})
    publish(a, "paged", "eu.paid", "eu.sent", "us.paid", "[x],y")
    for query, wanted in (("from=3", [3, 4]), ("from=END", []), ("from=1h", [1, 2, 3, 4]), ("from=2100-01-01+00:00Z", []),
                          ("match=*.paid", [1, 3]), ("match=us.%23&match=*.sent", [2, 3])):
        assert [query, offsets(b, "paged", query)] == [query, wanted]
    assert_has_fields(b("GET /topics/paged/events", {"match": ["[x],y"]})["events"][0], {"offset": 4})
    for query in ("from=0", "from=6", "from=soon", "match=", "match=a*", "match=" + ",".join("a" * 17), "cursor=1.2", "limit=0"):
        b(f"GET /topics/paged/events?{query}", status=400)
    page = a("GET /topics/paged/events?limit=1")
    assert_has_fields(page, {"next": 2, "caughtUp": False})
    onward = f"cursor={page['cursor']}"
    assert offsets(b, "paged", f"from=first&{onward}") == [2, 3, 4]
    drop_all(a, "paged")
    assert_has_fields(b(f"GET /topics/paged/events?{onward}"), {"events": [], "gone": 3, "next": 5, "caughtUp": True})
    a("DELETE /topics/paged", status=204)
    a("POST /topics", {"name": "paged"})
    publish(a, "paged", "one", "two")
    assert "from=first" in b(f"GET /topics/paged/events?{onward}", status=409)["hint"]


@pytest.mark.cluster(managers=2, http=True)
def test_an_entity_is_written_only_over_the_value_that_was_read(a, b):
    a("POST /topics", {"name": "prices", "compact": True})
    tea = "/topics/prices/entities/t%C3%A9"
    a(f"GET {tea}", status=404)
    a(f"PUT {tea}", {"subject": "no.payload"}, 400)
    a("POST /topics/prices/events", {"entity": "té", "payload": None}, 400)
    assert_has_fields(a(f"PUT {tea}", {"payload": "3", "ifOffset": 5}, 409), {"offset": 0})
    assert_has_fields(a(f"PUT {tea}", {"payload": "3", "ifOffset": 0}), {"offset": 1})
    assert_has_fields(b(f"PUT {tea}", {"payload": "", "ifOffset": 1, "subject": "free"}), {"offset": 2})
    assert_has_fields(a(f"GET {tea}"), {"offset": 2, "entity": "té", "subject": "free", "payload": ""})
    late = {"entity": "té", "payload": "4", "ifOffset": 1}
    assert_has_fields(b("POST /topics/prices/events", late, 409), {"code": "conflict", "offset": 2})
    assert_has_fields(b("POST /topics/prices/events", [late])["events"][0]["error"], {"code": "conflict", "offset": 2})
    assert offsets(a, "prices") == [2]
    assert offsets(a, "prices", "cursor=" + a("GET /topics/prices/events?limit=1")["cursor"]) == [2]
    b(f"DELETE {tea}?ifOffset=1", status=409)
    b(f"DELETE {tea}", status=400, **{"If-Match": '"1"'})
    b(f"PUT {tea}", {"payload": "5"}, 400, **{"If-None-Match": "*"})
    b(f"PUT {tea}", {"payload": "5"}, 400, **{"Idempotency-Key": "once"})
    assert_has_fields(b(f"DELETE {tea}?ifOffset=2"), {"offset": 3})
    a(f"GET {tea}", status=404)
    assert_has_fields(a("GET /topics/prices/events?from=3")["events"][0], {"entity": "té", "deleted": True, "payload": None})
    a("GET /topics/prices/entities/%ff", status=400)


@pytest.mark.cluster(managers=2, http=True)
def test_a_subscription_fills_its_queue_and_is_moved(a, b):
    a("POST /topics", {"name": "fed"})
    publish(a, "fed", "a.paid", "a.sent", "b.paid", "c.paid")
    path = "/topics/fed/subscriptions/fed.q"

    def await_subscription(**wanted):
        await_shown(a, "fed", lambda shown: wanted.items() <= shown["subscriptions"][0].items())

    subscription, = b(f"PUT {path}", {"from": "first", "match": ["*.paid"], "ahead": 2})["subscriptions"]
    assert_has_fields(subscription, {"queue": "fed.q", "match": ["*.paid"], "ahead": 2})
    await_subscription(position=4, lag=1, lost=0, unfinished=2)
    a(f"POST {path}/seek", status=400)
    a(f"POST {path}/seek", {"to": 4, "purge": True})
    await_subscription(position=5, lag=0, unfinished=1)
    a("PATCH /queues/fed.q", {"maxAttempts": 1})
    claim = b.claim("fed.q", lease="1h")
    assert_has_fields(claim, {"taskName": "fed@4", "taskType": "c.paid", "payload": "c.paid"})
    b(f"POST {claim['url']}/fail")
    assert_has_fields(a(f"POST {path}/seek", {"to": "end"})["oldTasks"], {"discarded": 0, "dead": 1, "held": 0})
    assert_has_fields(a(f"POST {path}/seek", {"to": "end", "discardDead": True})["oldTasks"], {"discarded": 1, "dead": 0, "held": 0})
    b(f"DELETE {path}", status=204)
    a(f"POST {path}/seek", {"to": "first"}, 404)


@pytest.mark.cluster(managers=2, http=True)
def test_a_stream_has_offsets_as_ids_and_resumes_at_another_manager(a, b):
    a("POST /topics", {"name": "live"})
    publish(a, "live", "yes", "no", "yes", "no")
    stream = Events(a, "match=yes", "live")
    assert [stream.next()["offset"], stream.last_id] == [1, "1"]
    assert [told(stream.until(event="caughtUp")), stream.last_id] == [[3, "caughtUp"], "4"]
    for offset in (5, 6):
        publish(b, "live", "yes")
        assert [stream.next()["offset"], stream.last_id] == [offset, str(offset)]
    assert told(Events(b, "from=end", "live", Last_Event_ID="4").until(event="caughtUp")) == [5, 6, "caughtUp"]
    assert told(Events(b, "match=no", "live", Last_Event_ID="7").until(event="caughtUp")) == ["restart", 2, 4, "caughtUp"]
    for query, headers in (("from=9", {}), ("", {"Last_Event_ID": "1.2"})):
        b(f"GET /topics/live/events?{query}", status=400, Accept="text/event-stream", **headers)
    b("GET /topics/nothing/events", status=404, Accept="text/event-stream")
    b("DELETE /topics/live", status=204)
    assert_has_fields(stream.until(event="problem")[-1], {"code": "not_found"})
    a("POST /topics", {"name": "live"})
    publish(a, "live", *["no"] * 7, "yes")
    assert told(Events(a, "match=yes", "live", Last_Event_ID=stream.last_id).until(event="caughtUp")) == ["restart", 8, "caughtUp"]


@pytest.mark.cluster(managers=2, http=True)
def test_a_stream_waits_for_a_slow_reader_and_keeps_nothing_for_it(a, b):
    count = 24  # of half a MiB each: more than the sockets hold
    a("POST /topics", {"name": "flood"})
    slow, quick = Events(a, topic="flood"), Events(a, topic="flood")
    for offset in range(1, count + 1):
        b("POST /topics/flood/events", {"payload": "x" * 2**19}, 201)
        assert_has_fields(quick.until(event="event")[-1], {"offset": offset})
    drop_all(a, "flood")
    *read, gone = slow.until(event="gone")
    assert told(read) == ["caughtUp", *range(1, count + 1 - gone["count"])]
    publish(a, "flood", "last")
    assert_has_fields(slow.next(), {"offset": count + 1})


@pytest.mark.cluster(managers=2, http=True)
def test_a_stream_outlasts_its_topics_leader_and_needs_no_center(cluster):
    api = Api(cluster.managers[0].http)
    api("POST /topics", {"name": "t"})
    publish(api, "t", "one")
    api("PUT /topics/t/subscriptions/q")
    name = api("GET /topics/t")["leader"]
    leader, other = sorted(cluster.managers, key=lambda manager: manager.name != name)
    api = Api(other.http)
    stream = Events(api, topic="t")
    stream.until(event="caughtUp")
    leader.kill()
    shown = api("GET /topics/t")
    assert [shown.get("leader"), shown.get("end"), shown["subscriptions"][0].get("lag")] == [None] * 3
    api("GET /topics/t/events", status=503)
    assert_has_fields(stream.next(), {"event": "link", "change": "down"})
    leader.start()
    assert_has_fields(stream.next(), {"event": "link", "change": "up"})
    cluster.center.kill()
    publish(api, "t", "two")
    assert_has_fields(stream.next(), {"offset": 2, "subject": "two"})
    assert api("GET /topics/t")["subscriptions"] == [{"queue": "q", "match": [], "ahead": 10000}]
