"""A small network: every machine in a network namespace of its own, all on one bridge.

    this namespace (the judge): bridge 10.77.0.1 ── veth ── machine: eth0 10.77.0.N

Rules and queues are set inside the machines, so that they are gone with them. A machine talks to every other
one; what is cut is cut at one machine, by the address of the other.
"""
import subprocess
from itertools import count

from tests.rig.disk import run

NET = "10.77.0"
BRIDGE = "hub"
_names = count(1)


class Machine:
    """One namespace. `prefix` runs a program in it."""

    def __init__(self, name, number):
        self.name = name
        self.address = f"{NET}.{number}"
        self.prefix = ["ip", "netns", "exec", name]
        run("ip", "netns", "add", name)
        run("ip", "link", "add", f"v{number}", "type", "veth", "peer", "name", "eth0", "netns", name)
        run("ip", "link", "set", f"v{number}", "master", BRIDGE, "up")
        self.run("ip", "address", "add", f"{self.address}/24", "dev", "eth0")
        self.run("ip", "link", "set", "lo", "up")
        self.run("ip", "link", "set", "eth0", "up")

    def run(self, *command):
        return run(*self.prefix, *command)

    def rules(self, chain_rules):
        """Adds packet rules, given as {"input" | "output": [rule]}. Returns their undo function."""
        table = f"fault{next(_names)}"
        lines = [f"table inet {table} {{"]
        for hook, rules in chain_rules.items():
            lines += [f"chain {hook} {{ type filter hook {hook} priority 0;", *rules, "}"]
        text = "\n".join([*lines, "}"])
        done = subprocess.run([*self.prefix, "nft", "-f", "-"], input=text, capture_output=True, text=True, check=False)
        if done.returncode:
            raise OSError(f"nft: {done.stderr}")
        return lambda: self.run("nft", "delete", "table", "inet", table)

    def cut(self, other, incoming=True, outgoing=True):
        """Drops packets between this machine and `other` in the given directions."""
        rules = {}
        if incoming:
            rules["input"] = [f"ip saddr {other.address} drop;"]
        if outgoing:
            rules["output"] = [f"ip daddr {other.address} drop;"]
        return self.rules(rules)

    def reset(self, other):
        """Answers all TCP packets to `other` with a reset."""
        return self.rules({"output": [f"ip daddr {other.address} meta l4proto tcp reject with tcp reset;"]})

    def kill_sockets(self, other):
        """Its connections with the other end at once, as if the kernel had aborted them."""
        self.run("ss", "-K", "dst", other.address)

    def slow(self, kbit):
        """Limits the outgoing bandwidth."""
        self.run("tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", f"{kbit}kbit", "burst", "3kb", "latency", "1s")
        return lambda: self.run("tc", "qdisc", "del", "dev", "eth0", "root")

    def narrow(self, others, kbit):
        """Limits the outgoing bandwidth to each of these machines separately. Returns the undo function."""
        self.run("tc", "qdisc", "add", "dev", "eth0", "root", "handle", "1:", "htb")
        for number, other in enumerate(others, 1):
            self.run("tc", "class", "add", "dev", "eth0", "parent", "1:", "classid", f"1:{number}", "htb", "rate", f"{kbit}kbit")
            self.run("tc", "filter", "add", "dev", "eth0", "parent", "1:", "protocol", "ip", "u32", "match", "ip", "dst", other.address,
                     "flowid", f"1:{number}")
        return lambda: self.run("tc", "qdisc", "del", "dev", "eth0", "root")


class Network:
    """Machines by name, numbered from 10."""

    def __init__(self, names):
        # Without an address of its own it takes the lowest of its ports', and a new machine would cut the others off.
        run("ip", "link", "add", BRIDGE, "address", "02:00:00:00:00:01", "type", "bridge")
        run("ip", "address", "add", f"{NET}.1/24", "dev", BRIDGE)
        run("ip", "link", "set", BRIDGE, "up")
        self.machines = {name: Machine(name, number) for number, name in enumerate(names, 10)}

    def __getitem__(self, name):
        return self.machines[name]
