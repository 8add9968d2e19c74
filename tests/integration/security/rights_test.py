"""Every request with every right, on an own and a foreign queue, over frames and HTTP.

The requests come from the protocol's own definition and from the door's list of routes. What each needs is written down
here from docs/reference/security.md, not from the product's table.
"""
import contextlib
import itertools
import json

import pytest

from tests.harness.cluster import Cluster
from tests.harness.protocol import backup, broker, error, events, topics
from tests.harness.rest import claims, metrics, operate, post, submit
from tests.harness.security import AUTH, OPTIONAL
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.python_client import baton_client as client

RIGHTS = ("produce", "consume", "look", "operate")
USERS = {"none": [], "root": ["admin"], **{right: [f"{right}:own.*"] for right in RIGHTS},
         **{f"{right}-all": [f"{right}:*"] for right in RIGHTS}}
QUEUES = ("own.q", "other.q")

# Where a right must hold. SEEN is for reads and for tasks: without any right on the queue they are hidden, not denied.
NAMED, SEEN, SOME, ALL, ALWAYS = "named", "seen", "some", "all", "always"
ANY = " ".join(RIGHTS)

pytestmark = pytest.mark.cluster(managers=1, tls=True, tls_flags=[*OPTIONAL, *AUTH])


def foreseen(user: str, queue: str, needs: str, where: str) -> str:
    right, _, on_all = user.partition("-")
    here = right in RIGHTS and bool(on_all or queue.startswith("own."))
    holds = {NAMED: here, SEEN: here, SOME: True, ALL: bool(on_all), ALWAYS: True}[where]
    if user == "root" or where == ALWAYS or (holds and right in needs.split()):
        return "let in"
    return "hidden" if where == SEEN and not here else "denied"


