"""Remembers between campaigns what has become of each part's required jobs.

A round lasts until every required job has run once, which may take several campaigns."""
import enum
import json
import sys
from pathlib import Path

BUILD = "build"  # Stands among a part's jobs while its build fails.


class State(enum.StrEnum):
    """A part starts its jobs in this order. A job that keeps failing comes late, so that it cannot use up every campaign."""
    FAILED = "failed"
    CUT_OFF = "cut off"
    NOT_RUN = "not run"
    FAILED_AGAIN = "failed again"
    SKIPPED = "skipped"
    PASSED = "passed"


URGENT = (State.FAILED, State.CUT_OFF)  # Such a job starts first, and may run past the end of the campaign.
FAILING = (State.FAILED, State.FAILED_AGAIN)
DONE = (State.SKIPPED, State.PASSED)
States = dict[str, State]  # by the name of the job


def has_had_its_turn(states: States) -> bool:
    """Failures count as a turn. Otherwise one broken test would keep all the others from running again."""
    return BUILD in states or (bool(states) and all(state in FAILING + DONE for state in states.values()))


class Progress:
    """Without a file it starts empty and keeps nothing."""

    def __init__(self, file: Path | None) -> None:
        self.file = file
        self.parts: dict[str, States] = {}
        if file and file.exists():
            try:
                self.parts = {part: {job: State(state) for job, state in states.items()}
                              for part, states in json.loads(file.read_text()).items()}
            except (ValueError, AttributeError) as error:
                print(f"warning: {file} is damaged ({error}), so all jobs are owed again", file=sys.stderr)

    def resume(self, names: list[str]) -> list[States]:
        """Returns the states of these parts, for the caller to update. Begins a new round if all of them have had their turn."""
        if all(has_had_its_turn(self.parts.get(name, {})) for name in names):
            for name in names:
                self.parts[name] = {job: State.FAILED if state in FAILING else State.NOT_RUN for job, state in self.parts[name].items()}
        return [self.parts.setdefault(name, {}) for name in names]

    def save(self) -> None:
        if self.file:
            new = self.file.with_suffix(".new")
            new.write_text(json.dumps(self.parts, indent=1) + "\n")
            new.replace(self.file)
