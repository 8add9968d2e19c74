"""/metrics counts each event once, and promtool and Prometheus accept deploy/prometheus and the
dashboard."""
import json
import math
import re
import shutil
import subprocess
import urllib.parse
from pathlib import Path

import pytest
import yaml

from tests.harness.agent_process import AgentProcess
from tests.harness.cluster import Cluster
from tests.harness.paths import BIN
from tests.harness.rest import ask, await_metrics, await_ready, metrics, post
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.operations.operator_tools import DEPLOY, program, running, with_addresses
from tests.integration.postgres.outbox_relay import database, relay

ALERTS = DEPLOY / "prometheus/alerts.yml"
METRIC = re.compile(r"\b(?:baton|process)_[a-z_]+")


def promtool(*arguments: object, stdin: str = "") -> None:
    done = subprocess.run([program("promtool"), *map(str, arguments)], input=stdin, capture_output=True, text=True, timeout=PATIENCE,
                          check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def claimed(address: str, queue: str, **options: object) -> str:
    """Creates and claims a task. Returns the claim's path."""
    post(address, "/tasks", {"queue": queue, "payload": "x", **options})
    (claim,) = post(address, f"/queues/{queue}/claims?wait=30&lease=10m&worker=w", {})["claims"]
    return f"/tasks/{claim['taskId']}/claims/{claim['token']}"


def add_subscribed_topic(cluster: Cluster) -> None:
    cluster.baton("topic", "create", "t")
    cluster.baton("topic", "subscribe", "t", "-q", "group", "--ahead", 2)
    await_condition(lambda: any("baton_subscription" in ask(manager.http, "/metrics")[1] for manager in cluster.managers), PATIENCE,
                    "the leader knows the position")


@pytest.mark.cluster(managers=2, http=True)
def test_the_center_counts_what_became_of_tasks(cluster):
    await_ready(*cluster.daemons())
    a, b = (manager.http for manager in cluster.managers)
    for _ in range(2):
        post(a, claimed(a, "mail") + "/complete", {})
    post(a, claimed(a, "mail") + "/fail", {"dead": True})
    late = claimed(a, "slow")
    post(b, late.split("/claims/")[0] + "/cancel", {})
    claimed(a, "mail")
    tasks = [post(b, "/tasks", {"queue": "mail", "payload": "x", **more}) for more in ({}, {}, {}, {"delay": "1h"})]
    post(b, f"/tasks/{tasks[0]['taskId']}/cancel", {})
    await_metrics(cluster.center, {"baton_claims_uncertain_total": 1})
    assert ask(a, f"/api/v1{late}/complete", {})[0] == 409
    lasting = {
        "baton_tasks_created_total": 9, "baton_claims_granted_total": 5, "baton_claims_superseded_total": 1,
        "baton_audit_violations_total": 0, 'baton_queue_created_total{queue="mail"}': 8,
        'baton_queue_finished_total{queue="mail",outcome="dead"}': 1,
        **{f'baton_tasks_finished_total{{outcome="{outcome}"}}': count
           for outcome, count in (("done", 2), ("dead", 1), ("cancelled", 2))},
        **{f'baton_tasks{{queue="mail",state="{state}"}}': count
           for state, count in (("ready", 2), ("claimed", 1), ("delayed", 1), ("dead", 1))}}
    await_metrics(cluster.center, {**lasting, "baton_task_wait_seconds_count": 5, "baton_task_run_seconds_count": 4,
                                   'baton_workers{state="busy"}': 1})
    age = 'baton_queue_oldest_ready_age_seconds{queue="mail"}'
    await_condition(lambda: 0.5 < metrics(cluster.center.http)[age] < 300, PATIENCE, "ready tasks age, in seconds")
    for manager, count in zip(cluster.managers, (5, 4)):
        await_metrics(manager, {"baton_produce_confirmed_total": count, "baton_produce_confirm_seconds_count": count})
        assert [name for name in metrics(manager.http) if re.match("baton_(task|queue|claims|workers|audit)", name)] == []
    for daemon in cluster.daemons():
        found = metrics(daemon.http)
        for name in ("baton_store_bytes", "baton_sync_seconds_sum", "process_resident_memory_bytes", "process_open_fds"):
            assert found[name] > 0, f"{name} of {daemon.name}"
    cluster.managers[1].kill()
    await_metrics(cluster.center.restart(), {**lasting, "baton_task_wait_seconds_count": 0,
                                             'baton_manager_up{manager="m1"}': 1, 'baton_manager_up{manager="m2"}': 0,
                                             'baton_shards{state="ok"}': 1, 'baton_shards{state="degraded"}': 0,
                                             'baton_shards{state="unavailable"}': 1})


@pytest.mark.cluster(managers=1, http=True)
def test_failing_work_is_counted_before_it_is_dead(cluster):
    await_ready(*cluster.daemons())
    door = cluster.managers[0].http
    for _ in range(2):
        post(door, claimed(door, "mail") + "/fail", {"delay": "1h"})
    counts = {'baton_queue_retrying_tasks{queue="mail"}': 2, 'baton_tasks{queue="mail",state="delayed"}': 2,
              **{f'baton_queue_failures_total{{queue="mail",kind="{kind}"}}': count
                 for kind, count in (("failed", 2), ("timed_out", 0))}}
    await_metrics(cluster.center, {**counts, 'baton_queue_failures_in_a_row{queue="mail"}': 2})
    post(door, claimed(door, "mail") + "/complete", {})
    await_metrics(cluster.center, {**counts, 'baton_queue_failures_in_a_row{queue="mail"}': 0})


@pytest.mark.cluster(managers=1, http=True)
def test_a_delay_does_not_count_as_waiting(cluster):
    await_ready(*cluster.daemons())
    post(cluster.managers[0].http, "/tasks", [{"queue": "late", "payload": "x", "delay": "1s"}, {"queue": "now", "payload": "x"}])
    await_metrics(cluster.center, {'baton_tasks{queue="late",state="ready"}': 1})
    await_condition(lambda: metrics(cluster.center.http)['baton_queue_ready_wait_seconds{queue="late"}'], PATIENCE, "it waits")
    found = metrics(cluster.center.http)
    for queue, has_delay in (("late", True), ("now", False)):
        age, wait = (found[f'baton_queue_{name}_seconds{{queue="{queue}"}}'] for name in ("oldest_ready_age", "ready_wait"))
        assert (age - wait > 0.5) == has_delay, (queue, age, wait)
    cluster.consume("late", 1)
    await_metrics(cluster.center, {'baton_queue_ready_wait_seconds{queue="late"}': 0})


@pytest.mark.cluster(managers=1, http=True)
def test_agents_are_counted_by_state_and_their_history_replays(cluster):
    with AgentProcess(cluster, "w1") as agent:
        post(cluster.managers[0].http, "/workers/w1/drain", {})
        await_metrics(cluster.center, {'baton_agents{state="draining"}': 1, 'baton_agents{state="offline"}': 0})
        agent.terminate()
        await_metrics(cluster.center, {'baton_agents{state="draining"}': 0, 'baton_agents{state="offline"}': 1})
        assert "agent down" in cluster.baton("events")  # Reading the archive also writes out its buffer.
        subprocess.run([BIN / "baton", "audit", "verify", "--data", cluster.center.data], timeout=PATIENCE, check=True)


@pytest.mark.cluster(managers=1, http=True)
def test_of_many_queues_the_busiest_are_named_and_the_rest_summed(cluster):
    await_ready(*cluster.daemons())
    queues = [f"q{number}" for number in range(109)] + ["z:busy/+"] * 20
    post(cluster.managers[0].http, "/tasks", [{"queue": queue, "payload": "x"} for queue in queues])
    await_metrics(cluster.center, {"baton_queues": 110, 'baton_tasks{queue="z:busy/+",state="ready"}': 20,
                                   'baton_tasks{queue="(other)",state="ready"}': 10})
    ready = [value for name, value in metrics(cluster.center.http).items() if 'state="ready"' in name]
    assert (len(ready), sum(ready)) == (101, len(queues))
    cluster.center.arguments += ["--metrics-queues-max", "110"]
    cluster.center.restart()
    await_metrics(cluster.center, {f'baton_tasks{{queue="{queue}",state="ready"}}': queues.count(queue) for queue in [*queues, "(other)"]})


@pytest.mark.cluster(managers=2, http=True)
def test_only_the_leader_tells_of_a_topic_and_without_one_its_shard_is_unavailable(cluster):
    await_ready(*cluster.daemons())
    add_subscribed_topic(cluster)
    leader, other = sorted(cluster.managers, key=lambda manager: "baton_topic" not in ask(manager.http, "/metrics")[1])

    def told(first: int, end: int, position: int, lag: int, lost: int) -> dict[str, float]:
        topic = {"first_offset": first, "end_offset": end, "sealed": 0}
        subscription = {"position": position, "lag_events": lag, "lost_events": lost}
        return {**{f'baton_topic_{name}{{topic="t"}}': value for name, value in topic.items()},
                **{f'baton_subscription_{name}{{topic="t",queue="group"}}': value for name, value in subscription.items()}}

    post(other.http, "/topics/t/events", [{"payload": "x" * 100}] * 7)
    await_metrics(leader, {**told(1, 8, 3, 5, 0), "baton_events_published_total": 7})
    assert metrics(leader.http)['baton_topic_bytes{topic="t"}'] > 700
    assert {name: value for name, value in metrics(other.http).items() if re.match("baton_(topic|subscription|events)", name)} == {
        "baton_events_published_total": 0}
    await_metrics(cluster.center, {'baton_shards{state="ok"}': 3, 'baton_shards{state="degraded"}': 0})
    cluster.baton("topic", "set", "t", "--keep-age", "1s")
    await_condition(lambda: metrics(leader.http)['baton_topic_first_offset{topic="t"}'] == 8, PATIENCE, "all is dropped")
    await_metrics(leader, {name: value for name, value in told(8, 8, 0, 0, 5).items() if "position" not in name})
    leader.kill()
    await_metrics(cluster.center, {'baton_shards{state="unavailable"}': 2})


@pytest.mark.cluster(managers=1, http=True)
def test_the_age_of_a_backup_appears_with_the_first_and_outlasts_a_restart(cluster):
    await_ready(*cluster.daemons())
    assert "baton_backup_age_seconds" not in metrics(cluster.center.http)
    cluster.baton("backup", "create", cluster.folder / "backup")
    status = json.loads(ask(cluster.managers[0].http, "/api/v1/center")[1])
    assert status["lastBackup"] and status["lastBackupBytes"] > 0, status
    await_ready(cluster.center.restart())
    await_condition(lambda: 0.5 < metrics(cluster.center.http).get("baton_backup_age_seconds", 0) < 300, PATIENCE, "it ages, in seconds")


@pytest.mark.cluster(managers=2, http=True, manager_arguments=["--zone", "north", "--move-rate", "64KiB"])
def test_a_drain_is_counted_and_its_move_degrades_no_shard(cluster):
    await_ready(*cluster.daemons())
    cluster.baton("produce", "-q", "q", stdin=("x" * 200_000 + "\n") * 45)
    cluster.baton("manager", "drain", "m1")
    await_metrics(cluster.center, {'baton_manager_draining{manager="m1"}': 1, 'baton_manager_drained{manager="m1"}': 0,
                                   'baton_manager_draining{manager="m2"}': 0, "baton_shards_moving": 1,
                                   'baton_shards{state="ok"}': 2, "baton_shards_sharing_zone": 0})
    door = cluster.managers[1].http
    moving, = (row for row in json.loads(ask(door, "/api/v1/shards")[1])["shards"] if "movingFrom" in row)
    assert (moving["movingFrom"], moving["movingTo"], moving["copies"][0]["zone"]) == ("m1", "m2", "north")
    assert {row["name"]: row.get("drain") for row in json.loads(ask(door, "/api/v1/managers")[1])["managers"]} == {
        "m1": "draining", "m2": None}
    cluster.managers[1].kill()
    await_metrics(cluster.center, {'baton_shards{state="ok"}': 0, 'baton_shards{state="degraded"}': 1})


def test_promtool_accepts_metrics_and_rules_and_the_manual_names_each():
    promtool("check", "config", DEPLOY / "prometheus/prometheus.yml")
    promtool("test", "rules", Path(__file__).with_name("alerts_test.yml"))
    promtool("test", "rules", Path(__file__).with_name("alerts_hours_test.yml"))
    with database() as server, Cluster(managers=1) as cluster, relay(server.url(), cluster.addresses()) as outbox:
        server.run("SELECT baton.enqueue('q', '')")
        cluster.consume("q", 1)
        of_relay = outbox.metrics()
    named: set[str] = set()
    page = (DEPLOY.parent / "docs/reference/metrics.md").read_text()
    for part, tls in zip(page.split("### TLS metrics"), (False, True), strict=True):
        named |= set(METRIC.findall(part))
        with Cluster(managers=1, http=True, tls=tls) as cluster:
            await_ready(*cluster.daemons())
            cluster.baton("schedule", "set", "s", "-q", "q", "--cron", "@yearly")
            add_subscribed_topic(cluster)
            door = cluster.managers[0].http
            post(door, claimed(door, "mail", taskType="send") + "/complete", {})
            cluster.baton("backup", "create", cluster.folder / "backup")
            texts = [ask(daemon.http, "/metrics")[1] for daemon in cluster.daemons()] + [of_relay]
        for text in texts:
            promtool("check", "metrics", stdin=text)
            for name, kind, sample in re.findall(r"^# TYPE (\w+) (\w+)\n(.*)", text, re.M):
                labels = ", ".join(f"`{label}`" for label in re.findall(r'(\w+)="', sample) if label != "le")
                assert f"| `{name}` | {kind} | {labels} |" in page, sample
        assert set(re.findall(r"^# TYPE (\w+)", "".join(texts), re.M)) ^ named == set()
    assert set(METRIC.findall(ALERTS.read_text())) - set(METRIC.findall("".join(texts))) == set()


def test_every_alert_links_to_a_runbook_that_names_it():
    base = '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}'
    for rule in yaml.safe_load(ALERTS.read_text())["groups"][0]["rules"]:
        assert sorted(rule["annotations"]) == ["description", "runbook_url", "summary"]
        link = re.fullmatch(re.escape(base) + r"/(runbooks/[a-z-]+)\.html", rule["annotations"]["runbook_url"])
        assert link and re.search(rf"\b{rule['alert']}\b", (DEPLOY.parent / f"docs/{link[1]}.md").read_text()), rule["alert"]


def test_an_external_label_sets_the_address_of_the_runbooks():
    rule = yaml.safe_load(ALERTS.read_text())["groups"][0]["rules"][0]
    for labels in ({}, {"manual_url": "https://baton.example/docs"}):
        link = labels.get("manual_url", "http://127.0.0.1:8080/docs") + "/runbooks/no-leader.html"
        alert = {"exp_labels": rule["labels"], "exp_annotations": rule["annotations"] | {"runbook_url": link}}
        test = {"interval": "1m", "external_labels": labels,
                "alert_rule_test": [{"eval_time": "2m", "alertname": "BatonCenterDown", "exp_alerts": [alert]}]}
        promtool("test", "rules", "/dev/stdin", stdin=json.dumps({"rule_files": [str(ALERTS)], "tests": [test]}))


def test_a_cluster_that_never_had_a_backup_alerts_after_30_hours():
    firing = 'count(ALERTS{alertname="BatonBackupOld",alertstate="firing"})'
    test = {"interval": "5m", "input_series": [{"series": 'up{job="baton-center"}', "values": "1x380"}],
            "promql_expr_test": [{"expr": firing, "eval_time": "29h", "exp_samples": []},
                                 {"expr": firing, "eval_time": "31h", "exp_samples": [{"labels": "{}", "value": 1}]}]}
    promtool("test", "rules", "/dev/stdin", stdin=json.dumps({"rule_files": [str(ALERTS)], "evaluation_interval": "5m", "tests": [test]}))


def dashboard_queries() -> set[str]:
    """Returns the dashboard's queries with Grafana's variables substituted."""
    dashboard = json.loads((DEPLOY / "grafana/baton.json").read_text())
    assert "Success rate" in [panel["title"] for panel in dashboard["panels"]]
    queries = {target["expr"] for panel in dashboard["panels"] for target in panel["targets"]}
    queries |= {re.sub(r"label_values\((\w+), (\w+)\)", r'\1{\2!=""}', variable["query"])
                for variable in dashboard["templating"]["list"] if variable["type"] == "query"}
    return {query.replace("$__rate_interval", "1m").replace("$__range", "1h").replace("$queue", ".*") for query in queries}


def test_the_dashboard_counts_work_once_when_the_lead_goes_there_and_back():
    names = "tasks_created", "tasks_finished", "claims_granted", "claims_uncertain", "claims_superseded"
    ten_a_second = {"c1": "0+150x20 stale _x1 3450+150x20", "c2": "_x21 3150+150x1 stale"}
    series = [{"series": f'baton_{name}_total{{instance="{center}"}}', "values": values}
              for name in names for center, values in ten_a_second.items()]
    checks = [{"expr": f"round({query.replace('[1m', '[2m')})", "eval_time": "6m", "exp_samples": [{"labels": "{}", "value": 10}]}
              for query in dashboard_queries() if "rate(" in query and any(name in query for name in names)]
    assert len(checks) == len(names)
    promtool("test", "rules", "/dev/stdin",
             stdin=json.dumps({"tests": [{"interval": "15s", "input_series": series, "promql_expr_test": checks}]}))


def test_the_dashboard_names_a_host_that_is_down_without_any_center():
    targets = {"a:8180": ("center", 0), "a:8080": ("manager", 0), "b:8180": ("center", 0), "b:8080": ("manager", 1),
               "[::1]:8080": ("manager", 1)}
    series = [{"series": f'up{{job="baton-{job}",instance="{instance}"}}', "values": str(up)} for instance, (job, up) in targets.items()]
    query, = (query for query in dashboard_queries() if "by (host)" in query)
    hosts = [{"labels": f'{{host="{host}"}}', "value": value} for host, value in (("a", 0), ("b", 0.5), ("[::1]", 1))]
    test = {"interval": "15s", "input_series": series, "promql_expr_test": [{"expr": query, "eval_time": "0s", "exp_samples": hosts}]}
    promtool("test", "rules", "/dev/stdin", stdin=json.dumps({"tests": [test]}))


def numbers(prometheus: str, query: str) -> list[float]:
    """Returns the query's values, omitting NaN."""
    status, text = ask(prometheus, "/api/v1/query?" + urllib.parse.urlencode({"query": query}))
    assert status == 200, f"{query}: {text}"
    return list(filter(math.isfinite, (float(series["value"][1]) for series in json.loads(text)["data"]["result"])))


@pytest.mark.cluster(http=True)
def test_every_query_of_the_dashboard_has_data_in_prometheus(cluster):
    await_ready(*cluster.daemons())
    add_subscribed_topic(cluster)
    ours = dict(zip((8180, 8080, 8081, 8082), (daemon.http for daemon in cluster.daemons())))
    config, log = cluster.folder / "prometheus.yml", cluster.folder / "prometheus.log"
    config.write_text(with_addresses(DEPLOY / "prometheus/prometheus.yml", ours).replace("15s", "1s"))
    shutil.copy(ALERTS, cluster.folder)
    with running([program("prometheus"), f"--config.file={config}", f"--storage.tsdb.path={cluster.folder}/series",
                  "--web.listen-address=127.0.0.1:0"], log):
        address = await_condition(lambda: re.search(r'"Listening on" address=(\S+)\n', log.read_text()), PATIENCE,
                                  "Prometheus listens")[1]
        await_condition(lambda: ask(address, "/-/ready")[0] == 200 and numbers(address, "up") == [1] * 4, PATIENCE,
                        "all daemons are scraped")
        without_data = {query.replace("15s", "1s") for query in dashboard_queries()}

        def work_and_ask() -> bool:
            manager = cluster.managers[0].http
            post(manager, claimed(manager, "mail", taskType="send") + "/complete", {})
            without_data.difference_update([query for query in without_data if numbers(address, query)])
            return not without_data

        await_condition(work_and_ask, PATIENCE, without_data)
        cluster.managers[2].kill()
        await_condition(lambda: numbers(address, 'ALERTS{alertname="BatonManagerDown",manager="m3"}'), PATIENCE,
                        "an alert is on its way")
