"""Users and their secrets at real daemons: logging in, losing a log-in, and who history names."""
import contextlib
import http.client
import json
import os
import subprocess
import time

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon, run_program
from tests.harness.load import Load
from tests.harness.rest import ask_on, claims, metrics, submit
from tests.harness.security import AUTH, OPTIONAL, cert
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.operations.operator_tools import running

WRONG = "baton_" + "0" * 64


def bearer(secret: str) -> dict[str, str]:
    return {"Authorization": f"Bearer {secret}"}


def ask_as(cluster: Cluster, daemon: Daemon, headers: dict[str, str], path: str, body: object = None) -> tuple[int, str]:
    with contextlib.closing(cluster.security.https(daemon)) as connection:
        return ask_on(connection, path, body, **headers)


@pytest.mark.cluster(managers=1, tls=True)
def test_the_right_metrics_allows_scrapes_and_shows_no_task(cluster):
    scraper = bearer(cluster.security.add_user("scraper", " Metrics:* "))
    assert cluster.rows("user", "show", "scraper")[0]["allow"] == ["metrics"]
    task = cluster.produce("q", ["private"])[0]
    for daemon in cluster.daemons():
        assert ask_as(cluster, daemon, scraper, "/metrics")[0] == 200
    assert ask_as(cluster, cluster.managers[0], scraper, f"/api/v1/tasks/{task}")[0] == 404
    cluster.security.run_as("scraper", "queue", "ls", code=7)
    assert "give it alone" in run_program("baton", "user", "add", "x", "--allow", "metrics:q", code=2)


@pytest.mark.cluster(managers=1, tls=True)
def test_the_log_names_who_changed_a_queue(cluster):
    cluster.security.add_user("ops", "operate:mail")
    for words in (["set", "mail", "--max-attempts", 2], ["pause", "mail"], ["purge", "mail", "--yes"], ["remove", "mail", "--yes"]):
        cluster.security.run_as("ops", "queue", *words, managers=cluster.managers[0].address)
    cluster.managers[0].await_said("queue removed")
    lines = [line for line in cluster.managers[0].said().splitlines() if "queue=mail" in line and "by=ops" in line]
    for words in ("max_attempts=2", "paused=true", "queue purged", "queue removed"):
        assert any(words in line for line in lines), (words, lines)


@pytest.mark.cluster(managers=1, tls=True)
@pytest.mark.smoke
def test_a_producer_may_fill_its_queues_and_is_refused_all_else_in_a_sentence(cluster):
    secrets = [cluster.security.add_user("shop", "produce:orders.*"),
               cluster.security.add_user("mill", "consume:orders.*", "produce:bills"),
               cluster.security.add_user("ops", "look:*", "operate:orders.*")]
    first, second = cluster.security.run_as("shop", "produce", "-q", "orders.eu", stdin="1\n2\n").split()
    for arguments, sentence in ((("produce", "-q", "bills"), "may not produce: that needs the right produce on 'bills'"),
                                (("consume", "-q", "orders.eu"), "may not consume"), (("queue", "ls"), "may not list queues"),
                                (("task", "history", first), "needs the right look on 'orders.eu'"), (("events",), "may not read"),
                                (("task", "cancel", first), "right operate"), (("user", "ls"), "needs the right admin")):
        said = cluster.security.run_as("shop", *arguments, stdin="x\n", code=7)
        assert "user 'shop'" in said and sentence in said, said
    assert "on 'bills'" in cluster.security.run_as("mill", "consume", "-q", "bills", code=7)

    cluster.security.run_as("mill", "consume", "-q", "orders.eu", "-n", 1, "--exec", " ".join(cluster.command("produce", "-q", "bills")))
    cluster.security.run_as("ops", "task", "cancel", second)
    cluster.security.run_as("shop", "task", "wait", first)
    assert [[row.get("user") for row in cluster.rows("task", "history", task)] for task in (first, second)] == [
        ["shop", "mill", "mill"], ["shop", "ops"]]
    feed = json.loads(ask_as(cluster, cluster.door(), bearer(secrets[2]), "/api/v1/events/past?queue=bills")[1])
    assert [event["user"] for event in feed["events"]] == ["mill"]

    assert "user changed" in cluster.door().said()

    # A task that only the manager has stored keeps its user over a restart of both.
    cluster.center.kill()
    late, = cluster.security.run_as("shop", "produce", "-q", "orders.eu", stdin="3\n").split()
    cluster.door().kill()
    cluster.start()
    assert [row["user"] for row in cluster.rows("task", "history", late)] == ["shop"]

    cluster.stop_and_verify()
    for file in cluster.folder.rglob("*"):
        if file.is_file() and file.suffix != ".secret":
            assert not any(secret[6:].encode() in file.read_bytes() for secret in secrets), file


