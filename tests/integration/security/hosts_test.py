"""Three network namespaces go from `cert init` to the first task with the files as they are made, and outlive one host."""
import shutil
import tempfile
from pathlib import Path

import pytest

from tests.harness.daemon import run_program
from tests.harness.network import network
from tests.harness.paths import BIN
from tests.harness.security import cert
from tests.harness.waiting import PATIENCE
from tests.harness.watched import Watched, fail_with, problems_in

pytestmark = pytest.mark.rig


@pytest.mark.slow
def test_three_hosts_are_a_cluster_after_one_copied_folder_each():
    hosts = [network()[name] for name in ("m1", "m2", "m3")]
    addresses = ",".join(host.address for host in hosts)
    with tempfile.TemporaryDirectory(prefix="baton-test-") as name:
        folder, daemons = Path(name), []
        cert("init", "--center", addresses, "--manager", addresses, "--out", folder / "certs")
        client = ["--manager", ",".join(f"{host.address}:7101" for host in hosts), "--tls-dir", folder / "certs/admin"]
        try:
            for host in hosts:
                copy = shutil.move(folder / "certs" / host.address, folder / host.name)
                for role in ("center", "manager"):
                    daemons.append(Watched(role, folder / f"{host.name}-{role}.log"))
                    # The namespaces share one file system.
                    daemons[-1].spawn([*host.prefix, BIN / f"baton-{role}", "--config", f"{copy}/{role}.toml",
                                       "--data", f"{copy}/{role}-data", "--disk-free-min", "16MiB"])
            run_program("baton", "produce", "-q", "first", *client, input="hello\n")
            for daemon in daemons[:2]:
                daemon.kill()
            assert "hello" in run_program("baton", "consume", "-q", "first", "-n", 1, "--wait", f"{PATIENCE}s", *client)
        finally:
            for daemon in daemons:
                daemon.kill()
            fail_with(problems_in(folder))
