"""The commands that make, fill and read topics. The cases share one cluster, and each has topics of its own."""
import json
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta

import pytest

from tests.harness.paths import BIN
from tests.harness.shards import copies_of
from tests.harness.topics import check_numbers, column, span
from tests.harness.waiting import PATIENCE, await_condition

pytestmark = pytest.mark.cluster(copies=3, shared=True)

SUBJECTS = ["orders.eu.paid", "orders.us.paid", "orders.eu.north.paid", "orders", "", "users.eu.new"]


def test_a_topic_is_created_listed_changed_and_removed(cluster):
    for _ in range(2):
        cluster.topics.run("create kept --keep-age 7d --keep-bytes 1GiB")
    cluster.topics.check_refused("create kept --compact", 4, "exists, with other settings")
    assert cluster.topics.publish("kept", "ab") == [1, 2]
    cluster.topics.run("set kept --keep-age 1h")
    cluster.topics.await_topic("kept", state="ok")
    old, = (row for row in cluster.rows("topic", "ls") if row["name"] == "kept")
    assert column([old], "compact", "keep_age_ms", "keep_bytes", "state", "first", "end") == [(False, 3_600_000, 1 << 30, "ok", 1, 3)]
    shard, = (row for row in cluster.rows("shard", "ls") if row.get("topic") == "kept")
    assert (shard["shard"], shard["owner"], sorted(copies_of(shard))) == (old["shard"], None, ["m1", "m2", "m3"])
    cluster.topics.check_refused("remove kept", 2, "--yes")
    cluster.topics.run("remove kept --yes")
    cluster.topics.check_refused("publish kept", 3, "not_found: there is no topic 'kept'")
    cluster.topics.run("create kept")
    assert cluster.topics.publish("kept", "c") == [1]
    assert cluster.topics.show("kept")["shard"] < old["shard"]


def test_any_manager_takes_events_and_offsets_have_no_gaps(cluster):
    cluster.topics.run("create shared")
    with ThreadPoolExecutor() as pool:
        offsets = list(pool.map(lambda door: cluster.topics.publish("shared", [f"{door.name} {n}" for n in range(1500)],
                                                                    managers=door.address), cluster.managers))
    assert offsets == [sorted(some) for some in offsets]
    wanted = sorted((offset, f"{door.name} {n}") for door, some in zip(cluster.managers, offsets) for n, offset in enumerate(some))
    assert [offset for offset, _ in wanted] == span(1, 4500)
    follower = cluster.others(cluster.topics.leader_of("shared"))[0]
    assert column(cluster.topics.read("shared", managers=follower.address), "offset", "payload") == wanted


@pytest.mark.slow
def test_input_is_read_as_produce_reads_it(cluster):
    cluster.topics.run("create input")
    text, binary = "Zoë\r\n\r\nno line end", bytes(range(256))
    files = {"windows.txt": text.encode("utf-8-sig"), "notepad.txt": text.encode("utf-16"), "binary": binary}
    windows, notepad, whole = (cluster.folder / name for name in files)
    for name, content in files.items():
        (cluster.folder / name).write_bytes(content)
    assert cluster.topics.run("publish input", windows, "-", notepad, stdin="piped\n").split() == list("1234567")
    assert cluster.topics.run("publish input --file-per-event --subject a.b --entity e", whole) == "8\n"
    printed, said = cluster.topics.outputs("publish input --json-lines",
                                           stdin=b'{"payload": "good"}\n\n{"paylod": 1}\n{"payload": "x"}', code=8)
    assert printed == b"9\n" and "line 3" in said, (printed, said)
    lines = text.split("\r\n")
    assert column(events := cluster.topics.read("input"), "payload") == [*lines, "piped", *lines, None, "good"]
    cluster.topics.run("create copy")
    cluster.topics.run("publish copy --json-lines", stdin="".join(json.dumps(event) + "\n" for event in events))
    fields = ("offset", "subject", "entity", "payload", "payload_base64")
    assert column(cluster.topics.read("copy"), *fields) == column(events, *fields)


def test_a_reader_chooses_by_start_pattern_and_count(cluster):
    cluster.topics.run("create orders")
    cluster.topics.publish("orders", [{"subject": subject, "payload": "x"} for subject in SUBJECTS])
    later = datetime.fromisoformat(cluster.topics.read("orders")[-1]["time"]) + timedelta(milliseconds=1)
    assert cluster.topics.run("publish orders --subject late --entity 17", stdin="a\tb") == "7\n"
    for flags, offsets in {"--match orders.*.paid": [1, 2], "--match orders.# --match late --from 3": [3, 4, 7],
                           "--match #.eu.# -n 2": [1, 3], f"--from {later.isoformat()}": [7], "--from end": []}.items():
        assert (flags, column(cluster.topics.read(f"orders {flags}"), "offset")) == (flags, offsets)
    assert cluster.topics.run("read orders --from 7") == "7\tlate\t17\ta\\tb\n"
    follower = cluster.topics.in_background("follower", "read orders --from end -f -n 1 --match new")
    follower.await_said("caught up")
    cluster.topics.publish("orders", ["other", {"subject": "new", "payload": "live"}])
    assert follower.finish() == ["9\tnew\t\tlive"]


