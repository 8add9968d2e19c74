"""Each shipped alert fires for the smallest event that it is meant for, and not for the event just below that. It needs no cluster."""
import json
import subprocess
from dataclasses import dataclass

import pytest
import yaml

from tests.harness.waiting import PATIENCE
from tests.integration.operations.operator_tools import DEPLOY, program

RULES = {rule["alert"]: rule for rule in yaml.safe_load((DEPLOY / "prometheus/alerts.yml").read_text())["groups"][0]["rules"]}
MIB = 2**20


@dataclass
class Case:
    """`series` has promtool's notation, with a sample each minute. Its `$` stands for `fires` in one run and for `quiet` in another."""
    alert: str
    event: str
    series: dict[str, str]
    fires: object
    quiet: object
    minutes: range = range(80)  # in which the alert is looked for


def lasting(alert: str, series: str, good: object, bad: object, minutes: int, others: dict[str, str] | None = None) -> list[Case]:
    """For a gauge that has to be bad for some minutes. It may be bad from its first sample on."""
    others = others or {}
    cases = [Case(alert, "the least bad value", {series: f"{good}x5 $x{minutes} {good}x5"} | others, bad, good),
             Case(alert, "bad from the first sample", {series: f"_x5 $x{minutes} {good}x5"} | others, bad, good)]
    if minutes:
        cases.append(Case(alert, "the shortest time", {series: f"{good}x5 {bad}x$ {good}x5"} | others, minutes, minutes - 1))
    return cases


def counted_once(alert: str, counter: str, others: dict[str, str]) -> list[Case]:
    """For a counter that rises by 1 and never again. Its labels have %s for the instance."""
    first, second = counter % "a", counter % "b"
    return [Case(alert, "one event", {first: "0x20 $x30"} | others, 1, 0),
            Case(alert, "a new event, unlike one that is older than Prometheus", {first: "1x19 $x30"} | others, 2, 1),
            Case(alert, "one event that only the next leader shows", {first: "0x19 stale", second: "_x21 $x30"} | others, 1, 0)]


def of_center(name: str) -> str:
    return f'up{{job="baton-center",instance="{name}"}}'


def finished(outcome: str, instance: str = "a") -> str:
    return f'baton_queue_finished_total{{instance="{instance}",queue="q",outcome="{outcome}"}}'


def appearing_queue(queues_before: object) -> dict[str, str]:
    """The queue q gets its own metrics after three minutes. Until then, only the queue p has them."""
    created = 'baton_queue_created_total{instance="a",queue="%s"}'
    return {created % "p": "0x40", created % "(other)": "0x40", created % "q": "_x3 1x30", finished("done"): "_x3 0x30",
            'baton_queues{instance="a"}': f"{queues_before}x2 2x30"}


def syncs(up_to_100_ms: object, up_to_250_ms: object) -> dict[str, str]:
    """Of 1,000 syncs each minute."""
    counts = {"0.1": up_to_100_ms, "0.25": up_to_250_ms, "0.5": 1000, "+Inf": 1000}
    return {f'baton_sync_seconds_bucket{{le="{bound}"}}': f"0+{count}x20" for bound, count in counts.items()}


