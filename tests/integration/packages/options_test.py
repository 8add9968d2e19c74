"""Checks both packages against the table of task options, by what they send to a server that refuses every task."""
import json
import os
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from scripts.lib.task_option_table import task_options
from tests.integration.packages.shops import Driver, raises

RENAMED = {"max_attempts": "attempts", "attempt_timeout": "timeout", "name": "title", "not_before": "at", "time_to_live": "ttl",
           "backoff_min": "backoff", "backoff_max": "backoff"}
# The packages set these themselves: the type is the task's name, and job.spawn() and job.gather() give the others.
IMPLIED = {"type", "parent", "parent_token", "awaited", "uid", "over_limit"}
# By a word in the row's type, or by its name.
SAMPLES = {"latest": "key", "headers": {"tenant": "a"}, "kBoolean": True, "count": 3, "kAttempts": 3, "duration": 90,
           "kTime": "2030-01-01T00:00:00Z", "kText": "text", "kKey": "key", "kBytes": "key", "kLabels": ["gpu"],
           "kTasks": ["17592186044417"], "kPolicy": "wait"}


class Refuser(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.last_task, = body if isinstance(body, list) else [body]
        self.do_GET()

    def do_GET(self):
        problem = json.dumps({"type": "urn:baton:invalid_argument", "status": 400, "code": "invalid_argument", "detail": "refused",
                              "retryable": False}).encode()
        self.send_response(400)
        self.send_header("Content-Type", "application/problem+json")
        self.send_header("Content-Length", str(len(problem)))
        self.end_headers()
        self.wfile.write(problem)

    def log_message(self, *_):
        pass


@pytest.fixture
def server():
    with ThreadingHTTPServer(("127.0.0.1", 0), Refuser) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield server
        server.shutdown()


@pytest.fixture
def sender(project, language, server, tmp_path):
    driver = Driver(language, tmp_path / "driver.log")
    driver.spawn([sys.executable, "driver.py"] if language == "python" else ["node", "driver.mjs"], cwd=project,
                 stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                 env={"BATON_URL": f"http://127.0.0.1:{server.server_port}", "SHOP_QUEUE": "shop", "SHOP_FOLDER": str(tmp_path),
                      "PATH": os.environ["PATH"]})
    yield driver
    driver.close()


@pytest.mark.smoke
def test_a_package_sends_each_option_of_the_table_under_its_name(sender, server):
    options = [option for option in task_options() if option.rest and option.name not in IMPLIED]
    assert len(options) >= 24
    for option in options:
        sample = SAMPLES.get(option.name) or next(value for word, value in SAMPLES.items() if word in option.type)
        server.last_task = {}
        with raises(code="invalid_argument") as error:
            sender.send("echo", {"value": 1}, **{RENAMED.get(option.name, option.name): sample})
        assert server.last_task.get(option.rest) == sample, (option.name, server.last_task, error)