class Scene:
    """Has the users, and in each queue a task that is kept with its result and one that waits."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.secrets = {name: cluster.security.add_user(name, *allow) for name, allow in USERS.items()}
        self.done, self.waiting = {}, {}
        for queue in QUEUES:
            cluster.baton("queue", "set", queue, "--keep", "all")
            self.done[queue], = submit(cluster.door(), queue)
            assert operate(cluster.door(), claims(cluster.door(), queue)[0], "complete", result="r") == 200
            self.waiting[queue], = submit(cluster.door(), queue, delay="1h")

    def judge(self, requests: dict, outcome_of) -> None:
        wrong = [f"{user}: {name} on {queue}: {outcome} instead of {wanted}"
                 for (name, (needs, where, *how)), user, queue in itertools.product(requests.items(), USERS, QUEUES)
                 if (outcome := outcome_of(name, user, queue, *how)) != (wanted := foreseen_for(user, queue, needs, where))]
        assert not wrong, "\n".join(wrong)


def foreseen_for(user: str, queue: str, needs: str, where: str | list[tuple[str, str]]) -> str:
    """A list has what is needed in turn, for a request of several steps."""
    steps = [*where, (needs, SEEN)] if isinstance(where, list) else [(needs, where)]
    return next((outcome for step in steps if (outcome := foreseen(user, queue, *step)) != "let in"), "let in")


def outcome_of(code: str, sentence: str) -> str:
    assert code not in ("unauthenticated", "unavailable", "internal", "invalid_argument"), f"{code}: {sentence}"
    assert code != "denied" or "that needs the right" in sentence, sentence
    return "denied" if code == "denied" else "hidden" if code == "not_found" and "may see" in sentence else "let in"


# ---- frames: name: (rights, where, the request of a queue and its done task)

def task_of(_: str, task: int) -> dict:
    return {"task": task}


def nothing(*_: object) -> dict:
    return {}


QUERIES = {
    "task_show": (ANY, SEEN, task_of),
    "task_wait": ("look produce", SEEN, task_of),
    "task_result": ("look produce", SEEN, task_of),
    "task_payload": ("look", SEEN, task_of),
    "task_checkpoint": ("look", SEEN, task_of),
    "task_checkpoint of a claim": ("look consume", SEEN, lambda _, task: {"task": task, "token": 1}),
    "task_workflow": ("look", SEEN, task_of),
    "task_workflow of a claim": ("look consume", SEEN, lambda _, task: {"task": task, "token": 1}),
    "task_explain": ("look", SEEN, task_of),
    "task_log": ("look", SEEN, task_of),
    "task_history": ("look", SEEN, lambda _, task: {"task": task, "limit": 9}),
    "task_list": ("look", SEEN, lambda queue, _: {"queue": queue, "limit": 9}),
    "task_list of all queues": ("look", SOME, lambda *_: {"newest_first": True, "limit": 9}),
    "past_show": ("look", SEEN, lambda queue, _: {"queue": queue}),
    "past_show of the cluster": ("look", ALL, nothing),
    "task_list by payload": ("look", SEEN, lambda queue, _: {"queue": queue, "limit": 9, "where": [{"path": "a", "value": "1"}]}),
    "type_list": ("look", SEEN, lambda queue, _: {"queue": queue}),
    "type_list of all queues": ("look", SOME, nothing),
    "worker_announce": ("consume", SOME, lambda *_: {"name": "ada"}),
    "status_show": ("look", SOME, nothing),
    "queue_show": ("look consume operate", SEEN, lambda queue, _: {"queue": queue}),
    "key_find": ("look produce", SEEN, lambda queue, _: {"queue": queue, "key": b"k"}),
    "claim_check": ("consume", SOME, lambda _, task: {"task": [task], "token": [1]}),
    "death_notice_take": ("consume", SOME, lambda queue, _: {"queue": [queue]}),
    "queue_list": ("look", SOME, lambda *_: {"limit": 9}),
    "consumer_list": ("look", SOME, lambda *_: {"limit": 9}),
    "exchange_list": ("look", SOME, nothing),
    "schedule_list": ("look", SOME, nothing),
    "schedule_change": ("operate", SOME, lambda *_: {"action": broker.SCHEDULE_REMOVE, "schedule": {"name": "nothing"}}),
    **{name: ("operate", NAMED, lambda queue, _: {"queue": queue + ".spare"}) for name in ("queue_set", "queue_purge", "queue_remove")},
    "exchange_change": ("operate", NAMED, lambda queue, _: {"name": queue + ".spare", "remove": True}),
    "agent_set": ("operate", ALL, lambda *_: {"name": "nobody", "action": 1}),
    **{name: ("look", ALL, nothing) for name in ("manager_list", "center_status", "center_list", "shard_list", "audit_status")},
    "manager_drain": ("", ALL, lambda *_: {"name": "nobody"}),
    "manager_remove": ("", ALL, lambda *_: {"name": "nobody"}),
    "exchange_import": ("", ALL, nothing),
    "center_finalize": ("", ALL, nothing),
    "center_change": ("", ALL, lambda *_: {"name": "nobody", "action": broker.CENTER_REMOVE}),
    "center_set": ("", ALL, lambda *_: {"replicas": 1}),
    "shard_recover": ("", ALL, lambda *_: {"shard": 1, "dry_run": True}),
    "user_list": ("", ALL, nothing),
    "user_change": ("", ALL, lambda *_: {"name": "nobody", "action": broker.USER_REMOVE}),
    "who_am_i": ("", ALWAYS, nothing),
}


def attach(connection: client.Connection) -> None:
    attached = connection.ask(broker.ATTACH, broker.Attach(session=client.new_uuid(), conn_epoch=1), broker.ATTACHED, broker.Attached)
    client.check(attached.code, attached.message)


def produce(connection: client.Connection, queue: str, **options: object) -> None:
    request = broker.Produce(queue=queue, length=[0], producer=client.new_uuid(), seq=1, options=[broker.TaskOptions(**options)])
    run, = connection.ask(broker.PRODUCE, request, broker.PRODUCED, broker.Produced).run
    client.check(run.code, run.message)


def demand(connection: client.Connection, queue: str, _: int) -> None:
    attach(connection)
    request = connection.send(broker.DEMAND, broker.Demand(line=1, queue=queue + ".empty", total=1))
    connection.ask(broker.END_WAIT, broker.EndWait(line=1), broker.WAIT_ENDED, broker.WaitEnded)
    if request in connection._answers:
        connection.answer(request, broker.TASKS, broker.Tasks)


def ack(connection: client.Connection, _: str, task: int) -> None:
    attach(connection)
    request = broker.Operations(operation=[broker.Operation(seq=1, kind=broker.ACK, task=task, token=1)])
    outcome, = connection.ask(broker.OPERATIONS, request, broker.OPERATIONS_DONE, broker.OperationsDone).outcome
    client.check(outcome.code, outcome.message)


def send_signal(connection: client.Connection, _: str, task: int) -> None:
    """The stamp is out of date, which must not matter for a signal."""
    request = broker.Act(action=broker.SIGNAL, task=[task], signal={"name": "go", "value": "true"}, stamp={"copy": 1})
    outcome, = connection.ask(broker.ACT, request, broker.ACTED, broker.Acted).run
    client.check(outcome.code, outcome.message)


def unattached(kind: int, request: object, answer: int, message: type):
    """Without a session, one who is let in is told that it has none."""
    def ask(connection: client.Connection, *_: object) -> None:
        try:
            connection.ask(kind, request, answer, message)
        except client.BatonError as refusal:
            if "has not attached" not in str(refusal):
                raise
    return ask


def resolve(connection: client.Connection, *_: object) -> None:
    request = connection.send(broker.PRODUCER_RESOLVED, broker.ProducerResolved(producer=client.new_uuid(), resolved_below=1))
    connection.query(who_am_i={})
    if request in connection._answers:
        connection.answer(request, broker.ERROR, error.Error)


def follow(connection: client.Connection, queue: str) -> None:
    connection.ask(broker.FOLLOW, events.Follow(queue=queue, user="root"), broker.EVENTS, events.Events)


def about_topic(make):
    """The topic's name begins with the queue's, unless `make` gives one."""
    def ask(connection: client.Connection, queue: str, _: int) -> None:
        request = topics.TopicRequest(**{"topic": queue + ".no-topic", **make(queue)})
        answer = connection.ask(broker.TOPIC_REQUEST, request, broker.TOPIC_ANSWER, topics.TopicAnswer)
        client.check(answer.code, answer.message)
    return ask


TOPIC_REQUESTS = {
    "publish": ("produce", NAMED, lambda _: {"publish": {}}),
    **{name: ("look consume", SEEN, lambda _, name=name: {name: {}}) for name in ("read", "get")},
    "show": ("look consume operate", SEEN, lambda _: {"show": {}}),
    "list": ("look", SOME, lambda _: {"list": {}}),
    **{f"change {action}": ("operate", NAMED, lambda _, action=action: {"change": {"action": action}})
       for action in (topics.TOPIC_SET, topics.TOPIC_REMOVE)},
}
FRAMES = {
    **{f"TOPIC_REQUEST {name}": (needs, where, about_topic(make)) for name, (needs, where, make) in TOPIC_REQUESTS.items()},
    "BACKUP_REQUEST": ("", ALL, lambda connection, *_: connection.ask(
        broker.BACKUP_REQUEST, backup.BackupRequest(hold={}), broker.BACKUP_ANSWER, backup.BackupAnswer)),
    "PRODUCE": ("produce", NAMED, lambda connection, queue, _: produce(connection, queue + ".filled")),
    "PRODUCER_RESOLVED": ("produce", SOME, resolve),
    "ATTACH": ("consume", SOME, lambda connection, *_: attach(connection)),
    "DEMAND": ("consume", NAMED, demand),
    "END_WAIT": ("consume", SOME, unattached(broker.END_WAIT, broker.EndWait(line=1), broker.WAIT_ENDED, broker.WaitEnded)),
    "HEARTBEAT": ("consume", SOME, unattached(broker.HEARTBEAT, broker.Heartbeat(), broker.HEARTBEAT_DONE, broker.HeartbeatDone)),
    "OPERATIONS": ("consume", [("consume", SOME)], ack),
    "ACT": ("operate", SEEN, lambda connection, _, task: client.check(*connection.act(broker.REDRIVE, [task])[0][:2])),
    "ACT signal": ("produce operate", SEEN, send_signal),
    "FOLLOW": ("look", SEEN, lambda connection, queue, _: follow(connection, queue)),
    "FOLLOW of all queues": ("look", SOME, lambda connection, *_: follow(connection, "")),
    **{f"QUERY {name}": (needs, where, lambda connection, *about, name=name, make=make: connection.query(**{name.split()[0]: make(*about)}))
       for name, (needs, where, make) in QUERIES.items()},
}
FROM_MANAGERS = {"PRODUCED", "ATTACHED", "WAIT_ENDED", "TASKS", "CLAIMS_LOST", "WAKE", "OPERATIONS_DONE", "HEARTBEAT_DONE", "ACTED",
                 "ANSWER", "EVENTS", "TOPIC_ANSWER", "BACKUP_ANSWER"}


def outcome_of_frames(cluster: Cluster, secret: str, ask) -> str:
    with contextlib.closing(client.Connection(cluster.door().address, secret=secret)) as connection:
        try:
            ask(connection)
        except client.BatonError as refusal:
            return outcome_of(*str(refusal).split(": ", 1))
    return "let in"


def check_frames(scene: Scene) -> None:
    assert {name.split()[0] for name in QUERIES} == {field.name for field in broker.Query.DESCRIPTOR.oneofs_by_name["what"].fields}
    kinds = topics.TopicRequest.DESCRIPTOR.oneofs_by_name["what"].fields
    assert {name.split()[0] for name in TOPIC_REQUESTS} == {field.name for field in kinds}
    assert {name.split()[0] for name in FRAMES} == {name for name, number in broker.FrameType.items() if 16 <= number < 64} - FROM_MANAGERS
    scene.judge(FRAMES, lambda _, user, queue, ask: outcome_of_frames(
        scene.cluster, scene.secrets[user], lambda connection: ask(connection, queue, int(scene.done[queue]))))


def check_signals(scene: Scene) -> None:
    """Only those who may read a task's result see its signals."""
    task = int(scene.waiting["own.q"])
    for user in RIGHTS:
        with contextlib.closing(client.Connection(scene.cluster.door().address, secret=scene.secrets[user])) as connection:
            if user == "produce":
                send_signal(connection, "own.q", task)
            answer = connection.ask(broker.QUERY, broker.Query(task_show={"task": task}), broker.ANSWER, broker.Answer)
            assert (answer.task.task, len(answer.task.signal)) == (task, int(user in ("produce", "look")))