OTHER_CENTERS = {of_center("c2"): "1x20", of_center("c3"): "1x20"}
FAILURES = 'baton_queue_failures_total{queue="q",kind="failed"}'
STALE_ROUTES = 'baton_amqp_dropped_total{instance="%s",reason="stale_routes"}'
LAST_DEATH = 'baton_schedule_last_death_timestamp_seconds{schedule="s",queue="q"}'
LOST = 'baton_subscription_lost_events{topic="t",queue="q"}'
CASES = [
    Case("BatonCenterDown", "the shortest time", {of_center("c1"): "1x5 0x$ 1x80"}, 1, 0),
    Case("BatonNoLeader", "the shortest time", {"baton_center_leader": "1x5 0x$ 1x80"}, 1, 0),
    Case("BatonNoLeader", "no leader from the first sample", {"baton_center_leader": "_x5 $x1 1x80"}, 0, 1),
    *lasting("BatonNoCenterToSpare", "baton_center_tolerates", 1, 0, 5, OTHER_CENTERS | {of_center("c1"): "0x20"}),
    *lasting("BatonCenterNotScraped", of_center("c1"), 1, 0, 5, OTHER_CENTERS),
    Case("BatonLeaderUnsteady", "six elections", {"baton_center_term": "1x5 1+1x$"}, 6, 5),
    Case("BatonLeaderUnsteady", "six elections between two scrapes",
         {'baton_center_term{instance="c1"}': "41x5 $x5", 'baton_center_term{instance="new"}': "_x2 0 41x2 $x5"}, 47, 46),
    *lasting("BatonManagerDown", 'baton_manager_up{manager="m"}', 1, 0, 2),
    *lasting("BatonShardUnavailable", 'baton_shards{state="unavailable"}', 0, 1, 2),
    *lasting("BatonShardDegraded", 'baton_shards{state="degraded"}', 0, 1, 10),
    *lasting("BatonManagerNotScraped", 'up{job="baton-manager"}', 1, 0, 5),
    *lasting("BatonNotReady", 'baton_ready{check="disk"}', 1, 0, 2),
    *lasting("BatonAuditViolation", "baton_audit_violations_total", 0, 1, 0),
    *lasting("BatonTasksQuarantined", 'baton_tasks{state="quarantined"}', 0, 1, 0),
    *lasting("BatonWriteDropped", "baton_dropped_writes", 0, 1, 0),
    *lasting("BatonTasksHeld", 'baton_tasks{state="held"}', 0, 1, 15),
    *lasting("BatonQueueStalled", 'baton_queue_stalled_seconds{queue="q"}', 0, 1, 2),
    Case("BatonTypeUnserved", "ten minutes", {'baton_type_unserved{queue="q",type="t"}': "0x5 1x$ 0x5"}, 10, 8),
    *lasting("BatonKeyWindowShrunk", 'baton_queue_key_window_ratio{queue="q"}', 0.9, 0.89, 10),
    *lasting("BatonKeysUsedUp", "baton_idempotency_keys_used_up", 0, 1, 0),
    *lasting("BatonCatalogFilling", "baton_catalog_bytes", 48 * MIB, 48 * MIB + 1, 10),
    *lasting("BatonSignalsFilling", "baton_signal_bytes", 192 * MIB, 192 * MIB + 1, 10),
    *lasting("BatonMessagesFilling", "baton_message_bytes", 192 * MIB, 192 * MIB + 1, 10),
    *counted_once("BatonAmqpStaleRoutes", STALE_ROUTES, {})[:2],
    Case("BatonAmqpStaleRoutes", "one event before the first scrape of a manager that has just started, unlike one that has run for long",
         {STALE_ROUTES % "a": "_x20 1x30", 'process_start_time_seconds{instance="a"}': "_x20 $x30"}, 1170, 0),
    Case("BatonAmqpStaleRoutes", "one event before a restart, and one after it",
         {STALE_ROUTES % "a": "0 1x29 $x10", 'process_start_time_seconds{instance="a"}': "0x30 1830x10"}, 1, 0, range(30, 40)),
    *lasting("BatonQueueBehind", 'baton_queue_ready_wait_seconds{queue="q"}', 900, 901, 10),
    Case("BatonQueueFailing", "one failure more than successes", {FAILURES: "0+$x20", finished("done"): "0+4x20"}, 5, 4),
    Case("BatonQueueFailing", "two failures, five minutes apart", {FAILURES: "0x4 1x4 $x20", finished("done"): "0x30"}, 2, 1),
    *lasting("BatonQueueFailing", 'baton_queue_failures_in_a_row{queue="q"}', 9, 10, 10, {'baton_queue_retrying_tasks{queue="q"}': "1x30"}),
    *counted_once("BatonTasksDying", finished("dead", "%s"), {finished("done"): "0x19 stale", finished("done", "b"): "_x21 0x30"}),
    Case("BatonTasksDying", "one death before a new queue's first scrape", {finished("dead"): "_x3 $x30"} | appearing_queue(1), 1, 0),
    Case("BatonTasksDying", "a new queue, unlike one that leaves (other)", {finished("dead"): "_x3 1x30"} | appearing_queue("$"), 1, 2),
    Case("BatonTasksDying", "one death among 19 ends", {finished("dead"): "0x20 1x30", finished("done"): "900x20 $x30"}, 918, 920),
    *lasting("BatonTopicSealed", 'baton_topic_sealed{topic="t"}', 0, 1, 0),
    *lasting("BatonScheduleOverdue", 'baton_schedule_overdue{schedule="s",queue="q"}', 0, 1, 2),
    *lasting("BatonScheduleRunDead", 'baton_schedule_last_run_dead{schedule="s",queue="q"}', 0, 1, 0),
    Case("BatonScheduleRunDead", "a death and a success between two scrapes", {LAST_DEATH: "0x5 $x5"}, 330, 0),
    Case("BatonScheduleRunDead", "a death before the first scrape", {LAST_DEATH: "_x20 $x5"}, 330, 300),
    *lasting("BatonEventsLost", LOST, 0, 1, 0),
    Case("BatonSubscriptionBehind", "one event that is not taken",
         {'baton_topic_end_offset{topic="t"}': "1x5 2x40", 'baton_subscription_position{topic="t",queue="q"}': "1x5 1x$ 2x20",
          'baton_subscription_lag_events{topic="t",queue="q"}': "0x5 1x$ 0x20"}, 25, 24),
    *counted_once("BatonAttemptsCutOff", 'baton_claims_uncertain_total{instance="%s"}',
                  {'baton_claims_granted_total{instance="a"}': "1x19 stale", 'baton_claims_granted_total{instance="b"}': "_x21 1x30"}),
    Case("BatonAttemptsCutOff", "one of 19 attempts",
         {"baton_claims_uncertain_total": "0x20 1x30", "baton_claims_granted_total": "900x20 $x30"}, 919, 921),
    *lasting("BatonCertificateEnding", "baton_tls_remaining_seconds", 30 * 86400 + 1, 30 * 86400, 0),
    *lasting("BatonTlsFilesRefused", "baton_tls_files_refused", 0, 1, 5),
    *lasting("BatonOutboxRelayDown", 'up{job="baton-outbox"}', 1, 0, 2),
    *lasting("BatonOutboxRelayDown", "baton_outbox_database_up", 1, 0, 2),
    *lasting("BatonOutboxBehind", "baton_outbox_oldest_row_age_seconds", 60, 61, 2),
    *lasting("BatonOutboxRowsRefused", "baton_outbox_refused_rows", 0, 1, 2),
    *lasting("BatonDrainStuck", 'baton_manager_draining{manager="m"}', 0, 1, 30),
    *lasting("BatonBackupOld", "baton_backup_age_seconds", 30 * 3600, 30 * 3600 + 1, 10),
    *lasting("BatonRestoreMissingCopies", "baton_restore_missing_copies", 0, 1, 10),
    *lasting("BatonRestoreMissingCenters", "baton_restore_missing_centers", 0, 1, 10),
    *lasting("BatonRestoreHoldForgotten", "baton_restore_hold", 0, 1, 60),
    *lasting("BatonDiskFilling", "baton_disk_free_bytes", 150, 149, 10, {"baton_disk_size_bytes": "1000x30"}),
    *lasting("BatonCenterMemoryFilling", "baton_center_memory_used_bytes", 699, 700, 1, {"baton_center_memory_max_bytes": "1000x30"}),
    *lasting("BatonCenterMemoryFull", "baton_center_memory_refusing", 0, 1, 0),
    Case("BatonSyncSlow", "just over 1% of the syncs", syncs(900, "$"), 989, 991),
    Case("BatonSyncSlow", "just over half of the syncs", syncs("$", 1000), 499, 501),
]


