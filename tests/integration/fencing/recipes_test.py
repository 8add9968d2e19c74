"""Runs the recipes of docs/guides/fencing.md. Each must accept the current attempt and refuse a late one.

The last case uses a real cluster: a consumer stands still until its lease is over, another
does its task, and what the first one does when it wakes up is refused.
"""
import http.client
import os
import re
import signal
import sqlite3
import subprocess
import tempfile
import threading
from contextlib import suppress
from http.server import ThreadingHTTPServer
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN, ROOT
from tests.harness.waiting import await_condition

PAGE = (ROOT / "docs/guides/fencing.md").read_text()
BLOCKS = {name: (language, code) for name, language, code in
          re.findall(r"<!-- run: (\w+) -->\n```(\w+)\n(.*?)```", PAGE, re.DOTALL)}


def recipe(name):
    """Returns the definitions of a Python block on the page."""
    language, code = BLOCKS[name]
    assert language == "python"
    names = {}
    exec(compile(code, f"fencing.md: {name}", "exec"), names)  # the page is ours
    return names


def test_every_block_of_code_is_run():
    assert set(BLOCKS) == {"row", "table", "file", "http"}
    languages = re.findall(r"^```(?!text$)(\w+)$", PAGE, re.MULTILINE)
    assert sorted(languages) == sorted(language for language, _ in BLOCKS.values())


def test_a_row_keeps_its_largest_token():
    row = recipe("row")
    with tempfile.TemporaryDirectory() as folder:
        store = row["open_store"](f"{folder}/store")
        row["ship"](store, "o1", "first", "33")
        row["ship"](store, "o1", "second", "35")
        for late in ("34", "33", "1", "35"):  # with `<` an attempt writes once
            with pytest.raises(row["Fenced"]):
                row["ship"](store, "o1", "late", late)
        row["ship"](store, "o2", "another order", "34")
        wide = str(2**62 + 1)  # more than 53 bits
        row["ship"](store, "o2", "wide", wide)
        with pytest.raises(row["Fenced"]):
            row["ship"](store, "o2", "late", str(2**62))
        assert store.execute("SELECT * FROM shipments ORDER BY order_id").fetchall() == [("o1", "second", 35), ("o2", "wide", 2**62 + 1)]
        store.close()


def test_a_fence_and_its_effects_are_one_transaction():
    table = recipe("table")
    with tempfile.TemporaryDirectory() as folder:
        store = table["open_store"](f"{folder}/store")
        transfer = table["transfer"]
        transfer(store, "order 1", "33", "ann", "bob", 5)
        transfer(store, "order 1", "33", "ann", "bob", 1)
        transfer(store, "order 1", "34", "ann", "bob", 2)
        with pytest.raises(table["Fenced"]):
            transfer(store, "order 1", "33", "ann", "bob", 100)
        # A failed effect also rolls back its token.
        with pytest.raises(sqlite3.Error):
            transfer(store, "order 1", "40", "ann", {}, 100)
        transfer(store, "order 1", "35", "ann", "bob", 4)
        assert store.execute("SELECT account, sum(cents) FROM bookings GROUP BY account ORDER BY account").fetchall() == [
            ("ann", -12), ("bob", 12)]
        assert store.execute("SELECT * FROM fences").fetchall() == [("order 1", 35)]
        store.close()