@pytest.mark.slow
def test_the_newest_value_is_found_among_many_recent_entities(cluster):
    """The leader keeps them in parts of 16,384."""
    cluster.topics.run("create crowd --compact")
    cluster.topics.publish("crowd", ({"entity": str(number % 16_400), "payload": str(number)} for number in range(16_402)))
    assert [cluster.topics.run(f"get crowd {entity} --raw") for entity in (1, 2, 16_399)] == ["16401", "2", "16399"]
    cluster.topics.run("remove crowd --yes")


def test_an_entity_topic_has_the_newest_value_of_each_entity(cluster):
    cluster.topics.run("create prices --compact")
    cluster.topics.publish("prices", [{"entity": entity, "payload": price} for entity, price in zip("abca", ["1", "2", "", "4"])])
    assert cluster.topics.run("get prices a --raw") == "4"
    assert cluster.topics.run("get prices c") == "3\t\tc\t\n"
    cluster.topics.check_refused("publish prices --entity a --if-offset 1", 4, "conflict: the entity's value has offset 4")
    cluster.topics.check_refused("publish prices --entity c --if-offset 0", 4, "conflict")
    assert cluster.topics.run("publish prices --entity a --if-offset 4", stdin="5") == "5\n"
    assert cluster.topics.run("delete prices b") == "6\n"
    cluster.topics.check_refused("get prices b", 3, "has no value")
    late = cluster.topics.in_background("late", "read prices -f -n 4")
    late.await_said("caught up")
    assert cluster.topics.run("publish prices --entity b --if-offset 0", stdin="back") == "7\n"
    assert late.finish() == ["3\t\tc\t", "5\t\ta\t5", "6\t\tb", "7\t\tb\tback"]


@pytest.mark.slow
def test_of_writers_that_have_read_the_same_value_one_wins(cluster):
    cluster.topics.run("create counter --compact")
    cluster.topics.publish("counter --entity n", [0])
    for offset in span(1, 10):
        def write(door) -> str:
            return cluster.topics.run(f"publish counter --entity n --if-offset {offset}", stdin=door.name, code=None, managers=door.address)
        with ThreadPoolExecutor() as pool:
            printed = list(pool.map(write, cluster.managers))
        assert sorted(printed) == ["", "", f"{offset + 1}\n"]
        winner = cluster.managers[printed.index(max(printed))]
        assert cluster.topics.run("get counter n --raw", managers=cluster.others(winner)[0].address) == winner.name


@pytest.mark.slow
def test_what_makes_no_sense_is_refused_with_its_reason(cluster):
    cluster.topics.run("create plain")
    cluster.topics.run("create things --compact")
    for words, code, reason in (
            *((f"{verb} nothing {rest}", 3, "there is no topic 'nothing'") for verb, rest in (
                ("show", ""), ("read", "-f"), ("get", "x"), ("delete", "x"), ("set", "--keep-age 1h"), ("remove", "--yes"),
                ("subscribe", "-q q"))),
            ("create " + "x" * 300, 2, "name"), ("create both --compact --keep-age 1d", 2, "no limit of age or bytes"),
            ("create brief --keep-age 1ms", 2, "1 s to 10 years"), ("set things --keep-bytes 1MiB", 2, "no limit of age or bytes"),
            ("set plain", 2, "--keep-age or --keep-bytes"), ("publish things", 2, "names its entity"),
            ("publish plain --entity a --if-offset 0", 2, "--compact"), ("get plain a", 2, "--compact"), ("delete plain a", 2, "--compact"),
            ("publish plain --subject a..b", 2, "--subject"), ("publish plain --subject a.*", 2, "--subject"),
            ("publish plain missing.txt", 3, "missing.txt"), ("read plain --match a*", 2, "--match"),
            ("subscribe plain -q q --match *.paid,us.sent", 2, "has a comma"),
            ("read plain --from 0", 2, "count from 1"), ("read plain --from 2", 2, "the next event will get 1"),
            ("read plain --from yesterday", 2, "is not first, end"), ("seek plain -q q --to first", 3, "has not subscribed"),
            ("unsubscribe plain -q q", 3, "has not subscribed"), ("subscribe plain -q q --ahead 0", 2, "--ahead")):
        cluster.topics.check_refused(words, code, reason)
    cluster.topics.check_refused("publish things --entity a --if-offset 0", 2, "is for one event", stdin=b"a\nb\n")
    cluster.topics.check_refused("publish plain --entity a --json-lines", 2, "entity is empty", stdin=b'{"payload": "x", "entity": ""}')
    cluster.topics.check_refused("publish plain", 1, "too_large", stdin=b"x" * (2 << 20))
    cluster.topics.run("remove nothing --yes --if-exists")
    assert [cluster.topics.show(topic)["end"] for topic in ("plain", "things")] == [1, 1]


