"""A real cluster with the verbs of `baton topic`, on the harness of the copies."""
import contextlib
import functools
import json
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any, NoReturn

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / folder) for folder in ("copies", "http")]
from copies import Copies
from cases import skip
from centers import INTEGRATION, Row, run
from operator_tools import PATIENCE, expect
from trio import Daemon, await_condition
from watched import Watched, check_log

Case = Callable[[], None]


class Topics(Copies):
    """with Topics() as cluster: as Copies. `words` is a command line without `baton topic`, split at spaces."""

    def run(self, quick: Sequence[Case], slow: Sequence[Case]) -> NoReturn:
        """Runs a script's cases on this cluster. A daemon that crashes in one is back for the next."""
        def on_whole_cluster(case: Case) -> Case:
            return functools.wraps(case)(lambda: (self.start(), case()))
        run(list(map(on_whole_cluster, quick)), list(map(on_whole_cluster, slow)))

    def topic(self, words: str, *more: object, **options: Any) -> str:
        return self.baton("topic", *words.split(), *more, **options)

    def outputs(self, words: str, *more: object, code: int = 0, stdin: bytes = b"", managers: str | None = None) -> tuple[bytes, str]:
        """Returns stdout and stderr."""
        done = subprocess.run(self.command("topic", *words.split(), *more, managers=managers), input=stdin, capture_output=True,
                              timeout=2 * PATIENCE, check=False)
        check_log("baton", said := done.stderr.decode())
        assert done.returncode == code, f"{words}: exit {done.returncode} instead of {code}: {done.stdout[-500:]!r} {said}"
        return done.stdout, said

    def check_refused(self, words: str, code: int, reason: str, stdin: bytes = b"x", **options: Any) -> None:
        printed, said = self.outputs(words, code=code, stdin=stdin, **options)
        assert not printed and reason in said, f"{words}: {printed!r} {said}"

    def publish(self, words: str, events: Iterable[object], **options: Any) -> list[int]:
        """An event is a payload, or a dict as for --json-lines. Returns the offsets."""
        lines = "".join(json.dumps(event if isinstance(event, dict) else {"payload": str(event)}) + "\n" for event in events)
        return [int(line) for line in self.topic(f"publish {words} --json-lines", stdin=lines, **options).split()]

    def read(self, words: str, **options: Any) -> list[Row]:
        return self.rows("topic", "read", *words.split(), **options)

    def show(self, topic: str) -> Row:
        return json.loads(self.topic(f"show {topic} -o json", managers=self.door().address))

    def await_topic(self, topic: str, **wanted: object) -> Row:
        return await_fields(lambda: self.show(topic), wanted)

    def await_subscription(self, topic: str, queue: str, **wanted: object) -> Row:
        return await_fields(lambda: {row["queue"]: row for row in self.show(topic)["subscriptions"]}[queue], wanted)

    def leader_of(self, topic: str) -> Daemon:
        return self.named(await_condition(lambda: (row := self.show(topic))["state"] in ("ok", "degraded") and row["leader"],
                                          PATIENCE, f"{topic} has a leader"))

    def others(self, manager: Daemon) -> list[Daemon]:
        return [other for other in self.managers if other is not manager]

    def in_background(self, name: str, words: str, **options: Any) -> "Background":
        return Background(self.folder, name, self.command("topic", *words.split(), **options))

    @contextlib.contextmanager
    def without(self, *daemons: Daemon) -> Iterator[None]:
        """Kills them, and makes the cluster whole after the block."""
        for daemon in daemons:
            daemon.kill()
        try:
            yield
        finally:
            self.start()


class Background(Watched):
    """A command that reads a pipe. The cluster ends it."""

    def __init__(self, folder: Path, name: str, command: list[str]) -> None:
        super().__init__(name, folder / f"{name}.log")
        with open(self.log.with_suffix(".out"), "wb") as out:
            self.spawn(command, stdin=subprocess.PIPE, stdout=out)

    def send(self, lines: Iterable[object]) -> None:
        self.process.stdin.write("".join(f"{line}\n" for line in lines).encode())
        self.process.stdin.flush()

    def lines(self) -> list[str]:
        return self.log.with_suffix(".out").read_text().split("\n")[:-1]

    def await_lines(self, count: int) -> list[str]:
        await_condition(lambda: len(self.lines()) >= count or not self.alive(), PATIENCE, f"{self.name} prints {count} lines")
        assert len(lines := self.lines()) >= count, f"{self.name} has ended after {len(lines)} lines: {self.said()}"
        return lines

    def await_said(self, words: str) -> None:
        await_condition(lambda: words in self.said(), PATIENCE, f"{self.name} says {words!r}")

    def finish(self) -> list[str]:
        self.process.stdin.close()
        self.await_exit(0)
        return self.lines()


def await_fields(look: Callable[[], Row], wanted: Row) -> Row:
    seen: Row = {}
    await_condition(lambda: seen.update(look()) or all(seen[name] == wanted[name] for name in wanted), PATIENCE, (wanted, "but", seen))
    return seen


def programs_of(release: str) -> Path:
    """The folder of that release's real programs. Skips the case if they are not built."""
    programs = Path(subprocess.check_output(["bash", "-c", f"source scripts/lib/old_programs.sh; programs_of {release}"], text=True,
                                            cwd=INTEGRATION.parents[1]).strip())
    if not programs.exists():
        skip(f"needs the programs that `scripts/go_back.sh --build-only {release}` builds")
    return programs


def column(rows: Iterable[Row], *names: str) -> list[Any]:
    """The values of one field, or tuples of several."""
    return [row.get(names[0]) if len(names) == 1 else tuple(map(row.get, names)) for row in rows]


def span(first: int, last: int) -> list[int]:
    return list(range(first, last + 1))


def check_numbers(rows: list[Row], first: int, last: int) -> None:
    """For a topic in which each event's payload is its offset."""
    expect(column(rows, "offset", "payload"), [(number, str(number)) for number in span(first, last)])