@pytest.mark.cluster(managers=1, tls=True)
def test_each_port_takes_a_right_secret_and_says_what_is_wrong_with_others(cluster):
    right, removed = cluster.security.add_user("eye", "look:*"), cluster.security.add_user("gone", "look:*")
    expired, withdrawn = (json.loads(cluster.baton("secret", "add", "eye", *more, "-o", "json")) for more in (("--expires", "1ms"), ()))
    cluster.baton("user", "remove", "gone")
    cluster.baton("secret", "remove", "eye", withdrawn["id"])
    cert("add", "--user", "eye,gone", "--out", cluster.security.certs)
    for secret, words in ((right, ""), (WRONG, "not known"), (removed, "not known"), (withdrawn["secret"], "not known"),
                          (expired["secret"], "expired at")):
        cluster.security.secret_file("it").write_text(secret)
        said = cluster.security.run_as("it", "manager", "ls", code=7 if words else 0)
        assert words in said and secret not in said, said
        for daemon, path in ((cluster.door(), "/api/v1/queues"), (cluster.door(), "/metrics"), (cluster.center, "/metrics")):
            status, text = ask_as(cluster, daemon, bearer(secret), path)
            assert (status, words in text) == (401 if words else 200, True) and secret not in text, (path, status, text)
    assert cluster.rows("whoami", "--tls-dir", cluster.security.certs / "users/eye") == [
        {"name": "eye", "allow": ["look:*"], "shown": "certificate"}]
    cluster.baton("whoami", "--tls-dir", cluster.security.certs / "users/gone", code=7)
    # A secret counts before a certificate, even a wrong one before admin's.
    cluster.baton("whoami", "--secret-file", cluster.security.secret_file("gone"), code=7)
    assert [(row["user"], row["id"] == expired["id"], row["expires"] is None) for row in cluster.rows("secret", "ls")] == [
        ("eye", False, True), ("eye", True, False)]
    assert metrics(cluster.door().http)["baton_user_changes_total"] == 8
    for daemon in cluster.daemons():
        daemon.await_said("log-in refused")


@pytest.mark.cluster(managers=1, tls=True)
def test_a_secret_file_works_as_people_save_it_and_is_never_quoted(cluster):
    secret = cluster.security.add_user("eye", "look:*")
    file = cluster.security.secret_file("eye")
    for saved in (secret.encode(), f"\ufeff {secret} \r\n\r\n".encode(), f"{secret}\r\n".encode("utf-16")):
        file.write_bytes(saved)
        cluster.security.run_as("eye", "whoami")
    assert "eye" in run_program("baton", *cluster.command("whoami", "--secret-file", "/dev/stdin")[1:], input=secret)
    for saved, words in (("", "it is empty"), (secret[:-1], "64 hex digits"), (f'SECRET="{secret}"', "nothing else"),
                         (secret * 99, "4 KiB")):
        file.write_text(saved)
        said = cluster.security.run_as("eye", "whoami", code=2)
        assert words in said and secret[6:20] not in said, said
    for path, words in ((secret, "not the secret itself"), (cluster.folder, "Is a directory"), ("/dev/zero", "4 KiB")):
        said = run_program("baton", *cluster.command("whoami", "--secret-file", path)[1:], code=2)
        assert words in said and secret not in said, said
    for allow, words in (("produce", "add :QUEUE"), ("write:a", "is none of"), ("look:*.eu", "only end"), ("admin:a", "no pattern")):
        assert words in run_program("baton", "user", "add", "x", "--allow", allow, code=2)
    for arguments, code in ((("user", "add", "eye"), 4), (("user", "remove", "admin"), 4), (("user", "set", "eye"), 2),
                            (("user", "show", "nobody"), 3), (("secret", "add", "nobody"), 3), (("secret", "remove", "eye", "0"), 3)):
        cluster.baton(*arguments, code=code)


