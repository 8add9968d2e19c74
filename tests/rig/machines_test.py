#!/usr/bin/python3
"""Daemons on machines of their own: how managers find each other, and what they do on small disks.

Run by tests/rig/enter.py.
"""
import os
import re
import shutil
import subprocess
import time
from contextlib import ExitStack, contextmanager
from pathlib import Path

from tests.harness.daemon import Daemon, StartError
from tests.harness.paths import BIN
from tests.harness.waiting import await_condition
from tests.harness.watched import fail_with, problems_in
from tests.integration.cases import run_cases
from tests.rig.disk import run
from tests.rig.netns import Network

FOLDER = Path(os.environ["RIG_FOLDER"])
CENTER_PORT, PORT = 10000, 7101
MIB = 1 << 20


class Placed(Daemon):
    """A daemon on a machine of the network; it listens where it is told."""

    def __init__(self, folder, program, name, machine, listen, arguments=()):
        super().__init__(folder, program, name, ["--insecure", *arguments])
        self.machine = machine
        self.listen = listen

    def command(self):
        return [*self.machine.prefix, str(BIN / self.program), "--listen", self.listen, "--data", str(self.data),
                *self.arguments]


@contextmanager
def placed(*daemons):
    """Starts the daemons in order and always stops and judges them. Shows their logs on failure."""
    try:
        for daemon in daemons:
            daemon.start()
        yield
    except BaseException:
        for daemon in daemons:
            if daemon.log.exists():
                print(f"---- {daemon.name}", daemon.log.read_text()[-3000:], sep="\n", flush=True)
        raise
    finally:
        for daemon in daemons:
            daemon.kill()
        fail_with(problems_in(FOLDER))  # before a small disk goes, with the logs on it


def baton(*arguments, stdin="", code=0, timeout=90):
    done = subprocess.run([str(BIN / "baton"), *map(str, arguments)], input=stdin, capture_output=True, text=True,
                          timeout=timeout, check=False)
    assert code is None or done.returncode == code, f"{arguments}: {done}"
    return done


def folder(name):
    made = FOLDER / name
    made.mkdir()
    return made


def center(place, machine, listen=None):
    return Placed(place, "baton-center", "center", machine, listen or f"{machine.address}:{CENTER_PORT}")


def manager(place, name, machine, listen, center_host, *arguments):
    return Placed(place, "baton-manager", name, machine, listen,
                  ["--center", f"{center_host}:{CENTER_PORT}", *arguments])


def listed(address):
    """Returns the addresses of all managers, as listed by one of them."""
    rows = baton("manager", "ls", "-o", "jsonl", "--manager", address).stdout
    return sorted(re.findall(r'"address":\s*"([^"]+)"', rows))


def check_delivery(source, target):
    """What is produced at one manager reaches a consumer at the other."""
    ids = baton("produce", "-q", "q", "--manager", source, stdin="".join(f"{n}\n" for n in range(20))).stdout.split()
    came = baton("consume", "-q", "q", "-n", 20, "--wait", "30s", "--manager", target).stdout.split()
    assert len(ids) == 20 and sorted(map(int, came)) == list(range(20)), came


def managers_on_all_addresses_reach_each_other():
    for listen in (f"0.0.0.0:{PORT}", f"[::]:{PORT}"):
        place = folder(f"all-{len(listen)}")
        a = manager(place, "a", NETWORK["a"], listen, NETWORK["c"].address)
        b = manager(place, "b", NETWORK["b"], listen, NETWORK["c"].address)
        with placed(center(place, NETWORK["c"]), a, b):
            at_a, at_b = f"{NETWORK['a'].address}:{PORT}", f"{NETWORK['b'].address}:{PORT}"
            check_delivery(at_a, at_b)
            check_delivery(at_b, at_a)
            assert listed(at_a) == [at_a, at_b], listed(at_a)


def a_manager_beside_the_center_tells_the_address_of_its_machine():
    place = folder("beside")
    machine = NETWORK["c"]
    a = manager(place, "a", machine, f"0.0.0.0:{PORT}", "127.0.0.1")
    b = manager(place, "b", NETWORK["b"], f"0.0.0.0:{PORT}", machine.address)
    with placed(center(place, machine, f"0.0.0.0:{CENTER_PORT}"), a, b):
        check_delivery(f"{machine.address}:{PORT}", f"{NETWORK['b'].address}:{PORT}")
        status = baton("center", "status", "-o", "jsonl", "--manager", f"{NETWORK['b'].address}:{PORT}").stdout
        assert f"{machine.address}:{CENTER_PORT}" in status, status


