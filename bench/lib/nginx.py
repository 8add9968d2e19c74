"""An nginx that gives the same answer to every request."""
import contextlib
from collections.abc import Iterator

from tests.harness.cluster import Cluster
from tests.harness.security import cert
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.operations.operator_tools import program, running

CONFIGURATION = """daemon off; master_process off; pid nginx.pid; events { worker_connections 1000; }
http { access_log off; keepalive_requests 100000000;
  ssl_certificate certs/127.0.0.1/manager/tls.crt; ssl_certificate_key certs/127.0.0.1/manager/tls.key;
  server { listen %s %s; return 200 '%s'; } }"""


@contextlib.contextmanager
def nginx(cluster: Cluster, answer: str, tls: bool = False) -> Iterator[str]:
    """Yields its address. Its certificate is signed by certs/admin/ca.crt in the cluster's folder."""
    folder, address = cluster.folder, cluster.free_address()
    cert("init", "--center", "127.0.0.1", "--manager", "127.0.0.1", "--out", folder / "certs")
    (folder / "nginx.conf").write_text(CONFIGURATION % (address, "ssl" if tls else "", answer))
    with running([program("nginx"), "-p", str(folder), "-c", "nginx.conf", "-e", "stderr"], folder / "nginx.log"):
        await_condition((folder / "nginx.pid").exists, PATIENCE, "nginx listens")
        yield address