@pytest.mark.cluster(managers=2, tls=True)
def test_a_loss_closes_connections_and_streams_at_every_manager(cluster):
    """Prints how long that took."""
    first, second = cluster.managers
    losses = {"user": lambda: cluster.baton("user", "remove", "user", managers=first.address),
              "secret": lambda: cluster.baton("secret", "remove", "secret", cluster.rows("secret", "ls", "secret")[0]["id"]),
              "right": lambda: cluster.baton("user", "set", "right", "--allow", "look:*", managers=first.address)}
    for name, lose in losses.items():
        secret = cluster.security.add_user(name, "consume:*", "look:*")
        with (contextlib.closing(cluster.security.https(second)) as stream, contextlib.closing(cluster.security.https(second)) as wait,
              running(cluster.security.command_of(name, "consume", "-q", name, managers=second.address),
                      cluster.folder / "consumer") as consumer):
            consumer.expect_exit(7)
            stream.request("GET", "/api/v1/events", headers=bearer(secret))
            events = stream.getresponse()
            wait.request("POST", f"/api/v1/queues/{name}/claims?wait=5m", headers=bearer(secret))
            await_condition(lambda name=name: (cluster.queue(name) or {}).get("waiting") == 2, PATIENCE, "both wait")
            began = time.monotonic()
            lose()
            assert wait.getresponse().status in ((403, 503) if name == "right" else (401,))
            with contextlib.suppress(http.client.IncompleteRead):
                events.read()
            consumer.await_exit(7)
            print(f"without the {name}, all was cut off after {time.monotonic() - began:.2f} s")


@pytest.mark.cluster(managers=1, tls=True)
def test_what_is_still_allowed_goes_on_after_a_loss(cluster):
    secret = cluster.security.add_user("mill", "consume:kept", "consume:lost", "produce,consume:bench")
    cluster.security.run_as("mill", "bench", "-q", "bench", "--duration", "100ms")
    task, = submit(cluster.door(), "kept")
    os.mkfifo(go := cluster.folder / "go")
    with running(cluster.security.command_of("mill", "consume", "-q", "kept", "-q", "lost", "-j", 2, "--exec", f"cat {go}"),
                 cluster.folder / "consumer") as consumer, contextlib.closing(cluster.security.https(cluster.door())) as connection:
        consumer.expect_exit(7)
        with go.open("w"):
            ask_on(connection, "/api/v1/whoami", None, **bearer(secret))
            cluster.baton("user", "set", "mill", "--allow", "consume:kept")
            assert ask_on(connection, "/api/v1/queues/kept/claims?wait=500ms", {}, **bearer(secret))[0] == 200
            cluster.door().await_said("consume on 'lost'")
        consumer.await_exit(7)
    assert cluster.rows("task", "history", task)[-1]["cause"] == "ack"


def test_a_task_whose_right_is_lost_while_it_runs_is_stopped_and_counts_as_begun():
    workers = {"full": ["agent", "--name", "full", "--slots", 1], "roomy": ["agent", "--name", "roomy", "--slots", 2],
               "plain": ["consume", "-n", 1], "acks": ["consume", "-n", 1]}  # Only the last one's command ends by itself.
    with Cluster(managers=1, tls=True) as cluster, contextlib.ExitStack() as stack:
        tasks, processes = [], []
        for name, words in workers.items():
            cluster.security.add_user(name, f"consume:{name}", "consume:other")
            cluster.baton("queue", "set", name, "--on-uncertain", "hold", "--lease", "9s")
            tasks += submit(cluster.door(), name)
            begun = cluster.folder / f"{name}.begun"
            command = cluster.security.command_of(name, *words, "-q", name, "--exec",
                                                  f"touch {begun}; while test -e {begun}; do sleep 0.05; done")
            processes.append(stack.enter_context(running(command, cluster.folder / name)))
            processes[-1].expect_exit(7)
            await_condition(begun.exists, PATIENCE, "its command has begun")
            cluster.baton("user", "set", name, "--allow", "consume:other")
        begun.unlink()
        for name, process, task in zip(workers, processes, tasks):
            process.await_exit(7)
            assert f"needs the right consume on '{name}'" in process.said(), process.said()
            await_condition(lambda task=task: cluster.rows("task", "show", task)[0]["state"] != "claimed", PATIENCE, "its claim ends")
            assert cluster.rows("task", "show", task)[0]["state"] == "held"


