#!/usr/bin/python3
"""The run of scripts/upgrade.sh. BATON_OLD_BIN names the folder of the older programs."""
import os
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "centers"))
from centers import Load, examine
from operator_tools import PATIENCE, expect
from trio import BIN, Daemon, Trio, await_condition, run_cases

OLD = Path(os.environ["BATON_OLD_BIN"])


def take(daemon: Daemon, programs: Path) -> None:
    daemon.program = str(programs.resolve() / Path(daemon.program).name)
    daemon.start()


def an_upgrade_can_go_back_and_forth_under_load() -> None:
    with Trio(managers=0, start=False) as trio:
        take(trio.center, OLD)
        for name in ("m1", "m2", "m3"):
            take(trio.add_manager(name), OLD)

        def await_up() -> None:
            await_condition(lambda: [row["state"] for row in trio.rows("manager", "ls", code=None)] == ["up"] * 3, PATIENCE, "all are up")

        def status() -> dict:
            return trio.rows("center", "status")[0]
        await_up()
        with Load(trio, "old", programs=OLD) as old, Load(trio, "new") as new:
            # The package takes the center first. Going back takes it last, so each mix is seen.
            for step, programs, daemons in (("forward", BIN, trio.daemons()), ("back", OLD, [*trio.managers, trio.center]),
                                            ("forward again", BIN, [*trio.managers, trio.center])):
                for daemon in daemons:
                    expect(daemon.terminate(), 0)
                    take(daemon, programs)
                    await_up()
                    old.await_progress(20)
                    new.await_progress(20)
                print(f"{step}: {len(old.confirmed()) + len(new.confirmed()):,} tasks so far", flush=True)
            before = status()["feature_level"]
            trio.baton("center", "finalize", "--yes")
            expect(status()["final"], True)
            print(f"finalized: from level {before} to {status()['feature_level']}", flush=True)
            old.await_progress(20)
            new.await_progress(20)
        print(f"{len(old.confirmed()) + len(new.confirmed()):,} tasks: 0 failed, 0 lost, 0 delivered twice", flush=True)
        for daemon in [*trio.managers, trio.center]:
            expect(daemon.terminate(), 0)
            examine(daemon, "fsck")
        examine(trio.center, "audit verify")


run_cases([an_upgrade_can_go_back_and_forth_under_load])