def an_address_that_nobody_can_know_is_asked_for():
    place = folder("asked")
    machine = NETWORK["c"]
    machine.run("ip", "address", "add", "10.78.0.9/24", "dev", "eth0")
    try:
        with placed(center(place, machine, f"0.0.0.0:{CENTER_PORT}")):
            a = manager(place, "a", machine, f"0.0.0.0:{PORT}", "127.0.0.1")
            a.launch()
            try:
                a.await_exit(1, 30)
                assert "--advertise" in a.said() and "10.78.0.9" in a.said(), a.said()
            finally:
                a.kill()
            a.arguments += ["--advertise", f"{machine.address}:{PORT}"]
            with placed(a):
                address = f"{machine.address}:{PORT}"
                await_condition(lambda: " registered " in a.said(), 30, "it registers")
                assert listed(address) == [address], listed(address)
    finally:
        machine.run("ip", "address", "del", "10.78.0.9/24", "dev", "eth0")


def a_manager_that_cannot_be_reached_is_named_by_the_others():
    place = folder("wrong")
    wrong = f"{NETWORK['a'].address}:{PORT + 1}"
    a = manager(place, "a", NETWORK["a"], f"0.0.0.0:{PORT}", NETWORK["c"].address, "--name", "alice",
                "--advertise", wrong)
    b = manager(place, "b", NETWORK["b"], f"0.0.0.0:{PORT}", NETWORK["c"].address, "--name", "bob")
    with placed(center(place, NETWORK["c"]), a, b):
        line = await_condition(
            lambda: next((line for line in b.said().splitlines() if "cannot be reached" in line and "peer=" in line), None),
            30, "b says that a cannot be reached")
        assert "peer=alice" in line and wrong in line and "manager=bob" in line, line


def an_advertised_address_that_nobody_can_use_is_refused():
    place = folder("refused")
    for advertised in ("0.0.0.0:7101", "[::]:7101", ":7101", "host", "10.77.0.10:0"):
        a = manager(place, "a", NETWORK["a"], f"0.0.0.0:{PORT}", NETWORK["c"].address, "--advertise", advertised)
        try:
            a.start()
        except StartError as refused:
            assert a.process.wait() == 2 and advertised in str(refused), refused
        else:
            a.kill()
            raise AssertionError(f"--advertise {advertised} was taken")


@contextmanager
def small_disk(name, mib):
    place = folder(name)
    run("mount", "-t", "tmpfs", "-o", f"size={mib}m", "small", place)
    try:
        yield place
    finally:
        run("umount", place)


def local(place, program, name, *arguments):
    return Daemon(place, program, name, arguments)


def an_empty_small_disk_takes_tasks():
    for mib in (900, 150):
        with small_disk(f"empty{mib}", mib) as place:
            one = local(place, "baton-center", "center")
            with placed(one):
                two = local(place, "baton-manager", "m", "--name", "m", "--center", one.address)
                with placed(two):
                    began = time.monotonic()
                    baton("produce", "-q", "q", "--manager", two.address, stdin="a\n")
                    assert time.monotonic() - began < 20
                    assert baton("consume", "-q", "q", "-n", 1, "--manager", two.address).stdout == "a\n"


def fill(place, leave):
    """Fills the disk with an unrelated file, leaving `leave` free."""
    facts = os.statvfs(place)
    with open(place / "foreign", "wb") as file:
        os.posix_fallocate(file.fileno(), 0, facts.f_bavail * facts.f_frsize - leave)


def a_disk_that_others_have_filled_refuses_at_once_and_takes_acks():
    with small_disk("full", 300) as place, small_disk("other", 300) as elsewhere, ExitStack() as stack:
        one = local(elsewhere, "baton-center", "center")
        stack.enter_context(placed(one))
        two = local(place, "baton-manager", "m", "--name", "m", "--center", one.address)
        stack.enter_context(placed(two))
        baton("produce", "-q", "q", "--manager", two.address, stdin="".join(f"{n}\n" for n in range(50)))
        fill(place, 20 * MIB)
        await_condition(lambda: "disk almost full" in two.said(), 10, "the manager says so")
        began = time.monotonic()
        refused = baton("produce", "-q", "q", "--manager", two.address, stdin="x\n", code=None)
        assert time.monotonic() - began < 15, f"{time.monotonic() - began} s"
        assert refused.returncode == 7 and not refused.stdout, refused
        for word in ("manager m", str(two.data), "MiB free", "--disk-free-min"):
            assert word in refused.stderr, refused.stderr
        done = baton("consume", "-q", "q", "-n", 50, "--exec", "cat", "--manager", two.address).stdout
        assert len(done.splitlines()) == 50, done
        (place / "foreign").unlink()
        await_condition(lambda: "disk has room again" in two.said(), 10, "it has room again")
        baton("produce", "-q", "q", "--manager", two.address, stdin="x\n")


