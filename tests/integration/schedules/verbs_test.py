#!/usr/bin/python3
"""`baton schedule` and the runs that it leads to, at real daemons. The cases share a cluster, whose clock only goes forward."""
import functools
import json
import os
import re
from concurrent.futures import ThreadPoolExecutor

from tests.harness.daemon import run_program
from tests.harness.rest import await_metrics, claims, metrics, operate, submit
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.cases import run
from tests.integration.http.checked_api import Api
from tests.integration.schedules.clocked import HOUR, Clocked, get, seconds_of, tasks_of


def alone(case):
    """Removes the schedules of earlier cases, and begins a new hour."""
    @functools.wraps(case)
    def prepared():
        for schedule in get(C, "/schedules")["schedules"]:
            API(f"DELETE /schedules/{schedule['name']}", status=204)
        C.start_over()

        def cluster_has_followed():
            shown = API("PUT /schedules/probe", {"queue": "probe", "every": "1h"}, 201)
            API("DELETE /schedules/probe", status=204)
            return seconds_of(shown["nextTimes"][0]) > C.now
        await_condition(cluster_has_followed, PATIENCE, "the cluster has the new time")
        case()
    return prepared


def next_needs_no_cluster_and_ignores_the_zone_of_its_machine():
    def times(*arguments, code=0):
        return run_program("baton", "schedule", "next", "--from", "2027-03-27T00:00:00Z", *arguments, code=code,
                           env=os.environ | {"TZ": "Asia/Tokyo"})
    assert times("--cron", "30 2 * * *", "--zone", "Europe/Berlin") == (
        "2027-03-27T02:30:00+01:00\n2027-03-28T03:00:00+02:00\n2027-03-29T02:30:00+02:00\n")
    assert times("--cron", "@daily\r\n", "-n", 1) == "2027-03-28T00:00:00Z\n"
    assert times("--every", "90m", "-n", 2) == "2027-03-27T01:30:00Z\n2027-03-27T03:00:00Z\n"
    assert "at least 1s" in times("--every", "999ms", code=2)


@alone
def what_a_schedule_cannot_have_is_refused_with_the_reason():
    def refusal(*arguments, code=2):
        return C.schedule("set", "bad", "-q", "bad", "--cron", "@daily", *arguments, code=code)
    for flag in ("--key", "--after", "--parent", "--at", "--name", "--latest"):
        assert re.search(f"{flag}: a schedule cannot have this option: .+", refusal(flag, "+1m")), flag
    assert "--awaited: a schedule cannot" in refusal("--awaited")
    assert "set overlap to allow" in refusal("--order-key", "k")
    assert "not in tzdata" in refusal("--zone", "Europe/Bonn")
    assert "not UTF-8" in refusal("--zone", "\udcff")
    for size in (4090, 100_000):
        assert "the limit is 4 KiB" in refusal("--payload", "x" * size, code=1)
    C.schedule("show", "bad", code=3)
    C.hourly("large", "--payload", "x" * 4000)


@alone
def set_prints_three_local_times_and_json_has_them_in_utc():
    words = "schedule set local -q local --cron @daily --zone Asia/Kolkata".split()
    assert [time[10:] for time in C.baton(*words).split()] == ["T00:00:00+05:30"] * 3
    assert [time[10:] for time in C.rows(*words)[0]["next"]] == ["T18:30:00.000Z"] * 3


