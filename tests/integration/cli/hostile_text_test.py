#!/usr/bin/python3
"""Names, reasons and paths stay text in what every verb prints, and in every program's log."""
import json
import os
import re
import subprocess
import urllib.request

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.harness.watched import Watched, check_log
from tests.integration.cases import run_cases
from tests.integration.shell.command_tree import Command

TEXT = "é\x1b[31m\nFORGED\r\a\x7f\x9b\u202e\u2067\u2028end"
LINE = re.sub("[\r\n]", "", TEXT)
BYTES = TEXT + os.fsdecode(b"\xff\x9b")  # For what need not be UTF-8.
HARM = re.compile("[\0-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\udc80-\udcff]|^FORGED", re.MULTILINE)
HARMED: list[str] = []


def judge(what: object, printed: bytes, shown: bool = True) -> None:
    text = printed.decode(errors="surrogateescape")
    if HARM.search(text):
        HARMED.append(f"{what!a} prints {text[-400:]!a}")
    if shown and "FORGED" not in text:
        HARMED.append(f"{what!a} does not show the text: {text[-400:]!a}")


def run(*words: object, stdin: str = "", shown: bool = True, program: str = "baton") -> bytes:
    done = subprocess.run([BIN / program, *map(str, words)], input=stdin.encode(), capture_output=True, timeout=120,
                          env={**os.environ, "BATON_MANAGER": TRIO.addresses()}, cwd=TRIO.folder)
    check_log(program, done.stderr.decode(errors="replace"))
    judge(words, done.stdout + done.stderr, shown)
    return done.stdout


def raw(*words: object) -> bytes:
    return subprocess.check_output(TRIO.command(*words), timeout=120)


def nothing_was_harmed() -> None:
    harmed, HARMED[:] = list(HARMED), []
    assert not harmed, "\n".join(harmed)


def produce(queue: str, *flags: str, payload: str = "x") -> str:
    titles = ["--name", TEXT, "--fair-key", TEXT] + ([] if "--type" in flags else ["--type", TEXT])
    return TRIO.baton("produce", "-q", queue, *titles, *flags, stdin=payload + "\n").strip()


def post(path: str, body: dict[str, str]) -> None:
    request = urllib.request.Request(f"http://{TRIO.managers[0].http}/api/v1{path}", json.dumps(body).encode())
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60).close()


def every_verb_prints_text() -> None:
    folder = TRIO.folder / BYTES
    center = Daemon(TRIO.folder, "baton-center", "other", ["--disk-free-min", "16MiB"])
    center.data = folder
    center.log = TRIO.folder / "other.log"
    center.start()
    await_condition(lambda: any((folder / "archive").glob("segment-*")), 60, "the archive has a segment")
    center.terminate()
    judge("the center's log", center.log.read_bytes())
    next((folder / "archive").glob("segment-*")).write_bytes(b"damaged")
    (TRIO.folder / "text").write_text(LINE)
    with AgentProcess(TRIO, "w", "--allow", "shell", "--exec", "false") as agent:
        unserved = produce("default")
        script = f"cat {TRIO.folder}/text; (printf 'reason '; cat {TRIO.folder}/text) > $BATON_NACK_FILE; exit 1"
        failed = produce("default", "--type", "SHELL", "--max-attempts", "1", payload=script)
        TRIO.baton("task", "wait", failed, code=1)
        claimed, waiting = produce("q", "--order-key", TEXT), produce("q", "--order-key", TEXT)
        post("/queues/q/claims", {"worker": TEXT, "lease": "30m"})
        dead, cancelled = produce("r"), produce("r")
        TRIO.baton("task", "kill", dead, "--reason", BYTES)
        TRIO.baton("topic", "create", "t", "--compact")
        TRIO.baton("topic", "publish", "t", "--entity", TEXT, stdin="x\n")
        shows = {  # These must print the text.
            "produce": ["-q", "q", BYTES], "consume": ["-q", "q", "--task", BYTES], "agent": ["--name", "x", "--allow", BYTES],
            "agent drain": ["w", BYTES], "agent overload": ["w", BYTES], "agent recover": ["w", BYTES],
            "task show": [claimed], "task explain": [unserved], "task history": [dead], "task logs": [failed],
            "task wait": [dead], "task ls": ["-q", "r"], "task result": [BYTES], "task payload": [BYTES],
            "task migrate": [claimed], "dead ls": ["-q", "r"], "dead show": [dead], "events": ["--logs"],
            "dead reasons": ["-q", "r"], "task checkpoint": [BYTES], "task signal": [claimed, "\u202eFORGED", json.dumps(TEXT)],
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
            "check live": ["--http", BYTES], "exchange remove": [BYTES], "exchange import": [BYTES]}
        verbs = {" ".join(verb.words[1:]) for verb in Command(BIN / "baton", ["baton"]).all() if not verb.verbs}
        assert verbs | {"agent"} == shows.keys() | others.keys(), verbs ^ (shows.keys() | others.keys())
        for verb, words in (shows | others).items():
            run(*verb.split(), *words, shown=verb in shows)
        for task in (claimed, waiting, dead):
            run("task", "explain", task)
        run("task", "logs", failed, "-o", "jsonl")
        run("consume", "-q", "r", "-n", 1, "-o", "jsonl")
        assert json.loads(run("task", "show", claimed, "-o", "json"))["name"] == TEXT
        assert raw("task", "logs", failed, "--raw") == LINE.encode()
    judge("the agent's log", agent.log.read_bytes())
    for daemon in TRIO.daemons():
        judge(f"the log of {daemon.name}", daemon.log.read_bytes(), shown=False)
    nothing_was_harmed()


