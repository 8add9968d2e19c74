"""Checks that an overloaded cluster recovers by itself and that no consumer loses a claim.

  scripts/dev bench overload [--consumers N] [--seconds N] [herd] [surge] [flood] [limit]      default: all, 5000, 60

herd:  N consumers hold a task each; the only manager is killed and started again, and all reconnect at once.
       Goal: 99 of 100 are back within 10 s, and no claim is lost.
surge: offers twice the sustainable rate for --seconds, then 80 % of it. Like the library, producers hold
       back what does not fit into their windows.
       Goals: completions stay at 90 % of the sustainable rate; no ack is refused; within 10 s after the surge, 95 %
       of the lower rate is confirmed and completed.
flood: the same with producers that hold nothing back, so that the manager refuses the surplus.
       Further goal: 99 of 100 refusals arrive within 20 ms.
limit: like surge, on a queue whose max_tasks is a second of work. The goals are those of flood.

Real daemons on loopback; prints one JSON line each. Exit 1 when a goal is missed.
"""
import argparse
import json
import subprocess
from statistics import mean
from typing import Any, Callable

from bench.lib.command_line import Parser, allow_many_files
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
    with Cluster(managers=1) as cluster:
        command = [str(BIN / "herd"), cluster.addresses(), str(options.consumers), "120"]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as program:
            assert program.stdin and program.stdout
            assert program.stdout.readline() == "holding\n", "not every consumer got a task"
            manager = cluster.managers[0]
            manager.kill()
            manager.launch()
            program.stdin.write("go\n")
            program.stdin.close()
            figures = json.loads(program.stdout.readline())
    figures["ok"] = (figures["back"] == figures["consumers"] and figures["claims_lost"] == 0
                     and figures["p99_seconds"] <= AWAY_SECONDS_MAX)
    return figures


def offer(cluster: Cluster, queue: str, in_flight: int, *phases: int) -> list[Figures]:
    """Offers tasks at a rate for some seconds, then at the next. Returns the counts of each second."""
    command = [str(BIN / "surge"), cluster.addresses(), queue, str(in_flight), *map(str, phases)]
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
    with Cluster(managers=1) as cluster:
        cluster.produce("ready", ["the manager is registered"])
        sustainable = rate(offer(cluster, "steady", PATIENT, 0, 1 + min(options.seconds, 20))[1:], "completed")
        usual = round(0.8 * sustainable)
        if limited:
            cluster.baton("queue", "set", "surge", "--max-tasks", str(sustainable))
        seconds = offer(cluster, "surge", in_flight, 2 * sustainable, options.seconds, usual, RECOVERY_SECONDS_MAX + WINDOW_SECONDS)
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


PARTS: dict[str, Callable[[argparse.Namespace], Figures]] = {"herd": herd, "surge": surge, "flood": flood, "limit": limit}


def parse(parser: Parser) -> argparse.Namespace:
    return parser.flags(PARTS, consumers=5000, seconds=60)


def main(flags: argparse.Namespace) -> int:
    allow_many_files()
    ok = True
    for name in flags.parts:
        figures = PARTS[name](flags)
        print(json.dumps({name: figures}), flush=True)
        ok = ok and figures["ok"]
    return 0 if ok else 1
