#!/usr/bin/python3
"""Events and tombstones age by the cluster's calendar, not by the clock of one machine."""
import itertools
from collections.abc import Iterable
from pathlib import Path

from tests.harness.cluster import Cluster
from tests.harness.daemon import Daemon
from tests.harness.topics import check_numbers, column, span
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.cases import run, skip
from tests.integration.copies.copies import await_stored
from tests.rig.faults import Clock, why_not

HOUR, DAY = 3600, 24 * 3600
FILLER = {"entity": "filler", "payload": "x" * 200_000}  # 30 of them close a stretch


class Clocked(Cluster):
    """with Clocked() as cluster: as Topics, with wall clocks that can be set."""

    def __init__(self) -> None:
        self._clocks: dict[str, Clock] = {}
        super().__init__(copies=3, variables_of=self._variables)

    def _variables(self, folder: Path, name: str) -> dict[str, str]:
        return self._clocks.setdefault(name, Clock(folder, name)).variables

    def set_clocks(self, seconds: int, daemons: Iterable[Daemon]) -> None:
        for daemon in daemons:
            self._clocks[daemon.name].jump(seconds)

    def restart_at(self, seconds: int) -> None:
        """Sets all clocks while all are down, since a leader that runs on pauses between the steps of retention."""
        with self.without(*self.daemons()):
            self.set_clocks(seconds, self.daemons())

    def await_offsets(self, topic: str, offsets: list[int]) -> None:
        await_condition(lambda: column(self.topics.read(topic), "offset") == offsets, PATIENCE, f"{topic} has only {offsets}")


def one_machine_whose_clock_is_days_off_deletes_nothing() -> None:
    """Each new event pushes an old one over the limit of bytes, which shows that retention has looked."""
    for machine, seconds in itertools.product(("leader", "center", "center leader"), (3 * DAY, -3 * DAY)):
        with Clocked() as cluster:
            cluster.topics.run("create t --keep-age 5m --keep-bytes 950000")  # The age is looked at every 3 s.
            cluster.topics.publish("t", [event := "x" * 100_000] * 10)
            wrong = [cluster.center if role == "center" else cluster.topics.leader_of("t") for role in machine.split()]
            cluster.set_clocks(seconds, wrong)
            for first in span(2, 11):
                if first == 7:
                    with cluster.without(*wrong):
                        pass
                if first == 10:
                    cluster.restart_at(0)  # Events that got the time of a slow clock would be days old now.
                cluster.topics.publish("t", [event])
                cluster.topics.await_topic("t", first=first)
            assert column(cluster.topics.read("t"), "offset") == span(11, 20)


def a_wrong_clock_that_the_center_and_a_manager_share_deletes_nothing_while_another_is_away() -> None:
    for seconds in (3 * DAY, -3 * DAY):
        with Clocked() as cluster:
            cluster.topics.run("create t --keep-age 5m --keep-bytes 950000")
            cluster.topics.publish("t", [event := "x" * 100_000] * 10)
            leader = cluster.topics.leader_of("t")
            cluster.set_clocks(seconds, [cluster.center, leader])
            cluster.others(leader)[0].kill()
            for first in span(2, 11):
                if first == 9:
                    cluster.restart_at(0)
                cluster.topics.publish("t", [event])
                cluster.topics.await_topic("t", first=first)
            assert column(cluster.topics.read("t"), "offset") == span(11, 20)


def events_go_when_all_clocks_say_that_they_are_too_old() -> None:
    with Clocked() as cluster:
        cluster.topics.run("create t --keep-age 36h")
        cluster.topics.publish("t", [1, 2])
        cluster.restart_at(DAY)
        cluster.topics.publish("t", [3, 4])
        check_numbers(cluster.topics.read("t"), 1, 4)
        cluster.restart_at(2 * DAY)
        cluster.topics.await_topic("t", first=3)
        check_numbers(cluster.topics.read("t"), 3, 4)
        assert "2 events are gone" in cluster.topics.outputs("read t --from 1")[1]


def a_tombstone_stays_for_a_day_and_then_a_reader_from_before_must_start_again() -> None:
    with Clocked() as cluster:
        cluster.topics.run("create t --compact")
        cluster.topics.publish("t", [{"entity": entity, "payload": "value"} for entity in ("kept", "early", "late")])
        early, *_ = cluster.topics.publish("t", [{"entity": "early", "deleted": True}, *[FILLER] * 30])
        cluster.restart_at(2 * HOUR)
        late, *_, filler = cluster.topics.publish("t", [{"entity": "late", "deleted": True}, *[FILLER] * 30])
        assert column(cluster.topics.read("t"), "offset") == [1, early, late, filler]
        for seconds, expired, left in ((25 * HOUR, early, [late, filler]), (2 * DAY, late, [filler])):
            cluster.restart_at(seconds)
            cluster.await_offsets("t", [1, *left])
            cluster.topics.check_refused(f"read t --from {expired}", 4, "start again from the first event")
            assert set(left) <= set(column(cluster.topics.read(f"t --from {expired + 1}"), "offset"))
        cluster.stop_and_verify()


def a_copy_that_left_with_a_tombstone_in_its_open_stretch_does_not_bring_the_value_back() -> None:
    with Clocked() as cluster:
        cluster.topics.run("create t --compact")
        live = cluster.topics.publish("t", [{"entity": "deleted", "payload": "value"}, *({**FILLER, "entity": f"e{n}"} for n in range(30))])[1:]
        cluster.topics.publish("t --subject the.tombstone", [{"entity": "deleted", "deleted": True}])
        leader = cluster.topics.leader_of("t")
        away, third = cluster.others(leader)
        await_stored("the.tombstone", away)
        with cluster.without(away):
            live.append(cluster.topics.publish("t", [FILLER] * 150)[-1])
            cluster.set_clocks(2 * DAY, cluster.daemons())
            cluster.await_offsets("t", live)
        with cluster.without(third):  # Then only the copy that was away can win the election.
            live += cluster.topics.publish("t --entity last", ["x"])
            leader.kill()
            third.start()
            cluster.topics.await_topic("t", leader=away.name)
            assert column(cluster.topics.read("t"), "offset") == live
            cluster.topics.check_refused("get t deleted", 3, "no value")


if missing := why_not("clock_jump"):
    skip(missing)
run([], slow=[one_machine_whose_clock_is_days_off_deletes_nothing,
              a_wrong_clock_that_the_center_and_a_manager_share_deletes_nothing_while_another_is_away,
              events_go_when_all_clocks_say_that_they_are_too_old,
              a_tombstone_stays_for_a_day_and_then_a_reader_from_before_must_start_again,
              a_copy_that_left_with_a_tombstone_in_its_open_stretch_does_not_bring_the_value_back])