def check_subscriptions(scene: Scene) -> None:
    needed = ("consume:topic", "produce:group", "operate:group")
    for number, rights in enumerate([needed, *itertools.combinations(needed, 2)]):
        secret = scene.cluster.security.add_user(f"subscriber-{number}", *rights)
        for action in (topics.TOPIC_SUBSCRIBE, topics.TOPIC_UNSUBSCRIBE, topics.TOPIC_SEEK):
            ask = about_topic(lambda queue, action=action: {"topic": "topic", "change": {"action": action, "queue": queue}})
            outcome = outcome_of_frames(scene.cluster, secret, lambda connection, ask=ask: ask(connection, "group", 0))
            assert (rights, action, outcome) == (rights, action, "let in" if rights == needed else "denied")


def check_links(scene: Scene) -> None:
    links = {"look": lambda task: {"after": [task]}, "consume": lambda task: {"parent": task, "parent_token": 1},
             "operate": lambda task: {"retry_of": task}}
    for right in RIGHTS:
        secret = scene.cluster.security.add_user(f"link-{right}", "produce:new", f"{right}:own.*")
        for (needs, options_of), queue in itertools.product(links.items(), QUEUES):
            options = options_of(int(scene.done[queue]))
            outcome = outcome_of_frames(scene.cluster, secret, lambda connection, options=options: produce(connection, "new", **options))
            assert (right, options, queue, outcome) == (right, options, queue, foreseen(right, queue, needs, SEEN))


