"""Names, reasons and paths stay text in what every verb prints, and in every program's log."""
import json
import os
import re
import subprocess
import urllib.request

import pytest

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.paths import BIN
from tests.harness.rest import new_claim, operate
from tests.harness.waiting import await_condition
from tests.harness.watched import Watched, check_log
from tests.integration.shell.command_tree import Command

TEXT = "é\x1b[31m\nFORGED\r\a\x7f\x9b\u202e\u2067\u2028end"
LINE = re.sub("[\r\n]", "", TEXT)
BYTES = TEXT + os.fsdecode(b"\xff\x9b")  # For what need not be UTF-8.
HARM = re.compile("[\0-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\udc80-\udcff]|^FORGED", re.MULTILINE)
HARMED: list[str] = []

pytestmark = pytest.mark.cluster(managers=1, http=True, shared=True)


def judge(what: object, printed: bytes, shown: bool = True) -> None:
    text = printed.decode(errors="surrogateescape")
    if HARM.search(text):
        HARMED.append(f"{what!a} prints {text[-400:]!a}")
    if shown and "FORGED" not in text:
        HARMED.append(f"{what!a} does not show the text: {text[-400:]!a}")


def run(cluster: Cluster, *words: object, stdin: str = "", shown: bool = True, program: str = "baton") -> bytes:
    done = subprocess.run([BIN / program, *map(str, words)], input=stdin.encode(), capture_output=True, timeout=120,
                          env={**os.environ, "BATON_MANAGER": cluster.addresses()}, cwd=cluster.folder)
    check_log(program, done.stderr.decode(errors="replace"))
    judge(words, done.stdout + done.stderr, shown)
    return done.stdout


def raw(cluster: Cluster, *words: object) -> bytes:
    return subprocess.check_output(cluster.command(*words), timeout=120)


def nothing_was_harmed() -> None:
    harmed, HARMED[:] = list(HARMED), []
    assert not harmed, "\n".join(harmed)


def produce(cluster: Cluster, queue: str, *flags: str, payload: str = "x") -> str:
    titles = ["--name", TEXT, "--fair-key", TEXT] + ([] if "--type" in flags else ["--type", TEXT])
    return cluster.baton("produce", "-q", queue, *titles, *flags, stdin=payload + "\n").strip()


def post(cluster: Cluster, path: str, body: dict[str, str]) -> None:
    request = urllib.request.Request(f"http://{cluster.managers[0].http}/api/v1{path}", json.dumps(body).encode())
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60).close()


