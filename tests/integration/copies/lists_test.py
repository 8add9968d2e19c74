"""The lists and `can-stop` give one picture of a sick daemon, and the safe repair is named first."""
import json
import subprocess

import pytest

from tests.harness.cluster import Cluster
from tests.harness.daemon import set_flag
from tests.harness.network import cut
from tests.harness.rest import ask, submit
from tests.harness.shards import copies_of
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.centers.mishaps import tear
from tests.integration.copies.copies import NO_ROOM, open_stretch


def await_problems(cluster: Cluster, noun: str, **wanted: tuple[str, list[str]]) -> None:
    """Waits until `baton NOUN ls` has these states and problems, and all other rows are well."""
    seen = {}

    def holds() -> bool:
        rows = map(json.loads, cluster.baton(noun, "ls", "-o", "jsonl", "--timeout", "2s", code=None).splitlines())
        seen.clear()
        seen.update({row["name"]: (row["state"], row["problems"]) for row in rows})
        return bool(seen) and wanted == {name: row for name, row in seen.items() if row not in (("up", []), ("ok", []))}
    await_condition(holds, PATIENCE, (noun, wanted, "but", seen))


def said_by(cluster: Cluster, words: str, code: int) -> str:
    done = subprocess.run(cluster.command(*words.split()), capture_output=True, text=True, check=False)
    assert done.returncode == code, done
    return done.stderr


def rest_rows(cluster: Cluster, what: str, query: str = "") -> list[dict]:
    return json.loads(ask(cluster.door().http, f"/api/v1/{what}{query}")[1])[what]


@pytest.mark.cluster(copies=3)
def test_a_full_manager_is_named_everywhere_and_is_not_counted_on(cluster):
    cluster.baton("topic", "create", "t")
    cluster.shards.await_ok()
    full = cluster.named("m3")
    full.terminate()
    set_flag(full, "--disk-free-min", NO_ROOM)
    full.start()

    await_problems(cluster, "manager", m3=("up", ["disk full"]))
    cluster.shards.await_rows(lambda shards: all(row["state"] == "degraded" and "m3: disk full" in row["problems"]
                                            for row in shards.values()), "all name m3")
    for noun in ("manager", "shard", "topic"):
        assert "disk full" in cluster.baton(noun, "ls"), noun
    assert [row["problems"] for row in rest_rows(cluster, "managers") if row["name"] == "m3"] == [["disk full"]]
    await_condition(lambda: rest_rows(cluster, "topics")[0]["degraded"], PATIENCE, "the topic is degraded")
    assert "m3: disk full" in said_by(cluster, "manager can-stop m1", 4)


@pytest.mark.cluster(centers=3, managers=1)
def test_a_full_center_is_named_and_is_not_counted_on(cluster):
    full, other = cluster.group.followers()
    full.terminate()
    set_flag(full, "--disk-free-min", NO_ROOM)
    full.start()

    await_condition(lambda: cluster.group.members().get(full.name, {}).get("problems") == ["disk full"], PATIENCE, "it is named")
    assert "disk full" in cluster.baton("center", "ls")
    assert f"{full.name}: disk full" in said_by(cluster, f"center can-stop {other.name}", 4)
    assert cluster.rows("center", "status")[0]["tolerates"] == 0


@pytest.mark.slow
@pytest.mark.cluster(centers=3, copies=3)
def test_a_daemon_that_is_down_is_no_problem_of_the_others(cluster):
    cluster.baton("topic", "create", "t")
    cluster.shards.await_ok()
    cluster.named("m3").kill()
    cluster.centers[2].kill()

    await_problems(cluster, "topic", t=("degraded", ["m3: down"]))
    await_problems(cluster, "manager", m3=("down", []))
    await_problems(cluster, "center", c3=("down", []))


@pytest.mark.slow
@pytest.mark.rig
@pytest.mark.cluster(centers=3, copies=3, namespaces=True)
def test_a_broken_link_is_named_and_nobody_is_listed_as_down(cluster):
    leader, (far, other) = cluster.group.leader(), cluster.group.followers()
    with cut([cluster.named("m1")], [cluster.named("m2")]), cut([leader], [far]):
        await_problems(cluster, "manager", m1=("up", ["cannot reach m2"]), m2=("up", ["cannot reach m1"]))
        await_problems(cluster, "center", **{leader.name: ("up", [f"cannot reach {far.name}"]), far.name: ("behind", [])})
        for row in cluster.shards.rows().values():
            assert row["state"] == "degraded" and "down" not in copies_of(row).values(), row
        assert "m1: cannot reach m2" in said_by(cluster, "manager can-stop m3", 4)
        assert f"cannot reach {far.name}" in said_by(cluster, f"center can-stop {other.name}", 4)
    await_problems(cluster, "manager")
    await_problems(cluster, "center")


@pytest.mark.slow
@pytest.mark.rig
@pytest.mark.cluster(copies=3, namespaces=True)
def test_a_shard_that_stays_without_a_leader_is_unavailable_but_needs_no_recovery(cluster):
    first, second, third = cluster.managers
    with cut([first], [second, third]), cut([second], [third]):
        cluster.shards.await_rows(lambda shards: all(row["state"] == "unavailable" and not row["leader"] for row in shards.values()),
                             "all are unavailable")
        assert cluster.rows("center", "status")[0]["shards_unavailable"] == 3
        assert "needs no recovery" in said_by(cluster, "shard recover 1 --dry-run", 4)
    cluster.shards.await_ok()


@pytest.mark.slow
@pytest.mark.cluster(centers=3, managers=1)
def test_without_a_majority_center_ls_shows_what_the_rest_knows_and_fails(cluster):
    for center in cluster.centers[:2]:
        center.kill()

    await_problems(cluster, "center", c1=("down", []), c2=("down", []))
    rows = json.loads(cluster.baton("center", "ls", "-o", "json", "--timeout", "1s", code=5))
    assert [(row["role"], row["index"] > 0) for row in rows] == [("voter", False), ("voter", False), ("voter", True)]
    assert [row["state"] for row in rest_rows(cluster, "centers", "?evenWithoutLeader=true")] == ["down", "down", "up"]
    cluster.baton("center", "can-stop", "c1", "--timeout", "1s", code=5)

    cluster.centers[2].kill()
    await_condition(lambda: not rest_rows(cluster, "centers", "?evenWithoutLeader=true"), PATIENCE, "what c3 said is forgotten")


@pytest.mark.slow
@pytest.mark.cluster(copies=3)
def test_trust_in_the_tail_is_named_before_a_recovery(cluster):
    _, torn, lost = cluster.managers
    shard = cluster.shards.owned_by(lost)
    text = open_stretch(cluster)
    tasks = submit(lost, "q")
    torn.kill()
    lost.wipe()
    tear(torn, text)
    torn.start().await_said("--trust-tail")
    cluster.await_down(lost)
    cluster.shards.await_rows(lambda shards: copies_of(shards[shard]) == {"m1": "up", "m2": "doubtful", "m3": "down"}, "m2 is in doubt")

    advice = said_by(cluster, f"shard recover {shard} --dry-run", 0)
    assert "m2 with --trust-tail" in advice.splitlines()[0] and "only the lost machine had is lost" in advice, advice
    assert "--trust-tail" in said_by(cluster, "shard ls", 0)
    assert "--trust-tail" in said_by(cluster, "manager remove m3", 4)

    torn.kill()
    torn.arguments.append("--trust-tail")
    torn.start()
    cluster.check_delivers("q", tasks)