# ---- HTTP: route: (rights, where, query). A route that looks at a task first has several steps.

CLAIM, TASK = "POST /tasks/{id}/claims/{token}/", "POST /tasks/{id}/"
ROUTES = {
    "POST /tasks": ("produce", NAMED, "queue={queue}.filled&payload=x"),
    "POST /queues/{queue}/claims": ("consume", NAMED, ""),
    "POST /claims": ("consume", NAMED, "queues={queue}"),
    "POST /dead/notices": ("consume", SOME, "queues={queue}"),
    "POST /operations": ("consume", NAMED, "claim=%7B%22queues%22:%22{queue}%22%7D"),
    **{CLAIM + name: ("consume", [("consume", SOME)], "") for name in ("complete", "heartbeat", "fail", "release")},
    CLAIM + "progress": ("consume", [("consume", SOME)], "percent=1"),
    CLAIM + "checkpoint": ("consume", [("consume", SOME)], "checkpoint=x"),
    "GET /tasks": ("look", SEEN, "queue={queue}"),
    "GET /tasks/{id}": (ANY, SEEN, ""),
    "GET /tasks/{id}/result": ("look produce", SEEN, ""),
    **{f"GET /tasks/{{id}}/{name}": ("look", SEEN, "") for name in ("history", "explain", "payload", "checkpoint", "headers", "logs")},
    **{TASK + name: ("operate", SEEN, "") for name in ("cancel", "redrive", "discard", "resume", "complete", "kill", "run-now")},
    TASK + "request-cancel": ("operate", SEEN, ""),
    TASK + "messages/{message}": ("produce operate", SEEN, ""),
    "GET /tasks/{id}/workflow": ("look", SEEN, ""),
    TASK + "signals/{signal}": ("produce operate", SEEN, ""),
    TASK + "migrate": ("operate", SEEN, "token=1"),
    "DELETE /tasks/{id}": ("operate", SEEN, ""),
    TASK + "retry": ("operate", [(ANY, SEEN), ("produce", NAMED)], ""),
    "POST /actions": ("operate", SEEN, "action=redrive&taskIds={id}"),
    **{route: ("look", SEEN, "queue={queue}") for route in (
        "GET /dead", "GET /dead/reasons", "POST /dead/redrive", "POST /dead/discard", "GET /past", "GET /events", "GET /events/past",
        "GET /dead/groups", "GET /types")},
    "GET /calls": ("look", SOME, "tasks={id}"),
    "GET /status": ("look", SOME, ""),
    "POST /workers/announce": ("consume", SOME, "worker=ada"),
    "GET /queues": ("look", SOME, ""),
    "GET /workers": ("look", SOME, ""),
    **{route: ("look", SOME, "") for route in ("GET /exchanges", "GET /exchanges/{exchange}")},
    "GET /queues/{queue}": ("look consume operate", SEEN, ""),
    "PATCH /queues/{queue}": ("operate", NAMED, "keep=all"),
    **{route: ("operate", NAMED, "") for route in ("DELETE /queues/{queue}", "POST /queues/{queue}/purge")},
    **{f"POST /queues/{{queue}}/{name}": ("operate", [("look consume operate", SEEN)], "") for name in ("pause", "resume")},
    **{f"POST /workers/{{agent}}/{name}": ("operate", ALL, "") for name in ("drain", "overload", "recover")},
    **{f"GET /{name}": ("look", ALL, "") for name in ("managers", "shards", "center", "centers", "audit")},
    # No schedule exists before the last of these rows. check_schedules() has the rights on those that do.
    **{route: ("look", SOME, "") for route in ("GET /schedules", "GET /schedules/{schedule}", "POST /schedules/{schedule}/run")},
    **{f"POST /schedules/{{schedule}}/{name}": ("operate", SOME, "") for name in ("pause", "resume")},
    "DELETE /schedules/{schedule}": ("operate", SOME, ""),
    "PUT /schedules/{schedule}": ("operate", [("produce", NAMED)], "queue={queue}&cron=@yearly"),
    # The topics are named like the queues. The first of these rows creates them, and the last removes them.
    "POST /topics": ("operate", NAMED, "name={queue}&compact"),
    "GET /topics": ("look", SOME, ""),
    "GET /topics/{topic}": ("look consume operate", SEEN, ""),
    "PATCH /topics/{topic}": ("operate", NAMED, ""),
    "POST /topics/{topic}/events": ("produce", NAMED, "entity=e&payload=x"),
    "PUT /topics/{topic}/entities/{entity}": ("produce", NAMED, "payload=x"),
    **{f"GET /topics/{{topic}}/{part}": ("look consume", SEEN, "") for part in ("events", "entities/{entity}")},
    "DELETE /topics/{topic}/entities/{entity}": ("produce", NAMED, ""),
    **{f"{method} /topics/{{topic}}/subscriptions/{{queue}}{part}": ("operate", [("consume", NAMED), ("produce", NAMED)], query)
       for method, part, query in (("PUT", "", ""), ("POST", "/seek", "to=end"), ("DELETE", "", ""))},
    "DELETE /topics/{topic}": ("operate", NAMED, ""),
    "DELETE /managers/{name}": ("", ALL, ""),
    **{route: ("", ALWAYS, "") for route in ("GET /whoami", "POST /login", "POST /logout", "GET /info", "GET /openapi.json", "GET /")},
}