@alone
def the_same_set_from_many_processes_makes_one_schedule_and_one_run():
    flags = "--payload", "p", "--type", "report", "--priority", 9, "--overlap", "allow", "-o", "json"
    with ThreadPoolExecutor(6) as pool:
        answers = list(pool.map(lambda _: json.loads(C.baton("schedule", "set", "same", "-q", "same", "--every", "1h", *flags)), range(6)))
    assert sorted((answer["created"], answer["changed"]) for answer in answers) == [(False, False)] * 5 + [(True, True)]
    assert [seconds_of(time) - C.origin for time in answers[0]["next"]] == [HOUR, 2 * HOUR, 3 * HOUR]
    C.jump(1)
    assert C.settled("same") == ([1], 0)
    claim, = claims(C.door(), "same")
    assert [claim[key] for key in ("taskName", "payload", "taskType", "priority")] == [C.name_of("same", 1), "p", "report", 9]
    submit(C.door(), "same", taskName=C.name_of("not-the-same", 1), requestId="waits for the ledger")
    assert [task["id"] for task in C.rows("schedule", "show", "same")[0]["runs"]] == [claim["taskId"]]
    labels = '{schedule="same",queue="same"}'
    await_metrics(C.center, {"baton_schedules": 1, f"baton_schedule_runs_total{labels}": 1, f"baton_schedule_runs_kept{labels}": 1,
                             f"baton_schedule_next_timestamp_seconds{labels}": C.origin + 2 * HOUR})


@alone
def the_metric_of_kept_runs_counts_beyond_a_page_and_only_in_the_schedules_queue() -> None:
    C.hourly("kept")
    metric = 'baton_schedule_runs_kept{schedule="kept",queue="kept"}'
    await_metrics(C.center, {metric: 0})
    for queue in ("kept", "kept-elsewhere"):
        C.baton("produce", "-q", queue, "--name", C.name_of("kept", 1), stdin="x\n" * 1001)
    await_metrics(C.center, {metric: 1001})
    C.consume("kept", 1)
    await_metrics(C.center, {metric: 1000})


@alone
def a_pause_outlasts_a_set_and_its_times_are_neither_run_nor_counted():
    C.hourly("rests", "--missed", "all")
    C.schedule("pause", "rests")
    assert "is unchanged; it stays paused" in C.hourly("rests", "--missed", "all")
    assert "was changed; it stays paused" in C.hourly("rests", "--missed", "all", "--payload", "new")
    C.hourly("witness")
    C.jump(3, minutes=10)
    assert [C.settled("witness"), C.settled("rests")] == [([3], 2), ([], 0)]
    extra = C.baton("schedule", "run", "rests").strip()
    claim, = claims(C.door(), "rests")
    assert [claim["taskId"], claim["payload"]] == [extra, "new"]
    assert re.fullmatch(r"rests@.*:1\d:\d\d\.\d{3}Z", claim["taskName"]), claim
    assert operate(C.door(), claim, "complete") == 200
    C.schedule("resume", "rests")
    C.jump(4)
    assert C.settled("rests") == ([4], 0)


@alone
def missed_times_get_the_last_run_all_runs_or_none():
    for policy in ("last", "all", "skip"):
        C.hourly(f"missed-{policy}", "--missed", policy)
    C.jump(4, minutes=10)
    assert [C.settled(f"missed-{policy}") for policy in ("last", "all", "skip")] == [([4], 3), ([1, 2, 3, 4], 0), ([], 4)]
    await_metrics(C.center, {'baton_schedule_skipped_total{schedule="missed-skip",queue="missed-skip"}': 4})


@alone
def only_the_newest_thousand_missed_times_get_a_run():
    C.hourly("many", "--missed", "all")
    C.jump(1200, minutes=10)
    assert C.settled("many") == (list(range(201, 1201)), 200)


@alone
def an_unfinished_run_skips_delays_or_allows_the_next():
    policies = "skip", "queue", "allow"
    for policy in policies:
        C.hourly(policy, "--overlap", policy)
    C.jump(1)
    first = {policy: claims(C.door(), policy)[0] for policy in policies}
    C.jump(2)
    assert list(map(C.settled, policies)) == [([1], 1), ([1, 2], 0), ([1, 2], 0)]
    assert [tasks_of(C, policy)[-1]["state"] for policy in policies] == ["claimed", "blocked", "ready"]
    assert [operate(C.door(), claim, "complete") for claim in first.values()] == [200] * 3
    C.jump(3)
    assert [claims(C.door(), policy)[0]["taskName"] for policy in policies[:2]] == [C.name_of("skip", 3), C.name_of("queue", 2)]


