"""How each system is set up. Settings are the defaults, except for addresses, size limits, syncing and what `usage` says."""
import os
import pwd
import secrets
import signal
import socket
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import Any

from bench.lib.baton import Baton
from bench.lib.machines import Delays, emulate_machines
from bench.lib.server import HOST, BenchError, Server
from tests.harness.waiting import wait_until


class Redis(Server):
    adapter = "redis"
    title = "Redis Streams"
    package = "redis-server"
    confirmed = "synced (`appendfsync always`); so are each delivery and each ack"
    usage = "pipelined XADD, in MULTI above 16 KiB; XACK and XREADGROUP in one write; trimmed in bulk; AOF rewrites, no RDB snapshots"
    scratch = ("temp-",)

    def launch(self) -> None:
        self.spawn("redis-server", "--bind", HOST, "--port", self.ports[0], "--appendonly", "yes", "--appendfsync", "always", "--save", "")


class Beanstalkd(Server):
    adapter = title = package = "beanstalkd"
    confirmed = "synced (`-f0`), one sync for each task; so is each ack; deliveries are not stored"
    usage = "pipelined put; deletes and reserves in one write"

    def launch(self) -> None:
        self.spawn("beanstalkd", "-l", HOST, "-p", self.ports[0], "-b", ".", "-f0", "-z", 1 << 20)


class Nats(Server):
    adapter = "nats"
    title = "NATS JetStream (no sync)"
    package = "nats-server"
    confirmed = "**in the page cache only**: version 2.9 has no setting to sync before it confirms"
    usage = "a work queue in files; pipelined publishes; a shared pull consumer"
    synced = False

    def __init__(self, nodes: int = 1) -> None:
        self.nodes = nodes

    def launch(self) -> None:
        routes = [f"nats://{HOST}:{port}" for port in self.ports[self.nodes:2 * self.nodes]]
        for number, route in enumerate(routes):
            cluster = ("--name", f"n{number}", "--cluster_name", "bench", "--cluster", route, "--routes", ",".join(routes))
            self.spawn("nats-server", "--addr", HOST, "--port", self.ports[number], "--jetstream", "--store_dir", self.folder / str(number),
                       *(cluster if self.nodes > 1 else ()))
        self.address = ",".join(f"{HOST}:{port}" for port in self.ports[:self.nodes])
        # Until then a request for a stream may get no answer at all.
        if self.nodes > 1 and not wait_until(lambda: self.output().count("metadata leader") >= self.nodes, 20):
            raise BenchError(f"the nodes have not formed a cluster:\n{self.output()[-1000:]}")


class RabbitMq(Server):
    """The version that scripts/lib/conda.sh installs."""

    PREFIX = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "baton/amqp-reference"
    ON_LOOPBACK = "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}"
    confirmed = "synced, or already acked: a task may be delivered before its sync; acks are not answered"
    usage = "persistent messages, publisher confirms, prefetch, one ack for many"

    def __init__(self, kind: str, nodes: int = 1, plugins: tuple[str, ...] = (), delays: Delays | None = None) -> None:
        self.plugins, self.delays = plugins, delays
        self.variables: list[dict[str, str]] = [{}] * nodes
        self.adapter = f"rabbitmq-{kind}"
        self.title = f"RabbitMQ {kind}"
        self.nodes = [f"bench{number}@localhost" for number in range(nodes)]
        if kind == "quorum":
            self.confirmed = f"synced{' on a majority' if nodes > 1 else ''}; acks are not answered, so nobody waits for their sync"
        if nodes > 1:
            self.title = f"RabbitMQ, {delays}" if delays else f"{self.title}, {nodes} nodes"
            self.usage += "; all clients are at the node that leads the queue"

    def version(self) -> str:
        return "".join(path.name.split("-")[2] for path in self.PREFIX.glob("conda-meta/rabbitmq-server-*"))

    def prepare(self) -> None:
        if not self.version():
            raise BenchError("RabbitMQ 4.2 comes from conda-forge: install micromamba, and run this again")
        for number in range(len(self.nodes)):
            joins = "".join(f"cluster_formation.classic_config.nodes.{n} = {node}\n" for n, node in enumerate(self.nodes[:number + 1], 1))
            (self.folder / f"{number}.conf").write_text(
                f"listeners.tcp.1 = {HOST}:{self.ports[2 * number]}\nframe_max = {2 << 20}\n"
                f"log.console.level = warning\n{joins if number else ''}")
        (self.folder / "plugins").write_text(f"[{','.join(self.plugins)}].\n")
        (self.folder / ".erlang.cookie").write_text(secrets.token_hex())
        (self.folder / ".erlang.cookie").chmod(0o400)

    def launch(self) -> None:
        if self.delays:
            self.variables = emulate_machines(self.delays, self, [[port] for port in self.ports[1:6:2]])
        founds = len(self.nodes) > 1 and not (self.folder / "data").exists()
        # Erlang would start an epmd that outlives it, and listen on every interface.
        self.spawn(self.PREFIX / "bin/epmd", "-address", HOST, "-port", self.ports[-1])
        for number in range(len(self.nodes)):
            self.start_node(number)
            if founds:
                self.await_joined(number)

    def start_node(self, number: int) -> None:
        files = {"CONFIG_FILE": f"{number}.conf", "ADVANCED_CONFIG_FILE": "none.config", "CONF_ENV_FILE": "none",
                 "ENABLED_PLUGINS_FILE": "plugins", "MNESIA_BASE": "data", "LOG_BASE": "log"}
        self.spawn(self.PREFIX / "lib/rabbitmq/sbin/rabbitmq-server", variables={
            "PATH": f"{self.PREFIX}/bin:/usr/bin:/bin", **self.variables[number],
            **{f"RABBITMQ_{key}": str(self.folder / name) for key, name in files.items()},
            "ERL_EPMD_ADDRESS": HOST, "ERL_EPMD_PORT": str(self.ports[-1]), "RABBITMQ_DIST_PORT": str(self.ports[2 * number + 1]),
            "ERL_AFLAGS": self.ON_LOOPBACK,
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-syslog protocol {rfc3164,udp,[{ip,{127,0,0,1}}]}",  # an unused socket
            "RABBITMQ_NODENAME": self.nodes[number], "RABBITMQ_LOGS": "-",
            "RUNNING_UNDER_SYSTEMD": "true"})  # makes the script replace itself with the server

    def control(self, *words: str, node: int = 0) -> str:
        """Runs rabbitmqctl."""
        variables = {"PATH": f"{self.PREFIX}/bin:/usr/bin:/bin", "HOME": str(self.folder), "LC_ALL": "C.UTF-8",
                     "ERL_EPMD_ADDRESS": HOST, "ERL_EPMD_PORT": str(self.ports[-1]), "ERL_AFLAGS": self.ON_LOOPBACK}
        return subprocess.run([str(self.PREFIX / "lib/rabbitmq/sbin/rabbitmqctl"), "-q", "-n", self.nodes[node], *words],
                              env=variables, stdout=subprocess.PIPE, text=True, timeout=120, check=True).stdout

    def await_joined(self, number: int) -> None:
        """A node that fails to join goes on alone, and a queue would then have fewer copies without saying so."""
        def joined() -> bool:
            with suppress(OSError), socket.create_connection((HOST, self.ports[2 * number])):
                members = self.control("eval", "rabbit_nodes:list_running().", node=number)
                return all(node in members for node in self.nodes[:number + 1])
            return False

        if not wait_until(joined, 120):
            raise BenchError(f"{self.nodes[number]} has not joined the cluster:\n{self.output()[-1000:]}")


