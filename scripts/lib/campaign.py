#!/usr/bin/python3
"""Builds and runs the parts of a campaign, and prints its table. scripts/campaign.sh calls it in the root of the tree."""
import argparse
import os
import random
import shutil
import sys
import time
from pathlib import Path

from campaign_parts import PARTS, Plan
from campaign_runner import Part, Runner

LOGS = Path("build/campaign")
CAMPAIGNS_KEPT = 10


def report(parts: list[Part]) -> str:
    lines = [f"{'part':<11} {'result':<10} {'minutes':>7}  done"]
    for part in parts:
        done = part.conclude() if part.ended or part.cut_off else "nothing"
        cut_off = f"; {part.cut_off} cut off at the end" if part.cut_off else ""
        lines.append(f"{part.name:<11} {part.result:<10} {part.seconds / 60:7.1f}  {done}{cut_off}")
    for part in parts:
        for failure in part.failures:
            lines += ["", f"{part.name}: {failure.what[:200]}", f"  repeat: {failure.repeat}"]
            lines += [f"  log:    {failure.log}"] if failure.log else []
        if part.result in ("NOT RUN", "INCOMPLETE"):
            lines += ["", f"{part.name}: did not get the time that it needs", f"  repeat: scripts/campaign.sh --only {part.name}"]
    return "\n".join(lines) + "\n"


def campaign(parts: list[Part], seconds: float, cores: int, logs: Path) -> int:
    logs.mkdir(parents=True, exist_ok=True)
    with Runner(logs, cores) as runner:
        for part in parts:
            runner.build(part)
        if not runner.interrupted:
            print(f"Running on {cores} cores until {time.strftime('%H:%M:%S', time.localtime(time.time() + seconds))}", flush=True)
        runner.run(parts, seconds)
    table = report(parts)
    (logs / "table.txt").write_text(table)
    print("\n" + table, end="")
    if runner.interrupted and not any(part.failures for part in parts):
        return 130
    return 0 if all(part.result == "ok" for part in parts) else 1


def main() -> int:
    names = [part.name for part in PARTS]
    parser = argparse.ArgumentParser(prog="scripts/campaign.sh", add_help=False)
    parser.add_argument("--minutes", type=float, default=30)
    parser.add_argument("--only", type=lambda text: text.split(","), default=names, metavar="PART,...")
    # The simulation takes the seeds that follow this one.
    parser.add_argument("--seed", type=int, default=random.randrange(10**7, 10**12), metavar="N")
    parser.add_argument("--dry-run", action="store_true", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if unknown := [name for name in options.only if name not in names]:
        parser.error(f"no part is called '{unknown[0]}'; there are {', '.join(names)}")
    if not 0 < options.minutes < 10**6:
        parser.error("--minutes must be above 0 and below a million")
    if not 0 <= options.seed < 1 << 62:
        parser.error("--seed must be from 0 to 2^62")
    if options.dry_run:
        return 0
    chosen = [part for part in PARTS if part.name in options.only]
    plan = Plan(options.seed, options.minutes * 60, len(os.sched_getaffinity(0)), sum(part.share for part in chosen if not part.waits))
    for old in sorted(LOGS.glob("20*"))[:1 - CAMPAIGNS_KEPT]:
        shutil.rmtree(old, ignore_errors=True)
    logs = LOGS / f"{time.strftime('%Y%m%d-%H%M%S')}-{plan.seed}"
    print(f"Campaign with --seed {plan.seed}; logs are in {logs}", flush=True)
    return campaign([part(plan) for part in chosen], plan.seconds, plan.cores, logs)


if __name__ == "__main__":
    sys.exit(main())
