"""The guide's blocks for three machines work as printed, and the cluster outlives a power cut and a lost disk.

Each machine is a network namespace with the guide's address, and has a disk image of the rig as its /var/lib.
"""
import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from tests.harness.paths import BIN, ROOT
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched, check_log
from tests.rig.disk import CannotCut, Pool, run
from tests.rig.netns import BRIDGE, Network

pytestmark = pytest.mark.rig

SECTION = (ROOT / "docs/guides/by-hand.md").read_text().partition("# On several machines\n")[2]
FOR_MACHINES, FOR_USER = re.findall(r"```sh\n(.*?)```", SECTION, re.S)[:2]


class Machine:
    def __init__(self, number: int, network: Network, pool: Pool, folder: Path) -> None:
        self.number, self.host = number, network[f"m{number}"]
        self.host.run("ip", "address", "add", f"10.0.0.{number}/24", "dev", "eth0")
        self.disk = pool.disk(f"m{number}", folder / f"m{number}", mib=2048)
        self.daemons = [Watched(name, folder / f"{name}.log") for name in (f"c{number}", f"m{number}")]

    def start(self) -> None:
        """Each daemon replaces a shell of its own, so that the test sees how it ends."""
        settings, *lines = FOR_MACHINES.replace("N=1", f"N={self.number}").splitlines()
        for daemon, line in zip(self.daemons, lines, strict=True):
            script = f"mount --bind {self.disk.place} /var/lib\n{settings}\nexec {line.removesuffix('&')}"
            daemon.spawn([*self.host.prefix, "unshare", "--mount", "sh", "-ec", script])

    def kill(self) -> None:
        for daemon in self.daemons:
            daemon.kill()


def shell(lines: str) -> str:
    """Runs them after the first line of the user's block, which names the managers."""
    done = subprocess.run(["sh", "-ec", f"{FOR_USER.splitlines()[0]}\n{lines}"], capture_output=True, text=True, timeout=2 * PATIENCE)
    check_log(lines, done.stderr)
    assert done.returncode == 0, done
    return done.stdout


def start_all(machines: list[Machine]) -> None:
    def states(kind: str) -> list[str]:
        return [json.loads(row)["state"] for row in shell(f"baton {kind} ls -o jsonl --timeout {PATIENCE}s").splitlines()]

    for machine in machines:
        machine.start()
    await_condition(lambda: states("shard") == ["ok"] * 3 and states("center") == ["up"] * 3, PATIENCE, "all copies and centers are well")


def produce(queue: str, at: list[Machine]) -> dict[str, str]:
    """Returns the payloads of the confirmed tasks by their ids."""
    tasks: dict[str, str] = {}
    for machine in at:
        payloads = [f"{queue}-{machine.number}-{count}" for count in range(20)]
        ids = shell(f"printf '%s\\n' {' '.join(payloads)} | baton produce -q {queue} --manager 10.0.0.{machine.number}:7101")
        tasks.update(zip(ids.split(), payloads, strict=True))
    return tasks


def check_delivers(queue: str, tasks: dict[str, str]) -> None:
    rows = shell(f"baton consume -q {queue} -n {len(tasks)} --wait {PATIENCE}s -o jsonl").splitlines()
    assert {row["id"]: row["payload"] for row in map(json.loads, rows)} == tasks


@pytest.fixture(scope="module")
def machines():
    """The cases share them, and the last case destroys one. The mounts end with the rig."""
    folder = Path(os.environ["RIG_FOLDER"])
    try:
        pool = Pool(folder)
    except CannotCut as reason:
        pytest.skip(str(reason))
    network = Network(["m1", "m2", "m3"])
    run("ip", "address", "add", "10.0.0.100/24", "dev", BRIDGE)
    machines = [Machine(number, network, pool, folder) for number in (1, 2, 3)]
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PATH", str(BIN), prepend=os.pathsep)
        start_all(machines)
        yield machines
    for machine in machines:
        machine.kill()


def test_the_blocks_make_a_cluster_with_three_copies(machines):
    printed = shell(FOR_USER)
    assert all(word in printed for word in ("leader", "c1", "c2", "c3", "m1", "m2", "m3")), printed
    check_delivers("first", produce("first", machines))


def test_a_power_cut_of_all_machines_loses_no_task_and_no_completion(machines):
    check_delivers("cut", produce("cut", machines))
    tasks = produce("cut", machines)
    for machine in machines:
        machine.kill()
    for machine in machines:
        unsynced = machine.disk.place / "unsynced"
        unsynced.write_text("only in the page cache")
        after_cut = machine.disk.copy(machine.disk.image.with_suffix(".cut"), machine.disk.place)
        machine.disk.drop()
        machine.disk = after_cut.mount()
        assert not unsynced.exists() or not unsynced.read_text(), "the cut has kept what was never synced"
    start_all(machines)
    check_delivers("cut", tasks)


def test_the_leading_machine_may_be_lost_with_its_disk(machines):
    tasks = produce("lost", machines)
    leader, = re.findall(r"^c(\d)\b.*\bleader\b", shell("baton center ls"), re.M)
    lost = machines.pop(int(leader) - 1)
    lost.host.run("ip", "link", "set", "eth0", "down")
    lost.kill()
    lost.disk.drop()
    check_delivers("lost", tasks | produce("lost", machines))