@alone
def a_dead_run_blocks_nothing_even_where_the_queue_holds_ordering_keys():
    for policy in ("skip", "queue"):
        API(f"PATCH /queues/dead-{policy}", {"onDead": "hold"})
        C.hourly(f"dead-{policy}", "--overlap", policy)
    for hour in (1, 2):
        C.jump(hour)
        for name in ("dead-skip", "dead-queue"):
            claim, = claims(C.door(), name)
            assert [claim["taskName"], operate(C.door(), claim, "fail", dead=True)] == [C.name_of(name, hour), 200]


@alone
def a_full_queue_makes_only_its_own_schedule_overdue():
    API("PATCH /queues/full", {"maxTasks": 1})
    submit(C.door(), "full")
    filler, = claims(C.door(), "full")
    C.hourly("full")
    C.hourly("roomy")
    C.jump(1, minutes=10)
    assert C.settled("roomy") == ([1], 0)
    C.await_shown("full", lambda shown: "max_tasks" in shown.get("problem", ""))
    assert [row["name"] for row in C.rows("schedule", "ls", "--overdue")] == ["full"]
    await_metrics(C.center, {"baton_schedules_overdue": 1, 'baton_schedule_overdue{schedule="full",queue="full"}': 1})
    C.jump(2)  # A new time takes the place of the refused one, which must not end the alert.
    assert C.await_shown("full", lambda shown: shown["skipped"] == 1)["overdue"]
    operate(C.door(), filler, "complete")
    assert C.settled("full") == ([2], 1)
    await_metrics(C.center, {"baton_schedules_overdue": 0})


@alone
def a_removed_schedule_leaves_its_runs_and_makes_no_more():
    for name in ("gone", "stays"):
        C.hourly(name, "--overlap", "allow")
    C.jump(1)
    assert [C.settled("gone"), C.settled("stays")] == [([1], 0)] * 2
    C.schedule("remove", "gone")
    C.jump(2)
    assert [C.settled("stays"), len(tasks_of(C, "gone"))] == [([1, 2], 0), 1]


@alone
def schedules_take_at_most_half_of_the_catalog():
    def put(number):
        connection = API.send(f"PUT /schedules/s{number:04}", {"queue": "q", "every": "1h", "payload": "x" * 4000})
        return connection.getresponse().status
    with ThreadPoolExecutor(16) as pool:
        statuses = list(pool.map(put, range(8400)))
    assert set(statuses) == {201, 413}
    assert "half of the catalog" in C.schedule("set", "s9999", "-q", "q", "--every", "1h", "--payload", "x" * 4030, code=1)
    await_metrics(C.center, {"baton_schedules": statuses.count(201)})
    found = metrics(C.center.http)
    assert 0 <= 2**25 - found["baton_schedules_bytes"] < 4200
    assert sum(name.startswith("baton_schedule_paused") for name in found) == 1000
    assert [len(C.rows("schedule", "ls", *flags)) for flags in ([], ["--all"])] == [1000, statuses.count(201)]
    C.baton("topic", "create", "fits")
    C.schedule("pause", "s0000")
    C.schedule("remove", "s0001")
    assert put(9999) == 201


with Clocked() as C:
    API = Api(C.door().http)
    run([next_needs_no_cluster_and_ignores_the_zone_of_its_machine,
         what_a_schedule_cannot_have_is_refused_with_the_reason,
         set_prints_three_local_times_and_json_has_them_in_utc,
         the_same_set_from_many_processes_makes_one_schedule_and_one_run,
         the_metric_of_kept_runs_counts_beyond_a_page_and_only_in_the_schedules_queue,
         a_pause_outlasts_a_set_and_its_times_are_neither_run_nor_counted,
         missed_times_get_the_last_run_all_runs_or_none,
         an_unfinished_run_skips_delays_or_allows_the_next,
         a_dead_run_blocks_nothing_even_where_the_queue_holds_ordering_keys],
        slow=[a_full_queue_makes_only_its_own_schedule_overdue,
              a_removed_schedule_leaves_its_runs_and_makes_no_more,
              only_the_newest_thousand_missed_times_get_a_run,
              schedules_take_at_most_half_of_the_catalog])
