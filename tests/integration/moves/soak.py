"""The run of scripts/dev soak-moves. Machine N has the manager mN, and three of the machines also have the center cN."""
import argparse
import itertools
import json
import os
import shutil
import subprocess
import sys
import time
from collections import Counter

from tests.harness.cluster import Cluster
from tests.harness.daemon import Center, Daemon
from tests.harness.paths import BIN
from tests.harness.shards import copies_of
from tests.harness.waiting import PATIENCE
from tests.integration.moves.mixed_load import MixedLoad

MACHINES = 5
MINUTES_PER_REPLACEMENT = 2
MOVES_END_WITHIN = 5 * PATIENCE


class Soak:
    def __init__(self, cluster: Cluster, load: MixedLoad) -> None:
        self.cluster, self.load = cluster, load
        self.counts: Counter[str] = Counter()
        self._numbers = itertools.count(len(cluster.managers) + 1)
        self._began = time.monotonic()
        self._replaced: list[Daemon] = []  # Each keeps its port from the restored clusters, since clients still try it.

    def run(self, minutes: float) -> None:
        replacements = max(MACHINES, int(minutes / MINUTES_PER_REPLACEMENT))
        steps = [self.grow, self.grow, *itertools.islice(itertools.cycle([self.drain, self.kill]), replacements)]
        for number, step in enumerate(steps, 1):
            self.load.add_to_catalog(f"step-{number}")
            step()
            self.cluster.shards.await_ok(MOVES_END_WITHIN)
            self.load.await_progress()
            self.counts[f"{step.__name__}s"] += 1
            time.sleep(max(0, self._began + 60 * minutes * number / len(steps) - time.monotonic()))

    def grow(self) -> None:
        new = self._add_manager()
        self._back_up_and_restore()
        self.cluster.shards.await_rows(lambda shards: any(new.name in copies_of(row) and row["owner"] != new.name
                                                          for row in shards.values()),
                                  f"{new.name} has taken over a copy", MOVES_END_WITHIN)

    def drain(self) -> None:
        old, center = self._oldest_machine()
        new = self._add_manager()
        self._operate("manager", "drain", old.name)
        self._back_up_and_restore()
        self._operate("manager", "drain", old.name, "--wait")
        self._operate("manager", "remove", old.name)
        old.await_exit(0)
        old.wipe()
        self.cluster.managers.remove(old)
        if center:
            self._add_center(new)
            self._remove_center(center)

    def kill(self) -> None:
        old, center = self._oldest_machine()
        self._say(f"the machine of {old.name} is lost")
        for daemon in filter(None, (old, center)):
            daemon.wipe()
        self.cluster.managers.remove(old)
        self.cluster.shards.await_rows(lambda shards: all(row["leader"] not in (None, old.name) for row in shards.values()), "others lead")
        self._back_up_and_restore()
        self.cluster.shards.await_rows(lambda shards: not any(old.name in copies_of(row) for row in shards.values()),
                                  f"the copies of {old.name} are repaired", MOVES_END_WITHIN)
        self._operate("manager", "remove", old.name)
        new = self._add_manager(old.address)  # As in the runbook, it takes the place of the lost machine.
        if center:
            self._add_center(new)
            self._remove_center(center)

    def _say(self, text: str) -> None:
        print(f"{time.monotonic() - self._began:6.0f} s  {text}", file=sys.stderr, flush=True)

    def _operate(self, *words: str) -> None:
        self._say("baton " + " ".join(words))
        self.cluster.baton(*words, "--timeout", f"{MOVES_END_WITHIN}s", timeout=MOVES_END_WITHIN + PATIENCE)

    def _oldest_machine(self) -> tuple[Daemon, Center | None]:
        manager = self.cluster.managers[0]
        self._replaced.append(manager)
        return manager, next((center for center in self.cluster.centers if center.name[1:] == manager.name[1:]), None)

    def _add_manager(self, address: str | None = None) -> Daemon:
        self.cluster.center = self.cluster.group.leader()  # A new manager is told only of this center.
        manager = self.cluster.add_manager(f"m{next(self._numbers)}")
        manager.address = address
        manager.start()
        self.cluster.shards.await_rows(lambda shards: any(row["owner"] == manager.name and row["state"] == "ok" for row in shards.values()),
                                  f"{manager.name} has a shard")
        self._say(f"{manager.name} has joined")
        return manager

    def _add_center(self, beside: Daemon) -> None:
        center = self.cluster.new_center(f"c{beside.name[1:]}")
        self._operate("center", "add", center.name, center.address)
        self.cluster.await_up(center.start())

    def _remove_center(self, center: Center) -> None:
        runs = center.alive()
        self._operate("center", "remove", center.name)
        if runs:
            center.await_exit(1)
            assert "removed from the cluster" in center.said(), center.said()
            center.wipe()
        self.cluster.centers.remove(center)
        self.cluster.group.await_voters(3)
        self.counts["centers_replaced"] += 1

    def _back_up_and_restore(self) -> None:
        """Each backup builds on the previous one, which is deleted before the restore."""
        confirmed = self.load.confirmed()
        self.cluster.baton("backup", "create", "--keep", 1, self.cluster.folder / "backups", timeout=MOVES_END_WITHIN)
        delivered = self.load.flowing.delivered()
        backup, = self.cluster.folder.glob("backups/2*")
        with Cluster(managers=0, copies=1, start=False, keep=self.cluster.keep) as trial:
            out = trial.folder / "out"
            for words in (["verify", backup], ["restore", backup, "--to", out, "--generation", "2"]):
                subprocess.check_output([BIN / "baton", "backup", *words], timeout=MOVES_END_WITHIN)
            trial.center.data = out / "center"
            for folder in sorted(out.glob("managers/*")):
                trial.add_manager(folder.name).data = folder
            trial.start()
            confirmed.check_in(trial, delivered)
        shutil.rmtree(trial.folder, ignore_errors=True)  # --keep is for one that has failed.
        self.counts["backups_restored"] += 1
        self._say(f"a backup has restored {len(confirmed.waiting)} waiting tasks, {len(confirmed.offsets)} events "
                  f"and {len(confirmed.jobs)} results with their logs")


def main() -> None:
    parser = argparse.ArgumentParser("scripts/dev soak-moves")
    parser.add_argument("--minutes", type=float, default=30)
    parser.add_argument("--rate", type=int, default=200)
    parser.add_argument("--keep", action="store_true")
    flags = parser.parse_args()
    os.environ["BATON_SPREAD"] = "1"
    began = time.monotonic()
    with Cluster(centers=3, copies=3, keep=flags.keep) as cluster:
        cluster.baton("center", "set", "--repair-after", "5s")
        with MixedLoad(cluster, flags.rate).running() as load:
            soak = Soak(cluster, load)
            soak.run(flags.minutes)
        confirmed = load.confirmed()
        assert cluster.queue("waiting")["ready"] == len(confirmed.waiting)
        confirmed.check_in(cluster, load.flowing.delivered())
        for name in confirmed.names:  # A run during the stop would reach only some copies.
            cluster.baton("schedule", "pause", name)
        cluster.stop_and_verify()
    tasks = load.judged + sum(map(len, (confirmed.flowing, confirmed.waiting, confirmed.jobs)))
    print(json.dumps({"minutes": round((time.monotonic() - began) / 60, 1), "tasks": tasks, "events": len(confirmed.offsets),
                      **soak.counts}))


if __name__ == "__main__":
    main()
