"""Uses every operation of the REST API of 0.2.0, as docs/http.md and openapi.json described it."""
import json
import re

# For an agent. It saves when it is asked to, and only ends in an attempt that finds a checkpoint.
SCRIPT = """[ -s "$BATON_CHECKPOINT_FILE" ] && exec cat "$BATON_CHECKPOINT_FILE"
echo begun; echo "10 begun" > "$BATON_PROGRESS_FILE"
until [ -e "$BATON_CHECKPOINT_REQUEST_FILE" ]; do sleep 0.1; done
printf half > next; mv next "$BATON_CHECKPOINT_FILE"; exec sleep 600"""
SETTINGS = {"lease": 60, "maxAttempts": 3, "maxExpiries": 4, "backoffMin": 0.001, "backoffMax": 0.002,
            "backoffFactorPercent": 100, "backoffJitterPercent": 0, "keep": "all", "keepAge": 7200, "keepCount": 1000,
            "keepBytes": 1 << 30, "maxTasks": 1000, "maxBytes": 1 << 20, "maxInFlight": 100, "maxPerFairKey": 50,
            "maxRate": 10000, "ordered": False, "paused": False, "weight": 2, "ageing": 3, "keyWindow": 3600, "keyCount": 500,
            "onUncertain": "hold", "onDead": "hold", "timeToLive": 3600, "waitTimeout": 3600, "attemptTimeout": 1800,
            "totalTimeout": 7200, "outputBytes": 1000, "cutOff": "finish", "failedKeys": "free", "strategy": "least-load",
            "logBytes": 2000}
OPTIONS = {"taskName": "Résumé", "taskType": "mail", "priority": 9, "executionTimeout": "10m", "retryCount": 3, "delay": 0,
           "ttl": "1h", "waitTimeout": 3600, "totalTimeout": "2h", "orderKey": "o", "fairKey": "f", "fairWeight": 2}
FILTER = "queue=all&type=mail&name=sum&newerThan=1h&minAttempts=1&orderKey=o&fairKey=f"


def has(found, **wanted):
    assert {key: found.get(key) for key in wanted} == wanted, f"{found} instead of {wanted}"


def ids(page):
    return [task["taskId"] for task in page["tasks"]]


def make(api, queue, **fields):
    return api("POST /tasks", {"queue": queue, **fields}, 201)["taskId"]


def claim(api, queue):
    [granted] = api(f"POST /queues/{queue}/claims?wait=50&max=1&lease=5m&worker=web")["claims"]
    return granted


def work_on_a_task(a, b):
    has(a("PATCH /queues/all", SETTINGS)["settings"], **SETTINGS)
    new = {"queue": "all", "payload": {"to": "ada"}, **OPTIONS}
    task = a("POST /api/tasks", {**new, "requestId": "k"}, 201)["taskId"]
    has(b("POST /tasks", new, Idempotency_Key="k"), taskId=task, duplicate=True)
    has(b("POST /tasks", {**new, "payload": "other"}, 409, Idempotency_Key="k"), code="conflict", retryable=False)
    has(b(f"GET /tasks/{task}"), status="PENDING", state="ready", queue="all", taskName="Résumé", priority=9)
    has(b(f"GET /tasks/{task}/explain"), because="no_consumer")
    assert b(f"GET /tasks/{task}/payload") == b'{"to":"ada"}'

    first = claim(b, "all")
    has(first, taskId=task, payload='{"to":"ada"}', taskType="mail", attempt=1, lease=300)
    has(a(f"GET /tasks/{task}"), status="DISPATCHED", worker="web")
    has(a(f"POST {first['url']}/heartbeat"), taskId=task, token=first["token"])
    a(f"POST {first['url']}/progress", {"percent": 40, "text": "page 4"})
    has(a(f"GET /tasks/{task}"), status="RUNNING", progress={"percent": 40, "text": "page 4"})
    assert ids(b(f"GET /tasks?{FILTER}&status=RUNNING&limit=5")) == [task]
    a(f"POST {first['url']}/checkpoint", {"checkpoint": "half"})
    a(f"POST {first['url']}/release", {"started": False})
    has(b(f"POST {first['url']}/complete", status=409), code="claim_superseded")
    second = claim(a, "all")
    has(second, checkpoint="half", attempt=1)
    a(f"POST {second['url']}/fail", {"reason": "again", "delay": 0})
    third = claim(a, "all")
    child = make(a, "children", payloadBase64="/wA=", parent=task, parentToken=third["token"], withCompletion=True)
    ack = {"result": "sent", "resultType": "text/plain", "onFailedChild": "ignore", "next": "children", "wait": 50}
    [following] = a(f"POST {third['url']}/complete", ack)["claims"]
    has(following, taskId=child, payloadBase64="/wA=")
    b(f"POST {following['url']}/complete", {"resultBase64": "/w=="})
    has(b(f"GET /tasks/{task}"), status="SUCCESS", attempts=2, failures=1, result="sent", logs=["sent"])
    assert b(f"GET /tasks/{child}/result") == b"\xff"
    page = b(f"GET /tasks/{task}/history?limit=1")
    rest = b(f"GET /tasks/{task}/history?cursor={page['next']}")
    assert {"created", "granted", "released", "nack", "ack"} <= {event["cause"] for event in page["events"] + rest["events"]}

    copy = a(f"POST /tasks/{task}/retry", {"runAt": "2100-01-01 01:00+01:00"}, 201)["newTaskId"]
    has(a(f"GET /tasks/{copy}"), status="SCHEDULED", retryOf=task, runAt="2100-01-01T00:00:00.000Z")
    b(f"DELETE /tasks/{copy}?reason=late", status=202)
    has(a(f"GET /tasks/{copy}"), status="CANCELLED")
    return task


