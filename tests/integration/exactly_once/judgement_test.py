"""The judge of exactly_once.py finds every mistake that is planted in a good history. Needs baton_judge in BATON_BIN."""
import subprocess
import tempfile
from pathlib import Path

import pytest

from tests.harness.paths import BIN
from tests.integration.exactly_once.history import History
from tests.integration.exactly_once.judgement import answer, judge


class Run:
    """A run of three tasks. Two completions were reported; the third task's consumer was killed before reporting."""

    def __init__(self, folder):
        self.history = History(Path(folder) / "history.jsonl")
        self.rows = {}
        for number in (1, 2, 3):
            task, token, payload = str(number), str(100 + number), f"p0-{number}"
            self.confirm(task, payload)
            self.rows[task] = {"state": "done", "token": token, "result": answer(payload, token)}
            self.history.deliver(50 + number, task, token, 1, payload)
            if number < 3:
                self.accept(task, token, payload, process=50 + number)
        self.counts = {"center status": 3, "queue ls": 3}

    def confirm(self, task, payload):
        self.history.confirm(self.history.produce([payload])[0], task, payload)

    def accept(self, task, token, payload, result=None, process=60, outcome="done"):
        self.history.outcome(process, {"id": task, "token": token, "attempt": 1, "payload": payload, "outcome": outcome,
                                       "result": answer(payload, token) if result is None else result})

    def verdict(self):
        return judge(self.history, self.rows.get, self.counts)


@pytest.fixture
def run(tmp_path):
    run = Run(tmp_path)
    yield run
    run.history.close()


def assert_found(run, *kinds):
    verdict = run.verdict()
    for kind in kinds:
        assert verdict.count(kind), f"no {kind}: {verdict}\n{verdict.report}"
    assert not verdict.good()


def test_a_good_history_passes(run):
    verdict = run.verdict()
    assert verdict.good(), verdict
    assert verdict.completed == 3
    assert "every promise was kept" in verdict.report


def test_a_task_that_the_ledger_does_not_know(run):
    del run.rows["3"]
    assert_found(run, "C1", "C8")


def test_a_task_that_still_waits(run):
    run.rows["3"] = {"state": "ready"}
    assert_found(run, "C8")


def test_a_lost_task_that_is_shown_as_done(run):
    run.rows["3"] = {"state": "done", "token": "0"}
    assert_found(run, "R")


def test_a_task_that_is_done_though_nobody_ever_had_it(run):
    run.confirm("4", "p0-4")
    run.rows["4"] = {"state": "done", "token": "104", "result": answer("p0-4", "104")}
    run.counts = {"center status": 4, "queue ls": 4}
    assert_found(run, "C1", "C5")


def test_a_result_that_belongs_to_another_task(run):
    run.rows["3"]["result"] = answer("p0-2", "103")
    assert_found(run, "R")


def test_a_task_completed_twice(run):
    run.accept("1", "200", "p0-1")
    assert_found(run, "C3", "C5")


def test_a_task_completed_again_after_its_first_consumer_was_killed(run):
    run.counts = {"center status": 4, "queue ls": 4}
    assert_found(run, "N")


def test_only_one_of_the_counts_is_too_high(run):
    run.counts["queue ls"] = 4
    assert_found(run, "N")


def test_a_completion_that_the_ledger_did_not_count(run):
    run.counts["center status"] = 2
    assert_found(run, "N")


def test_one_payload_completed_under_two_ids(run):
    run.accept("9", "109", "p0-1")
    run.rows["9"] = {"state": "done", "token": "109", "result": answer("p0-1", "109")}
    run.counts = {"center status": 4, "queue ls": 4}
    assert_found(run, "C6")


def test_one_payload_confirmed_under_two_ids(run):
    run.confirm("9", "p0-3")
    run.history.deliver(70, "9", "109", 1, "p0-3")
    run.rows["9"] = {"state": "done", "token": "109", "result": answer("p0-3", "109")}
    run.counts = {"center status": 4, "queue ls": 4}
    assert_found(run, "C6")


def test_another_completion_than_the_one_that_was_told(run):
    run.rows["1"]["token"] = "300"
    assert_found(run, "C5")


def test_a_payload_of_another_task(run):
    run.confirm("4", "p0-4")
    run.accept("4", "104", "p0-1")
    run.rows["4"] = {"state": "done", "token": "104", "result": answer("p0-1", "104")}
    run.counts = {"center status": 4, "queue ls": 4}
    assert_found(run, "C6")


