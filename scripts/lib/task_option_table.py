"""Reads the table of task options, for the reference and for the test of the packages."""
import re
from pathlib import Path
from typing import NamedTuple

TABLE = Path(__file__).resolve().parents[2] / "common/base/options/task_option_table.h"


class TaskOption(NamedTuple):
    """The columns are those of common/base/options/task_option.h."""
    name: str
    key: str
    rest: str
    type: str  # as it is written in C++
    help: str
    level: int

    @property
    def flag(self) -> str:
        return "--" + self.key.replace("_", "-")


def task_options() -> list[TaskOption]:
    source = TABLE.read_text()
    named_levels = dict(re.findall(r"constexpr Since (\w+)\{(\d+)", source))
    options = []
    for row in source.split("{.member = ")[1:]:
        texts = dict(re.findall(r'\.(name|key|rest|help) = "([^"]*)"', row))
        value_type, = re.findall(r"\.type = (.*), \.help", row)
        since = "".join(re.findall(r"\.since = \{?(\w+)", row)) or "1"
        options.append(TaskOption(**texts, type=value_type, level=int(named_levels.get(since, since))))
    return options
