"""Queues with settings: `baton queue set | show | pause | resume | purge`, and their limits, over kill -9."""
import json
import subprocess
import time

import pytest

from tests.harness.waiting import await_condition
from tests.harness.worker import Worker

pytestmark = pytest.mark.cluster(managers=2, shared=True)


def show(cluster, queue, **options):
    return json.loads(cluster.baton("queue", "show", queue, "-o", "json", **options))


def set_queue(cluster, queue, *flags, **options):
    return cluster.baton("queue", "set", queue, *flags, **options)


def explain(cluster, task):
    return cluster.rows("task", "explain", task)[0]["because"]


def test_a_list_says_how_far_back_the_keys_of_a_queue_reach(cluster):
    set_queue(cluster, "reach", "--key-count", 2, "--key-window", "1h", "--keep-unfinished-keys", "false")
    assert cluster.queue("reach")["keys_reach_back_ms"] == 3600000
    for key in "abc":
        cluster.baton("produce", "-q", "reach", "--key", key, stdin="x\n")
    listed = cluster.queue("reach")["keys_reach_back_ms"]
    assert listed < 600000, listed
    assert show(cluster, "reach")["keys"] == 2


def test_settings_hold_at_every_manager_and_over_a_killed_center(cluster):
    cluster.produce("usual", ["x"])
    usual = show(cluster, "usual")["settings"]
    set_queue(cluster, "set", "--max-attempts", 3, "--backoff", "10ms..1h", "--keep", "all", "--max-rate", 50,
              "--on-uncertain", "hold", "--on-dead", "hold", "--ttl", "1d", "--keep-bytes", "64MiB", "--ageing", 0,
              managers=cluster.managers[0].address)
    wanted = {**usual, "max_attempts": 3, "backoff_min_ms": 10, "backoff_max_ms": 3600000, "keep": "all", "max_rate": 50,
              "max_rate_count": 50,
              "on_uncertain": "hold", "on_dead": "hold", "time_to_live_ms": 86400000, "keep_bytes": 64 << 20, "ageing": 0,
              "keep_payload_bytes": 0}
    assert show(cluster, "set", managers=cluster.managers[1].address)["settings"] == wanted
    cluster.center.restart()
    code, _, err = cluster.run("queue", "set", "set", "--backoff-min", "2h", "--weight", 7)  # above the current maximum
    assert (code, "backoff" in err) == (2, True)
    assert show(cluster, "set")["settings"] == wanted
    set_queue(cluster, "set", "--max-rate", "default", "--keep", "default")
    assert show(cluster, "set")["settings"] == {**wanted, "max_rate": 0, "max_rate_count": 0, "keep": "results"}
    assert cluster.run("queue", "show", "nobody")[0] == 3


def test_a_paused_queue_hands_out_nothing_until_it_is_resumed_or_the_pause_is_over(cluster):
    cluster.baton("queue", "pause", "paused", "--create")
    task, = cluster.produce("paused", ["x"])
    cluster.center.restart()
    assert (explain(cluster, task), show(cluster, "paused")["paused"]) == ("paused", True)
    cluster.baton("consume", "-q", "paused", "--wait", "300ms", code=6)
    cluster.baton("queue", "resume", "paused")
    assert [row["id"] for row in cluster.consume("paused", 1)] == [task]

    began = time.monotonic()
    cluster.baton("queue", "pause", "paused", "--until", "+2s")
    cluster.produce("paused", ["y"])
    cluster.consume("paused", 1)
    assert time.monotonic() - began >= 1.9, "the pause ended before its time"
    assert show(cluster, "paused")["paused"] is False


def test_a_queue_can_be_removed_as_soon_as_the_command_for_a_large_purge_has_ended(cluster):
    cluster.produce("large", ["x"] * 400_000)
    assert cluster.rows("queue", "purge", "large", "--yes", "--timeout", "1m") == [{"name": "large", "cancelled": 400_000}]
    cluster.baton("queue", "remove", "large", "--yes")


def test_a_queue_that_has_only_had_a_worker_can_be_purged(cluster):
    cluster.baton("consume", "-q", "idle", "--wait", "200ms", code=6)
    await_condition(lambda: cluster.run("queue", "show", "idle")[0] == 3, 30, "the queue is no longer shown")
    assert cluster.rows("queue", "purge", "idle", "--yes") == [{"name": "idle", "cancelled": 0}]


