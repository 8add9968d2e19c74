"""Measures AMQP clients at Baton and at RabbitMQ 4.2 in turns.

  scripts/dev bench amqp [PART...]      default: all parts

  get       basic.get and ack a second
  celery    Celery's tasks a second
  ttl       how late a dead letter comes after its time to live
  pause     how long a Celery worker pauses when its node dies
  routing   the time for a message with 10,000 wildcard bindings

Both systems have three nodes, all on this machine. Prints the medians of BATON_RUNS runs, by default 3. Needs micromamba.
"""
import argparse
import os

from bench.lib.command_line import Parser
from bench.lib.server import BenchError
from bench.lib.systems import RabbitMq


def parse(parser: Parser) -> argparse.Namespace:
    return parser.flags(("get", "celery", "ttl", "pause", "routing"))


def main(flags: argparse.Namespace) -> None:
    if not (python := RabbitMq.PREFIX / "bin/python3").exists():
        raise BenchError("RabbitMQ and Celery come from conda-forge: install micromamba, and run this again")
    os.execv(python, [python, "-m", "bench.lib.amqp_clients", *flags.parts])
