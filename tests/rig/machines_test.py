"""Daemons on machines of their own: how managers find each other, and what they do on small disks."""
import os
import re
import shutil
import subprocess
import time
from contextlib import ExitStack

import pytest

from tests.harness.cluster import LOW_DISK_FLOOR
from tests.harness.daemon import StartError
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.rig.disk import run
from tests.rig.netns import Network
from tests.rig.placement import place

pytestmark = [pytest.mark.rig, pytest.mark.cluster(managers=0, start=False)]

CENTER_PORT, PORT = 10000, 7101
MIB = 1 << 20


def baton(*arguments, stdin="", code=0, timeout=90):
    done = subprocess.run([str(BIN / "baton"), *map(str, arguments)], input=stdin, capture_output=True, text=True,
                          timeout=timeout, check=False)
    assert code is None or done.returncode == code, f"{arguments}: {done}"
    return done


@pytest.fixture(scope="module")
def network():
    return Network(["c", "a", "b"])


def start_center(cluster, machine, listen=None):
    place(cluster.center, machine, listen or f"{machine.address}:{CENTER_PORT}").start()


def manager_at(cluster, name, machine, listen, center_host, *arguments):
    """Adds a manager that has no --name unless the arguments give it one."""
    manager = cluster.add_manager(name)
    manager.arguments = [*LOW_DISK_FLOOR, "--center", f"{center_host}:{CENTER_PORT}", *arguments]
    return place(manager, machine, listen)


def listed(address):
    """Returns the addresses of all managers, as listed by one of them."""
    rows = baton("manager", "ls", "-o", "jsonl", "--manager", address).stdout
    return sorted(re.findall(r'"address":\s*"([^"]+)"', rows))


def check_delivery(source, target):
    """What is produced at one manager reaches a consumer at the other."""
    ids = baton("produce", "-q", "q", "--manager", source, stdin="".join(f"{n}\n" for n in range(20))).stdout.split()
    came = baton("consume", "-q", "q", "-n", 20, "--wait", "30s", "--manager", target).stdout.split()
    assert len(ids) == 20 and sorted(map(int, came)) == list(range(20)), came


@pytest.mark.parametrize("listen", [f"0.0.0.0:{PORT}", f"[::]:{PORT}"])
def test_managers_on_all_addresses_reach_each_other(cluster, network, listen):
    manager_at(cluster, "a", network["a"], listen, network["c"].address)
    manager_at(cluster, "b", network["b"], listen, network["c"].address)
    start_center(cluster, network["c"])
    cluster.start()
    at_a, at_b = f"{network['a'].address}:{PORT}", f"{network['b'].address}:{PORT}"
    check_delivery(at_a, at_b)
    check_delivery(at_b, at_a)
    assert listed(at_a) == [at_a, at_b], listed(at_a)


def test_a_manager_beside_the_center_tells_the_address_of_its_machine(cluster, network):
    machine = network["c"]
    manager_at(cluster, "a", machine, f"0.0.0.0:{PORT}", "127.0.0.1")
    manager_at(cluster, "b", network["b"], f"0.0.0.0:{PORT}", machine.address)
    start_center(cluster, machine, f"0.0.0.0:{CENTER_PORT}")
    cluster.start()
    check_delivery(f"{machine.address}:{PORT}", f"{network['b'].address}:{PORT}")
    status = baton("center", "status", "-o", "jsonl", "--manager", f"{network['b'].address}:{PORT}").stdout
    assert f"{machine.address}:{CENTER_PORT}" in status, status


def test_an_address_that_nobody_can_know_is_asked_for(cluster, network):
    machine = network["c"]
    machine.run("ip", "address", "add", "10.78.0.9/24", "dev", "eth0")
    try:
        start_center(cluster, machine, f"0.0.0.0:{CENTER_PORT}")
        a = manager_at(cluster, "a", machine, f"0.0.0.0:{PORT}", "127.0.0.1")
        a.launch()
        a.await_exit(1, 30)
        assert "--advertise" in a.said() and "10.78.0.9" in a.said(), a.said()
        a.arguments += ["--advertise", f"{machine.address}:{PORT}"]
        a.start()
        address = f"{machine.address}:{PORT}"
        await_condition(lambda: " registered " in a.said(), 30, "it registers")
        assert listed(address) == [address], listed(address)
    finally:
        machine.run("ip", "address", "del", "10.78.0.9/24", "dev", "eth0")


