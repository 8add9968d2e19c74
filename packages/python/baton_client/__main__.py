"""The command line: `python -m baton_client work MODULE:APP` and `python -m baton_client sync MODULE:APP`."""

import argparse
import asyncio
import logging
import os
import socket
import sys

from . import schedules
from .errors import BatonError
from .values import seconds
from .worker import LOG_FORMAT
from .worker.runner import import_app
from .worker.supervisor import CLAIMS_MAX, Supervisor

parser = argparse.ArgumentParser(prog="python -m baton_client")
commands = parser.add_subparsers(dest="command", required=True)
work = commands.add_parser("work", help="run the tasks of an app")
sync = commands.add_parser("sync", help="create and change the schedules of an app")
sync.add_argument("--prune", action="store_true", help="also remove the app's schedules that it no longer defines")
for command in (work, sync):
    command.add_argument("app", metavar="MODULE:APP", help="the module and the name of its App, such as shop:app")
work.add_argument("--concurrency", metavar="N", type=int, default=1, help="how many tasks run at once (default: 1)")
work.add_argument("--prefetch", metavar="N", type=int, default=0, help="how many short tasks may be claimed ahead (default: 0)")
work.add_argument("--threads", action="store_true", help="run `def` handlers in threads of one process")
work.add_argument("--queue", metavar="Q", action="append", default=[], help="may be repeated (default: the queues of the handlers)")
work.add_argument("--lease", metavar="D", help="how soon the tasks of a dead worker run again (default: the queue's lease)")
work.add_argument("--drain", metavar="D", default="30s", help="how long tasks may go on after SIGTERM (default: 30s)")
work.add_argument("--name", default=f"{socket.gethostname()}-{os.getpid()}-{os.urandom(2).hex()}", help="a name of its own")


def run_worker(flags: argparse.Namespace) -> None:
    if not 1 <= flags.concurrency <= CLAIMS_MAX:
        work.error(f"--concurrency must be from 1 to {CLAIMS_MAX}")
    if not 0 <= flags.prefetch <= CLAIMS_MAX - flags.concurrency:
        work.error(f"--prefetch must be from 0 to {CLAIMS_MAX - flags.concurrency}, because a worker holds at most {CLAIMS_MAX} claims")
    logging.basicConfig(level=logging.INFO, format=LOG_FORMAT)
    asyncio.run(Supervisor(flags.app, name=flags.name, queues=flags.queue, concurrency=flags.concurrency, threads=flags.threads,
                           prefetch=flags.prefetch, lease=seconds(flags.lease) if flags.lease else None, drain=seconds(flags.drain)).run())


def run_sync(flags: argparse.Namespace) -> None:
    app = import_app(flags.app)
    for name, change in schedules.sync(app._backend, app.name, app._schedules, flags.prune):
        print(change, name, flush=True)


given = parser.parse_args()
try:
    {"work": run_worker, "sync": run_sync}[given.command](given)
except BatonError as error:
    sys.exit(f"error: {error.code}: {error}")