@pytest.mark.slow
def test_a_reader_that_is_stuck_delays_nobody_and_one_of_a_removed_topic_ends(cluster):
    cluster.topics.run("create wide")
    with subprocess.Popen(cluster.command("topic", "read", "wide", "-f"), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as stuck:
        try:
            assert cluster.topics.publish("wide", ["x" * 100_000] * 200) == span(1, 200)
            assert column(cluster.topics.read("wide"), "offset") == span(1, 200)
            assert [int(stuck.stdout.readline().split()[0]) for _ in range(200)] == span(1, 200)
            cluster.topics.run("remove wide --yes")
            assert stuck.wait(PATIENCE) == 3
        finally:
            stuck.kill()


@pytest.mark.slow
def test_a_pattern_of_many_wildcards_is_answered_in_time(cluster):
    cluster.topics.run("create deep")
    cluster.topics.publish("deep --subject " + ".".join("a" * 100), span(1, 2000))
    assert cluster.topics.read("deep --match " + "#.a." * 45 + "b") == []
    check_numbers(cluster.topics.read("deep --match " + "#.a." * 45 + "a"), 1, 2000)


@pytest.mark.slow
def test_a_start_within_the_kept_age_has_missed_nothing(cluster):
    cluster.topics.run("create aged --keep-age 2s")
    cluster.topics.publish("aged", "abc")
    cluster.topics.await_topic("aged", first=4)
    assert cluster.topics.outputs("read aged --from 100ms") == (b"", "")
    assert "3 events are gone" in cluster.topics.outputs("read aged --from 1h")[1]
    for queue, start, lost in (("recent", "100ms", 0), ("all", "1h", 3)):
        cluster.topics.run(f"subscribe aged -q {queue} --from {start}")
        cluster.topics.await_subscription("aged", queue, position=4, lost=lost)


@pytest.mark.slow
def test_readers_add_nothing_to_a_topic(cluster):
    cluster.topics.run("create quiet --compact")
    cluster.topics.publish("quiet --entity e", ["x"])
    await_condition(lambda: cluster.topics.show("quiet")["bytes"] < 200, PATIENCE, "the stretch that gathered the copies is collected")
    before = cluster.topics.show("quiet")["bytes"]
    for words in ("read quiet", "get quiet e") * 2:
        assert cluster.topics.run(words) == "1\t\te\tx\n"
    assert cluster.topics.show("quiet")["bytes"] == before


@pytest.mark.slow
def test_the_advice_after_an_invalid_line_publishes_the_rest(cluster):
    cluster.topics.run("create mended")
    lines = '{"payload": "1"}\n{"payload": "2"}\n{"payload": "3"}\n'
    (file := cluster.folder / "my events.jsonl").write_text(lines.replace('"2"', "2"))
    advice, = re.findall(r"^ +(baton topic publish .*)", cluster.topics.outputs("publish mended --json-lines", file, code=8)[1], re.M)
    file.write_text(lines)
    subprocess.run(["sh", "-c", f"{BIN}/{advice}"], env={**os.environ, "BATON_MANAGER": cluster.addresses()}, check=True,
                   stdout=subprocess.DEVNULL, timeout=PATIENCE)
    check_numbers(cluster.topics.read("mended"), 1, 3)


def test_a_reader_keeps_a_short_timeout(cluster):
    cluster.topics.check_refused("read t --timeout 200ms", 5, "could not be read within --timeout", managers=cluster.free_address())


def test_retention_drops_the_oldest_events_and_a_reader_is_told_how_many(cluster):
    cluster.topics.run("create small --keep-bytes 10KiB")
    cluster.topics.publish("small", [f"{number:1000}" for number in span(1, 100)])
    await_condition(lambda: cluster.topics.show("small")["first"] > 85, PATIENCE, "the oldest are dropped")
    printed, said = cluster.topics.outputs("read small --from 11")
    offsets = [int(line.split()[0]) for line in printed.splitlines()]
    assert offsets == span(offsets[0], 100) and 9 <= len(offsets) <= 11, offsets
    assert f"{offsets[0] - 11} events are gone" in said, said
    assert cluster.topics.outputs("read small") == (printed, "")
    assert f"{offsets[0] - 1} events are gone" in cluster.topics.outputs("read small --from 1h")[1]


@pytest.mark.slow
def test_the_first_list_of_a_manager_waits_for_the_leader(cluster):
    cluster.topics.run("create listed")
    manager = cluster.others(cluster.topics.leader_of("listed"))[0].restart()
    rows = cluster.rows("topic", "ls", managers=manager.address)
    assert [row["state"] for row in rows if row["name"] == "listed"] in (["ok"], ["degraded"]), rows