def test_every_verb_prints_text(cluster):
    folder = cluster.folder / BYTES
    center = Daemon(cluster.folder, "baton-center", "other", ["--disk-free-min", "16MiB"])
    center.data = folder
    center.log = cluster.folder / "other.log"
    center.start()
    await_condition(lambda: any((folder / "archive").glob("segment-*")), 60, "the archive has a segment")
    center.terminate()
    judge("the center's log", center.log.read_bytes())
    next((folder / "archive").glob("segment-*")).write_bytes(b"damaged")
    (cluster.folder / "text").write_text(LINE)
    with AgentProcess(cluster, "w", "--allow", "shell", "--exec", "false") as agent:
        unserved = produce(cluster, "default")
        script = f"cat {cluster.folder}/text; (printf 'reason '; cat {cluster.folder}/text) > $BATON_NACK_FILE; exit 1"
        failed = produce(cluster, "default", "--type", "SHELL", "--max-attempts", "1", payload=script)
        cluster.baton("task", "wait", failed, code=1)
        claimed, waiting = produce(cluster, "q", "--order-key", TEXT), produce(cluster, "q", "--order-key", TEXT)
        post(cluster, "/queues/q/claims", {"worker": TEXT, "lease": "30m"})
        dead, cancelled = produce(cluster, "r"), produce(cluster, "r")
        cluster.baton("task", "kill", dead, "--reason", BYTES)
        cluster.baton("topic", "create", "t", "--compact")
        cluster.baton("topic", "publish", "t", "--entity", TEXT, stdin="x\n")
        shows = {  # These must print the text.
            "produce": ["-q", "q", BYTES], "consume": ["-q", "q", "--task", BYTES], "agent": ["--name", "x", "--allow", BYTES],
            "agent drain": ["w", BYTES], "agent overload": ["w", BYTES], "agent recover": ["w", BYTES],
            "task show": [claimed], "task explain": [unserved], "task history": [dead], "task logs": [failed],
            "task wait": [dead], "task ls": ["-q", "r"], "task result": [BYTES], "task payload": [BYTES],
            "task migrate": [claimed], "dead ls": ["-q", "r"], "dead show": [dead], "events": ["--logs"],
            "dead reasons": ["-q", "r"], "task checkpoint": [BYTES], "task signal": [claimed, "\u202eFORGED", json.dumps(TEXT)],
            "dead groups": ["--traceback"], "type ls": [], "type show": [TEXT], "worker ls": [], "status": [],
            "task message": [claimed, "\u202eFORGED", json.dumps(TEXT)],
            "queue set": ["q", "--keep", BYTES], "queue pause": ["q", "--until", BYTES], "queue resume": ["q", BYTES],
            "manager remove": ["x", BYTES], "archive": [BYTES], "dev": ["--http", BYTES], "bench": [BYTES],
            "center add": ["c2", BYTES], "center set": ["--replicas", BYTES], "shard recover": ["1", BYTES],
            "manager drain": ["x", BYTES],
            "fsck": ["--data", folder], "audit verify": ["--data", folder], "fence": [f"none/{BYTES}", 1], "completion": [BYTES],
            "cert init": ["--center", "h", "--manager", "h", "--out", f"certs{BYTES}"], "cert show": [f"certs{BYTES}"],
            "cert add": ["--manager", BYTES, "--out", f"certs{BYTES}"], "cert renew": [BYTES, "--out", f"certs{BYTES}"],
            "user add": ["u", "--allow", BYTES], "user set": ["u", "--allow", BYTES], "secret add": ["u", "--expires", BYTES],
            "schedule set": ["s", "-q", "timed", "--cron", "@yearly", "--payload", TEXT, "--app", TEXT, "--type", TEXT, "-o", "jsonl"],
            "schedule ls": [], "schedule show": ["s"], "schedule next": ["--every", "1h", "--from", BYTES],
            "backup create": [f"backup{BYTES}"], "backup verify": [f"backup{BYTES}"],
            "backup restore": [f"backup{BYTES}", "--to", f"restored{BYTES}", "--generation", 2],
            "outbox init": [BYTES], "outbox run": ["--poll", BYTES],
            "topic publish": ["t", BYTES], "topic read": ["t"], "topic get": ["t", TEXT + "none"],
            "topic create": ["u", "--keep-age", BYTES], "topic set": ["t", "--keep-bytes", BYTES],
            "topic seek": ["t", "-q", "q", "--to", BYTES], "exchange unbind": ["x", "--key", BYTES]}
        others = {
            "agent ls": [], "task cancel": [cancelled, "--reason", BYTES], "task resume": [waiting], "task complete": [claimed],
            "task kill": [dead], "task discard": [claimed], "task retry": [dead], "dead redrive": [dead, "--dry-run"],
            "dead purge": [dead, "--dry-run"], "queue ls": [], "queue show": ["q"], "queue purge": ["q", "--dry-run"],
            "queue remove": ["q", "--yes"], "manager ls": [], "center status": [], "center finalize": ["--yes"],
            "center ls": [], "center remove": [BYTES], "center transfer": [BYTES], "center can-stop": [BYTES],
            "audit status": [], "shard ls": [], "manager can-stop": [BYTES], "task run-now": [waiting],
            "user ls": [], "user show": [BYTES], "user remove": [BYTES], "secret ls": [BYTES], "secret remove": ["admin", BYTES],
            "whoami": ["--secret-file", BYTES], "topic subscribe": ["t", "-q", "fed", "--match", "\u202e\u2067.#"],
            "schedule pause": ["s"], "schedule resume": ["s"], "schedule run": ["s"], "schedule remove": [BYTES],
            "topic show": ["t"], "topic ls": [], "topic delete": ["t", TEXT], "topic unsubscribe": ["t", "-q", BYTES],
            "topic remove": [BYTES], "exchange ls": [], "exchange show": [BYTES], "check ready": ["--exclude", BYTES],
            "check live": ["--http", BYTES], "exchange remove": [BYTES], "exchange import": [BYTES],
            "backup release": [], "backup accept-size": [], "task request-cancel": [claimed, "--reason", BYTES]}
        verbs = {" ".join(verb.words[1:]) for verb in Command(BIN / "baton", ["baton"]).all() if not verb.verbs}
        assert verbs | {"agent"} == shows.keys() | others.keys(), verbs ^ (shows.keys() | others.keys())
        for verb, words in (shows | others).items():
            run(cluster, *verb.split(), *words, shown=verb in shows)
        for task in (claimed, waiting, dead):
            run(cluster, "task", "explain", task)
        run(cluster, "task", "logs", failed, "-o", "jsonl")
        run(cluster, "consume", "-q", "r", "-n", 1, "-o", "jsonl")
        assert json.loads(run(cluster, "task", "show", claimed, "-o", "json"))["name"] == TEXT
        assert raw(cluster, "task", "logs", failed, "--raw") == LINE.encode()
    judge("the agent's log", agent.log.read_bytes())
    for daemon in cluster.daemons():
        judge(f"the log of {daemon.name}", daemon.log.read_bytes(), shown=False)
    nothing_was_harmed()


