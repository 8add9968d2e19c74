"""The soak's short limits of retention, and how many times a run has passed each."""
import json
import tomllib
from collections.abc import Mapping

from tests.harness.cluster import Cluster
from tests.harness.paths import ROOT
from tests.harness.rest import ask
from tests.harness.waiting import Row

MIB = 1 << 20
ARCHIVE_BYTES = 8 * MIB
FINISHED_MAX = 8000
DEAD_SECONDS = 15
RESULT_SECONDS = 20
KEY_SECONDS = 60  # The shortest window that a queue allows.
REPORT_BYTES = 250_000  # Less than the average payload of a report that the sender makes.
CENTER_FLAGS = ["--archive-max", str(ARCHIVE_BYTES), "--snapshot-log-bytes", "2MiB"]

EVERY_QUEUE = {"lease": "10s", "keep-count": 500, "keep-age": "1d", "key-window": f"{KEY_SECONDS}s", "log-bytes": 512,
               "discard-dead-after": f"{DEAD_SECONDS}s"}
QUEUES = {
    "mail": {"keep-count": 2000, "key-count": 2000, "max-rate": "100000/s"},
    "reminders": {"keep-count": 1_000_000},  # This queue and search give way at the cluster's limit.
    "orders": {"keep-count": 1_000_000, "keep-age": f"{RESULT_SECONDS}s"},
    "stock": {},
    "nightly": {"keep-count": 10},
    "upkeep": {"keep-count": 10},
    "logs": {"keep-count": 6},  # These stay for 30 seconds, and the middle of a log is deleted after 10.
    "search": {"keep": "all", "keep-count": 1_000_000},
    "push": {"max-rate-per-fair-key": "100/s"},
    "reports": {"keep": "all", "keep-bytes": 4 * MIB},
}


def shorten(cluster: Cluster, leak: bool) -> None:
    """With `leak`, the cluster keeps its default of a million finished tasks, which is like no limit."""
    if not leak:
        cluster.baton("center", "set", "--finished-max", FINISHED_MAX, "--yes")
    of_shop = tomllib.loads((ROOT / "examples/shop/queues.toml").read_text())
    for queue, own in QUEUES.items():
        settings = of_shop.get(queue, {}) | EVERY_QUEUE | own
        cluster.baton("queue", "set", queue, "--yes", *(f"--{name}={value}" for name, value in settings.items()))


def find_cut_logs(http: str, known: set[str]) -> set[str]:
    """Returns the further tasks whose log has lost its middle. A request may fail, because tasks expire and leaders change."""
    def read(path: str, field: str) -> list[Row]:
        status, text = ask(http, "/api/v1" + path)
        return list(json.loads(text)[field]) if status == 200 else []
    tasks = {task["taskId"] for task in read("/tasks?queue=logs&state=done", "tasks")} - known
    return {task for task in tasks if any("omittedBytes" in piece for piece in read(f"/tasks/{task}/logs", "pieces"))}


def passes(queues: Mapping[str, Row], reports: int, seconds: float, archived_bytes: int, cut_logs: int) -> dict[str, float]:
    """Returns for each limit how many times as much has passed through as it keeps. For logs, that is how many were seen cut."""
    return {
        "results by count": queues["mail"]["done"] / QUEUES["mail"]["keep-count"],
        "results by age": seconds / RESULT_SECONDS,
        "results by bytes": reports * REPORT_BYTES / QUEUES["reports"]["keep-bytes"],
        "results of the cluster": (queues["reminders"]["created"] + queues["search"]["created"]) / FINISHED_MAX,
        "keys by count": queues["mail"]["created"] / QUEUES["mail"]["key-count"],
        "keys by age": seconds / KEY_SECONDS,
        "logs": cut_logs,
        "dead tasks": seconds / DEAD_SECONDS,
        "history": archived_bytes / ARCHIVE_BYTES,
    }
