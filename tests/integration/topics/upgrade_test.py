#!/usr/bin/python3
"""Topics beside the real daemons of 0.2.0."""
import subprocess

from topics import check_numbers, programs_of
from centers import run
from operator_tools import PATIENCE, expect
from trio import BIN, Trio


def topics_are_refused_in_each_step_of_an_upgrade_and_work_after_the_last() -> None:
    old = programs_of("0.2.0")

    def check_all_refuse() -> None:
        for manager in trio.managers:
            for words in ("create t", "ls", "publish t", "read t", "get t e", "subscribe t -q q"):
                done = subprocess.run(trio.command("topic", *words.split(), managers=manager.address), input=b"x", capture_output=True,
                                      timeout=PATIENCE, check=False)
                assert done.returncode == 1 and b"unsupported_version" in done.stderr, (manager.name, done)

    for order in (("center", "m1", "m2"), ("m1", "m2", "center")):
        with Trio(managers=0, start=False) as trio:
            trio.center.program = str(old / "baton-center")
            daemons = {"center": trio.center.start()}
            for name in ("m1", "m2"):
                daemons[name] = trio.add_manager(name)
                daemons[name].program = str(old / "baton-manager")
                daemons[name].start()
            for name in order:
                check_all_refuse()
                daemons[name].program = str(BIN / ("baton-center" if name == "center" else "baton-manager"))
                daemons[name].restart()
            check_all_refuse()
            trio.baton("center", "finalize", "--yes")
            trio.baton("topic", "create", "t")
            trio.baton("topic", "subscribe", "t", "-q", "q")
            expect(trio.baton("topic", "publish", "t", stdin="1", managers=trio.addresses(1)), "1\n")
            check_numbers(trio.rows("topic", "read", "t"), 1, 1)
            expect(trio.consume("q", 1)[0]["name"], "t@1")


run([], slow=[topics_are_refused_in_each_step_of_an_upgrade_and_work_after_the_last])
