"""Where the managers are, and how to log in to them."""

import os
import re
import ssl
from dataclasses import dataclass, field
from urllib.parse import quote, urlsplit

from ..errors import invalid

_LOOPBACK = re.compile(r"127\.[\d.]+|::1|localhost")


@dataclass(frozen=True, eq=False)
class Manager:
    tls: bool
    host: str
    port: int
    prefix: str

    @property
    def authority(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    def __str__(self) -> str:
        return f"{'https' if self.tls else 'http'}://{self.authority}{self.prefix}"


@dataclass
class Settings:
    """The files are read for each new connection, so that secrets and certificates can be renewed without a restart."""
    url: str
    secret: str | None = field(default=None, repr=False)
    secret_file: str | None = None
    tls_dir: str | None = None
    spread: bool = False

    def managers(self) -> list[Manager]:
        return [self._parse(url) for url in self.url.replace(",", " ").split() or ["127.0.0.1"]]

    def manager_at(self, page: str, told_by: Manager) -> Manager | None:
        """Another machine's loopback address is left out, because it would lead to this machine."""
        manager = self._parse(f"{'https' if told_by.tls else 'http'}://{page}")
        return None if _LOOPBACK.fullmatch(manager.host) and not _LOOPBACK.fullmatch(told_by.host) else manager

    def _parse(self, url: str) -> Manager:
        if "@" in url:
            raise invalid("a manager's URL must not contain a user or a secret: use BATON_SECRET_FILE")
        try:
            parts = urlsplit(url if "://" in url else "//" + url)
            if parts.scheme not in ("", "http", "https") or not parts.hostname or parts.query:
                raise ValueError("it should look like http://host:8080 or https://[::1]:8080")
            port = parts.port or {"": 8080, "http": 80, "https": 443}[parts.scheme]
            host = parts.hostname.encode("idna").decode()
        except ValueError as error:
            raise invalid(f"{url!r} is not the URL of a manager: {error}") from None
        if self.tls_dir and parts.scheme == "http":
            raise invalid(f"{url!r} has no TLS, although BATON_TLS_DIR or tls_dir is set: use https://")
        prefix = re.sub(r"/api(/v1)?$", "", parts.path.rstrip("/"))
        return Manager(parts.scheme == "https" or bool(self.tls_dir), host, port, quote(prefix, safe="/%"))

    def read_secret(self) -> str | None:
        secret = self.secret
        if secret is None and self.secret_file:
            try:
                with open(self.secret_file, "rb") as file:
                    data = file.read(4096)
            except OSError as error:
                raise invalid(f"the secret file cannot be read: {error}") from None
            secret = data.decode("utf-16" if data.startswith((b"\xff\xfe", b"\xfe\xff")) else "utf-8-sig", "replace")
            if not os.path.isfile(self.secret_file):
                self.secret = secret  # A pipe can be read only once.
        if secret is not None and not re.fullmatch(r"\s*[!-~]+\s*", secret):
            raise invalid("the secret is empty or malformed: it must be the one word that `baton secret add` has printed")
        return secret and secret.strip()

    def read_tls(self) -> ssl.SSLContext:
        if not self.tls_dir:
            return ssl.create_default_context()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        try:
            context.load_verify_locations(f"{self.tls_dir}/ca.crt")
            if {"tls.crt", "tls.key"}.intersection(os.listdir(self.tls_dir)):
                context.load_cert_chain(f"{self.tls_dir}/tls.crt", f"{self.tls_dir}/tls.key", password="")
        except OSError as error:
            raise invalid(f"the TLS folder {self.tls_dir!r} needs ca.crt, and both or none of tls.crt and tls.key: {error}") from None
        return context
