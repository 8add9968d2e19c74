"""`baton cert`, judged by `openssl`, and the flags that daemons refuse."""
import json
import shutil
import socket
import time
from pathlib import Path

import pytest

from tests.harness.daemon import run_program
from tests.harness.folders import contents
from tests.harness.paths import BIN
from tests.harness.security import cert, issue, openssl
from tests.harness.waiting import PATIENCE
from tests.integration.operations.operator_tools import running

FILES = (".toml", "/ca.crt", "/tls.crt", "/tls.key")  # of a daemon


@pytest.fixture
def scratch(tmp_path):
    """A path with a space, which does not exist yet."""
    return tmp_path / "a folder"


def made(scratch: Path, name: str) -> Path:
    cert("init", "--center", "h1,h2,10.0.0.3", "--manager", "h1,h2,10.0.0.3", "--also", "lb.example", "--out", scratch / name)
    return scratch / name


def test_init_makes_a_folder_for_each_host_that_openssl_accepts(scratch):
    out = made(scratch, "init")
    assert sorted(folder.name for folder in out.iterdir()) == ["10.0.0.3", "admin", "authority", "h1", "h2"]
    assert set(contents(out / "h2")) == {role + end for role in ("center", "manager") for end in FILES}
    assert {key.stat().st_mode & 0o777 for key in out.rglob("*.key")} == {0o600}
    for folder, *checks in (("h2/manager", "-verify_hostname", "lb.example"), ("10.0.0.3/center", "-verify_ip", "10.0.0.3"),
                            ("h1/center", "-purpose", "sslserver"), ("admin", "-purpose", "sslclient")):
        openssl("verify", "-x509_strict", "-CAfile", out / folder / "ca.crt", *checks, out / folder / "tls.crt")
    assert "URI:baton://baton/manager/m2," in openssl("x509", "-in", out / "h2/manager/tls.crt", "-noout", "-ext", "subjectAltName")

    before = contents(out)
    assert "is not empty" in cert("init", "--center", "h1", "--manager", "h1", "--out", out, code=4)
    assert contents(out) == before
    assert "1, 3 or 5" in cert("init", "--center", "h1,h2", "--manager", "h1", "--out", scratch / "two", code=2)
    assert not (scratch / "two").exists()


def test_add_and_renew_change_only_what_they_name(scratch):
    out = made(scratch, "more")

    def changed_by(*arguments: str, code: int = 0) -> set[str]:
        before = contents(out)
        cert(*arguments, "--out", out, code=code)
        return {name for name, content in contents(out).items() if content != before.get(name)}

    assert changed_by("add", "--manager", "h4") == {"authority/plan", *("h4/manager" + end for end in FILES)}
    assert changed_by("add", "--manager", "h5,m1=h6", code=4) == set()
    assert changed_by("renew", "m2", "nobody", code=3) == set()
    assert changed_by("renew", "m2", "--valid", "240h") == {"h2/manager/tls.crt", "h2/manager/tls.key"}
    rows = {row["name"]: row for row in map(json.loads, cert("show", out, "-o", "jsonl").splitlines())}
    assert (rows["baton://baton/manager/m2"]["days_left"], rows["baton://baton/manager/m4"]["hosts"][:2]) == (9, ["h4", "lb.example"])

    shutil.copy(out / "h1/manager/tls.key", out / "h2/manager")
    assert f"{out}/h2/manager/tls.key is not the key" in cert("show", out, code=4)
    shutil.copy(made(scratch, "next") / "admin/ca.crt", out / "admin")
    assert changed_by("renew", "admin", code=4) == set()


def test_show_refuses_what_no_handshake_would_take(scratch):
    authority = made(scratch, "show") / "authority"
    curve = issue(scratch / "curve", authority, "subjectAltName=URI:baton://baton/manager/m1",
                  key=("ec", "-pkeyopt", "ec_paramgen_curve:secp256k1"))
    assert "TLS 1.3 does not take" in cert("show", curve, code=4)
    assert "has expired" in cert("show", issue(scratch / "old", authority, "subjectAltName=URI:baton://baton/user/eye", days=-1), code=4)


def test_show_refuses_what_a_daemon_would_not_start_with_or_let_in(scratch):
    out = made(scratch, "refused")
    for number, (words, *extensions) in enumerate((
            ("needs one URI", "subjectAltName=DNS:h1"),
            ("needs one URI", "subjectAltName=URI:baton://baton/managers/m1"),
            ("needs one URI", "subjectAltName=URI:baton://baton/manager/m1,URI:baton://baton/center/c1"),
            ("it needs clientAuth", "subjectAltName=URI:baton://baton/user/eye", "extendedKeyUsage=serverAuth"))):
        assert words in cert("show", issue(out / str(number), out / "authority", *extensions, key=("ed25519",)), code=4)
    shutil.copytree(out / "h1/center", out / "h1/manager", dirs_exist_ok=True)
    assert "but has baton://baton/center/c1" in cert("show", f"{out}/h1/manager/", code=4)
    shutil.copy(made(scratch, "foreign") / "admin/ca.crt", out / "admin")
    assert "does not pass with" in cert("show", out / "admin", code=4)


def test_a_start_waits_for_the_rest_of_a_copy(scratch):
    out = made(scratch, "copy")
    shutil.copy2(out / "h1/manager/tls.key", out / "admin")
    for words, *command in (("is not the key", "baton", "whoami", "--tls-dir", out / "admin"),
                            ("ca.crt is missing", "baton-center", "--data", "/dev/null/center", "--tls-dir", out / "moved away")):
        began = time.monotonic()
        assert words in run_program(*command, code=2)
        assert time.monotonic() >= began + 1, f"{command} gave up before the second was over"


def test_a_daemon_does_not_start_half_protected(scratch):
    out = made(scratch, "flags")
    own = ["--tls-dir", out / "h1/center"]
    everywhere = ["--listen", "0.0.0.0:0"]
    for flags, words in ((["--auth"], "--tls-dir"),
                         (["--tls-optional"], "--tls-dir"),
                         (["--tls-dir", ""], "must not be empty"),
                         ([*everywhere, *own], "is not loopback"),
                         ([*everywhere, *own, "--auth", "--tls-optional"], "is not loopback"),
                         (["--http", "0.0.0.0:0", *own], "--http 0.0.0.0:0 is not loopback"),
                         ([*own, "--name", "c2"], "the certificate is for baton://baton/center/c1"),
                         (["--tls-dir", out / "h1/manager"], "but has baton://baton/manager/m1"),
                         (["--tls-dir", out / "h1"], "h1/ca.crt is missing")):
        # Nothing can be stored there, so a daemon that fails to refuse does not get to listen.
        said = run_program("baton-center", "--data", "/dev/null/center", *flags, code=2)
        assert words in said, said


def test_a_daemon_sends_the_name_that_it_dials_but_no_address(scratch):
    out = made(scratch, "names")
    for host, is_sent in (("localhost", True), ("127.0.0.1", False)):
        with socket.create_server(("127.0.0.1", 0)) as center, running([
                BIN / "baton-manager", "--listen", "127.0.0.1:0", "--center", f"{host}:{center.getsockname()[1]}", "--data", out / "data",
                "--tls-dir", out / "h1/manager"], out / "log"):
            center.settimeout(PATIENCE)
            with center.accept()[0] as link:
                assert (host.encode() in link.recv(4096)) == is_sent
