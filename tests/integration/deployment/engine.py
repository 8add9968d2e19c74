"""Stands in for a container engine: runs commands from Baton's images in namespaces, with host names from a name server.

It needs the marker `rig`. All that it starts ends with the rig.
"""
import contextlib
import functools
import http.client
import itertools
import json
import os
import re
import shlex
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import threading
from pathlib import Path

from tests.harness.paths import BIN, ROOT
from tests.harness.waiting import PATIENCE, await_condition
from tests.harness.watched import Watched
from tests.integration.operations.operator_tools import program
from tests.rig.netns import NET, Machine, Network

USER = 10001
_numbers = itertools.count(10)
addresses: dict[str, list[str]] = {}  # what the name server answers


def folder(name: str) -> Path:
    (path := Path(os.environ["RIG_FOLDER"]) / name).mkdir(parents=True, exist_ok=True)
    return path


def volume(name: str) -> Path:
    """A fresh one belongs to the user, and has what a new file system has."""
    (folder(f"volumes/{name}") / "lost+found").mkdir(0o700, exist_ok=True)
    os.chown(folder(f"volumes/{name}"), USER, USER)
    return folder(f"volumes/{name}")


def buildah(*words: object) -> str:
    store = folder("store")
    return subprocess.check_output([program("buildah"), "--root", store / "root", "--runroot", store / "run", "--storage-driver", "vfs",
                                    *map(str, words)], text=True).strip()


def base_with_a_shell() -> str:
    for tool in map(shutil.which, ("sh", "cat", "chmod", "mv", "rm", "sleep", "tr")):
        for file in (tool, *re.findall(r"(/\S+) \(", subprocess.check_output(["ldd", tool], text=True))):
            shutil.copy(file, folder("base/bin") if file == tool else folder(f"base{Path(file).parent}"))
    buildah("copy", "--quiet", base := buildah("from", "scratch"), folder("base"), "/")
    buildah("config", "--env", "PATH=/bin", base)
    buildah("commit", "--quiet", "--disable-compression", base, archive := f"oci-archive:{folder('base')}.tar")
    return archive


def build_images(programs: Path, *flags: str) -> dict[str, str]:
    """Returns a container of buildah for each image that scripts/image.sh makes."""
    archives = subprocess.check_output([ROOT / "scripts/image.sh", "--build", programs.parent,
                                        "--output", folder("image"), *flags], text=True).split()
    return {Path(archive).stem: buildah("from", "--quiet", "--ulimit", "nofile=4096:4096", "--ulimit", "nproc=1024:1024",
                                        f"oci-archive:{archive}") for archive in archives}


@functools.cache
def images() -> dict[str, str]:
    """Has `baton` and `baton-agent`. A test may add others."""
    return build_images(BIN, "--agent", base_with_a_shell())


@functools.cache
def unpacked(image: str) -> tuple[str, dict]:
    """Returns the root and the configuration. For the images of others, this machine stands in."""
    if image not in images():
        return "/", {"Env": ["PATH=/usr/sbin:/usr/bin"], "User": "65534:65534", "WorkingDir": "/"}
    return buildah("mount", images()[image]), json.loads(buildah("inspect", images()[image]))["OCIv1"]["config"]


def answer_names(server: socket.socket) -> None:
    while True:
        query, asker = server.recvfrom(512)
        labels, at = [], 12
        while query[at]:
            labels.append(query[at + 1:(at := at + 1 + query[at])].decode())
        known = addresses.get(".".join(labels))
        found = known if known and query[at + 1:at + 3] == b"\0\1" else []
        server.sendto(query[:2] + struct.pack(">5H", 0x8180 if known else 0x8183, 1, len(found), 0, 0) + query[12:at + 5] + b"".join(
            struct.pack(">3HIH", 0xc00c, 1, 1, 1, 4) + socket.inet_aton(address) for address in found), asker)


def start_engine(search: str = "") -> None:
    Network([])
    server = socket.socket(type=socket.SOCK_DGRAM)
    server.bind((f"{NET}.1", 53))
    threading.Thread(target=answer_names, args=(server,), daemon=True).start()
    (folder("etc") / "resolv.conf").write_text(f"nameserver {NET}.1\n" + (f"search {search}\noptions ndots:5\n" if search else ""))