def test_a_payload_that_nobody_produced(run):
    run.history.deliver(70, "9", "109", 1, "p0-77")
    assert_found(run, "C1", "C7")


def test_a_wrong_result(run):
    run.confirm("4", "p0-4")
    run.accept("4", "104", "p0-4", result="done p0-4 99\n")
    run.rows["4"] = {"state": "done", "token": "104", "result": "done p0-4 99\n"}
    run.counts = {"center status": 4, "queue ls": 4}
    assert_found(run, "R")


def test_a_completion_past_the_fence(run):
    run.history.deliver(71, "4", "104", 1, "p0-4")
    run.history.deliver(72, "4", "105", 2, "p0-4")
    run.accept("4", "105", "p0-4", process=72)
    run.accept("4", "104", "p0-4", process=71)
    assert_found(run, "C3", "C5")


def test_a_task_that_nobody_lived_to_tell_of_is_no_duplicate(run):
    unknown(run, "p0-8")
    run.counts = {"center status": 4, "queue ls": 4}
    assert run.verdict().good()


def test_but_only_one_for_each(run):
    unknown(run, "p0-8")
    run.counts = {"center status": 5, "queue ls": 5}
    assert_found(run, "N")


def test_an_unknown_produce_whose_completion_was_told_excuses_nothing(run):
    unknown(run, "p0-8")
    run.accept("8", "108", "p0-8")
    run.rows["8"] = {"state": "done", "token": "108", "result": answer("p0-8", "108")}
    run.counts = {"center status": 5, "queue ls": 5}
    assert_found(run, "N")


def test_an_id_given_twice(run):
    run.confirm("1", "p0-9")
    assert_found(run, "C6")


def test_a_refused_task_that_comes_all_the_same(run):
    run.history.produce_failed(run.history.produce(["p0-9"])[0])
    run.history.deliver(70, "9", "109", 1, "p0-9")
    assert_found(run, "C1")


def test_a_daemon_that_uses_too_much(run):
    run.history.sample(1, "open_files", 513, 512)
    assert_found(run, "C9")


def unknown(run, payload):
    run.history.produce_unknown(run.history.produce([payload])[0], payload)


def judge_files(*texts):
    with tempfile.TemporaryDirectory() as folder:
        files = [Path(folder) / f"{number}.jsonl" for number in range(len(texts))]
        for file, text in zip(files, texts):
            file.write_text(text)
        return subprocess.run([BIN / "baton_judge", *files], capture_output=True, text=True, check=False)


def test_what_is_no_history_ends_with_2():
    done = judge_files('{"baton_history":1}\n', '{"baton_history":1}\nhello\n')
    assert done.returncode == 2
    assert "1.jsonl:2: not a JSON object" in done.stderr


def test_no_file_ends_with_2():
    assert judge_files().returncode == 2


def test_files_of_several_processes_are_one_history():
    producer = ('{"baton_history":1}\n'
                '{"at":1,"action":"produce","outcome":"invoke","operation":1,"producer":1,"number":1}\n'
                '{"at":4,"action":"produce","outcome":"ok","operation":1,"task":17}\n')
    consumer = ('{"baton_history":1}\n'
                '{"at":2,"action":"delivery","process":2,"task":17,"token":3,"producer":1,"number":1}\n'
                '{"at":3,"action":"ack","outcome":"invoke","operation":1,"process":2,"task":17,"token":3}\n'
                '{"at":5,"action":"ack","outcome":"ok","operation":1}\n')
    whole, half = judge_files(producer, consumer), judge_files(consumer)
    assert (whole.returncode, whole.stdout.splitlines()[-1]) == (0, "every promise was kept")
    assert (half.returncode, half.stdout.splitlines()[-1]) == (1, "a promise was broken")


def test_what_cannot_be_decided_is_no_broken_promise_and_no_success():
    lines = ['{"baton_history":1}']
    for number in range(2001):  # exceeds the search limit for one task
        lines += [f'{{"at":{number},"action":"state","outcome":"invoke","operation":{number + 1},"task":17}}',
                  f'{{"at":{number},"action":"state","outcome":"ok","operation":{number + 1},"task":17,"state":"waiting"}}']
    done = judge_files("\n".join(lines) + "\n")
    assert done.returncode == 1
    assert "C5 undecided for 1 tasks of 1" in done.stdout
    assert done.stdout.splitlines()[-1] == "no broken promise was found, but not everything could be decided"