def a_disk_filled_by_tasks_is_emptied_by_consumers():
    with small_disk("backlog", 300) as place, small_disk("ledger", 300) as elsewhere, ExitStack() as stack:
        one = local(elsewhere, "baton-center", "center")
        stack.enter_context(placed(one))
        two = local(place, "baton-manager", "m", "--name", "m", "--center", one.address)
        stack.enter_context(placed(two))
        lines = "".join(f"{n:04}{'x' * 900_000}\n" for n in range(400))  # more than the disk has room for
        done = baton("produce", "-q", "q", "--timeout", "10s", "--manager", two.address, stdin=lines, code=None,
                     timeout=200)
        stored = len(done.stdout.split())
        assert 50 < stored < 400 and two.alive(), f"{stored} stored: {done.stderr[-500:]}"
        assert "consume tasks" in done.stderr, done.stderr[-500:]
        taken = baton("consume", "-q", "q", "-n", stored, "--exec", "head -c 4", "--manager", two.address,
                      timeout=200).stdout
        assert len(taken) >= 4 * stored
        baton("produce", "-q", "q", "--timeout", "120s", "--manager", two.address, stdin="y\n", timeout=130)
        assert two.alive() and one.alive()


def results_stop_before_the_disk_is_full_and_go_on_when_fewer_are_kept():
    with small_disk("results", 160) as place, ExitStack() as stack:
        center = local(folder("roomy"), "baton-center", "center", "--disk-free-min", "16MiB")
        stack.enter_context(placed(center))
        manager = local(place, "baton-manager", "m", "--name", "m", "--center", center.address)
        stack.enter_context(placed(manager))
        at = ["--manager", manager.address]
        baton("produce", "-q", "q", *at, stdin="x\n" * 200)
        consumer = stack.enter_context(subprocess.Popen(
            [BIN / "baton", "consume", "-q", "q", "-n", "200", "--exec", "head -c 1000000 /dev/urandom", *at],
            stdout=subprocess.DEVNULL, stderr=stack.enter_context((said := center.folder / "consume.log").open("w"))))
        stack.callback(consumer.kill)
        await_condition(lambda: not manager.alive() or shutil.disk_usage(place).free < 20 * MIB, 120, "the results fill the disk")
        manager.await_said("results, checkpoints and logs are refused")
        await_condition(lambda: "its disk is full" in said.read_text(), 60, "the consumer says why it waits")
        manager.restart()
        baton("queue", "set", "q", "--keep-count", 1, "--timeout", "30s", *at)
        assert consumer.wait(timeout=200) == 0


def a_consumer_takes_its_results_to_a_manager_with_room():
    with small_disk("no-results", 160) as place, ExitStack() as stack:
        center = local(folder("with-room"), "baton-center", "center", "--disk-free-min", "16MiB")
        stack.enter_context(placed(center))
        full = local(place, "baton-manager", "full", "--center", center.address)
        other = local(center.folder, "baton-manager", "other", "--center", center.address, "--disk-free-min", "16MiB")
        stack.enter_context(placed(full, other))
        baton("produce", "-q", "q", "--manager", other.address, stdin="x\n")
        fill(place, 8 * MIB)
        full.await_said("disk almost full")
        baton("consume", "-q", "q", "-n", 1, "--exec", "cat", "--manager", full.address)
        full.await_said("clients are forwarded to other managers")


def both_daemons_start_on_disks_without_a_free_byte():
    with small_disk("no-byte-c", 160) as one, small_disk("no-byte-m", 160) as two, ExitStack() as stack:
        center = local(folder("logs"), "baton-center", "center")
        center.data = one / "data"
        stack.enter_context(placed(center))
        manager = local(center.folder, "baton-manager", "m", "--name", "m", "--center", center.address)
        manager.data = two / "data"
        stack.enter_context(placed(manager))
        at = ["--manager", manager.address]
        baton("produce", "-q", "q", *at, stdin=f"{'x' * 900_000}\n" * 40)
        baton("queue", "show", "q", *at)
        for daemon, place in ((center, one), (manager, two)):
            daemon.kill()
            fill(place, 0)
            daemon.start()
        baton("consume", "-q", "q", "-n", 1, *at)
        baton("queue", "set", "q", "--max-attempts", 2, *at)
        baton("queue", "purge", "q", "--yes", *at)
        await_condition(lambda: shutil.disk_usage(two).free > 32 * MIB, 120, "the purge frees the disk")


if __name__ == "__main__":
    NETWORK = Network(["c", "a", "b"])
    run_cases([managers_on_all_addresses_reach_each_other, a_manager_beside_the_center_tells_the_address_of_its_machine,
               an_address_that_nobody_can_know_is_asked_for, a_manager_that_cannot_be_reached_is_named_by_the_others,
               an_advertised_address_that_nobody_can_use_is_refused, an_empty_small_disk_takes_tasks,
               a_disk_that_others_have_filled_refuses_at_once_and_takes_acks,
               a_disk_filled_by_tasks_is_emptied_by_consumers,
               results_stop_before_the_disk_is_full_and_go_on_when_fewer_are_kept, both_daemons_start_on_disks_without_a_free_byte,
               a_consumer_takes_its_results_to_a_manager_with_room])