def test_each_alert_has_a_case():
    assert {case.alert for case in CASES} == set(RULES)


@pytest.mark.parametrize("alert", RULES)
def test_the_smallest_event_fires_the_alert(alert, tmp_path):
    def run_of(case: Case, value: object, fires: bool) -> dict[str, object]:
        check = {"expr": f'count(count_over_time(ALERTS{{alertstate="firing"}}[{len(case.minutes)}m]))',
                 "eval_time": f"{case.minutes.stop}m", "exp_samples": [{"labels": "{}", "value": 1}] * fires}
        return {"name": f"{case.event}, with {value}", "interval": "1m", "promql_expr_test": [check],
                "input_series": [{"series": name, "values": values.replace("$", str(value))} for name, values in case.series.items()]}

    (rules := tmp_path / "rules.json").write_text(json.dumps({"groups": [{"name": "baton", "rules": [RULES[alert]]}]}))
    runs = [run for case in CASES if case.alert == alert for run in (run_of(case, case.fires, True), run_of(case, case.quiet, False))]
    (tests := tmp_path / "tests.json").write_text(json.dumps({"rule_files": [str(rules)], "tests": runs}))
    done = subprocess.run([program("promtool"), "test", "rules", tests], capture_output=True, text=True, timeout=PATIENCE, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
