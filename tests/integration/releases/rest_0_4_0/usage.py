"""Uses every operation that the REST API of 0.4.0 added, as docs/reference/rest.md and openapi.json described it."""


def has(found, **wanted):
    assert {key: found.get(key) for key in wanted} == wanted, f"{found} instead of {wanted}"


def send_again(a, b):
    request = f"POST /tasks?producer={'4' * 32}&seq=1&resolvedBelow=1"
    task = a(request, {"queue": "numbered", "payload": "x"}, 201)["taskId"]
    has(a(f"GET /tasks/{task}?logs=false"), state="ready")
    has(b(request + "&repeat=true", {"queue": "numbered", "payload": "x"}, 201), taskId=task)


def run_a_workflow(a, b):
    wanted = {"queues": ["flows", "idle"], "worker": "shop", "max": 1, "wait": 50, "lease": "1m"}

    def operate(claim, /, *operations, **more):
        listed = [{"taskId": claim["taskId"], "token": claim["token"], **operation} for operation in operations]
        answer = b("POST /operations", {"operations": listed, **more})
        has(answer, results=[{}] * len(operations))
        return answer["claims"]

    new = {"queue": "flows", "payload": "x", "requestId": "order-7", "headers": {"trace": "1"}, "backoffMin": "1ms", "backoffMax": "2ms"}
    task = a("POST /tasks", new, 201)["taskId"]
    has(b("GET /tasks?queue=flows&requestId=order-7")["tasks"][0], taskId=task)
    [claim] = b("POST /claims", wanted)["claims"]
    has(claim, headers={"trace": "1"}, requestId="order-7", failures=0)
    [claim] = operate(claim, {"op": "check"}, {"op": "heartbeat"}, {"op": "fail", "reason": "crashed", "cutOff": True}, claim=wanted)
    [claim] = operate(claim, {"op": "progress", "percent": 40}, {"op": "release", "delay": "1ms"}, claim=wanted)
    has(claim, failures=1)
    operate(claim, {"op": "checkpoint", "checkpoint": "charged", "step": True, "sequence": 1}, {"op": "release", "signal": "approved"})
    has(a(f"GET /tasks/{task}"), hasSteps=True, waitsFor={"signal": "approved"})
    assert a(f"GET /tasks/{task}/checkpoint") == b"charged"
    a(f"POST /tasks/{task}/signals/approved", {"by": "ann"})
    [claim] = b("POST /claims", wanted)["claims"]
    has(claim, signals={"approved": {"by": "ann"}})
    operate(claim, {"op": "log", "offset": 0, "text": "packed\n", "stream": "stderr"}, {"op": "complete", "result": "shipped"})
    has(a(f"GET /tasks/{task}", Prefer="wait=50"), state="done", result="shipped")


def replace_a_task(a):
    new = {"queue": "index", "payload": "x", "latest": "page", "delay": "1h", "maxDelay": "2h"}
    replaced, last = (a("POST /tasks", new, 201)["taskId"] for _ in range(2))
    has(a(f"GET /tasks/{last}"), state="delayed")
    has(a(f"GET /tasks/{replaced}"), replacedBy=last)


def keep_a_schedule(a, b):
    new = {"queue": "yearly", "cron": "@yearly", "zone": "Europe/Berlin", "missed": "all", "overlap": "queue", "app": "shop",
           "payload": "x"}
    has(a("PUT /schedules/report", new, 201), **new)
    has(b("PUT /schedules/report?ifMissing=true", {"queue": "yearly", "every": "1h"}), **new)
    has(b("POST /schedules/report/pause"), paused=True)
    task = a("POST /schedules/report/run", status=201)["taskId"]
    has(a(f"GET /tasks/{task}"), queue="yearly")
    has(b("GET /schedules/report")["runs"][0], taskId=task)
    has(a("POST /schedules/report/resume"), paused=False)
    has(b("GET /schedules?queue=yearly&app=shop&limit=9")["schedules"][0], name="report")
    b("DELETE /schedules/report", status=204)


def use_all(a, b, *_):
    """Takes the same arguments as that of 0.3.0, and runs after it."""
    send_again(a, b)
    run_a_workflow(a, b)
    replace_a_task(a)
    keep_a_schedule(a, b)
    has(a("GET /center"), repairAfter=1800)
    has(a("GET /centers?evenWithoutLeader=true")["centers"][0], name="center")
