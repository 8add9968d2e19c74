#!/usr/bin/python3
"""Measures a reconnecting herd and a surge of tasks on real daemons. See scripts/overload.sh."""
import argparse
import json
import subprocess
import sys
from statistics import mean
from typing import Any, Callable

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN

AWAY_SECONDS_MAX = 10     # of 99 in 100 consumers
RECOVERY_SECONDS_MAX = 10
GOOD_SHARE = 0.95         # completed of what comes
GOODPUT_SHARE = 0.9       # completed in a surge, of the sustainable rate
REFUSAL_MS_MAX = 20       # of 99 in 100 refusals
WINDOW_SECONDS = 3        # recovery must last so long
PATIENT = 4 * 1024        # tasks in flight: the most that four producers of the library have
RECKLESS = 256 * 1024

Figures = dict[str, Any]


def herd(options: argparse.Namespace) -> Figures:
    """Measures how long consumers take to reconnect after their manager is killed."""
    with Cluster(managers=1) as trio:
        command = [str(BIN / "herd"), trio.addresses(), str(options.consumers), "120"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
            assert program.stdin and program.stdout
            assert program.stdout.readline() == "holding\n", "not every consumer got a task"
            manager = trio.managers[0]
            manager.kill()
            manager.launch()
            program.stdin.write("go\n")
            program.stdin.close()
            figures = json.loads(program.stdout.readline())
    figures["ok"] = (figures["back"] == figures["consumers"] and figures["claims_lost"] == 0
                     and figures["p99_seconds"] <= AWAY_SECONDS_MAX)
    return figures


def offer(trio: Cluster, queue: str, in_flight: int, *phases: int) -> list[Figures]:
    """Offers tasks at a rate for some seconds, then at the next. Returns the counts of each second."""
    command = [str(BIN / "surge"), trio.addresses(), queue, str(in_flight), *map(str, phases)]
    return [json.loads(line) for line in subprocess.check_output(command, text=True).splitlines()]


def rate(seconds: list[Figures], what: str) -> int:
    return round(mean(second[what] for second in seconds))


def back_after(seconds: list[Figures], usual: int) -> int | None:
    """Returns the first second from which the usual rate is confirmed and completed."""
    for at in range(RECOVERY_SECONDS_MAX + 1):
        window = seconds[at:at + WINDOW_SECONDS]
        if min(rate(window, "confirmed"), rate(window, "completed")) >= GOOD_SHARE * usual:
            return at
    return None


def surge(options: argparse.Namespace, in_flight: int = PATIENT, limited: bool = False) -> Figures:
    """Measures goodput and refusals during an overload, and the recovery after it."""
    with Cluster(managers=1) as trio:
        trio.produce("ready", ["the manager is registered"])
        sustainable = rate(offer(trio, "steady", PATIENT, 0, 1 + min(options.seconds, 20))[1:], "completed")
        usual = round(0.8 * sustainable)
        if limited:
            trio.baton("queue", "set", "surge", "--max-tasks", str(sustainable))
        seconds = offer(trio, "surge", in_flight, 2 * sustainable, options.seconds, usual, RECOVERY_SECONDS_MAX + WINDOW_SECONDS)
    during = seconds[:options.seconds]
    refusals = sorted(ms for second in during for ms in second["refusal_ms"])
    figures: Figures = {"sustainable_per_second": sustainable, "seconds": options.seconds}
    figures |= {f"{what}_per_second": rate(during, what) for what in ("held_back", "refused", "confirmed", "completed")}
    figures["goodput_share"] = round(rate(during, "completed") / sustainable, 3)
    for percent in (50, 99):
        figures[f"refusal_p{percent}_ms"] = round(refusals[len(refusals) * percent // 100], 1) if refusals else None
    figures["acks_refused"] = sum(second["acks_refused"] for second in seconds)
    figures["back_after_seconds"] = back_after(seconds[options.seconds:], usual)
    told_soon = figures["refusal_p99_ms"] <= REFUSAL_MS_MAX if refusals else not limited
    figures["ok"] = (figures["goodput_share"] >= GOODPUT_SHARE and told_soon and figures["acks_refused"] == 0
                     and figures["back_after_seconds"] is not None)
    return figures


def flood(options: argparse.Namespace) -> Figures:
    return surge(options, in_flight=RECKLESS)


def limit(options: argparse.Namespace) -> Figures:
    return surge(options, limited=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/overload.sh")
    parser.add_argument("--consumers", type=int, default=5000)
    parser.add_argument("--seconds", type=int, default=60)
    parser.add_argument("parts", nargs="*", metavar="PART", help="herd, surge, flood or limit; all when none is named")
    options = parser.parse_args()
    parts: dict[str, Callable[[argparse.Namespace], Figures]] = {"herd": herd, "surge": surge, "flood": flood, "limit": limit}
    if unknown := [name for name in options.parts if name not in parts]:
        parser.error(f"no part is called {unknown[0]}")
    ok = True
    for name in options.parts or parts:
        figures = parts[name](options)
        print(json.dumps({name: figures}), flush=True)
        ok = ok and figures["ok"]
    sys.exit(0 if ok else 1)


if __name__ == "__main__":
    main()
