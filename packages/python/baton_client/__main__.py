"""The command line: `python -m baton_client work MODULE:APP` and `python -m baton_client sync MODULE:APP`."""

import argparse
import sys

from .errors import BatonError
from .runner import import_app, load
from .sending import schedules
from .worker.command import add_flags, check_flags, run_worker
from .worker.reloading import watch

parser = argparse.ArgumentParser(prog="python -m baton_client")
commands = parser.add_subparsers(dest="command", required=True)
work = commands.add_parser("work", help="run the tasks of an app")
sync = commands.add_parser("sync", help="create and change the schedules of an app")
sync.add_argument("--prune", action="store_true", help="also remove the app's schedules that it no longer defines")
for command in (work, sync):
    command.add_argument("app", metavar="MODULE:APP", help="the module and the name of its App, such as shop:app")
add_flags(work)

flags = parser.parse_args()
try:
    if flags.command == "work":
        check_flags(work, flags)
        if not (flags.reload and watch()):
            run_worker(flags, load)
    else:
        app = import_app(flags.app)
        for name, change in schedules.sync(app.internals.sender.backend, app.name, app.internals.schedules, flags.prune):
            print(change, name, flush=True)
except BatonError as error:
    sys.exit(f"error: {error.code}: {error}")