@pytest.mark.cluster(managers=1, tls=True)
def test_a_consumer_with_room_stops_without_waiting_for_a_heartbeat(cluster):
    cluster.security.add_user("mill", "consume:q", "consume:other")
    submit(cluster.door(), "q")
    begun = cluster.folder / "begun"
    command = cluster.security.command_of("mill", "consume", "-q", "q", "-j", 2, "--lease", "1h", "--exec", f"touch {begun}; sleep 1000")
    with running(command, cluster.folder / "consumer") as consumer:
        consumer.expect_exit(7)
        await_condition(begun.exists, PATIENCE, "its command has begun")
        cluster.baton("user", "set", "mill", "--allow", "consume:other")
        consumer.await_exit(7)


@pytest.mark.cluster(managers=1, tls=True)
def test_a_worker_whose_user_is_removed_says_so_and_gives_its_commands_their_grace(cluster):
    agent = ["agent", "--name", "w", "--slots", 2, "--work-dir", cluster.folder / "work"]
    for name, words in {"agent": agent, "plain": ["consume", "-j", 2]}.items():
        cluster.security.add_user(name, f"consume:{name}")
        tasks = [*submit(cluster.door(), name), *submit(cluster.door(), name)]
        (marks := cluster.folder / f"{name}.marks").mkdir()
        go = cluster.folder / f"{name}.go"
        clean_up = f"until test -e {go}; do sleep 0.05; done; seq 200000; rm {marks}/$$; exit 1"
        command = cluster.security.command_of(name, *words, "-q", name, "-o", "jsonl", "--kill-grace", "1h",
                                              "--exec", f"trap '{clean_up}' TERM; touch {marks}/$$; sleep 1000 & wait")
        with running(command, cluster.folder / name) as worker:
            worker.expect_exit(7)
            await_condition(lambda marks=marks: len(list(marks.iterdir())) == 2, PATIENCE, "its commands have begun")
            cluster.baton("task", "cancel", tasks[0])
            await_condition(lambda worker=worker: "cancelled" in worker.said(), PATIENCE, "it hears of that")
            cluster.baton("user", "remove", name)
            await_condition(lambda worker=worker: "it was removed" in worker.said(), PATIENCE, "it says why")
            go.touch()
            worker.await_exit(7)
        assert list(marks.iterdir()) == []
        rows = [json.loads(line) for line in worker.said().splitlines() if line.startswith("{")]
        assert {row["id"]: row["outcome"] for row in rows} == {tasks[0]: "cancelled", tasks[1]: "unknown"}


@pytest.mark.cluster(managers=1, tls=True)
def test_a_claim_that_was_lost_earlier_does_not_hide_the_removal(cluster):
    cluster.security.add_user("mill", "consume:q")
    cluster.baton("queue", "set", "q", "--attempt-timeout", "1s", "--max-expiries", 1)
    submit(cluster.door(), "q")
    with running(cluster.security.command_of("mill", "consume", "-q", "q", "--exec", "sleep 1000"),
                 cluster.folder / "consumer") as consumer:
        consumer.expect_exit(7)
        await_condition(lambda: "superseded" in consumer.said(), PATIENCE, "its claim is lost")
        cluster.baton("user", "remove", "mill")
        consumer.await_exit(7)
    assert "it was removed" in consumer.said(), consumer.said()


