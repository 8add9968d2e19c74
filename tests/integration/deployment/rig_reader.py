"""Types pages of the manual in the rig, where the containers of engine.py can be reached."""
import contextlib
import shutil
from collections.abc import Callable

from tests.harness.paths import BIN, ROOT
from tests.harness.terminal import PROMPT, Terminal
from tests.harness.watched import check_log
from tests.integration.deployment.engine import folder
from tests.integration.manual.blocks import blocks_in
from tests.integration.manual.builds import leave_builds
from tests.integration.manual.machines import PATIENCE
from tests.integration.manual.reader import Reader
from tests.integration.operations.operator_tools import program, running

ALL_SHARDS_OK = "baton shard ls -o jsonl | jq -se 'length >= 3 and all(.state == \"ok\")'"


class Workstation(Terminal):
    """A shell beside a copy of `deploy`. `stand_in` sees each command first, and returns its output, or None to let the shell run it."""

    def __init__(self, stand_in: Callable[[str], str | None]) -> None:
        self.home, self._stand_in = folder("home"), stand_in
        shutil.copytree(ROOT / "deploy", self.home / "deploy")
        (folder("home/build/release") / "bin").symlink_to(BIN.resolve())
        super().__init__(["env", "-C", self.home, f"HOME={self.home}", f"PS1=exit $? {PROMPT}", "bash", "--norc", "--noediting", "-i"])
        self.await_text(PROMPT)

    def attempt(self, command: str, _host: str = "") -> tuple[int, str]:
        if (printed := self._stand_in(command)) is not None:
            return 0, printed
        (self.home / "typed").write_text(command)
        self.type(". ~/typed < /dev/null &> ~/printed")
        code = self.await_text(PROMPT, 2 * PATIENCE).rpartition("exit ")[2]
        check_log(command, printed := (self.home / "printed").read_text())
        return int(code), printed


class RigReader(Reader):
    """Several of them can share a workstation."""

    def __init__(self, page: str, workstation: Workstation) -> None:
        self.page, self.machines = page, workstation
        self.blocks = blocks_in((ROOT / page).read_text())
        self.untyped = set(self.blocks)
        leave_builds(self)

    def __exit__(self, error: object, *_: object) -> None:
        assert error or not self.untyped, f"{self.page}: nothing has run the blocks at lines {sorted(b.line for b in self.untyped)}"


def forwarded(ports: dict[int, tuple[str, int]]) -> contextlib.AbstractContextManager:
    """Forwards these ports of the rig's loopback address."""
    (config := folder("etc") / "forward.cfg").write_text("global\nmaxconn 100\n" + "".join(
        f"listen {port}\nbind 127.0.0.1:{port}\nserver target {host}:{inner}\n" for port, (host, inner) in ports.items()))
    return running([program("haproxy"), "-db", "-f", config], folder("logs") / "forward.log")
