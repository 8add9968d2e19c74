"""A cluster's certificates and users, which tests reach as `cluster.security`."""
import contextlib
import http.client
import os
import shutil
import ssl
import subprocess
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING
from unittest import mock

from tests.harness.daemon import Daemon, run_program
from tests.harness.waiting import PATIENCE

if TYPE_CHECKING:
    from tests.harness.cluster import Cluster

# The flags that a daemon gets beside --tls-dir.
OPTIONAL, AUTH = ["--tls-optional"], ["--auth"]
REQUIRED: list[str] = []


def cert(*arguments: object, code: int = 0) -> str:
    return run_program("baton", "cert", *arguments, code=code)


def openssl(*arguments: object) -> str:
    return subprocess.run(["openssl", *map(str, arguments)], capture_output=True, text=True, check=True).stdout


def issue(folder: Path, signer: Path, *extensions: str, days: int = 30, key: tuple[str, ...] = ("rsa:2048",)) -> Path:
    """Fills a --tls-dir as a company would, with RSA and `openssl`. `signer` has ca.crt and ca.key."""
    folder.mkdir()
    (folder / "extensions").write_text("\n".join(extensions))
    openssl("req", "-newkey", *key, "-nodes", "-subj", f"/CN={folder.name}",
            "-keyout", folder / "tls.key", "-out", folder / "request")
    openssl("x509", "-req", "-in", folder / "request", "-CA", signer / "ca.crt", "-CAkey", signer / "ca.key", "-days", days,
            "-extfile", folder / "extensions", "-out", folder / "tls.crt")
    shutil.copy(signer / "ca.crt", folder)
    return folder


def context_of(folder: Path) -> ssl.SSLContext:
    context = ssl.create_default_context(cafile=folder / "ca.crt")
    if (folder / "tls.crt").exists():
        context.load_cert_chain(folder / "tls.crt", folder / "tls.key")
    return context


class Security:
    """Makes certificates with `baton cert init`. A log-in lasts until `cleanup` is closed."""

    def __init__(self, cluster: "Cluster", centers: int, managers: int, cleanup: contextlib.ExitStack) -> None:
        self._cluster, self._cleanup = cluster, cleanup
        self.certs = cluster.folder / "certs"
        self.admin, self.authority = self.certs / "admin", self.certs / "authority"
        cert("init", "--center", ",".join(["127.0.0.1"] * centers), "--manager", ",".join(["127.0.0.1"] * managers), "--out", self.certs)

    def tls_dir(self, daemon: Daemon) -> Path:
        number = int(daemon.name[1:])
        return self.certs / "127.0.0.1" / (daemon.program.removeprefix("baton-") + (f"-{number}" if number > 1 else ""))

    def protect(self, daemon: Daemon, flags: Sequence[str], tls_dir: Path | None = None) -> None:
        """For its next start."""
        end = daemon.arguments.index("--tls-dir") if "--tls-dir" in daemon.arguments else None
        daemon.arguments = [*daemon.arguments[:end], "--tls-dir", str(tls_dir or self.tls_dir(daemon)), *flags]

    def log_in(self, folder: Path) -> None:
        """From now on the harness's requests and new programs use this folder."""
        def connect(address: str) -> http.client.HTTPConnection:
            return http.client.HTTPSConnection(address, timeout=PATIENCE, context=context_of(folder))
        self._cleanup.enter_context(mock.patch("tests.harness.rest.connect", connect))
        self._cleanup.enter_context(mock.patch.dict(os.environ, BATON_TLS_DIR=str(folder)))

    def trust_only(self) -> Path:
        """The folder of a client without a certificate."""
        (folder := self._cluster.folder / "trust").mkdir(exist_ok=True)
        if not (folder / "ca.crt").exists():
            shutil.copy(self.admin / "ca.crt", folder)
        return folder

    def add_user(self, name: str, *allow: str) -> str:
        """Returns a secret of the new user, which is also in the file `secret_file(name)`."""
        self._cluster.baton("user", "add", name, *(word for right in allow for word in ("--allow", right)))
        self.secret_file(name).write_text(secret := self._cluster.baton("secret", "add", name))
        return secret.strip()

    def secret_file(self, name: str) -> Path:
        return self._cluster.folder / f"{name}.secret"

    def command_of(self, name: str, *arguments: object, managers: str | None = None) -> list[str]:
        return self._cluster.command(*arguments, "--tls-dir", self.trust_only(), "--secret-file", self.secret_file(name), managers=managers)

    def run_as(self, name: str, *arguments: object, code: int = 0, stdin: str = "", managers: str | None = None) -> str:
        """Returns all that it printed."""
        return run_program("baton", *self.command_of(name, *arguments, managers=managers)[1:], code=code, input=stdin)

    def https(self, daemon: Daemon) -> http.client.HTTPSConnection:
        """A connection that shows no certificate."""
        return http.client.HTTPSConnection(daemon.http, timeout=PATIENCE, context=context_of(self.trust_only()))

    def roll(self, flags: Sequence[str]) -> None:
        """Restarts one daemon after the other with these flags."""
        for daemon in self._cluster.daemons():
            assert daemon.terminate() == 0, daemon.said()
            self.protect(daemon, flags)
            self._cluster.start()