def test_a_manager_that_cannot_be_reached_is_named_by_the_others(cluster, network):
    wrong = f"{network['a'].address}:{PORT + 1}"
    manager_at(cluster, "a", network["a"], f"0.0.0.0:{PORT}", network["c"].address, "--name", "alice", "--advertise", wrong)
    b = manager_at(cluster, "b", network["b"], f"0.0.0.0:{PORT}", network["c"].address, "--name", "bob")
    start_center(cluster, network["c"])
    cluster.start()
    line = await_condition(
        lambda: next((line for line in b.said().splitlines() if "cannot be reached" in line and "peer=" in line), None),
        30, "b says that a cannot be reached")
    assert "peer=alice" in line and wrong in line and "manager=bob" in line, line


@pytest.mark.parametrize("advertised", ["0.0.0.0:7101", "[::]:7101", ":7101", "host", "10.77.0.10:0"])
def test_an_advertised_address_that_nobody_can_use_is_refused(cluster, network, advertised):
    a = manager_at(cluster, "a", network["a"], f"0.0.0.0:{PORT}", network["c"].address, "--advertise", advertised)
    with pytest.raises(StartError) as refused:
        a.start()
    assert a.process.wait() == 2 and advertised in str(refused.value)


@pytest.fixture
def small_disk(tmp_path):
    """A function that gives a daemon a disk of so many MiB, with the default of --disk-free-min. It returns the mount point."""
    def mount(daemon, mib):
        (disk := tmp_path / daemon.name).mkdir()
        run("mount", "-t", "tmpfs", "-o", f"size={mib}m", "small", disk)
        mounts.callback(run, "umount", "--lazy", disk)
        daemon.data = disk / "data"
        daemon.arguments = [word for word in daemon.arguments if word not in LOW_DISK_FLOOR]
        return disk
    with ExitStack() as mounts:
        yield mount


@pytest.mark.parametrize("mib", [900, 150])
def test_an_empty_small_disk_takes_tasks(cluster, small_disk, mib):
    manager = cluster.add_manager("m")
    disk = small_disk(manager, mib)
    cluster.center.data, cluster.center.arguments = disk / "center", []
    cluster.start()
    began = time.monotonic()
    baton("produce", "-q", "q", "--manager", manager.address, stdin="a\n")
    assert time.monotonic() - began < 20
    assert baton("consume", "-q", "q", "-n", 1, "--manager", manager.address).stdout == "a\n"


def fill(disk, leave):
    """Fills the disk with an unrelated file, leaving `leave` free."""
    facts = os.statvfs(disk)
    with open(disk / "foreign", "wb") as file:
        os.posix_fallocate(file.fileno(), 0, facts.f_bavail * facts.f_frsize - leave)


def test_a_disk_that_others_have_filled_refuses_at_once_and_takes_acks(cluster, small_disk):
    manager = cluster.add_manager("m")
    disk = small_disk(manager, 300)
    small_disk(cluster.center, 300)
    cluster.start()
    baton("produce", "-q", "q", "--manager", manager.address, stdin="".join(f"{n}\n" for n in range(50)))
    fill(disk, 20 * MIB)
    await_condition(lambda: "disk almost full" in manager.said(), 10, "the manager says so")
    began = time.monotonic()
    refused = baton("produce", "-q", "q", "--manager", manager.address, stdin="x\n", code=None)
    assert time.monotonic() - began < 15, f"{time.monotonic() - began} s"
    assert refused.returncode == 7 and not refused.stdout, refused
    for word in ("manager m", str(manager.data), "MiB free", "--disk-free-min"):
        assert word in refused.stderr, refused.stderr
    done = baton("consume", "-q", "q", "-n", 50, "--exec", "cat", "--manager", manager.address).stdout
    assert len(done.splitlines()) == 50, done
    (disk / "foreign").unlink()
    await_condition(lambda: "disk has room again" in manager.said(), 10, "it has room again")
    baton("produce", "-q", "q", "--manager", manager.address, stdin="x\n")


