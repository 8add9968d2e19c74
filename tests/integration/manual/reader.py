"""Types a page of the manual as its reader would. CONTRIBUTING.md says how to write the blocks of a page.

`pytest -s` shows each command with its output. BATON_PATIENCE sets the seconds for which a command may take or be repeated.
"""
import re
import shlex
import time

from tests.harness.paths import ROOT
from tests.integration.manual.blocks import Block, agrees, blocks_in
from tests.integration.manual.machines import PATIENCE, Machines

# A reader would repeat these until they show what the page shows.
ONLY_LOOKS = re.compile(r"(?!.*(xargs|\| baton ))"
                        r"(baton (\w+ (ls|show|status|explain|history|logs|result|payload|reasons|groups|can-stop|read|get)"
                        r"|check|status|whoami)\b"
                        r"|(journalctl|cat|psql) |curl(?!.* (-d|--data\S*|--json|-X) ))", re.S)
# Commands say this on a slow machine. It is no part of their result.
STILL_TRYING = re.compile(r"^.*still trying.*\n", re.M)
# This loop exists to outlast refusals, and ends only with a try that succeeds.
WAITS_TO_STOP = re.compile(r"until baton \w+ can-stop [^;]*; do sleep 1; done\n")
# One interpreter runs all `pycon` blocks of a page. It reads each from a pipe, and writes the differences to another.
PYTHON_SESSION = """
import doctest
names = {"__name__": "__main__"}
while True:
    test = doctest.DocTestParser().get_doctest(open("/tmp/python.in").read().replace("…", "..."), names, "the block", None, 0)
    with open("/tmp/python.out", "w") as out:
        doctest.DocTestRunner(optionflags=doctest.ELLIPSIS | doctest.NORMALIZE_WHITESPACE).run(test, out=out.write, clear_globs=False)
    names = test.globs
"""
# What docs/guides/production.md does on each host.
SET_UP_HOST = """mkdir -p /etc/baton && cp -r /tmp/baton/certs/$HOSTNAME/* /etc/baton && chown -R baton: /etc/baton &&
sed -i '/^data =/d' /etc/baton/*.toml &&
printf '%s\\n' 'CENTER_FLAGS="--config /etc/baton/center.toml"' 'MANAGER_FLAGS="--config /etc/baton/manager.toml"' > /etc/default/baton"""


class Reader:
    """with Reader("docs/guides/retries.md") as reader: fails at its end if a block of the page was not run."""

    def __init__(self, page: str) -> None:
        self.page = page
        self.blocks = blocks_in((ROOT / page).read_text())
        self.untyped = set(self.blocks)
        self.machines = Machines()

    def __enter__(self) -> "Reader":
        return self

    def __exit__(self, error: object, *_: object) -> None:
        self.machines.close(failed=bool(error))
        assert error or not self.untyped, f"{self.page}: nothing has run the blocks at lines {sorted(b.line for b in self.untyped)}"

    def start_over(self) -> None:
        """Replaces the machines with empty ones, for another situation of the same page."""
        self.machines.close()
        self.machines = Machines()

    def run(self, command: str, on: str = "workstation") -> str:
        """Runs a command of the test's own, which must succeed. A unit's pid is in /run/UNIT.pid of its host."""
        return self.machines.run(command, on)

    def wait_until(self, command: str, on: str = "workstation") -> None:
        self.run(f"until {command}; do sleep 0.1; done", on)

    def start_cluster(self, size: int = 3) -> None:
        """Starts the cluster of the production guide, whose certificates are in `certs` at the workstation."""
        hosts = [f"h{number}" for number in range(1, size + 1)]
        self.run(f"baton cert init --center {','.join(hosts)} --manager {','.join(hosts)} --out certs")
        for host in hosts:
            self.run(f"{SET_UP_HOST} && systemctl start baton-center baton-manager@m{host[1:]}", host)
        self.run(f"export BATON_MANAGER={','.join(f'{host}:7101' for host in hosts)} BATON_TLS_DIR=$PWD/certs/admin")
        for kind, state in (("center", "up"), ("shard", "ok")):
            self.wait_until(f"[ $(baton {kind} ls -o jsonl | jq -r .state | grep -cx {state}) = {size} ]")

    def section(self, heading: str) -> list[Block]:
        found = [block for block in self.blocks if heading in block.headings]
        assert found, f"{self.page} has no block below the heading {heading!r}"
        return found

    def follow(self, *headings: str) -> str:
        """Types these sections with their subsections, or else all blocks that are left. Returns the output."""
        blocks = [block for heading in headings for block in self.section(heading)]
        return "".join(map(self.type, blocks or [block for block in self.blocks if block in self.untyped]))

    def leave_to(self, script: str, heading: str, blocks: int) -> None:
        """Another script of tests/integration reads this section from the page, and runs that many blocks of it."""
        assert self.page.removeprefix("docs/") in (ROOT / "tests/integration" / script).read_text(), f"{script} does not read the page"
        assert len(self.section(heading)) == blocks, f"check that {script} runs every block below {heading!r}"
        self.untyped -= set(self.section(heading))

    def type(self, block: Block) -> str:
        self.untyped.discard(block)
        if file := block.file():
            return self.run(f"printf '%s\\n' {shlex.quote(block.text)} {'>>' if file['continued'] else '>'} {file['name']}")
        if block.language == "pycon":
            return self._type_python(block)
        assert block.language in ("sh", "console"), f"{self.page}:{block.line}: a block of code begins with the name of its file"
        return "".join(self._type_command(block, host, *step) for host in block.hosts() for step in block.commands())

    def _type_python(self, block: Block) -> str:
        self.run(f"[ -p /tmp/python.in ] || (mkfifo /tmp/python.in /tmp/python.out; python3 -c {shlex.quote(PYTHON_SESSION)} & )")
        differences = self.run(f"printf %s {shlex.quote(block.text)} > /tmp/python.in; cat /tmp/python.out")
        assert not differences, f"{self.page}:{block.line}: {differences}"
        return ""

    def _type_command(self, block: Block, host: str, command: str, shown: str) -> str:
        must_fail = bool(re.search(r"^error:|^Job for ", shown, re.M))
        deadline = time.monotonic() + PATIENCE
        print(f"{host}$ {command}", end="", flush=True)
        while True:
            code, printed = self.machines.attempt(command, host)
            if not STILL_TRYING.search(shown):
                printed = STILL_TRYING.sub("", printed)
            if WAITS_TO_STOP.fullmatch(command):
                printed = re.sub(r"(?m)^error: conflict: .*\n", "", printed)
            if bool(code) == must_fail and (agrees(shown, printed) if shown.strip() else not re.search("^error: ", printed, re.M)):
                print(printed, end="", flush=True)
                return printed
            assert ONLY_LOOKS.match(command) and time.monotonic() < deadline, (
                f"{self.page}:{block.line}: on {host}: {command}exits with {code}, and prints:\n{printed}The page shows:\n{shown}")
            time.sleep(0.2)