class Container(Watched):
    """Its command is process 1, as the image's user and on a read-only root. `mounts` has (source, target, is writable)."""

    def __init__(self, name: str, image: str, command: list[str], mounts: list[tuple[Path, str, bool]], variables: dict[str, str],
                 host_name: str = "") -> None:
        super().__init__(name, folder("logs") / f"{name}.log")
        self.image, self.command, self.mounts, self.variables = image, command, mounts, variables
        self.host_name = host_name or name
        self.machine = Machine(name, next(_numbers))
        addresses[self.host_name] = [self.machine.address]

    def _line(self, command: list[str]) -> list[str]:
        lower, config = unpacked(self.image)
        layer = folder(f"layers/{next(_numbers)}")
        steps = [f"cd {layer}", "mkdir changes work root", f"mount -t overlay -o lowerdir={lower},upperdir=changes,workdir=work none root",
                 "mkdir -p root/proc root/dev", "mount -t proc proc root/proc", "mount --rbind /dev root/dev"]
        for source, target, is_writable in [*self.mounts, (folder("etc") / "resolv.conf", "/etc/resolv.conf", False)]:
            place = f"root{target}"
            steps += [f"mkdir -p {place}" if source.is_dir() else f"mkdir -p {Path(place).parent}; rm -f {place}; touch {place}",
                      f"mount --bind {'' if is_writable else '-o ro'} {source} {place}"]
        user, group = config["User"].split(":")
        variables = [*config["Env"], *map("=".join, self.variables.items()), "ASAN_OPTIONS=" + os.environ["ASAN_OPTIONS"]]
        steps += ["mount -o remount,bind,ro root", shlex.join(["exec", "env", "-i", *variables, shutil.which("unshare"), "--root=root",
                  f"--wd={config['WorkingDir']}", f"--setuid={user}", f"--setgid={group}", *command])]
        return [*self.machine.prefix, "unshare", "--mount", "--pid", "--fork", "sh", "-ec", "\n".join(steps)]

    def start(self) -> None:
        self.spawn(self._line(self.command))

    def run(self, *command: object, stdin: str = "", code: int | None = 0) -> subprocess.CompletedProcess:
        """Runs another command with the same mounts and network."""
        done = subprocess.run(self._line(list(map(str, command))), input=stdin, capture_output=True, text=True, timeout=2 * PATIENCE)
        assert code in (None, done.returncode), (command, done.returncode, done.stdout, done.stderr)
        return done

    def send(self, number: int) -> None:
        os.kill(int(Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text()), number)

    def kill(self, wait: bool = True) -> None:
        self.send(signal.SIGKILL)
        self.expect_exit(self.process.wait())

    def move(self) -> None:
        """Kills it, and starts it at another address. The old one falls silent first, so nobody hears a goodbye."""
        self.machine.run("ip", "address", "flush", "dev", "eth0")
        self.kill()
        self.machine.address = f"{NET}.{next(_moves)}"
        self.machine.run("ip", "address", "add", f"{self.machine.address}/24", "dev", "eth0")
        addresses[self.host_name] = [self.machine.address]
        self.start()


_moves = itertools.count(250, -1)


def stop_at_once(graces: dict[Container, float]) -> None:
    """Each must end well within its time of grace."""
    for container in graces:
        container.send(signal.SIGTERM)
    for container, seconds in graces.items():
        container.await_exit(0, seconds)


def tls_of(files: Path) -> ssl.SSLContext:
    context = ssl.create_default_context(cafile=files / "ca.crt")
    context.load_cert_chain(files / "tls.crt", files / "tls.key")
    return context


def request(address: str, port: int, path: str, body: object = None, tls: ssl.SSLContext | None = None, name: str = "localhost",
            **headers: str) -> tuple[int, str]:
    """The status is 0 if there is no answer."""
    with contextlib.closing(http.client.HTTPConnection(name, port)) as connection:
        try:
            connection.sock = socket.create_connection((address, port), PATIENCE)
            connection.sock = tls.wrap_socket(connection.sock, server_hostname=name) if tls else connection.sock
            connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body), headers)
            return (response := connection.getresponse()).status, response.read().decode()
        except OSError as error:
            return 0, repr(error)


def await_all_well(admin: Container) -> None:
    def states(noun: str) -> list[str]:
        return [json.loads(row)["state"] for row in admin.run("baton", noun, "ls", "-o", "jsonl", code=None).stdout.splitlines()]
    await_condition(lambda: states("center") == ["up"] * 3 and states("shard") == ["ok"] * 3, PATIENCE, "all copies are well")


def check_moves(admin: Container, centers: list[Container], managers: list[Container]) -> None:
    """A center and a manager get new addresses. Then another of each dies, so that no majority is without them."""
    for kind in (centers, managers):
        kind[0].move()
    await_all_well(admin)
    before = admin.run("baton", "produce", "-q", "moved", stdin="before").stdout
    for kind in (centers, managers):
        kind[1].kill()
    after = admin.run("baton", "produce", "-q", "moved", stdin="after").stdout
    done = admin.run("baton", "consume", "-q", "moved", "-n", 2, "--wait", "1m", "-o", "jsonl").stdout
    assert {json.loads(row)["id"] for row in done.splitlines()} == {before.strip(), after.strip()}, done
    for kind in (centers, managers):
        kind[1].start()
    await_all_well(admin)