def decide(a, b):
    made = a("POST /tasks?queue=dying", [{"payload": n} for n in range(3)] + [{"paylod": 1}])["tasks"]
    has(made[3]["error"], code="invalid_argument")
    one, two, three = (task["taskId"] for task in made[:3])
    behind = make(a, "behind", after=[one], onFailed="wait")
    a(f"POST {claim(a, 'dying')['url']}/fail", {"reason": "refused", "dead": True})
    has(a(f"POST /tasks/{behind}/resume"), state="ready")
    parent = claim(a, "behind")
    make(a, "children", parent=behind, parentToken=parent["token"])
    a(f"POST {parent['url']}/complete")
    has(a(f"POST /tasks/{behind}/complete", {"reason": "enough"}), state="done")
    has(a(f"POST /tasks/{two}/kill", {"reason": "refused"}), status="FAILED", state="dead")
    has(a("POST /actions", {"action": "kill", "taskIds": [three], "reason": "other", "dryRun": False})["tasks"][0], state="dead")
    assert sorted(ids(b("GET /dead?queue=dying&reason=refused"))) == [one, two]
    has(b("GET /dead/reasons?queue=dying")["reasons"][0], queue="dying", reason="refused", count=2)
    has(b("POST /dead/redrive", {"queue": "dying", "exactReason": "other"}), matched=1, changed=1)
    has(b("POST /dead/discard", {"queue": "dying", "dryRun": True}), matched=2, changed=0)
    has(a(f"POST /tasks/{one}/redrive"), state="ready")
    has(a(f"POST /tasks/{two}/discard"), state="cancelled")
    has(a(f"POST /tasks/{one}/cancel"), status="CANCELLED")

    has(a("POST /queues/dying/pause", {"for": "1h"}), paused=True)
    has(b("POST /queues/dying/claims"), claims=[])
    has(a("POST /queues/dying/resume"), paused=False)
    has(b("POST /queues/dying/purge"), tasks=1)
    has(b("GET /queues/dying"), created=3, ready=0)
    a("PATCH /queues/spare", {"keepAge": "2h", "maxBytes": "1MiB"})
    assert [queue["name"] for queue in b("GET /queues?prefix=spa&limit=5")["queues"]] == ["spare"]
    b("DELETE /queues/spare", status=204)
    has(a("GET /queues/spare", status=404), code="not_found")
    has(a("POST /tasks", {"queue": "unserved"}, 202, Prefer='wait="0.1"'), status="PENDING")


def steer_agents(a, b, until):
    has(a("POST /workers/bob/drain"), status="DRAINING")
    task = make(a, "default", taskType="SHELL", labels=["gpu"], payload=SCRIPT)
    until(lambda: "progress" in a(f"GET /tasks/{task}"))
    [ada] = [worker for worker in b("GET /workers?limit=100")["workers"] if worker["workerId"] == "ada"]
    has(ada, agent=True, status="BUSY", labels=["gpu"])
    has(a("POST /workers/bob/recover"), status="IDLE")
    has(b(f"POST /tasks/{task}/migrate", {"to": "bob", "wait": 50}), taskId=task)
    has(a("POST /workers/ada/overload"), status="OVERLOADED")
    stream = b(f"GET /tasks/{task}/logs", Accept="text/event-stream").decode()
    pieces = [json.loads(data) for data in re.findall(r"event: log\ndata: (.*)", stream)]
    assert [piece["text"] for piece in pieces] == ["begun\n", "half"] and "event: end\n" in stream, stream
    has(a(f"GET /tasks/{task}/logs"), pieces=pieces, more=False, ended=True)
    has(a("POST /tasks", {"taskType": "SHELL", "payload": "printf 42"}, Prefer="wait=50"), status="SUCCESS", result="42")


def look_at_the_cluster(a, b):
    assert [(manager["name"], manager["up"]) for manager in a("GET /managers")["managers"]] == [("m1", True), ("m2", True)]
    has(a("DELETE /managers/m2", status=409), code="conflict")
    has(a("DELETE /managers/nobody", status=404), code="not_found")
    has(b("GET /center"), auditViolations=0)
    has(b("GET /audit"), violations=0)
    has(b("GET /info"), payloadBytesMax=1 << 20)
    assert "POST /tasks" in a("GET /")["routes"] and "/tasks" in a("GET /openapi.json")["paths"]


def use_all(a, b, events, until):
    """Takes the APIs of two managers, whose agents ada and bob serve the queue default and have the label gpu.

    events(api, query, **headers) opens a stream, and until(condition) waits.
    """
    live = events(a, "heartbeats=true&logs=true")
    task = work_on_a_task(a, b)
    past = events(b, f"queue=all&type=mail&task={task}&from=1")
    assert [event["status"] for event in past.until(status="RUNNING")] == ["PENDING", "DISPATCHED", "RUNNING"]
    events(a, f"task={task}&rate=1000", Last_Event_ID=past.last_id).until(status="SUCCESS")
    live.until(event="worker", worker="web", change="up")
    decide(a, b)
    steer_agents(a, b, until)
    live.until(event="agent", workerId="bob", change="draining")
    has(live.until(cause="output")[-1]["pieces"][0], attempt=1, stream="stdout", text="begun\n")
    live.until(event="agent", change="heartbeat")
    look_at_the_cluster(a, b)
