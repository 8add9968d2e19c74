"""Types the commands of the docs into a test's cluster."""
import os
import re
import shlex
import subprocess

from centers import INTEGRATION, Centers
from operator_tools import PATIENCE
from trio import BIN

PAGE = (INTEGRATION.parents[1] / "docs/operations.md").read_text()
PEERS = re.findall(r"^PEERS=(.*)", PAGE, re.M)[0]


def block_below(heading: str, page: str = PAGE) -> str:
    return re.findall(rf"^#+ {heading}\n.*?```sh\n(.*?)```", page, re.M | re.S)[0]


def follow(cluster: Centers, heading: str, **names: str) -> None:
    """Types the first block below a heading of docs/operations.md, with other `names` for the page's."""
    type_in(cluster, re.sub(r"\w+", lambda found: names.get(found[0], found[0]), block_below(heading).replace("$PEERS", PEERS)))


def type_in(cluster: Centers, block: str) -> None:
    """Types the lines with the cluster's addresses and directories. A manager is a daemon with port 7101."""
    def ours(found: re.Match[str]) -> str:
        daemon = (cluster.managers if found[2] == "7101" else cluster.centers)[int(found[1]) - 1]
        daemon.address = daemon.address or cluster.free_address()
        return daemon.address

    for line in re.sub(r"[\d.]+\.(\d+):(\d+)", ours, block).splitlines():
        program, *words = shlex.split(line.removesuffix("&"))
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
