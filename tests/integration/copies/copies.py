"""Steps that several tests of the copies share."""
import json
from pathlib import Path

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.rest import ask, submit
from tests.harness.waiting import PATIENCE, await_condition

RECYCLED_AT = 9  # in the header of a segment
NO_ROOM = "1000000GiB"


def files_with(manager: Daemon, text: str, folder: str = "segments") -> list[Path]:
    def has(path: Path) -> bool:
        try:
            return text.encode() in path.read_bytes()
        except FileNotFoundError:
            return False
    return list(filter(has, (manager.data / folder).glob("*")))


def await_stored(text: str, *managers: Daemon, folder: str = "segments") -> None:
    """Survivors are in the folder `store`."""
    await_condition(lambda: all(files_with(manager, text, folder) for manager in managers), PATIENCE, f"all have {text!r} in {folder}")


def open_stretch(cluster: Cluster) -> str:
    """Returns the text of a segment that can be torn at every manager: it is open, and not recycled."""
    for turn in range(20):
        text = f"opens stretch {turn}."
        submit(cluster.managers[2], "backlog", text)
        await_stored(text, *cluster.managers)
        if not any(path.read_bytes()[RECYCLED_AT] for manager in cluster.managers for path in files_with(manager, text)):
            return text
        cluster.shards.fill(cluster.managers[2], "backlog", 5)
    raise AssertionError("every segment was recycled")


def check_refuses(manager: Daemon) -> None:
    status, text = ask(manager.http, "/api/v1/tasks", {"queue": "refused"})
    assert (status, json.loads(text).get("code")) in ((503, "unavailable"), (429, "retry_later")), (status, text)