@pytest.mark.slow
@pytest.mark.cluster(managers=1, tls=True)
def test_an_expiry_closes_them_too_but_a_new_secret_in_the_file_goes_on(cluster):
    cluster.security.add_user("mill", "consume:q")
    cluster.security.secret_file("brief").write_text(cluster.baton("secret", "add", "mill", "--expires", "2s"))
    old = cluster.rows("secret", "ls")[0]["id"]
    with running(cluster.security.command_of("mill", "consume", "-q", "q", "-n", 1), cluster.folder / "consumer") as consumer:
        assert "expired at" in cluster.security.run_as("brief", "consume", "-q", "q", code=7)
        await_condition(lambda: (cluster.queue("q") or {}).get("waiting") == 1, PATIENCE, "it waits")
        cluster.security.secret_file("mill").write_text(cluster.baton("secret", "add", "mill"))
        cluster.baton("secret", "remove", "mill", old)
        submit(cluster.door(), "q")
        consumer.await_exit(0)


@pytest.mark.cluster(managers=2, tls=True)
def test_managers_check_by_themselves_and_catch_up_on_what_they_missed(cluster):
    first, second = cluster.managers
    cluster.security.add_user("early", "produce:*")
    second.pause()
    cluster.await_down(second)
    for arguments in (("add", "late", "--allow", "produce:*"), ("remove", "early")):
        cluster.baton("user", *arguments, managers=first.address)
    cluster.security.secret_file("late").write_text(cluster.baton("secret", "add", "late", managers=first.address))
    second.resume()
    await_condition(lambda: [row["name"] for row in cluster.rows("user", "ls", managers=second.address)] == ["admin", "late"],
                    PATIENCE, "it has fetched the catalog")
    cluster.center.kill()
    for manager in cluster.managers:
        cluster.security.run_as("late", "produce", "-q", "q", stdin="x\n", managers=manager.address)
        cluster.security.run_as("early", "produce", "-q", "q", stdin="x\n", managers=manager.address, code=7)
    cluster.baton("user", "add", "none", "--timeout", "200ms", code=5)


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1, tls=True)
def test_the_list_of_centers_needs_its_right_also_without_a_leader(cluster):
    wide, narrow = cluster.security.add_user("wide", "look:*"), cluster.security.add_user("narrow", "look:q")
    for center in cluster.centers[:2]:
        center.kill()
    path = "/api/v1/centers?evenWithoutLeader=true"
    await_condition(lambda: "c3" in cluster.security.run_as("wide", "center", "ls", "--timeout", "1s", code=5), PATIENCE, "c3 is listed")
    assert [ask_as(cluster, cluster.door(), headers, path)[0] for headers in ({}, bearer(narrow), bearer(wide))] == [401, 403, 200]


@pytest.mark.cluster(managers=2, tls=True)
def test_the_cookie_works_at_every_manager_and_claims_stay_their_users(cluster):
    first, second = cluster.managers
    ann, bob = (cluster.security.add_user(name, "consume:q") for name in ("ann", "bob"))
    with contextlib.closing(cluster.security.https(first)) as connection:
        connection.request("POST", "/api/v1/login", headers=bearer(ann))
        cookie, *marks = connection.getresponse().getheader("Set-Cookie").split("; ")
    assert set(marks) == {"Path=/", "Secure", "HttpOnly", "SameSite=Strict"}
    browser = {"Cookie": f"a=b; {cookie}"}
    submit(first, "q")
    claim, = json.loads(ask_as(cluster, second, browser, "/api/v1/queues/q/claims?wait=50", {})[1])["claims"]
    complete = f"/api/v1/tasks/{claim['taskId']}/claims/{claim['token']}/complete"
    assert [ask_as(cluster, first, headers, complete, {})[0]
            for headers in ({}, bearer(bob), {**browser, "Origin": "https://other.example"}, browser)] == [401, 403, 403, 200]
    assert ask_as(cluster, first, {"Cookie": f"planted=1,{cookie}"}, "/api/v1/whoami")[0] == 401
    assert [ask_as(cluster, first, {}, path)[0] for path in ("/", "/api/v1/info", "/api/v1/whoami")] == [200, 401, 401]
    assert claims(first, "q", wait=0) == []