def test_a_disk_filled_by_tasks_is_emptied_by_consumers(cluster, small_disk):
    manager = cluster.add_manager("m")
    small_disk(manager, 300)
    small_disk(cluster.center, 300)
    cluster.start()
    lines = "".join(f"{n:04}{'x' * 900_000}\n" for n in range(400))  # more than the disk has room for
    done = baton("produce", "-q", "q", "--timeout", "10s", "--manager", manager.address, stdin=lines, code=None,
                 timeout=200)
    stored = len(done.stdout.split())
    assert 50 < stored < 400 and manager.alive(), f"{stored} stored: {done.stderr[-500:]}"
    assert "consume tasks" in done.stderr, done.stderr[-500:]
    taken = baton("consume", "-q", "q", "-n", stored, "--exec", "head -c 4", "--manager", manager.address,
                  timeout=200).stdout
    assert len(taken) >= 4 * stored
    baton("produce", "-q", "q", "--timeout", "120s", "--manager", manager.address, stdin="y\n", timeout=130)
    assert manager.alive() and cluster.center.alive()


def test_results_stop_before_the_disk_is_full_and_go_on_when_fewer_are_kept(cluster, small_disk):
    manager = cluster.add_manager("m")
    disk = small_disk(manager, 160)
    cluster.start()
    with ExitStack() as stack:
        at = ["--manager", manager.address]
        baton("produce", "-q", "q", *at, stdin="x\n" * 200)
        consumer = stack.enter_context(subprocess.Popen(
            [BIN / "baton", "consume", "-q", "q", "-n", "200", "--exec", "head -c 1000000 /dev/urandom", *at],
            stdout=subprocess.DEVNULL, stderr=stack.enter_context((said := cluster.folder / "consume.log").open("w"))))
        stack.callback(consumer.kill)
        await_condition(lambda: not manager.alive() or shutil.disk_usage(disk).free < 20 * MIB, 120, "the results fill the disk")
        manager.await_said("results, checkpoints and logs are refused")
        await_condition(lambda: "its disk is full" in said.read_text(), 60, "the consumer says why it waits")
        manager.restart()
        baton("queue", "set", "q", "--keep-count", 1, "--timeout", "30s", *at)
        assert consumer.wait(timeout=200) == 0


def test_a_consumer_takes_its_results_to_a_manager_with_room(cluster, small_disk):
    full, other = cluster.add_manager("full"), cluster.add_manager("other")
    disk = small_disk(full, 160)
    cluster.start()
    baton("produce", "-q", "q", "--manager", other.address, stdin="x\n")
    fill(disk, 8 * MIB)
    full.await_said("disk almost full")
    baton("consume", "-q", "q", "-n", 1, "--exec", "cat", "--manager", full.address)
    full.await_said("clients are forwarded to other managers")


def test_both_daemons_start_on_disks_without_a_free_byte(cluster, small_disk):
    manager = cluster.add_manager("m")
    one, two = small_disk(cluster.center, 160), small_disk(manager, 160)
    cluster.start()
    at = ["--manager", manager.address]
    baton("produce", "-q", "q", *at, stdin=f"{'x' * 900_000}\n" * 40)
    baton("queue", "show", "q", *at)
    for daemon, disk in ((cluster.center, one), (manager, two)):
        daemon.kill()
        fill(disk, 0)
        daemon.start()
    baton("consume", "-q", "q", "-n", 1, *at)
    baton("queue", "set", "q", "--max-attempts", 2, *at)
    baton("queue", "purge", "q", "--yes", *at)
    await_condition(lambda: shutil.disk_usage(two).free > 32 * MIB, 120, "the purge frees the disk")
