"""A demonstration in a temporary folder, on free ports, with short tasks."""
import os
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
DEMO = ROOT / "scripts/demo.sh"


def demo(*arguments: object, code: int = 0) -> str:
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
    with tempfile.TemporaryDirectory(prefix="baton demo ") as folder:
        os.environ.update(BATON_DEMO_DIR=folder, BATON_DEMO_PORT="0", BATON_DEMO_SECONDS=str(seconds), no_proxy="*")
        try:
            yield Path(folder)
        except BaseException:
            for log in sorted(Path(folder).glob("*/*.log")):
                print(f"---- {log.name}\n{log.read_text()[-2000:]}")
            raise
        finally:
            demo("stop")
