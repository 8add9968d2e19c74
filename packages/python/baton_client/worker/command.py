"""The flags and the start of a worker, which `python -m baton_client work` and Django's `baton_worker` share."""

import asyncio
import logging
import os
import socket
from argparse import ArgumentParser, Namespace

from ..values import seconds
from .console import log_to_stderr
from .supervisor import CLAIMS_MAX, Supervisor


def add_flags(parser: ArgumentParser, default_queues: str = "the queues of the handlers") -> None:
    parser.add_argument("--concurrency", metavar="N", type=int, default=1, help="how many tasks run at once (default: 1)")
    parser.add_argument("--prefetch", metavar="N", type=int, default=0, help="how many short tasks may be claimed ahead (default: 0)")
    parser.add_argument("--threads", action="store_true", help="run `def` handlers in threads of one process")
    parser.add_argument("--queue", metavar="Q", action="append", default=[], help=f"may be repeated (default: {default_queues})")
    parser.add_argument("--lease", metavar="D", help="how soon the tasks of a dead worker run again (default: the queue's lease)")
    parser.add_argument("--drain", metavar="D", default="30s", help="how long tasks may go on after SIGTERM (default: 30s)")
    parser.add_argument("--name", default=f"{socket.gethostname()}-{os.getpid()}-{os.urandom(2).hex()}", help="a name of its own")


def check_flags(parser: ArgumentParser, flags: Namespace) -> None:
    if not 1 <= flags.concurrency <= CLAIMS_MAX:
        parser.error(f"--concurrency must be from 1 to {CLAIMS_MAX}")
    if not 0 <= flags.prefetch <= CLAIMS_MAX - flags.concurrency:
        parser.error(f"--prefetch must be from 0 to {CLAIMS_MAX - flags.concurrency}, because a worker holds at most {CLAIMS_MAX} claims")


def run_worker(target: str, flags: Namespace) -> None:
    """Returns when the worker has been stopped. `target` is MODULE:APP."""
    log_to_stderr(logging.INFO)
    asyncio.run(Supervisor(target, name=flags.name, queues=flags.queue, concurrency=flags.concurrency, threads=flags.threads,
                           prefetch=flags.prefetch, lease=seconds(flags.lease) if flags.lease else None, drain=seconds(flags.drain)).run())
