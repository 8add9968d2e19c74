"""Tests event recording, conversion to histories, and the comparison after a power cut."""
import json

import pytest

from tests.rig import histories
from tests.rig.record import Recorder, Tail, content
from tests.rig.told import Found, Told, taken_back

ALWAYS = 1 << 62


@pytest.fixture
def record(tmp_path):
    return Recorder(tmp_path / "a.jsonl", "a")


def produce(record, number, task=None):
    operation = record.invoke("produce", "p", producer="p", number=number, content=content(b"p-%d" % number))
    if task:
        record.end("produce", operation, "ok", task=task)


def ack(record, task, token, outcome="ok"):
    operation = record.invoke("ack", "c", task=task, token=token)
    if outcome:
        record.end("ack", operation, outcome)


def test_an_event_is_there_at_once_and_read_once(record, tmp_path):
    tail = Tail(tmp_path)
    record.note("delivery", "c", task=1)
    assert [event["task"] for event in tail.events()] == [1]
    assert tail.events() == []


def test_a_line_that_is_half_written_waits(tmp_path):
    tail = Tail(tmp_path)
    with open(tmp_path / "b.jsonl", "w", encoding="utf-8") as file:
        file.write('{"at": 1, "action"')
        file.flush()
        assert tail.events() == []
        file.write(': "ack"}\n')
    assert [event["action"] for event in tail.events()] == ["ack"]


def test_files_are_merged_by_time(record, tmp_path):
    other = Recorder(tmp_path / "b.jsonl", "b")
    for number, writer in enumerate([record, other, record, other]):
        writer.note("delivery", "c", task=number)
    assert [event["task"] for event in Tail(tmp_path).events()] == [0, 1, 2, 3]


def lines(tmp_path):
    return [json.loads(line) for line in histories.lines(Tail(tmp_path).events())]


def test_names_become_numbers_and_operations_end(record, tmp_path):
    produce(record, 1, task=17)
    head, invoke, end = lines(tmp_path)
    assert head == {"baton_history": 1}
    assert (invoke["operation"], invoke["producer"], invoke["number"]) == (1, 1, 1)
    assert (end["operation"], end["outcome"], end["task"]) == (1, "ok", 17)


def test_a_refusal_says_that_the_claim_is_over_only_with_the_right_code(record, tmp_path):
    for code in ("claim_superseded", "too_large"):
        operation = record.invoke("ack", "c", task=1, token=2)
        record.end("ack", operation, "fail", code=code)
    assert [line["outcome"] for line in lines(tmp_path)[1:]] == ["invoke", "fail", "invoke", "unknown"]


def test_a_delivery_without_its_payload_gets_the_one_that_came_with_the_outcome(record, tmp_path):
    produce(record, 1)
    record.note("delivery", "x", task=1, token=2, attempt=1, producer="p", number=1)
    operation = record.invoke("ack", "x", task=1, token=2)
    record.end("ack", operation, "ok", content=99)
    delivery = next(line for line in lines(tmp_path) if line.get("action") == "delivery")
    assert delivery["content"] == 99


def test_or_else_the_one_that_it_says_it_is(record, tmp_path):
    produce(record, 1)
    record.note("delivery", "x", task=1, token=2, attempt=1, producer="p", number=1)
    delivery = next(line for line in lines(tmp_path) if line.get("action") == "delivery")
    assert delivery["content"] == content(b"p-1")


@pytest.fixture
def told(record, tmp_path):
    """Tasks 1 to 3 are confirmed. Task 1 is completed, and task 2 has an unanswered ack."""
    for number in (1, 2, 3):
        produce(record, number, task=number)
    produce(record, 4)
    ack(record, 1, 101)
    ack(record, 2, 102, outcome=None)
    told = Told(tmp_path)
    told.read()
    told.advance(ALWAYS)
    return told


@pytest.fixture
def found():
    """What a good disk has after a cut."""
    return Found(handed_out={3: b"p-3"}, completions=2)


def test_a_good_disk_passes(told, found):
    assert taken_back(told, found) == []


def test_what_was_asked_for_need_not_have_happened(told):
    found = Found(handed_out={2: b"p-2", 3: b"p-3"}, completions=1)
    assert taken_back(told, found) == []


def test_a_confirmed_task_is_missing(told, found):
    found.handed_out = {}
    assert "task 3 was confirmed, and is lost" in taken_back(told, found)


def test_a_confirmed_task_is_damaged(told):
    found = Found(damaged={3}, completions=2)
    assert "task 3 was confirmed, and is quarantined" in taken_back(told, found)


def test_a_completed_task_is_handed_out_again(told, found):
    found.handed_out[1] = b"p-1"
    assert "task 1 was completed, and is handed out again" in taken_back(told, found)


def test_a_completed_task_is_claimed(told, found):
    found.listed[1] = "claimed"
    assert "task 1 was completed, and is claimed" in taken_back(told, found)


def test_a_payload_of_another_task(told, found):
    found.handed_out[3] = b"p-4"
    assert any("another payload" in line for line in taken_back(told, found))


def test_a_payload_that_nobody_produced(told, found):
    found.handed_out[9] = b"p-9"
    assert any("never produced" in line for line in taken_back(told, found))


def test_one_payload_twice(told, found):
    found.handed_out[9] = b"p-3"
    assert any("one payload is the tasks" in line for line in taken_back(told, found))


def test_a_completion_was_forgotten(told, found):
    found.completions = 0
    assert any("has counted 0" in line for line in taken_back(told, found))


def test_a_completion_that_nobody_asked_for(told, found):
    found.completions = 3
    assert any("only 2 were asked for" in line for line in taken_back(told, found))


@pytest.mark.usefixtures("told")
def test_what_was_told_after_the_cut_does_not_count(tmp_path):
    told = Told(tmp_path)
    told.read()
    told.advance(0)
    assert taken_back(told, Found()) == []