class Postgres(Server):
    adapter = "postgres"
    title = "PostgreSQL"
    confirmed = "synced; so is each ack; a delivery is a row lock and is not stored"
    usage = "one INSERT for a window; DELETE with SKIP LOCKED, COMMIT as the ack; NOTIFY; 1 GB of shared buffers"
    crash_signal = signal.SIGQUIT  # saves nothing either, but frees the shared memory
    scratch = ("pg_wal",)
    programs = max((path.parent for path in Path("/usr/lib/postgresql").glob("*/bin/initdb")), default=Path("/usr/bin"))
    package = f"postgresql-{programs.parent.name}"

    def prepare(self) -> None:
        self.owner: dict[str, Any] = {}
        if os.getuid() == 0:  # PostgreSQL refuses to run as root.
            nobody = pwd.getpwnam("nobody")
            os.chown(self.folder, nobody.pw_uid, nobody.pw_gid)
            self.owner = {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}
        # The only user that may connect over TCP has no special rights.
        self.complete("initdb", "-A", "trust", "-U", "admin", "data")
        (self.folder / "data/pg_hba.conf").write_text(f"host postgres load {HOST}/32 trust\n")
        self.complete("postgres", "--single", "-D", "data", "postgres", sql="CREATE USER load; GRANT ALL ON SCHEMA public TO load\n")

    def complete(self, program: str, *arguments: str, sql: str = "") -> None:
        done = subprocess.run([self.programs / program, *arguments], input=sql, capture_output=True, text=True, cwd=self.folder,
                              env={"LC_ALL": "C"}, check=False, **self.owner)
        if done.returncode:
            raise BenchError(f"{program} failed: {done.stderr}")

    def launch(self) -> None:
        self.spawn(self.programs / "postgres", "-D", "data", "-h", HOST, "-p", self.ports[0], "-k", "", "-B", "1GB", **self.owner)

    def forget(self, queue: str) -> None:
        self.complete("psql", "-X", f"postgresql://load@{self.address}/postgres", sql=f'DROP TABLE "{queue}"')


def all_systems(builds: dict[str, Path], delays: Delays = Delays()) -> dict[str, Server]:
    systems: dict[str, Server] = {}
    for name, programs in builds.items():
        title = "Baton" if name == "baton" else f"Baton {name}"
        for managers, centers, replicas, suffix in ((1, None, 1, ""), (2, None, 1, "-2"), (3, None, 1, "-3"), (3, 3, 1, "-3x3"),
                                                    (3, 3, 3, "-3x3x3")):
            systems[name + suffix] = Baton(programs, managers, title, centers=centers, replicas=replicas)
        systems[f"{name}-machines"] = Baton(programs, 3, title, centers=3, replicas=3, delays=delays)
    systems["amqp"] = Baton(builds["baton"], name="Baton by AMQP", amqp=True)
    systems["amqp-3x3x3"] = Baton(builds["baton"], 3, "Baton by AMQP", centers=3, replicas=3, amqp=True)
    systems["amqp"].usage = systems["amqp-3x3x3"].usage = RabbitMq.usage
    peers = (Redis(), Postgres(), RabbitMq("quorum"), RabbitMq("classic"), Beanstalkd(), Nats())
    clusters = {"rabbitmq-quorum-3": RabbitMq("quorum", nodes=3), "rabbitmq-machines": RabbitMq("quorum", nodes=3, delays=delays)}
    return systems | {peer.adapter: peer for peer in peers} | clusters
