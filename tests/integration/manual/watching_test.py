"""The guides to REST, proxies and monitoring, and the runbooks for queues, disks and load."""
import json

import pytest

from tests.integration.manual.reader import Reader

API = "http://127.0.0.1:8080/api/v1"
HOSTS = "h1", "h2", "h3"


def claim(reader: Reader, queue: str, lease: str) -> dict:
    reader.run(f"echo payload | baton produce -q {queue}")
    return json.loads(reader.run(f"curl -sf {API}/queues/{queue}/claims -d wait=100 -d lease={lease}"))["claims"][0]


def test_curl_sends_claims_and_completes_a_task():
    with Reader("docs/guides/rest.md") as reader:
        reader.follow()


@pytest.mark.slow
def test_the_example_worker_keeps_a_task_for_longer_than_its_lease():
    with Reader("docs/guides/rest.md") as reader:
        reader.untyped.clear()  # The case above types the page.
        reader.run("baton dev --managers 1 &")
        reader.run("baton queue set squares --lease 5s --max-expiries 1; id=$(echo 1 | baton produce -q squares)")
        reader.run("PYTHONPATH=docs/examples python3 -c 'import squares, time; "
                   """squares.handle = lambda _: time.sleep(12) or "late"; squares.work(["127.0.0.1:8080"])' &""")
        assert reader.run("baton task wait $id").split()[1:3] == ["done", "late"]


@pytest.mark.slow
def test_haproxy_serves_both_protocols():
    with Reader("docs/guides/proxy.md") as reader:
        reader.leave_to("operations/nginx.py", "nginx", blocks=1)
        reader.follow()


@pytest.mark.slow
def test_prometheus_scrapes_the_production_cluster():
    with Reader("docs/guides/monitoring.md") as reader:
        reader.start_cluster()
        reader.follow()
        assert "BatonDiskFilling" in reader.run("curl -s http://127.0.0.1:9090/api/v1/rules")


def test_a_paused_queue_without_workers_runs_again():
    with Reader("docs/runbooks/queue-stuck.md") as reader:
        reader.run("baton dev --managers 1 &")
        reader.run("seq 3 | baton produce -q mail && baton queue pause mail")
        reader.follow("Find out what the tasks wait for", "Get the queue moving")
        assert "none of its tasks is claimed" in reader.run("baton task explain $id")
        reader.run("baton consume -q mail -n 3")
        reader.follow()


def test_dead_tasks_are_redriven_or_purged_by_their_reason():
    with Reader("docs/runbooks/tasks-failing.md") as reader:
        reader.run("baton dev --managers 1 &")
        for reason in ["invalid address", *["connection refused"] * 3]:
            task = claim(reader, "mail", "1h")
            reader.run(f"id={task['taskId']}; curl -sf http://127.0.0.1:8080{task['url']}/fail -d dead=true -d 'reason={reason}'")
        reader.follow("Pause the queue and find the cause")
        reader.run("baton consume -q mail -n 3 &")
        reader.follow()


@pytest.mark.slow
def test_held_tasks_are_completed_resumed_or_killed():
    with Reader("docs/runbooks/tasks-interrupted.md") as reader:
        reader.run("baton dev --managers 1 &")
        reader.run("baton queue set pay --on-uncertain hold")
        tasks = [claim(reader, "pay", "3s")["taskId"] for _ in range(3)]
        reader.wait_until(f"curl -s {API}/queues/pay | grep -q '\"held\":3'")
        reader.run(f"id={tasks[0]}")
        reader.follow("Stop the interruptions")
        listing, *decisions = reader.section("Decide about held tasks")
        listed = reader.type(listing)
        for task, decision, state in zip(tasks, decisions, ("done", "ready", "dead"), strict=True):
            reader.run(f"id={task}")
            reader.type(decision)
            assert task in listed and json.loads(reader.run(f"curl -s {API}/tasks/$id"))["state"] == state
        reader.follow()


@pytest.mark.slow
def test_a_purge_frees_a_disk_that_a_backlog_has_filled():
    with Reader("docs/runbooks/disk-full.md") as reader:
        reader.run("mkdir /var/lib/baton && mount -t tmpfs -o size=400m none /var/lib/baton", on="h2")
        reader.start_cluster()
        reader.run("baton topic create orders && head -c 1000000 /dev/urandom > big")
        reader.run("baton produce -q mail --manager h2:7101 --file-per-task $(yes big | head -200)")
        reader.run("fallocate -l $(($(df --output=avail /var/lib/baton | tail -1) - 40000))K /var/lib/baton/other", on="h2")
        reader.wait_until("journalctl -u baton-manager@m2 | grep 'disk almost full, new tasks are refused'", on="h2")
        reader.follow()
        assert "disk has room again" in reader.run("journalctl -u baton-manager@m2", on="h2")


@pytest.mark.slow
def test_the_settings_for_a_slow_cluster_are_accepted():
    with Reader("docs/runbooks/slow-cluster.md") as reader:
        reader.start_cluster()
        reader.follow()


@pytest.mark.slow
def test_the_commands_for_a_center_without_memory_work():
    with Reader("docs/runbooks/memory-full.md") as reader:
        reader.start_cluster()
        reader.follow()


@pytest.mark.slow
def test_refused_tasks_are_accepted_after_the_repairs():
    with Reader("docs/runbooks/sends-refused.md") as reader:
        reader.start_cluster()
        reader.run("baton queue set mail --max-tasks 1000 && seq 1000 | baton produce -q mail && baton queue set old-reports --lease 1m")
        sends = "echo x | baton produce -q mail", "head -c 2000000 /dev/zero > big; baton produce -q large --file-per-task big"
        assert all(reader.machines.attempt(f"{send} --timeout 2s")[0] for send in sends)
        for host in HOSTS:
            reader.run("systemctl stop baton-center", on=host)
        reader.follow("Find the failing health check")
        for host in HOSTS:
            reader.run("systemctl start baton-center", on=host)
        reader.follow()
        for host in HOSTS:  # The page links to the guide on restarting.
            reader.wait_until(f"baton manager can-stop m{host[1]}")
            reader.run(f"systemctl restart baton-manager@m{host[1]}", on=host)
        for send in sends:
            reader.run(send)


@pytest.mark.slow
def test_an_overdue_schedule_runs_again():
    with Reader("docs/runbooks/schedule-overdue.md") as reader:
        reader.start_cluster()
        reader.run("baton queue set chores --max-tasks 1 && echo filler | baton produce -q chores --key filler")
        reader.run("baton user add shop --allow produce,operate:chores && (umask 077; baton secret add shop > shop.secret)")
        reader.run("baton schedule set sweep -q chores --every 5s --payload uploads --overlap allow --secret-file shop.secret")
        reader.follow("Find the cause", "If the queue is full", "Check that it worked")
        reader.run("baton schedule set sweep -q chores --every 5s --payload uploads --secret-file shop.secret && baton user remove shop")
        assert "may no longer produce" in reader.follow()
        assert "problem" not in reader.run("baton schedule show sweep")


@pytest.mark.slow
def test_the_evidence_for_an_audit_can_be_verified():
    """No input makes a center violate a guarantee, so this cluster is healthy."""
    with Reader("docs/runbooks/audit-violation.md") as reader:
        reader.start_cluster()
        reader.run("id=$(echo x | baton produce -q mail)")
        for host in HOSTS:  # A new center has not written its history yet.
            reader.wait_until("baton audit verify --data /var/lib/baton/center", on=host)
        reader.follow()
        reader.run("baton audit verify --data /var/backups/center-audit", on="h2")
