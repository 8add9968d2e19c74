"""Every verb of `baton` works while one machine of three is down."""
import contextlib
import json
import re
import shlex
import subprocess

import pytest

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.rest import claims, new_claim, operate, post, submit
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import check_log
from tests.integration.copies.sickness import THREE_MACHINES, machines_of
from tests.integration.postgres.outbox_relay import running
from tests.integration.postgres.postgres_server import PROGRAMS, PostgresServer
from tests.integration.shell.command_tree import Command

NEED_NO_CLUSTER = {"audit verify", "cert add", "cert init", "cert renew", "cert show", "completion", "dev", "fence", "fsck",
                   "schedule next", "backup verify", "backup restore"}


class Operator:
    """Types commands with the addresses of all managers, the dead one first. It notes each failure and goes on."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.failures: list[str] = []
        commands = Command(BIN / "baton", ["baton"]).all()
        self.verbs = {" ".join(command.words[1:]) for command in commands if not command.verbs or "[SUBCOMMAND]" in command.help}
        self.tried: set[str] = set()

    def type(self, line: str, wanted: str = "", code: int = 0, stdin: str = "") -> str:
        """`wanted` is a regular expression for a part of stdout and stderr. Returns stdout."""
        words = shlex.split(line)
        self.tried.add(next(verb for verb in (" ".join(words[:2]), words[0]) if verb in self.verbs))
        command = [BIN / "baton", *words] if words[0] in ("check", "outbox") else self.cluster.command(*words)
        try:
            done = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=PATIENCE, check=False)
        except subprocess.TimeoutExpired:
            self.failures.append(f"{line}: hangs")
            return ""
        check_log("baton", done.stderr)
        said = done.stdout + done.stderr
        if done.returncode != code or not re.search(wanted, said):
            self.failures.append(f"{line}: wanted exit {code} and {wanted!r}, got {done.returncode}: {said[-500:]}")
        return done.stdout.strip()


def store_at_the_first_manager(cluster: Cluster) -> dict[str, str]:
    """Returns the ids of tasks in several states."""
    first = cluster.managers[0]
    cluster.baton("queue", "set", "held", "--on-uncertain", "hold")
    tasks = {}
    for name in ("resumed", "completed"):
        tasks[name], = submit(first, "held")
        post(first.http, "/queues/held/claims?wait=30&lease=3s", {})
    for name in ("waiting", "cancelled", "redriven", "purged", "discarded"):
        tasks[name], = submit(first, name, f"payload of {name}")
    tasks["delayed"], = submit(first, "delayed", delay="1h")
    tasks["script"], = submit(first, "scripts", "echo begun; exec sleep 100", taskType="SHELL")
    done = new_claim(first, "done")
    assert operate(first, done, "checkpoint", checkpoint="the steps", step=True) == 200
    assert operate(first, done, "complete", result="the result") == 200
    return {**tasks, "done": done["taskId"]}


def try_tasks(operator: Operator, tasks: dict[str, str]) -> None:
    baton = operator.type
    baton(f"task payload {tasks['waiting']}", "payload of waiting")
    baton(f"task show {tasks['waiting']}", "ready")
    baton(f"task explain {tasks['waiting']}", "no consumer")
    baton("task ls -q waiting", tasks["waiting"])
    baton("consume -q waiting -n 1 --wait 30s", "payload of waiting")
    baton(f"task result {tasks['done']}", "the result")
    baton(f"task checkpoint {tasks['done']}", "the steps")
    baton(f"task signal {tasks['delayed']} approved", "delayed")
    baton(f"task message {tasks['delayed']} address", "delayed")
    baton(f"task request-cancel {tasks['delayed']}", "asked to cancel")
    baton(f"task wait {tasks['done']}", "the result")
    baton(f"task history {tasks['done']}", "granted")
    baton("events -q done --from 1h", tasks["done"])
    baton(f"task cancel {tasks['cancelled']}")
    baton(f"task run-now {tasks['delayed']}")
    assert len(claims(operator.cluster.door(), "delayed")) == 1
    baton(f"task kill {tasks['redriven']} {tasks['purged']} {tasks['discarded']} --reason obsolete --yes")
    baton("dead ls -q redriven", tasks["redriven"])
    baton("dead reasons", "obsolete")
    baton("dead groups --traceback", "obsolete")
    baton(f"dead show {tasks['redriven']}", "obsolete")
    baton(f"task retry {tasks['purged']} -q retried")
    baton(f"dead redrive {tasks['redriven']}")
    baton("consume -q retried -n 1 --wait 30s", "payload of purged")
    baton("consume -q redriven -n 1 --wait 30s", "payload of redriven")
    baton("dead purge -q purged --yes")
    baton(f"task discard {tasks['discarded']} --yes")
    await_condition(lambda: len(operator.cluster.rows("task", "ls", "-q", "held", "--state", "held")) == 2, PATIENCE, "both are held")
    baton(f"task resume {tasks['resumed']}")
    baton(f"task complete {tasks['completed']}")


def try_queues(operator: Operator) -> None:
    baton = operator.type
    baton("produce -q mail", r"^\d+\n", stdin="x")
    baton("produce -q mail --key k", r"^\d+\n", stdin="x")
    baton("queue set mail --max-attempts 17")
    baton("queue show mail", r"\b17\b")
    baton("queue pause mail")
    baton("queue ls", "mail")
    baton("queue resume mail")
    baton("queue purge mail --yes", r"\b2\b")
    baton("queue remove mail --yes")
    baton("bench --duration 1s")
    baton("bench backlog --tasks 100")


def try_agents(operator: Operator, task: str) -> None:
    baton, cluster = operator.type, operator.cluster
    flags = ("-q", "scripts", "--allow", "shell")
    operator.tried.add("agent")
    with AgentProcess(cluster, "a1", *flags):
        await_condition(lambda: "begun" in cluster.baton("task", "logs", task, code=None), PATIENCE, "it runs")
        baton(f"task logs {task}", "begun")
        with AgentProcess(cluster, "a2", *flags):
            baton("agent ls", "(?s)a1.*a2")
            baton("worker ls", "(?s)a1.*a2")
            baton("type ls", "SHELL")
            baton("type show SHELL", "scripts")
            baton(f"task migrate {task} --to a2 --now", "a2")
            baton("agent overload a1")
            baton("agent recover a1")
            baton(f"task cancel {task}")
            baton("agent drain a2", "draining")


def try_topic(operator: Operator, topic: str) -> None:
    baton = operator.type
    baton(f"topic create {topic} --compact")
    baton(f"topic subscribe {topic} -q {topic}")
    baton(f"topic publish {topic} --entity e --timeout 10s", "^1\n", stdin="the event")
    baton(f"topic read {topic}", "the event")
    baton(f"topic get {topic} e --raw", "the event")
    baton(f"consume -q {topic} -n 1 --wait 10s", "the event")
    baton(f"topic seek {topic} -q {topic} --to first")
    baton(f"topic delete {topic} e --timeout 10s")
    baton("topic ls", f"{topic} .*degraded")
    baton(f"topic show {topic}", "degraded")
    baton(f"topic unsubscribe {topic} -q {topic}")
    baton(f"topic remove {topic} --yes")


def try_schedules(operator: Operator) -> None:
    baton = operator.type
    baton("schedule set report -q reports --cron @yearly", "-01-01T")
    baton("schedule pause report")
    baton("schedule ls", "paused")
    baton("schedule resume report")
    baton("schedule run report")
    baton("schedule show report", "report@")
    baton("schedule remove report")


def try_exchanges_and_users(operator: Operator) -> None:
    baton = operator.type
    baton("exchange import -", stdin=json.dumps({
        "exchanges": [{"name": "orders", "type": "topic", "durable": True}], "queues": [{"name": "billing", "durable": True}],
        "bindings": [{"source": "orders", "destination": "billing", "destination_type": "queue", "routing_key": "paid"}]}))
    baton("exchange ls", "orders")
    baton("exchange show orders", "billing")
    baton("exchange unbind orders billing --key paid --yes")
    baton("exchange remove orders --yes")
    baton("whoami")
    baton("user add shop --allow produce:orders")
    baton("user set shop --allow look:mail")
    baton("user ls", "shop")
    baton("user show shop", "mail")
    baton("secret add shop")
    secret = json.loads(baton("secret ls shop -o jsonl"))["id"]
    baton(f"secret remove shop {secret}")
    baton("user remove shop")


def try_archive(operator: Operator) -> None:
    with contextlib.closing(PostgresServer()) as server:
        server.create()
        server.start()
        operator.type(f"archive --postgres {server.url()} --once")
        assert server.rows("SELECT 1 FROM baton.tasks")
        operator.type(f"outbox init --postgres {server.url()}")
        server.run("SELECT baton.enqueue('relayed', 'from a row')")
        with running(operator.cluster.command("outbox", "run", "--postgres", server.url())):
            operator.type("consume -q relayed -n 1 --wait 30s", "from a row")
        operator.tried.add("outbox run")


def try_daemons(operator: Operator, shard: int) -> None:
    baton, cluster = operator.type, operator.cluster
    for daemon in machines_of(cluster)[1].daemons:
        baton(f"check live --http {daemon.http}")
        baton(f"check ready --http {daemon.http}")
    baton("audit status")
    baton(f"backup create {cluster.folder}/backup", "backed up")
    baton("backup release")
    baton("backup accept-size")
    baton("center status")
    baton("shard ls", "degraded")
    baton(f"shard recover {shard} --dry-run", "needs no recovery", code=4)
    for kind, dead, needed in (("center", "c1", "c2"), ("manager", "m1", "m2")):
        baton(f"{kind} ls", f"{dead} .*down")
        baton(f"{kind} can-stop {dead}")
        baton(f"{kind} can-stop {needed}", code=4)
    baton("status --all", "m1", code=8)
    baton("center set --replicas 3")
    baton("center set --repair-after 1h")
    baton("manager drain m2", "too few managers.*down: m1", code=4)
    baton("manager drain m2 --cancel")
    baton("center finalize --yes")
    baton("center transfer")
    baton("center transfer c1", code=4)
    baton("center remove c1")
    baton(f"center add c4 {cluster.free_address()}")
    baton("manager remove m1", "warning: fewer managers are left")
    baton("produce -q last", stdin="still works")
    baton("consume -q last -n 1 --wait 30s", "still works")


@pytest.mark.slow
@pytest.mark.skipif(not (PROGRAMS / "initdb").exists(), reason="`baton archive` and `baton outbox` need PostgreSQL")
@pytest.mark.cluster(**THREE_MACHINES)
def test_every_verb_works_while_one_machine_of_three_is_down(cluster):
    operator, dead = Operator(cluster), machines_of(cluster)[0]
    shard = cluster.shards.owned_by(dead.manager)
    tasks = store_at_the_first_manager(cluster)
    cluster.topics.run("create old --compact")
    cluster.shards.await_ok()
    cluster.baton("center", "transfer", dead.center.name)
    dead.kill()
    cluster.await_down(dead.manager)
    try_queues(operator)
    try_topic(operator, "old")
    try_topic(operator, "new")
    operator.type("topic create limited")
    operator.type("topic set limited --keep-age 30d --yes")
    try_tasks(operator, tasks)
    try_agents(operator, tasks["script"])
    try_schedules(operator)
    try_exchanges_and_users(operator)
    try_archive(operator)
    try_daemons(operator, shard)
    assert operator.verbs - operator.tried == NEED_NO_CLUSTER
    assert not operator.failures, "\n".join(["", *operator.failures])
