"""How each system is set up. Settings are the defaults, except for addresses, size limits, syncing and what `usage` says."""
import json
import os
import pwd
import re
import signal
import subprocess
from pathlib import Path
from typing import Any

from demo_cluster import wait_until
from main_job import REPORT
from peers.server import HOST, BenchError, Server


class Baton(Server):
    adapter = "baton"
    confirmed = "synced; so are each delivery and each ack"
    usage = "the wire protocol, with deduplication; each ack asks for the next task"

    def __init__(self, programs: Path, managers: int = 1, name: str = "Baton", flags: tuple[str, ...] = ()) -> None:
        self.programs = programs
        self.managers = managers
        self.flags = flags
        self.title = name if managers == 1 else f"{name}, {managers} managers"

    def version(self) -> str:
        return subprocess.check_output([self.programs / "baton-manager", "--version"], text=True).partition(" ")[2].strip()

    def backlog_figures(self) -> dict[str, float]:
        command = [f"{self.programs}/baton", "center", "status", "-o", "jsonl", "--manager", self.address]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode:
            raise BenchError(done.stderr)
        return {"ledger_mb": int(json.loads(done.stdout)["memory_bytes"]) / 1e6}

    def prepare(self) -> None:
        self.listening: list[str] = []

    def launch(self) -> None:
        self.start_daemon("baton-center")
        for number in range(self.managers):
            self.start_daemon("baton-manager", "--name", f"m{number}", "--center", self.listening[0], *self.flags)
        self.address = ",".join(self.listening[1:])

    def check(self) -> None:
        report = REPORT.search(self.output())
        if report or any(process.poll() is not None for process in self.processes):
            raise BenchError(f"a daemon has failed\n{self.output()[report.start() if report else -1000:][:2000]}")

    def start_daemon(self, program: str, *flags: str) -> None:
        """Waits only at the first start, for the address."""
        number = len(self.processes)
        known = number < len(self.listening)
        process = self.spawn(self.programs / program, "--data", f"data{number}", "--disk-free-min", "64MiB", *flags,
                             "--listen", self.listening[number] if known else f"{HOST}:0")

        def listens() -> bool:
            self.listening = re.findall(r" listening address=(\S+)\s", self.output())
            return number < len(self.listening)

        if not known and not (wait_until(lambda: listens() or process.poll() is not None) and listens()):
            raise BenchError(f"{program} did not start:\n{self.output()[-1000:]}")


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

    def launch(self) -> None:
        self.spawn("nats-server", "--addr", HOST, "--port", self.ports[0], "--jetstream", "--store_dir", self.folder)


class RabbitMq(Server):
    package = "rabbitmq-server"
    confirmed = "synced, or already acked: a task may be delivered before its sync; acks are not answered"
    usage = "persistent messages, publisher confirms, prefetch, one ack for many"

    def __init__(self, kind: str) -> None:
        self.adapter = f"rabbitmq-{kind}"
        self.title = f"RabbitMQ {kind}"
        if kind == "quorum":
            self.confirmed = "synced; acks are not answered, so nobody waits for their sync"

    def prepare(self) -> None:
        (self.folder / "rabbitmq.conf").write_text(
            f"listeners.tcp.1 = {self.address}\ndefault_user = load\ndefault_pass = load\nframe_max = {2 << 20}\n"
            "log.console.level = warning\n")
        (self.folder / "plugins").write_text("[].\n")

    def launch(self) -> None:
        files = {"CONFIG_FILE": "rabbitmq.conf", "ADVANCED_CONFIG_FILE": "none.config", "CONF_ENV_FILE": "none",
                 "ENABLED_PLUGINS_FILE": "plugins", "MNESIA_BASE": "data", "LOG_BASE": "log"}
        # Erlang would start an epmd that outlives it, and listen on every interface.
        self.spawn("epmd", "-address", HOST, "-port", self.ports[1])
        self.spawn("/usr/lib/rabbitmq/bin/rabbitmq-server", variables={
            **{f"RABBITMQ_{key}": str(self.folder / name) for key, name in files.items()},
            "ERL_EPMD_ADDRESS": HOST, "ERL_EPMD_PORT": str(self.ports[1]), "RABBITMQ_DIST_PORT": str(self.ports[2]),
            "ERL_AFLAGS": "-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-syslog protocol {rfc3164,udp,[{ip,{127,0,0,1}}]}",  # an unused socket
            "RABBITMQ_NODENAME": "bench@localhost", "RABBITMQ_LOGS": "-",
            "RUNNING_UNDER_SYSTEMD": "true"})  # makes the script replace itself with the server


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


def all_systems(builds: dict[str, Path]) -> dict[str, Server]:
    systems: dict[str, Server] = {}
    for name, programs in builds.items():
        for managers, suffix in ((1, ""), (2, "-2"), (3, "-3")):
            systems[name + suffix] = Baton(programs, managers, "Baton" if name == "baton" else f"Baton {name}")
    peers = (Redis(), Postgres(), RabbitMq("quorum"), RabbitMq("classic"), Beanstalkd(), Nats())
    return systems | {peer.adapter: peer for peer in peers}