def refusals_and_banners_print_text() -> None:
    run("--data", "unused", BYTES, program="baton-center")
    run("--config", BYTES + ".toml", program="baton-manager")
    dev = Watched("baton dev", TRIO.folder / "dev.log")
    dev.spawn([BIN / "baton", "dev", "--port-base", "0", "--managers", "1", "--data", TRIO.folder / f"dev{BYTES}"],
              stdout=subprocess.DEVNULL)
    await_condition(lambda: b"In another terminal" in dev.log.read_bytes(), 60, "baton dev runs")
    dev.terminate()
    judge("baton dev", dev.log.read_bytes())
    nothing_was_harmed()


def a_folder_that_is_not_utf8_can_be_named_in_an_answer() -> None:
    with Cluster(managers=0) as cluster:
        manager = Daemon(cluster.folder, "baton-manager", "full", ["--center", cluster.center.address, "--disk-free-min", "1000000GiB"])
        manager.data = cluster.folder / BYTES
        manager.start()
        run("produce", "-q", "q", "--manager", manager.address, "--timeout", "3s", stdin="x\n")
    nothing_was_harmed()


def the_advised_command_is_text_and_names_the_same_file() -> None:
    (TRIO.folder / "first").write_text("one\n")
    name = f"'{BYTES}1"
    said = subprocess.run(TRIO.command("produce", "-q", "rest", "first", name), capture_output=True, cwd=TRIO.folder).stderr
    judge("the advice", said)
    nothing_was_harmed()
    (TRIO.folder / name).write_text("two\n")
    subprocess.run(["bash", "-c", said.splitlines()[-1]], cwd=TRIO.folder, check=True, stdout=subprocess.DEVNULL,
                   env={**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}"})
    assert [task["payload"] for task in TRIO.consume("rest", 2)] == ["one", "two"]


def payloads_and_results_are_printed_as_they_are() -> None:
    task = TRIO.baton("produce", "-q", "raw", "--file-per-task", stdin=TEXT).strip()
    assert raw("task", "payload", task) == TEXT.encode()
    assert raw("consume", "-q", "raw", "-n", 1, "--exec", "cat").endswith(TEXT.replace("\n", "\\n").encode() + b"\n")
    assert raw("task", "result", task) == TEXT.encode()


if __name__ == "__main__":
    with Cluster(managers=1, http=True) as TRIO:
        run_cases([every_verb_prints_text, refusals_and_banners_print_text, the_advised_command_is_text_and_names_the_same_file,
                   a_folder_that_is_not_utf8_can_be_named_in_an_answer, payloads_and_results_are_printed_as_they_are])