def test_the_steps_and_messages_of_a_workflow_print_text(cluster):
    claim = new_claim(cluster.managers[0], "flows")
    records = [{"name": TEXT, "kind": "step", "is": "begun"}, {"name": "odd", "kind": TEXT, "is": "failed", "error": TEXT},
               {"is": "state", "value": {TEXT: TEXT * 100}}]
    assert operate(cluster.managers[0], claim, "checkpoint", keep=0, checkpoint=f'{{"batonSteps":2}}\n{json.dumps(records)}\n') == 200
    for value in (TEXT, "x" + "é" * 1000):
        run(cluster, "task", "message", claim["taskId"], "\u202eFORGED", json.dumps(value, ensure_ascii=False))
        run(cluster, "task", "signal", claim["taskId"], "\u202eFORGED", json.dumps(value[:50]))
    run(cluster, "task", "message", "-q", "flows", TEXT, "name")
    for output in ("table", "json"):
        run(cluster, "task", "show", claim["taskId"], "-o", output)
    nothing_was_harmed()


def test_refusals_and_banners_print_text(cluster):
    run(cluster, "--data", "unused", BYTES, program="baton-center")
    run(cluster, "--config", BYTES + ".toml", program="baton-manager")
    dev = Watched("baton dev", cluster.folder / "dev.log")
    dev.spawn([BIN / "baton", "dev", "--port-base", "0", "--managers", "1", "--data", cluster.folder / f"dev{BYTES}"],
              stdout=subprocess.DEVNULL)
    await_condition(lambda: b"In another terminal" in dev.log.read_bytes(), 60, "baton dev runs")
    dev.terminate()
    judge("baton dev", dev.log.read_bytes())
    nothing_was_harmed()


def test_the_advised_command_is_text_and_names_the_same_file(cluster):
    (cluster.folder / "first").write_text("one\n")
    name = f"'{BYTES}1"
    said = subprocess.run(cluster.command("produce", "-q", "rest", "first", name), capture_output=True, cwd=cluster.folder).stderr
    judge("the advice", said)
    nothing_was_harmed()
    (cluster.folder / name).write_text("two\n")
    subprocess.run(["bash", "-c", said.splitlines()[-1]], cwd=cluster.folder, check=True, stdout=subprocess.DEVNULL,
                   env={**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}"})
    assert [task["payload"] for task in cluster.consume("rest", 2)] == ["one", "two"]


def test_a_folder_that_is_not_utf8_can_be_named_in_an_answer(cluster):
    with Cluster(managers=0) as second:
        manager = Daemon(second.folder, "baton-manager", "full", ["--center", second.center.address, "--disk-free-min", "1000000GiB"])
        manager.data = second.folder / BYTES
        manager.start()
        run(cluster, "produce", "-q", "q", "--manager", manager.address, "--timeout", "3s", stdin="x\n")
    nothing_was_harmed()


def test_payloads_and_results_are_printed_as_they_are(cluster):
    task = cluster.baton("produce", "-q", "raw", "--file-per-task", stdin=TEXT).strip()
    assert raw(cluster, "task", "payload", task) == TEXT.encode()
    assert raw(cluster, "consume", "-q", "raw", "-n", 1, "--exec", "cat").endswith(TEXT.replace("\n", "\\n").encode() + b"\n")
    assert raw(cluster, "task", "result", task) == TEXT.encode()
