"""Types an operator's procedures into a test's cluster. The manual's own blocks are run by manual/cluster_test.py."""
import os
import re
import shlex
import subprocess

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.waiting import PATIENCE

PEERS = "c1=10.0.0.1:10000,c2=10.0.0.2:10000,c3=10.0.0.3:10000"
PROCEDURES = {
    "Three centers": [
        "baton-center --name c1 --peers $PEERS --listen 10.0.0.1:10000 --insecure --data center",
        "baton-center --name c2 --peers $PEERS --listen 10.0.0.2:10000 --insecure --data center",
        "baton-center --name c3 --peers $PEERS --listen 10.0.0.3:10000 --insecure --data center"],
    "Growing to three": [
        "baton center finalize --yes",
        "baton-center --name c1 --peers $PEERS --listen 10.0.0.1:10000 --insecure --data center",
        "baton center add c2 10.0.0.2:10000",
        "baton center add c3 10.0.0.3:10000",
        "baton-center --name c2 --peers $PEERS --listen 10.0.0.2:10000 --insecure --data center",
        "baton-center --name c3 --peers $PEERS --listen 10.0.0.3:10000 --insecure --data center"],
    "Restarting centers": ["until baton center can-stop c2; do sleep 1; done"],
    "Replacing a disk": [
        "baton center remove c1",
        "baton center add c1 10.0.0.1:10000",
        "baton-center --name c1 --peers $PEERS --listen 10.0.0.1:10000 --insecure --data center"],
    "A lost majority": ["baton-center --name c3 --restored 2 --listen 10.0.0.3:10000 --insecure --data center"],
    "A machine with three copies": [
        "baton-center --name c$N --peers $PEERS --replicas 3 --listen 10.0.0.$N:10000 --insecure --data center",
        "baton-manager --name m$N --center 10.0.0.$N:10000 --listen 10.0.0.$N:7101 --insecure --data manager"],
    "Growing to three copies": ["baton center finalize --yes", "baton center set --replicas 3"],
    "Restarting managers": ["until baton manager can-stop m2; do sleep 1; done"],
    "Replacing a manager's disk": ["baton manager remove m1"],
    "A shard without a majority": ["baton shard recover 2 --dry-run", "baton shard recover 2 --yes"],
}


def block_below(heading: str, page: str) -> str:
    return re.findall(rf"^#+ {heading}\n.*?```sh\n(.*?)```", page, re.M | re.S)[0]


def commands(procedure: str, machine: int = 1) -> str:
    return "\n".join(PROCEDURES[procedure]).replace("$PEERS", PEERS).replace("$N", str(machine))


def follow(cluster: Cluster, procedure: str, **names: str) -> None:
    """Types a procedure, with other `names` for its own."""
    type_in(cluster, re.sub(r"\w+", lambda found: names.get(found[0], found[0]), commands(procedure)))


def type_in(cluster: Cluster, block: str) -> None:
    """Types the lines with the cluster's addresses and directories. A manager is a daemon with port 7101."""
    def ours(found: re.Match[str]) -> str:
        daemon = (cluster.managers if found[2] == "7101" else cluster.centers)[int(found[1]) - 1]
        daemon.address = daemon.address or cluster.free_address()
        return daemon.address

    for line in re.sub(r"[\d.]+\.(\d+):(\d+)", ours, block).splitlines():
        program, *words = shlex.split(line)
        if program not in ("baton-center", "baton-manager"):
            subprocess.run(["sh", "-c", line], check=True, timeout=PATIENCE, capture_output=True,
                           env={**os.environ, "PATH": f"{BIN}:{os.environ['PATH']}", "BATON_MANAGER": cluster.addresses()})
            continue
        words.remove("--insecure")  # These addresses are loopback.
        flags = dict(zip(words[::2], words[1::2]))
        daemon, = (daemon for daemon in cluster.daemons() if daemon.address == flags["--listen"])
        if daemon in cluster.centers:
            daemon.called = flags.pop("--name")
            daemon.peers = dict(re.findall(r"(\w+)=([^,]+)", flags.pop("--peers", "")))
        else:
            daemon.arguments = ["--disk-free-min", "16MiB"]
        daemon.arguments += [f"{flag}={value}" for flag, value in flags.items() if flag not in ("--listen", "--data")]
        if daemon.alive():
            daemon.terminate()
        daemon.start()
