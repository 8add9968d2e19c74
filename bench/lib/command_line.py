"""Types of flags, and the frame that turns errors and signals into an orderly end."""
import os
import resource
import signal
import sys
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from collections.abc import Callable, Iterable
from contextlib import suppress
from pathlib import Path

from bench.lib.server import BenchError
from tests.harness.processes import family_of


def count(text: str) -> int:
    with suppress(ValueError):
        if 1 <= int(text) <= 10**9:
            return int(text)
    raise ArgumentTypeError(f"must be a whole number from 1 to 1000000000, not {text!r}")


def seconds(text: str) -> float:
    with suppress(ValueError):
        if 0.01 <= float(text) <= 36000:
            return float(text)
    raise ArgumentTypeError(f"must be a number of seconds from 0.01 to 36000, not {text!r}")


def milliseconds(text: str) -> float:
    with suppress(ValueError):
        if 0 <= float(text) <= 50:
            return float(text)
    raise ArgumentTypeError(f"must be a number of milliseconds from 0 to 50, not {text!r}")


def program_folder(text: str) -> Path:
    folder = Path(text).expanduser().resolve()
    if not (folder / "baton-manager").is_file():
        raise ArgumentTypeError(f"there is no baton-manager in {text!r}")
    return folder


def chosen(what: str, text: str | None, names: Iterable[str]) -> list[str]:
    """The names in a list with commas, or all of them. `paced` stands for every `paced-…` unless it is a name itself."""
    names = list(names)
    found = set()
    for word in names if text is None else text.lower().replace(",", " ").split() or [""]:
        meant = [word] if word in names else [name for name in names if name.startswith(word + "-")]
        if not meant:
            raise ArgumentTypeError(f"there is no {what} {word!r}; choose from {', '.join(names)}")
        found.update(meant)
    return [name for name in names if name in found]


class Parser(ArgumentParser):
    """Parses the arguments after a benchmark's name. The help is that benchmark's docstring."""

    def __init__(self, name: str, arguments: list[str]) -> None:
        super().__init__(f"scripts/dev bench {name}", usage="%(prog)s --help", add_help=False)
        self.arguments = arguments

    def add_positional_counts(self, **defaults: int) -> None:
        for name, default in defaults.items():
            self.add_argument(name, type=count, nargs="?", default=default, metavar=name.upper())

    def flags(self, parts: Iterable[str] = (), **counts: int | None) -> Namespace:
        """Adds a flag for each of `counts` with that default, and parses. The result's `parts` are those that were named, or all."""
        for name, default in counts.items():
            self.add_argument("--" + name.replace("_", "-"), type=count, default=default)
        if parts:
            self.add_argument("parts", nargs="*")
        flags = self.parse_intermixed_args(self.arguments)
        if parts:
            flags.parts = chosen("part", ",".join(flags.parts) or None, parts)
        return flags


def allow_many_files() -> int:
    """Raises the limit of open files as far as possible, also for new processes, and returns it."""
    allowed = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (allowed, allowed))
    return allowed


def end_strays() -> None:
    """A signal that arrives inside Popen() leaves a process that nobody has a handle of."""
    for pid in family_of(os.getpid())[1:]:
        with suppress(OSError):
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)


def run(main: Callable[[], int | None]) -> None:
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    try:
        sys.exit(main())
    except (ArgumentTypeError, BenchError, OSError) as error:
        print(f"error: {error}", file=sys.stderr)
        sys.exit(2 if isinstance(error, ArgumentTypeError) else 1)
    except KeyboardInterrupt:
        end_strays()
        print("interrupted", file=sys.stderr)
        sys.exit(130)