def call(cluster: Cluster, secret: str, method: str, path: str, daemon=None) -> tuple[int, dict]:
    with contextlib.closing(cluster.security.https(daemon or cluster.door())) as connection:
        connection.request(method, path, headers={"Authorization": f"Bearer {secret}"})
        response = connection.getresponse()
        return response.status, json.load(response) if "json" in response.getheader("Content-Type", "") else {}


def check_routes(scene: Scene) -> None:
    def outcome_of_route(route: str, user: str, queue: str, query: str) -> str:
        method, path = f"{route}?{query}".format(queue=queue, id=scene.done[queue], token=1, agent="nobody", name="nobody",
                                                 topic=queue, entity="e", exchange=queue, signal="s", message="m",
                                                 schedule=user).split()
        status, body = call(scene.cluster, scene.secrets[user], method, "/api/v1" + path)
        problem = body["tasks"][0].get("error", {}) if route == "POST /actions" and status == 200 else body if status >= 400 else {}
        problem = body.get("claimError", problem)
        outcome = outcome_of(problem.get("code", "ok"), f"{route}: {problem.get('detail')}")
        answers_by_item = route in ("POST /actions", "POST /operations")
        assert answers_by_item or {"denied": 403, "hidden": 404}.get(outcome, status) == status, (route, status)
        return outcome

    assert set(ROUTES) == set(call(scene.cluster, scene.secrets["none"], "GET", "/api/v1")[1]["routes"])
    scene.judge(ROUTES, outcome_of_route)
    for daemon, user in itertools.product(scene.cluster.daemons(), USERS):
        assert (user, call(scene.cluster, scene.secrets[user], "GET", "/metrics", daemon)[0]) == (
            user, 200 if user in ("root", "look-all") else 403)


