"""Judges a run of exactly_once.py. judgement_test.py tests this with planted mistakes.

baton_judge checks the history, and this module adds results and counts. The ledger's state does not
prove that a task was done: most finished tasks have no row, so a lost task would also appear done.
A completion that no consumer reported therefore needs the task's result, which only a consumer's
command can have made. (A run must stay within result retention: 24 h and 100,000 per queue.) The
ledger's total of completions must also equal the number of distinct completed tasks."""
import random
from collections import Counter
from dataclasses import dataclass, field

from tests.harness.baton_judge import run_baton_judge

SAMPLE = 25


def answer(payload, token):
    """Returns the output of the consumers' command, which is the task's result."""
    return f"done {payload} {token}\n"


@dataclass
class Verdict:
    broken: list = field(default_factory=list)  # "C1 ...": what the checkers found; "R ...": results; "N ...": counts
    report: str = ""  # what baton_judge printed
    completed: int = 0

    def good(self):
        return not self.broken

    def count(self, *kinds):
        return sum(text.split()[0] in kinds for text in self.broken)


def judge(history, show, counts):
    """Closes and judges the history. show(task) returns the row of `task show` or None. `counts` maps each source to its
    total of completions."""
    verdict = Verdict()
    proven = _look_at_tasks(history, show, verdict)
    _judge_results(history, verdict)
    verdict.completed = len(set(history.accepted) | proven)
    _judge_counts(history, proven, counts, verdict)
    history.close()
    judged = run_baton_judge(history.path, "--healed", "--max-attempts", "0")
    verdict.broken += judged.found
    verdict.report = judged.report
    return verdict


def _look_at_tasks(history, show, verdict):
    """Queries all unreported tasks and some others. Returns those whose result proves
    completion."""
    proven = set()
    for task, payload in history.confirmed.items():
        if task in history.accepted:
            continue
        shown = history.look(task, show)
        if shown and shown["state"] == "done":
            if shown.get("result") == answer(payload, shown.get("token")):
                proven.add(task)
            else:
                verdict.broken.append(f"R {task} {payload} is done without the result of its command: {shown}")
    # The ledger keeps the one completion that counted: C5 compares its token with the one that a consumer was told.
    for task in random.Random(1).sample(sorted(history.accepted), min(SAMPLE, len(history.accepted))):
        shown = history.look(task, show)
        told = history.accepted[task][0][2]
        if shown and shown.get("result") != told:
            verdict.broken.append(f"R {task} was answered {told!r}, but the ledger has {shown}")
    return proven


def _judge_results(history, verdict):
    for task, completions in history.accepted.items():
        for token, payload, result in completions:
            if result != answer(payload, token):
                verdict.broken.append(f"R {task} {payload} with token {token} got the result {result!r}")


def _judge_counts(history, proven, counts, verdict):
    """A task that was completed a second time after its first consumer was killed shows only here."""
    told = Counter(payload for completions in history.accepted.values() for _, payload, _ in completions)
    # If both its producer and its consumer died before reporting, a task may or may not be
    # complete.
    silent = len(history.unknown - set(told) - set(history.confirmed.values()))
    known = len(set(history.accepted) | proven)
    for who, count in counts.items():
        if not known <= count <= known + silent:
            verdict.broken.append(f"N {count} completions by {who}, of {known} tasks (and at most {silent} unheard of)")
