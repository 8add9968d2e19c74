#!/usr/bin/python3
"""The real processes behind cluster.ts: a center, three managers and consumers, until standard input ends.

Prints the HTTP address of m1. Then takes one order a line, as a JSON list, and answers each with a line:
["kill", NAME], ["start", NAME] of a daemon, ["baton", NAME, MANAGER, ARGUMENT...] in the background,
["agent", NAME, MANAGER, FLAG...] likewise. ["nginx"] is answered with the page's address behind that proxy.
["drop", NAME] gives a daemon the file of a dropped write. ["grow"] adds the centers c2 and c3.

With the argument `secured` the cluster has --auth. An order is then a command of `baton`, and is answered with its output.
"""
import base64
import contextlib
import hashlib
import json
import os
import subprocess
import sys

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.security import openssl
from tests.harness.waiting import await_condition
from tests.harness.watched import Watched
from tests.integration.operations.nginx import nginx_for


def grow(cluster: Cluster) -> dict[str, Daemon]:
    centers = {name: cluster.new_center(name) for name in ("c2", "c3")}
    for name, center in centers.items():
        center.called, center.peers = name, {peer.name: peer.address for peer in cluster.centers}
        center.start()
    for name, center in centers.items():
        cluster.baton("center", "add", name, center.address)
    return dict(centers)


def serve(cluster: Cluster, proxies: contextlib.ExitStack) -> None:
    daemons = {daemon.name: daemon for daemon in cluster.daemons()}
    programs: dict[str, Watched] = {}

    def launch(name: str, manager: str, *arguments: str) -> None:
        programs[name] = Watched(name, cluster.folder / f"{name}.log")
        programs[name].spawn(cluster.command(*arguments, managers=daemons[manager].address), stdout=subprocess.DEVNULL,
                             env={**os.environ, "TMPDIR": str(cluster.folder)})

    await_condition(lambda: len(cluster.rows("manager", "ls", code=None)) == 3, 60, "all managers have registered")
    print(f"http://{daemons['m1'].http}", flush=True)
    for line in sys.stdin:
        match json.loads(line):
            case ["kill", name]:
                (daemons | programs)[name].kill()
            case ["start", name]:
                daemons[name].start()
            case ["drop", name]:
                (daemons[name].data / "dropped").mkdir(exist_ok=True)
                (daemons[name].data / "dropped/000001.log.from-0").write_bytes(b"half a write")
            case ["baton", name, manager, *arguments]:
                launch(name, manager, *arguments)
                programs[name].expect_exit(0)
            case ["agent", name, manager, *flags]:
                launch(name, manager, "agent", "--name", name, "--work-dir", str(cluster.folder / name),
                       "--log-level", "error", *flags)
            case ["grow"]:
                daemons |= grow(cluster)
            case ["nginx"]:
                print(f"http://{proxies.enter_context(nginx_for(cluster))}/baton", flush=True)
                continue
            case order:
                raise ValueError(f"no such order: {order}")
        print("done", flush=True)
    for daemon in daemons.values():
        assert daemon.alive(), f"{daemon.name} has ended"


def serve_secured() -> None:
    def key_of(manager: Daemon) -> str:
        lines = openssl("x509", "-in", cluster.security.tls_dir(manager) / "tls.crt", "-pubkey", "-noout").splitlines()
        return base64.b64encode(hashlib.sha256(base64.b64decode("".join(lines[1:-1]))).digest()).decode()

    with Cluster(managers=2, tls=True) as cluster:
        print(json.dumps({"pages": [f"https://{manager.http}" for manager in cluster.managers],
                          "key": ",".join(map(key_of, cluster.managers))}), flush=True)
        for line in sys.stdin:
            print(json.dumps(cluster.baton(*json.loads(line))), flush=True)


if __name__ == "__main__" and sys.argv[1:] == ["secured"]:
    serve_secured()
elif __name__ == "__main__":
    with Cluster(http=True) as CLUSTER, contextlib.ExitStack() as PROXIES:
        serve(CLUSTER, PROXIES)
