#!/usr/bin/python3
"""Builds and runs the parts of a campaign, and prints its table. scripts/campaign.sh calls it in the root of the tree."""
import argparse
import os
import random
import shutil
import sys
import time
from collections.abc import Sequence
from pathlib import Path

import campaign_daemons as daemons
import campaign_parts as computing
from campaign_parts import Plan, Seeded
from campaign_progress import FAILING, Progress, State
from campaign_runner import Part, Runner

PARTS: list[type[Seeded]] = [
    computing.Simulation, computing.Workflows, computing.SimulatedSchedules, computing.SimulatedMoves, computing.SimulatedBackups,
    computing.RaftAsserts, computing.Restores, computing.LongRandom,
    computing.EveryStep, computing.Damage, computing.Fuzz, computing.Planted, computing.Gcc,
    daemons.AddressSanitizer, daemons.GoBack, daemons.Upgrade, daemons.Centers, daemons.Django, daemons.Outbox, daemons.Push,
    daemons.Copies, daemons.Security, daemons.Topics, daemons.Amqp, daemons.Packages, daemons.Manual, daemons.Deployment, daemons.Systemd,
    daemons.Rollout, daemons.Schedules, daemons.Moves, daemons.Backup, daemons.ThreadSanitizer, daemons.Fresh, daemons.FreshTest]
LOGS = Path("build/campaign")
CAMPAIGNS_KEPT = 10
NAMES_SHOWN = 3


def some_of(names: list[str]) -> str:
    return ", ".join(names[:NAMES_SHOWN]) + (f" and {len(names) - NAMES_SHOWN} more" if len(names) > NAMES_SHOWN else "")


def report(parts: Sequence[Part]) -> str:
    lines = [f"{'part':<12} {'result':<10} {'minutes':>7} {'jobs owed':>10}  done in this campaign"]
    for part in parts:
        done = part.conclude() if part.ended or part.cut_off else "nothing" if part.has_work else "nothing; it ran earlier in this round"
        cut_off = f"; {part.cut_off} cut off at the end" if part.cut_off else ""
        owed = f"{len(part.owed)} of {len(part.states)}" if part.states else "all"
        lines.append(f"{part.name:<12} {part.result:<10} {part.seconds / 60:7.1f} {owed:>10}  {done}{cut_off}")
    lines.append("")
    for part in parts:
        if part.owed:
            lines.append(f"{part.name} still owes: {some_of(part.owed)}")
        if skipped := [name for name, state in part.states.items() if state == State.SKIPPED]:
            lines += [f"{part.name} skipped all or part of: {some_of(skipped)}", *(f"  {why}" for why in dict.fromkeys(part.skips))]
    is_complete = all(part.states and not part.owed for part in parts)
    lines.append("The round is complete." if is_complete else "The round is not complete. A campaign without --seed goes on with it.")
    for part in parts:
        for failure in part.failures:
            lines += ["", f"{part.name}: {failure.what[:200]}", f"  repeat: {failure.repeat}"]
            lines += [f"  log:    {failure.log}"] if failure.log else []
        if not part.failures and (earlier := [name for name, state in part.states.items() if state in FAILING]):
            lines += ["", f"{part.name}: failed in an earlier campaign and has not passed since: {some_of(earlier)}",
                      f"  repeat: scripts/campaign.sh --only {part.name}"]
    return "\n".join(lines) + "\n"


def resume(parts: Sequence[Part], file: Path | None) -> Progress:
    progress = Progress(file)
    for part, states in zip(parts, progress.resume([part.name for part in parts])):
        part.states = states
    return progress


def packages_for(parts: Sequence[Seeded]) -> list[str]:
    working = [part for part in parts if part.has_work]
    for_builds = {"build", "build-tests", "node"} if any(part.builds() for part in working) else set()
    return sorted(for_builds.union(*(part.packages for part in working)))


def campaign(parts: Sequence[Part], progress: Progress, seconds: float, cores: int, logs: Path) -> int:
    logs.mkdir(parents=True, exist_ok=True)
    working = [part for part in parts if part.has_work]
    with Runner(logs, cores, progress.save) as runner:
        for part in working:
            runner.build(part)
        if not runner.interrupted:
            print(f"Running on {cores} cores until {time.strftime('%H:%M:%S', time.localtime(time.time() + seconds))}", flush=True)
            runner.run(working, seconds)
    table = report(parts)
    (logs / "table.txt").write_text(table)
    print("\n" + table, end="")
    if runner.interrupted and not any(part.failures for part in parts):
        return 130
    return 1 if any(part.result == "FAILED" for part in parts) else 0


def main() -> int:
    names = [part.name for part in PARTS]
    parser = argparse.ArgumentParser(prog="scripts/campaign.sh", add_help=False)
    parser.add_argument("--minutes", type=float, default=30)
    parser.add_argument("--only", type=lambda text: text.split(","), metavar="PART,...",
                        default=[part.name for part in PARTS if not part.on_request])
    parser.add_argument("--seed", type=int, metavar="N")
    parser.add_argument("--packages", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := [name for name in options.only if name not in names]:
        parser.error(f"no part is called '{unknown[0]}'; there are {', '.join(names)}")
    if not 0 < options.minutes < 10**6:
        parser.error("--minutes must be above 0 and below a million")
    if options.seed is not None and not 0 <= options.seed < 1 << 62:
        parser.error("--seed must be from 0 to 2^62")
    chosen = [part for part in PARTS if part.name in options.only]
    # The simulation takes the seeds that follow this one.
    seed = random.randrange(10**7, 10**12) if options.seed is None else options.seed
    plan = Plan(seed, options.minutes * 60, len(os.sched_getaffinity(0)), sum(part.share for part in chosen if not part.waits))
    parts = [part(plan) for part in chosen]
    progress = resume(parts, LOGS / "progress.json" if options.seed is None else None)
    if options.packages:
        print(*packages_for(parts))
        return 0
    for old in sorted(LOGS.glob("20*"))[:1 - CAMPAIGNS_KEPT]:
        shutil.rmtree(old, ignore_errors=True)
    logs = LOGS / f"{time.strftime('%Y%m%d-%H%M%S')}-{plan.seed}"
    print(f"Campaign with --seed {plan.seed}; logs are in {logs}", flush=True)
    return campaign(parts, progress, plan.seconds, plan.cores, logs)


if __name__ == "__main__":
    sys.exit(main())