def check_schedules(scene: Scene) -> None:
    """Each user has all rights on the queue `new`, and only some on `old`, which has the schedule."""
    create, move = ("PUT", "?cron=@yearly&queue=old"), ("PUT", "?cron=@yearly&queue=new")
    requests = [("GET", ""), ("POST", "/run"), ("POST", "/pause"), create, move, ("DELETE", "")]
    for number, (right, statuses) in enumerate({"look:elsewhere": [404, 404, 404, 403, 403, 404],
                                                "look,produce:old": [200, 201, 403, 403, 403, 403],
                                                "look,operate:old": [200, 403, 200, 403, 403, 403],
                                                "produce,operate:old": [404, 404, 200, 200, 200, 204]}.items()):
        def status_of(secret: str, method: str, rest: str) -> int:
            return call(scene.cluster, secret, method, f"/api/v1/schedules/s{rest}")[0]
        secret = scene.cluster.security.add_user(f"planner-{number}", "look,produce,operate:new", right)
        status_of(scene.secrets["root"], *move)
        assert (right, status_of(secret, *create)) == (right, statuses[3])
        status_of(scene.secrets["root"], *create)
        assert len(call(scene.cluster, secret, "GET", "/api/v1/schedules")[1]["schedules"]) == int(statuses[0] == 200)
        assert (right, [status_of(secret, *request) for request in requests]) == (right, statuses)

    # A worker learns that its schedule exists, but not what it holds, and creates none.
    query = "?ifMissing=true&cron=@yearly&queue=own.q"
    assert call(scene.cluster, scene.secrets["consume"], "PUT", f"/api/v1/schedules/w{query}")[0] == 403
    assert call(scene.cluster, scene.secrets["root"], "PUT", f"/api/v1/schedules/w{query}")[0] == 201
    assert call(scene.cluster, scene.secrets["consume"], "PUT", f"/api/v1/schedules/w{query}") == (
        200, {"name": "w", "changed": False, "created": False})


