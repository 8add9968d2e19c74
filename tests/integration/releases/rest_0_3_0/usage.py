"""Uses every operation that the REST API of 0.3.0 added, as docs/http.md and openapi.json described it."""


def has(found, **wanted):
    assert {key: found.get(key) for key in wanted} == wanted, f"{found} instead of {wanted}"


def publish_and_subscribe(a, b, events):
    has(a("POST /topics", {"name": "orders", "keepAge": "2h", "keepBytes": "1GiB"}), compact=False, keepAge=7200, keepBytes=1 << 30)
    has(b("PATCH /topics/orders", {"keepBytes": 0}), keepAge=7200, keepBytes=0)
    has(b("POST /topics/orders/events", {"subject": "eu.paid", "payload": "one"}, 201), offset=1)
    a("POST /topics/orders/events", [{"subject": "eu.sent", "payloadBase64": "/w=="}, {"subject": "us.paid", "payload": "three"}])
    has(b("GET /topics/orders"), first=1, end=4, sealed=False)
    page = a("GET /topics/orders/events?from=first&limit=1")
    has(b(f"GET /topics/orders/events?match=*.paid&cursor={page['cursor']}")["events"][0], offset=3, payload="three")
    has(events(b, "", "orders", Last_Event_ID="1").next(), offset=2, payloadBase64="/w==")

    path = "/topics/orders/subscriptions/billing"
    has(a(f"PUT {path}", {"from": "end", "match": ["*.paid"], "ahead": 5})["subscriptions"][0], queue="billing", ahead=5)
    b(f"POST {path}/seek", {"to": 2, "purge": True})
    has(a("POST /queues/billing/claims?wait=50")["claims"][0], taskName="orders@3", taskType="us.paid", payload="three")
    b(f"DELETE {path}", status=204)
    a("DELETE /topics/orders", status=204)


def keep_an_entity(a, b):
    a("POST /topics", {"name": "prices", "compact": True})
    assert [topic["name"] for topic in b("GET /topics")["topics"]] == ["prices"]
    tea = "/topics/prices/entities/tea"
    has(a(f"PUT {tea}", {"payload": "3", "ifOffset": 0}), offset=1)
    has(b(f"PUT {tea}", {"payload": "4", "ifOffset": 0}, 409), code="conflict", offset=1)
    has(b(f"GET {tea}"), entity="tea", payload="3")
    has(b(f"DELETE {tea}?ifOffset=1"), offset=2)
    a(f"GET {tea}", status=404)


def run_a_task_early(a, b):
    new = {"queue": "early", "payload": "x", "delay": "1h", "priority": 7, "maxAttempts": 2, "maxExpiries": 2, "maxTotalAttempts": 3}
    task = a("POST /tasks", new, 201)["taskId"]
    has(b(f"POST /tasks/{task}/run-now", {"reason": "urgent"}), state="ready")
    has(b("GET /tasks?queue=early&priority=7")["tasks"][0], taskId=task)
    has(b(f"GET /tasks/{task}/headers"), headersBase64="")
    has(a(f"GET /events/past?task={task}&stream=status&details=true&limit=1")["events"][0], cause="run_now", reason="urgent")
    assert sum(a("GET /past?queue=early&span=day")["created"]) == 1


def look_at_the_cluster(a):
    has(a("GET /centers")["centers"][0], name="center", role="leader", state="up")
    assert {shard["owner"]: shard["state"] for shard in a("GET /shards")["shards"] if shard.get("owner")} == {"m1": "ok", "m2": "ok"}
    has(a("GET /exchanges"), exchanges=[])
    has(a("GET /exchanges/amq.topic"), type="topic", bindings=[])
    has(a("GET /whoami"), shown="nothing", allow=["admin"])
    a("POST /login", status=400)  # The request shows no secret.
    a("POST /logout", status=204)


def use_all(a, b, events, _):
    """Takes the same arguments as that of 0.2.0, and runs after it."""
    publish_and_subscribe(a, b, events)
    keep_an_entity(a, b)
    run_a_task_early(a, b)
    look_at_the_cluster(a)
