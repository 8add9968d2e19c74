#!/usr/bin/python3
"""The measurements of scripts/bench_push.sh."""
import base64
import json
import os
import socket
import subprocess
import sys
import time

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.integration.operations.operator_tools import program, running

NGINX = """daemon off; master_process off; pid nginx.pid; events { worker_connections 1000; }
http { access_log off; keepalive_requests 100000000;
  ssl_certificate certs/127.0.0.1/manager/tls.crt; ssl_certificate_key certs/127.0.0.1/manager/tls.key;
  server { listen %s %s; return 200 '%s'; } }"""
PAYLOAD = json.dumps({"text": "x" * 244})
# scheme, requests at once, bytes of a response
RUNS = [("http", 1, 0), ("http", 16, 0), ("http", 64, 0), ("http", 256, 0), ("http", 64, 256), ("https", 64, 0)]


def post_all(trio: Cluster, url: str, at_once: int, tasks: int) -> dict[str, int]:
    (trio.folder / "key").write_bytes(b"whsec_" + base64.b64encode(os.urandom(32)))
    trio.produce("hooks", [PAYLOAD] * tasks)
    await_condition(lambda: (trio.queue("hooks") or {}).get("ready") == tasks, 60, "the queue is full")
    began, before = time.monotonic(), os.times()
    printed = trio.baton("consume", "-q", "hooks", "-n", tasks, "-j", at_once, "--post", url, "--signing-key-file", trio.folder / "key",
                         "--post-ca-file", trio.folder / "certs/admin/ca.crt", timeout=600)
    seconds, after = time.monotonic() - began, os.times()
    assert printed.count("\tdone\t") == tasks, "some requests have failed"
    busy = after.children_user + after.children_system - before.children_user - before.children_system
    return {"tasks": tasks, "posts_per_s": round(tasks / seconds), "consumer_cpu_us_per_post": round(busy / tasks * 1e6)}


def measure(scheme: str, at_once: int, result_bytes: int, tasks: int) -> dict[str, int]:
    with Cluster(managers=1) as trio:
        subprocess.run([BIN / "baton", "cert", "init", "--center", "127.0.0.1", "--manager", "127.0.0.1", "--out", trio.folder / "certs"],
                       capture_output=True, check=True)
        with socket.create_server(("127.0.0.1", 0)) as probe:
            address = f"127.0.0.1:{probe.getsockname()[1]}"
        (trio.folder / "nginx.conf").write_text(NGINX % (address, "ssl" if scheme == "https" else "", "x" * result_bytes))
        with running([program("nginx"), "-p", str(trio.folder), "-c", "nginx.conf", "-e", "stderr"], trio.folder / "nginx.log"):
            await_condition((trio.folder / "nginx.pid").exists, 60, "nginx listens")
            return post_all(trio, f"{scheme}://{address}/", at_once, tasks)


def main() -> None:
    for scheme, at_once, result_bytes in RUNS:
        figures = measure(scheme, at_once, result_bytes, max(1, int(sys.argv[1]) * min(at_once, 64) // 64))
        print(json.dumps({"scheme": scheme, "at_once": at_once, "result_bytes": result_bytes, **figures}), flush=True)


if __name__ == "__main__":
    main()