def test_every_request_needs_its_right(cluster):
    scene = Scene(cluster)
    check_frames(scene)
    check_signals(scene)
    check_subscriptions(scene)
    check_links(scene)
    check_routes(scene)
    check_schedules(scene)
    assert all(metrics(daemon.http)["baton_denied_total"] > 100 for daemon in cluster.daemons())
    assert "request denied" in cluster.door().said() and "request denied" in cluster.center.said()


def test_lists_and_events_have_only_what_one_may_see(cluster):
    secret = cluster.security.add_user("eye", "look:a", "look:b.*", "look:b.2", "consume:c", "look:d*")
    names = ["a", "aa", "b", "b.1", "b.2", "b.3", "c", "d", "dd", "e"]
    seen = ["a", "b.1", "b.2", "b.3", "d", "dd"]
    tasks = {name: next(iter(submit(cluster.door(), name))) for name in names}
    for name in ("a", "aa", "b", "c"):
        claims(cluster.door(), name)

    def get(path: str) -> dict:
        status, body = call(cluster, secret, "GET", "/api/v1" + path)
        assert status == 200, body
        return body

    for limit in (1, 2, 9):
        pages = [get(f"/queues?limit={limit}")]
        while "next" in pages[-1]:
            pages.append(get(f"/queues?limit={limit}&cursor={pages[-1]['next']}"))
        assert [queue["name"] for page in pages for queue in page["queues"]] == seen
    assert [queue["name"] for queue in get("/queues?prefix=b")["queues"]] == seen[1:4]
    assert sorted(task["queue"] for task in get("/tasks")["tasks"]) == seen
    assert {event.get("queue") for event in get("/events/past")["events"]} == set(seen)
    assert get(f"/events/past?task={tasks['e']}")["events"] == []
    assert [[task["queue"] for task in worker["tasks"]] for worker in get("/workers")["workers"]] == [["a"]]
    assert "next" not in get("/workers?limit=1")
    for other, ending in ((tasks["d"], ", which is ready"), (tasks["e"], "")):
        blocked, = submit(cluster.door(), "a", after=other)
        assert get(f"/tasks/{blocked}/explain")["sentence"].endswith(f"one of them {other}{ending}")


