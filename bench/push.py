"""Measures how many POSTs a second `baton consume --post` sends to an nginx on this machine, and completes.

  scripts/dev bench push [TASKS]      default: 50000

Each run empties a queue of TASKS tasks of 256 bytes, or of fewer if it sends under 64 at once, and prints one JSON line.
"""
import argparse
import base64
import json
import os
import time

from bench.lib.command_line import Parser
from bench.lib.nginx import nginx
from tests.harness.cluster import Cluster

PAYLOAD = json.dumps({"text": "x" * 244})
# scheme, requests at once, bytes of a response
RUNS = [("http", 1, 0), ("http", 16, 0), ("http", 64, 0), ("http", 256, 0), ("http", 64, 256), ("https", 64, 0)]


def post_all(cluster: Cluster, url: str, at_once: int, tasks: int) -> dict[str, int]:
    (cluster.folder / "key").write_bytes(b"whsec_" + base64.b64encode(os.urandom(32)))
    cluster.produce("hooks", [PAYLOAD] * tasks)
    cluster.await_known("hooks", tasks)
    began, before = time.monotonic(), os.times()
    printed = cluster.baton("consume", "-q", "hooks", "-n", tasks, "-j", at_once, "--post", url,
                           "--signing-key-file", cluster.folder / "key", "--post-ca-file", cluster.folder / "certs/admin/ca.crt",
                           timeout=600)
    seconds, after = time.monotonic() - began, os.times()
    assert printed.count("\tdone\t") == tasks, "some requests have failed"
    busy = after.children_user + after.children_system - before.children_user - before.children_system
    return {"tasks": tasks, "posts_per_s": round(tasks / seconds), "consumer_cpu_us_per_post": round(busy / tasks * 1e6)}


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_positional_counts(tasks=50_000)
    return parser.flags()


def main(flags: argparse.Namespace) -> None:
    os.environ["no_proxy"] = "127.0.0.1"
    for scheme, at_once, result_bytes in RUNS:
        with Cluster(managers=1) as cluster, nginx(cluster, "x" * result_bytes, tls=scheme == "https") as address:
            figures = post_all(cluster, f"{scheme}://{address}/", at_once, max(1, flags.tasks * min(at_once, 64) // 64))
        print(json.dumps({"scheme": scheme, "at_once": at_once, "result_bytes": result_bytes, **figures}), flush=True)
