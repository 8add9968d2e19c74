"""Idle topics cost a manager little memory, whatever they once took."""
import re
from pathlib import Path

import pytest

from tests.harness.daemon import Daemon
from tests.harness.waiting import PATIENCE, await_condition

TOPICS = 256
COST_MAX_MIB = 64


def resident_mib(manager: Daemon) -> int:
    return int(re.search(r"VmRSS:\s*(\d+)", Path(f"/proc/{manager.process.pid}/status").read_text())[1]) >> 10


@pytest.mark.slow
@pytest.mark.cluster(copies=3, manager_arguments=["--election-timeout", "2s"])
@pytest.mark.timeout(900)
def test_idle_topics_give_their_memory_back(cluster):
    """Half of them take large events, which fill the caches. The others take many entities, which fill the tables."""
    if b"__asan_init" in Path(f"/proc/{cluster.managers[0].process.pid}/exe").read_bytes():
        pytest.skip("the sanitizer keeps freed memory")
    empty = list(map(resident_mib, cluster.managers))
    for number in range(TOPICS // 2):
        cluster.topics.run(f"create large{number}")
        cluster.topics.run(f"create many{number} --compact")
    for number in range(TOPICS // 2):
        cluster.topics.run(f"publish large{number}", stdin=("x" * 100_000 + "\n") * 20)
        cluster.topics.publish(f"many{number}", ({"entity": f"{entity:0100}", "payload": "x"} for entity in range(3000)))
    costs: list[int] = []

    def is_given_back() -> bool:
        costs[:] = [resident_mib(manager) - before for manager, before in zip(cluster.managers, empty)]
        return max(costs) <= COST_MAX_MIB
    await_condition(is_given_back, 2 * PATIENCE, ("the topics cost little, but they take MiB:", costs))
    print(f"{TOPICS} idle topics cost {costs} MiB, beside {empty}")
