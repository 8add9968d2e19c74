"""The soak fails when it should: for a task that is lost, and for a leak."""
import re
import subprocess

import pytest

from tests.harness.paths import ROOT
from tests.integration.soak.accounts import CHUNK_BYTES, Accounts


def test_a_confirmed_task_is_lost_unless_it_has_ended_used_up_its_attempts_or_was_replaced(tmp_path):
    sender, worker = Accounts.create(tmp_path / "accounts", CHUNK_BYTES), Accounts(tmp_path / "accounts")
    done, dead, replaced, early, never_run, never_retried = 0, 1, 2, 3, CHUNK_BYTES // 2, CHUNK_BYTES + 5
    worker.end(early)  # A worker can be faster than the confirmation.
    for number in (done, dead, replaced, early, never_run, never_retried):
        sender.confirm(number, attempts=3)
    worker.end(done)
    worker.fail(done, 1)
    worker.fail(dead, 3)
    sender.excuse(replaced)
    worker.fail(never_retried, 2)

    assert list(sender.lost()) == [never_run, never_retried]
    assert sender.count_confirmed() == 5


@pytest.mark.slow
@pytest.mark.timeout(1200)
def test_the_soak_finds_results_without_a_limit_and_tasks_that_never_ran(tmp_path):
    command = [ROOT / "scripts/dev", "soak", "--leak", "--lose", "--tasks", "80000", "--rate", "400", "--samples", tmp_path / "samples"]
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    print(done.stdout)
    problems = set(re.findall(r"^error: (.*)", done.stdout, re.M))
    assert done.returncode == 1 and {"leader ledger keeps growing", "c3 snapshot keeps growing"} <= problems
    other, = (problem for problem in problems if not re.search("keeps growing|too short|too few", problem))
    assert other.startswith("confirmed tasks have not run")
