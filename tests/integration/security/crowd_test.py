"""5,000 clients that shake hands at once cause no election, and cost no claim that has had a heartbeat. Prints what it measured."""
import asyncio
import contextlib
import os
import resource
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.harness.cluster import Cluster
from tests.harness.load import Load
from tests.harness.rest import metrics, new_claim, operate, submit
from tests.harness.security import context_of
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.operations.operator_tools import running
from tests.integration.security.crowd import CLIENTS, crowd

CONSUMERS = 20  # They have claims with the usual lease, and must come back within the crowd.


@pytest.mark.slow
@pytest.mark.own_process  # It raises the limit of open files.
@pytest.mark.timeout(900)
def test_a_crowd_at_a_manager_and_at_the_leading_center_disturbs_nothing():
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with Cluster(centers=3, copies=3, tls=True) as cluster, contextlib.ExitStack() as stack:
        def state() -> object:
            return (cluster.group.term(), {shard: row["term"] for shard, row in cluster.shards.rows().items()},
                    metrics(cluster.group.leader().http)["baton_claims_uncertain_total"],
                    [metrics(manager.http)["baton_center_connections_total"] for manager in cluster.managers])

        claim = new_claim(cluster.door(), "held")
        cluster.security.add_user("mill", "consume:long", "look:spare")
        tasks = [next(iter(submit(cluster.door(), "long"))) for _ in range(CONSUMERS)]
        command = cluster.security.command_of("mill", "consume", "-q", "long", "-n", 1, "--exec",
                                              f"until test -e {cluster.folder}/over; do sleep 1; done", managers=cluster.door().address)
        consumers = [stack.enter_context(running(command, cluster.folder / f"consumer-{n}")) for n in range(CONSUMERS)]
        await_condition(lambda: cluster.queue("long")["claimed"] == CONSUMERS, PATIENCE, "all hold a claim")

        def lease_time() -> int:
            return int(cluster.rows("center", "status")[0]["lease_time_ms"])

        # Until its first heartbeat, a consumer relies on only a third of its lease.
        await_condition(lambda since=lease_time(): lease_time() > since + 5000, PATIENCE, "all have sent a heartbeat")

        def send_consumers_into_the_crowd() -> None:
            await_condition(lambda: len(os.listdir(f"/proc/{cluster.door().process.pid}/fd")) > CLIENTS / 5, PATIENCE, "the crowd is there")
            cluster.baton("user", "set", "mill", "--allow", "consume:long", managers=cluster.managers[-1].address)  # closes its connections

        context = context_of(cluster.security.admin)
        context.set_ecdh_curve("prime256v1")  # With a dearer one, this one process could not keep up the crowd.
        with Load(cluster) as load, ThreadPoolExecutor() as pool:
            before = state()
            sent = pool.submit(send_consumers_into_the_crowd)
            for daemon in (cluster.door(), cluster.group.leader()):
                began = time.monotonic()
                cut_off = asyncio.run(crowd(context, daemon.address))
                print(f"{daemon.name}: {CLIENTS / (time.monotonic() - began):.0f} handshakes a second, {cut_off} cut off")
                load.await_progress()
            sent.result()
            assert state() == before
        assert operate(cluster.door(), claim, "complete") == 200
        (cluster.folder / "over").touch()
        for consumer in consumers:
            consumer.await_exit(0)
        assert {[row["cause"] for row in cluster.rows("task", "history", task)].count("granted") for task in tasks} == {1}
