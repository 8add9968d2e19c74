"""The environment of a daemon that seems to run on a machine of its own (machine.c)."""
import subprocess
import uuid
from pathlib import Path
from unittest import SkipTest

from tests.rig.faults import COMPILER, Clock


def own_machine(folder: Path, name: str, clock_off_seconds: int = 0) -> dict[str, str]:
    """The name center.test resolves once the folder has a file `names`."""
    if not COMPILER:
        raise SkipTest("no C compiler")  # pytest understands this, and a benchmark need not import pytest.
    library, boot_id, clock = folder / "machine.so", folder / f"{name}.boot", Clock(folder, name)
    if not library.exists():
        subprocess.run([COMPILER, "-shared", "-fPIC", "-o", library, Path(__file__).with_name("machine.c")], check=True)
    boot_id.write_text(f"{uuid.uuid4()}\n")
    clock.jump(clock_off_seconds)
    return {**clock.variables, "LD_PRELOAD": f"{clock.variables['LD_PRELOAD']}:{library}", "MACHINE_BOOT_ID": str(boot_id),
            "MACHINE_NAMES": str(folder / "names"), "MACHINE_FREE": str(folder / f"{name}.free"),
            "MACHINE_SYNC": str(folder / f"{name}.sync")}