def test_a_finished_task_that_the_ledger_has_forgotten_stays_its_queues(cluster):
    secret = cluster.security.add_user("shop", "produce:own.*")
    tasks = {}
    for queue in QUEUES:
        cluster.baton("queue", "set", queue, "--keep", "none")
        tasks[queue], = submit(cluster.door(), queue)
        operate(cluster.door(), claims(cluster.door(), queue)[0], "complete")
    for _ in "from memory", "from the archive":
        assert [call(cluster, secret, "GET", f"/api/v1/tasks/{tasks[queue]}")[0] for queue in QUEUES] == [200, 404]
        assert cluster.center.terminate() == 0
        cluster.start()


def test_a_consumer_takes_and_confirms_the_notices_of_its_own_queues_alone(cluster):
    secret = cluster.security.add_user("mill", "consume:own.*", "look:other.*")
    own, other = (next(iter(submit(cluster.door(), queue))) for queue in QUEUES)
    for task in (own, other):
        post(cluster.door().http, f"/tasks/{task}/kill", {})
    with contextlib.closing(client.Connection(cluster.door().address, secret=secret)) as connection:
        told = [connection.query(death_notice_take={"queue": QUEUES[::-1], "done": int(done)})[0].task.task for done in (other, own)]
    assert told == [int(own), 0]
    assert [notice["taskId"] for notice in post(cluster.door().http, "/dead/notices", {"queues": QUEUES})["notices"]] == [other]


def test_a_batch_loses_only_its_foreign_items(cluster):
    secret = cluster.security.add_user("ops", "consume,operate:own.*", "look:seen")
    own, other, seen, last = (int(next(iter(submit(cluster.door(), queue)))) for queue in ("own.q", "other.q", "seen", "own.q"))
    await_condition(lambda: cluster.queue("own.q")["ready"] == 2, PATIENCE, "the ledger has the tasks")
    with contextlib.closing(client.Connection(cluster.door().address, secret=secret)) as connection:
        attach(connection)
        acks = [broker.Operation(seq=seq, kind=broker.ACK, task=task, token=1) for seq, task in enumerate((other, own, seen, last), 1)]
        done = connection.ask(broker.OPERATIONS, broker.Operations(operation=acks), broker.OPERATIONS_DONE, broker.OperationsDone)
        assert [(one.seq, one.code) for one in done.outcome] == (
            list(enumerate((error.NOT_FOUND, error.CLAIM_SUPERSEDED, error.DENIED, error.CLAIM_SUPERSEDED), 1)))
        assert [code for code, *_ in connection.act(broker.CANCEL, [other, own, seen, last])] == [
            error.NOT_FOUND, error.OK, error.DENIED, error.OK]
    assert [[row["cause"] for row in cluster.rows("task", "history", task)] for task in (other, seen)] == [["created"]] * 2


@pytest.mark.slow
def test_a_claim_on_a_lost_queue_expires_however_often_it_is_renewed(cluster):
    secret = cluster.security.add_user("mill", "consume:q", "consume:other")
    task, = submit(cluster.door(), "q")
    consumer = client.Consumer("q", lease_ms=6000)
    with contextlib.closing(client.Connection(cluster.door().address, secret=secret)) as connection:
        consumer.attach(connection)
        token = consumer.claim().token
        cluster.baton("user", "set", "mill", "--allow", "consume:other")
    with contextlib.closing(client.Connection(cluster.door().address, secret=secret)) as connection:
        again = broker.Attach(session=consumer.session, conn_epoch=99, held=[token])
        assert connection.ask(broker.ATTACH, again, broker.ATTACHED, broker.Attached).code == error.OK

        def has_expired() -> bool:
            done = connection.ask(broker.HEARTBEAT, broker.Heartbeat(token=[token]), broker.HEARTBEAT_DONE, broker.HeartbeatDone)
            assert list(done.lost) == [token]
            return cluster.rows("task", "history", task)[-1]["cause"] == "expired"
        await_condition(has_expired, PATIENCE, "the claim has expired")
