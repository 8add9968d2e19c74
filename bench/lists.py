"""Measures the time of a page of a list beside many other tasks.

  scripts/dev bench lists [TASKS]      default: 10000000

Fills the ledger alone (bench/programs/list_bench.cc) with plain tasks of one queue, with 1,000 mixed queues, and with
tasks that have options. Prints the CPU time of pages of 100 and 1,000 tasks, by queue, by state and in both orders.
"""
import argparse
import subprocess

from bench.lib.command_line import Parser
from tests.harness.paths import BIN


def parse(parser: Parser) -> argparse.Namespace:
    parser.add_positional_counts(tasks=10_000_000)
    return parser.flags()


def main(flags: argparse.Namespace) -> None:
    subprocess.run([BIN / "list_bench", str(flags.tasks)], check=True)
