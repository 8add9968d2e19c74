"""What the tests share: one cluster, the programs that they start, and waiting for a condition."""

import atexit
import contextlib
import functools
import http.client
import http.server
import os
import runpy
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import uuid
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from baton_client import BatonError
from baton_client.testing import dev_cluster

ROOT = Path(__file__).resolve().parents[1]
PATIENCE = 30
slow = unittest.skipUnless(os.environ.get("BATON_SLOW"), "runs with BATON_SLOW=1")

for variable in ("BATON_URL", "BATON_SECRET_FILE", "BATON_TLS_DIR", "BATON_SPREAD"):
    os.environ.pop(variable, None)


@functools.cache
def cluster_url():
    stack = contextlib.ExitStack()
    atexit.register(stack.close)
    return stack.enter_context(dev_cluster()).url


def wait_for(condition):
    deadline = time.monotonic() + PATIENCE
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition did not come true"
        time.sleep(0.01)
    return value


class StrictProxy(http.server.BaseHTTPRequestHandler):
    """Passes only small requests on to the cluster."""

    def do_POST(self):
        status, answer = 413, b"<html>"
        with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection(cluster_url().removeprefix("http://"))) as cluster:
            if len(body := self.rfile.read(int(self.headers["Content-Length"]))) <= 10_000:
                cluster.request("POST", self.path, body)
                response = cluster.getresponse()
                status, answer = response.status, response.read()
            self.wfile.write(b"HTTP/1.0 %d Status\r\n\r\n%b" % (status, answer))


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    @contextlib.contextmanager
    def raises(self, code, pattern="", kind=BatonError):
        with self.assertRaisesRegex(kind, pattern) as caught:
            yield caught
        self.assertEqual(caught.exception.code, code, caught.exception)


class ClusterCase(Case):
    """Each test has a queue of its own, and in `self.tasks` the module sample.py for that queue."""

    def setUp(self):
        super().setUp()
        self.queue = uuid.uuid4().hex
        self.enterContext(mock.patch.dict(os.environ, BATON_URL=cluster_url(), SAMPLE_QUEUE=self.queue, PYTHONPATH=f"{ROOT}:{ROOT}/tests"))
        self.tasks = SimpleNamespace(**runpy.run_path(str(ROOT / "tests/sample.py")))
        self.app = self.tasks.app
        self.addCleanup(self.app.close)

    def python(self, *arguments, cwd=None):
        with open(self.folder / "output", "a") as output:
            process = subprocess.Popen([sys.executable, *arguments], cwd=cwd or self.folder, stdout=output, stderr=output)
        self.addCleanup(process.wait, PATIENCE)
        self.addCleanup(process.kill)
        return process

    def worker(self, *flags, app="sample:app", cwd=None):
        return self.python("-m", "baton_client", "work", app, *flags, cwd=cwd)

    def strict_proxy(self):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), StrictProxy))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_port}"

    def output(self):
        return (self.folder / "output").read_text()
