"""A demonstration in a temporary folder, on free ports, with short tasks."""
import os
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from unittest import mock

from scripts.lib.demo_cluster import PROCESSES, Demo
from tests.harness.paths import ROOT
from tests.harness.waiting import await_condition
from tests.harness.watched import check_log

DEMO = ROOT / "scripts/demo.sh"
ALL = len(PROCESSES)
_running: set[tuple[str, int]] = set()  # at the last look


def ended_since_last_look() -> list[str]:
    cluster, before = Demo(), set(_running)
    _running.clear()
    _running.update((name, pid) for name in PROCESSES if (pid := cluster.pid(name)))
    return sorted(name for name, _ in before - _running)


@contextmanager
def step(ends: int = 0) -> Iterator[None]:
    """What happens inside ends `ends` processes of the demonstration. No other has ended, and none has logged a report."""
    with ExitStack() as stack:
        logs = [stack.enter_context(open(log, errors="replace")) for log in Demo().folder.glob("*.log")]  # stop deletes them
        unasked = ended_since_last_look()
        try:
            yield
        finally:
            for log in logs:
                check_log(log.name, log.read())
    assert not unasked, f"{unasked} ended unasked"
    ended: list[str] = []
    await_condition(lambda: ended.extend(ended_since_last_look()) or len(ended) >= ends, 20, f"{ends} processes end")
    assert len(ended) == ends, f"{ended} ended instead of {ends} processes"


def demo(*arguments: object, code: int = 0, ends: int = 0) -> str:
    with step(ends):
        done = subprocess.run([DEMO, *map(str, arguments)], capture_output=True, text=True, timeout=120)
    assert done.returncode == code and "Traceback" not in done.stderr, (arguments, done)
    return done.stdout + done.stderr


def processes_in(folder: Path) -> list[str]:
    found = []
    for link in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):
            if os.readlink(link / "cwd").startswith(str(folder)):
                found.append(link.name)
    return found


@contextmanager
def own_demo(seconds: int) -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="baton demo ") as folder, mock.patch.dict(os.environ):
        os.environ.update(BATON_DEMO_DIR=folder, BATON_DEMO_PORT="0", BATON_DEMO_SECONDS=str(seconds), no_proxy="*")
        _running.clear()
        try:
            yield Path(folder)
        except BaseException:
            for log in sorted(Path(folder).glob("*/*.log")):
                print(f"---- {log.name}\n{log.read_text()[-2000:]}")
            raise
        finally:
            demo("stop", ends=len(Demo().running()))
