"""The example of docs/guides/proxy.md in a real nginx, in front of a cluster."""
import contextlib
import re
from collections.abc import Iterator

from tests.harness.cluster import Cluster
from tests.harness.ports import reserved_port
from tests.harness.rest import await_ready
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.operations.operator_tools import DEPLOY, program, running

EXAMPLE = re.findall(r"```nginx\n(.*?)```", (DEPLOY.parent / "docs/guides/proxy.md").read_text(), re.S)[0]
FOLDERS = "".join(f"{kind}_temp_path .; " for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))


@contextlib.contextmanager
def nginx_for(cluster: Cluster, example: str = EXAMPLE) -> Iterator[str]:
    """Yields its address."""
    await_ready(*cluster.daemons())
    with reserved_port() as front:
        ours = {"8000": f"127.0.0.1:{front.getsockname()[1]}", "8080": cluster.managers[0].http, "8081": cluster.managers[-1].http}
        block = re.sub(r"127\.0\.0\.1:(\d+)", lambda found: ours[found[1]], example)
        (cluster.folder / "nginx.pid").unlink(missing_ok=True)
        (cluster.folder / "nginx.conf").write_text(
            f"daemon off; master_process off; pid nginx.pid; events {{}} http {{ access_log off; {FOLDERS}\n{block} }}")
        with running([program("nginx"), "-p", str(cluster.folder), "-c", "nginx.conf", "-e", "stderr"], cluster.folder / "nginx.log"):
            await_condition((cluster.folder / "nginx.pid").exists, PATIENCE, "nginx listens")
            yield ours["8000"]