def test_a_purge_cancels_what_waits_and_nothing_else(cluster):
    held, = cluster.produce("purged", ["claimed"])
    worker = Worker(cluster, "purged", "-n", "1", command="while ! test -e {ended}; do sleep 0.05; done").await_begun()
    waiting = cluster.produce("purged", ["a", "b"], managers=cluster.addresses(1))
    delayed, = cluster.baton("produce", "-q", "purged", "--delay", "1h", stdin="c\n").split()
    code, _, err = cluster.run("queue", "purge", "purged")
    assert code == 2 and "--yes" in err, err
    assert json.loads(cluster.baton("queue", "purge", "purged", "--dry-run", "-o", "json"))["would_be_cancelled"] == 3
    assert json.loads(cluster.baton("queue", "purge", "purged", "--yes", "-o", "json"))["cancelled"] == 3
    row = await_condition(lambda: (queue := show(cluster, "purged"))["cancelled"] == 3 and queue, 30, "the purge is through")
    assert [row[state] for state in ("ready", "delayed", "claimed", "cancelled")] == [0, 0, 1, 3]
    worker.ended.touch()
    assert [(row["id"], row["outcome"]) for row in worker.finish(0)[0]] == [(held, "done")]
    later, = cluster.produce("purged", ["after it"])
    assert [row["id"] for row in cluster.rows("consume", "-q", "purged", "--wait", "300ms")] == [later]
    assert later not in (*waiting, delayed)


def test_what_a_limited_queue_cannot_take_waits_for_room_and_is_said(cluster):
    set_queue(cluster, "limited", "--max-tasks", 2)
    code, out, err = cluster.run("produce", "-q", "limited", "--timeout", "1s", stdin="1\n2\n3\n")
    assert (code, len(out.split())) == (8, 2)
    assert "limited" in err and "max_tasks" in err, err
    # The limit applies to the whole cluster, not to each manager.
    assert cluster.run("produce", "-q", "limited", "--timeout", "500ms", stdin="x\n", managers=cluster.managers[1].address)[0] == 5
    producer = subprocess.Popen(cluster.command("produce", "-q", "limited"), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                text=True)
    producer.stdin.write("waits\n")
    producer.stdin.close()
    assert [row["payload"] for row in cluster.consume("limited", 3)] == ["1", "2", "waits"]
    assert (producer.wait(30), len(producer.stdout.read().split())) == (0, 1)


def test_a_payload_that_no_limit_of_the_queue_will_ever_take_is_refused_for_good(cluster):
    set_queue(cluster, "narrow", "--max-bytes", "10B")
    began = time.monotonic()
    code, _, err = cluster.run("produce", "-q", "narrow", stdin="much longer than ten bytes\n")
    assert code == 1
    assert "max_bytes" in err and "10" in err, err
    assert time.monotonic() - began < 20, "it was repeated until the time was over"
    assert len(cluster.produce("narrow", ["short"])) == 1


def test_claims_stay_within_the_limits_of_their_queue(cluster):
    lines = "".join(json.dumps({"payload": str(n), "fair_key": "one"}) + "\n" for n in range(3))
    for queue, flag, why in (("flying", "--max-in-flight", "in_flight_limit"), ("keyed", "--max-per-fair-key", "fair_key_limit")):
        set_queue(cluster, queue, flag, 1)
        ids = cluster.baton("produce", "-q", queue, "--json-lines", stdin=lines).split()
        worker = Worker(cluster, queue, "-n", "3", "-j", "3", command="while ! test -e {ended}; do sleep 0.05; done")
        worker.await_begun()
        assert (explain(cluster, ids[2]), show(cluster, queue)["claimed"]) == (why, 1)
        worker.ended.touch()
        assert [row["id"] for row in worker.finish(0)[0]] == ids


def test_a_rate_is_kept_over_all_consumers(cluster):
    set_queue(cluster, "rated", "--max-rate", 4)
    ids = cluster.produce("rated", [str(n) for n in range(6)])
    began = time.monotonic()
    one = Worker(cluster, "rated", "-n", "3", managers=cluster.managers[0].address)
    two = Worker(cluster, "rated", "-n", "3", managers=cluster.managers[1].address)
    assert sorted(row["id"] for worker in (one, two) for row in worker.finish(0)[0]) == sorted(ids)
    assert time.monotonic() - began > 1, "six claims of four a second take longer than that"


def test_an_ordered_queue_works_on_one_task_at_a_time(cluster):
    set_queue(cluster, "ordered", "--ordered", "true")
    ids = cluster.produce("ordered", ["1", "2", "3"], managers=cluster.addresses(1))
    rows = cluster.consume("ordered", 3, "-j", 3, "--exec", "sleep 0.1; date +%s%N")
    assert [row["id"] for row in rows] == ids
    ends = [int(row["result"]) for row in rows]
    assert all(later - earlier > 90_000_000 for earlier, later in zip(ends, ends[1:])), ends