@pytest.mark.cluster(managers=1, tls=True, tls_flags=[*OPTIONAL, *AUTH, "--anonymous", "wall"])
def test_a_caller_without_credentials_has_the_rights_of_the_anonymous_user(cluster):
    def plain(*arguments: str, code: int = 0) -> str:
        return run_program("baton", *cluster.command(*arguments)[1:], code=code, input="x\n", env={**os.environ, "BATON_TLS_DIR": ""})

    assert "'wall' of --anonymous does not exist" in plain("whoami", code=7)
    cluster.security.add_user("wall", "look:*")
    plain("queue", "ls")
    plain("produce", "-q", "q", code=7)
    assert [ask_as(cluster, cluster.door(), headers, "/metrics")[0] for headers in ({}, bearer(WRONG))] == [200, 401]


@pytest.mark.cluster(managers=1, tls=True)
def test_tasks_of_an_agent_get_its_secret_only_when_it_is_shared(cluster):
    cluster.security.add_user("agent", "consume:*")
    cluster.security.add_user("other", "consume:*")
    for name, flags, wanted in (("a1", [], ""), ("a2", ["--share-secret"], str(cluster.security.secret_file("agent")))):
        with running(cluster.security.command_of("agent", "agent", "--name", name, "-q", name, "--allow", "shell", *flags),
                     cluster.folder / name):
            said = cluster.baton("produce", "-q", name, "--type", "shell", "--wait", "60s",
                                 stdin=json.dumps({"script": 'echo "<$BATON_SECRET_FILE>"'}) + "\n")
            assert f"<{wanted}>" in said, said
    by_certificate = cluster.command("agent", "--name", "a3", "-q", "a3", "--allow", "shell")
    with running(by_certificate, cluster.folder / "a3"):
        said = cluster.baton("produce", "-q", "a3", "--type", "shell", "--wait", "60s",
                             stdin=json.dumps({"script": f"{by_certificate[0]} whoami 2>&1; true"}) + "\n")
        assert "--share-secret" in said, said
    assert "another user's agent" in cluster.security.run_as("other", "agent", "--name", "a1", code=7)


@pytest.mark.slow
@pytest.mark.cluster(managers=1, tls=True)
def test_a_door_refuses_one_more_log_in_while_all_are_busy(cluster):
    with contextlib.ExitStack() as streams:
        late = cluster.security.add_user("late", "look:*")
        for name in (f"user{number}" for number in range(32)):
            for secret in [cluster.security.add_user(name, "look:*"), *(cluster.baton("secret", "add", name).strip() for _ in range(15))]:
                stream = streams.enter_context(contextlib.closing(cluster.security.https(cluster.door())))
                stream.request("GET", "/api/v1/events", headers=bearer(secret))
                assert streams.enter_context(stream.getresponse()).status == 200
        assert "too many different callers" in ask_as(cluster, cluster.door(), bearer(late), "/api/v1/queues")[1]
        cluster.baton("user", "remove", "user0")
        await_condition(lambda: ask_as(cluster, cluster.door(), bearer(late), "/api/v1/queues")[0] == 200, PATIENCE, "there is room")


@pytest.mark.slow
@pytest.mark.cluster(centers=3, copies=3, tls=True)
def test_many_users_change_at_once_under_load_while_the_leader_dies(cluster):
    with Load(cluster) as load:
        cluster.baton("user", "add", "shared")
        names = [f"u{number:03}" for number in range(120)]
        wishes = [("user", "add", name) for name in names] + [("secret", "add", "shared")] * 12
        for wave in range(6):
            changes = [subprocess.Popen(cluster.command(*wish, "--timeout", "50s", managers=cluster.addresses(number % 3)),
                                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                       for number, wish in enumerate(wishes[wave::6])]
            if wave == 3:
                cluster.group.leader().restart()
            assert {change.wait(PATIENCE) for change in changes} == {0}
        load.await_progress()
        for manager in cluster.managers:
            users = cluster.rows("user", "ls", managers=manager.address)
            assert ([user["name"] for user in users], len(users[1]["secrets"])) == (["admin", "shared", *names], 12)