def test_many_connections_write_in_growing_order():
    table = recipe("table")
    with tempfile.TemporaryDirectory() as folder:
        table["open_store"](f"{folder}/store").close()

        def attempt(token):
            store = table["open_store"](f"{folder}/store")
            with suppress(table["Fenced"]):
                table["transfer"](store, "one", str(token), "from", str(token), 1)
            store.close()

        threads = [threading.Thread(target=attempt, args=((n * 7) % 30 + 1,)) for n in range(30)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        store = table["open_store"](f"{folder}/store")
        passed = [int(row[0]) for row in
                  store.execute("SELECT account FROM bookings WHERE cents > 0 ORDER BY rowid")]
        store.close()
        assert passed == sorted(passed)
        assert passed[-1] == 30


def test_a_server_answers_409_to_a_smaller_token():
    server = ThreadingHTTPServer(("127.0.0.1", 0), recipe("http")["OrderHandler"])
    thread = threading.Thread(target=server.serve_forever)
    thread.start()
    try:
        def put(path, token, body="x"):
            connection = http.client.HTTPConnection(*server.server_address, timeout=60)
            connection.request("PUT", path, body, {} if token is None else {"X-Fencing-Token": token})
            answer = connection.getresponse()
            text = answer.read().decode()
            connection.close()
            return answer.status, text.strip()

        assert put("/orders/1", "33", "first") == (200, "stored")
        assert put("/orders/1", "35", "second") == (200, "stored")
        assert put("/orders/1", "34", "late") == (409, "token 34 is smaller than 35")
        assert server.RequestHandlerClass.orders["/orders/1"] == (35, b"second")
        assert put("/orders/1", "35", "again") == (200, "stored")
        assert put("/orders/2", "34")[0] == 200
        for wrong in (None, "", "-1", "x", "3.5", "\u00b2".encode("latin-1")):
            assert put("/orders/1", wrong)[0] == 400
        assert server.RequestHandlerClass.orders["/orders/1"] == (35, b"again")
    finally:
        server.shutdown()
        thread.join()
        server.server_close()


def test_the_shell_recipe_writes_behind_its_fence():
    language, code = BLOCKS["file"]
    assert language == "sh"
    with Cluster(managers=1) as cluster, tempfile.TemporaryDirectory() as folder:
        (Path(folder) / "state").mkdir()
        cluster.produce("reports", ["the report"])
        environment = {**os.environ, "BATON_MANAGER": cluster.addresses(), "PATH": f"{BIN}:{os.environ['PATH']}"}
        done = subprocess.run(["sh", "-ec", code], cwd=folder, env=environment, capture_output=True, text=True, timeout=120,
                              check=False)
        assert (done.returncode, done.stderr) == (0, "")
        assert "\tdone\t" in done.stdout, done.stdout
        assert (Path(folder) / "state/report").read_text() == "the report"
        assert (Path(folder) / "state/report.fence").read_text().split()[:2] == ["baton-fence", "1"]


# The command of both consumers. It records its token, waits for the test, and tries both effects.
EFFECT = r'''
import os, signal, subprocess, sys, time
from pathlib import Path
signal.signal(signal.SIGTERM, signal.SIG_IGN)  # this handler ignores the request to stop
folder, baton, who = sys.argv[1:]
token = os.environ["BATON_TOKEN"]
(Path(folder) / f"{who}.tmp").write_text(f"{os.getpgrp()} {token} {os.environ['BATON_TASK_ID']} {os.environ['BATON_ATTEMPT']}")
(Path(folder) / f"{who}.tmp").rename(Path(folder) / f"{who}.started")
while not (Path(folder) / f"{who}.go").exists():
    time.sleep(0.02)
with open(f"{folder}/unfenced", "a") as file:
    file.write(who + "\n")
row = {}
exec((Path(folder) / "row.py").read_text(), row)
store = row["open_store"](f"{folder}/store")
try:
    row["ship"](store, "order", who, token)
    sql = "written"
except row["Fenced"]:
    sql = "fenced"
fence = subprocess.run([baton, "fence", f"{folder}/fence", "--", "sh", "-c", f'echo "{who} $BATON_TOKEN" >> {folder}/effects'],
                       capture_output=True, text=True)
(Path(folder) / f"{who}.said").write_text(f"{sql}\n{fence.returncode}\n{fence.stderr}")
sys.exit(0 if sql == "written" and fence.returncode == 0 else 1)
'''


@pytest.mark.cluster(managers=2)
def test_a_consumer_that_stood_still_beyond_its_lease_changes_nothing(cluster):
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary)
        (folder / "row.py").write_text(BLOCKS["row"][1])
        (folder / "effect.py").write_text(EFFECT)

        consumers = []

        def consumer(who):
            command = f"exec /usr/bin/python3 {folder}/effect.py {folder} {BIN}/baton {who}"
            process = subprocess.Popen(cluster.command("consume", "-q", "orders", "-n", 1, "--wait", "90s", "--lease", "3s",
                                                       "--exec", command),
                                       stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
            consumers.append(process)
            return process

        def started(who):
            file = folder / f"{who}.started"
            await_condition(file.exists, 60, f"{who} has begun")
            return file.read_text().split()

        try:
            [task] = cluster.produce("orders", ["an order"])
            first = consumer("first")
            group, old_token, old_task, old_attempt = started("first")
            assert (old_task, old_attempt) == (task, "1")
            stopped = [first.pid, int(group)]
            os.kill(first.pid, signal.SIGSTOP)
            os.killpg(int(group), signal.SIGSTOP)
            try:
                (folder / "first.go").touch()
                (folder / "second.go").touch()
                second = consumer("second")
                out, error = second.communicate(timeout=120)
                assert (second.returncode, out.split("\t")[:2]) == (0, [task, "done"])
                _, new_token, new_task, new_attempt = started("second")
                assert (new_task, int(new_attempt) > 1, int(new_token) > int(old_token)) == (task, True, True)
                assert (folder / "second.said").read_text() == "written\n0\n"
                assert not (folder / "first.said").exists(), "the first one did not stand still"
            finally:
                os.killpg(stopped[1], signal.SIGCONT)
                os.kill(stopped[0], signal.SIGCONT)
            out, error = first.communicate(timeout=120)
            assert first.returncode == 4
            assert "superseded" in error, error
            await_condition((folder / "first.said").exists, 60, "the first one has tried")
            sql, code, *said = (folder / "first.said").read_text().splitlines()
            assert (sql, code) == ("fenced", "4")
            assert f"token {old_token} is smaller than {new_token}" in said[0], said
            with sqlite3.connect(folder / "store") as store:
                assert store.execute("SELECT * FROM shipments").fetchall() == [("order", "second", int(new_token))]
            store.close()
            assert (folder / "effects").read_text() == f"second {new_token}\n"
            # Without a fence, the late attempt wrote last.
            assert (folder / "unfenced").read_text() == "second\nfirst\n"
            assert cluster.rows("task", "show", task)[0]["state"] == "done"
        finally:
            for process in consumers:
                process.kill()
                process.wait()
