"""Lists the metrics that the daemons serve, in the form in which they are recorded for a release."""
import re

from tests.harness.cluster import Cluster
from tests.harness.rest import ask, await_ready

# Labels whose values are the cluster's own.
OWN_VALUES = re.compile(r'\b(queue|manager|version|commit)="[^"]*"')


def series_by_daemon() -> dict[str, list[str]]:
    """The types and series, without values, of a cluster that has completed a task."""
    with Cluster(managers=1, http=True) as cluster:
        await_ready(*cluster.daemons())
        cluster.consume("mail", len(cluster.produce("mail", ["x"])))
        assert [ask(daemon.http, "/livez")[0] for daemon in cluster.daemons()] == [200, 200]
        texts = {name: ask(daemon.http, "/metrics")[1] for name, daemon in zip(("center", "manager"), cluster.daemons())}
    return {name: re.findall(r"^(# TYPE .*|\w+(?:{.*})?(?= ))", OWN_VALUES.sub(r"\1", text), re.MULTILINE)
            for name, text in texts.items()}
