"""The flags and the start of a worker, which `python -m baton_client work` and Django's `baton_worker` share."""

import asyncio
import logging
import os
import re
import signal
import socket
import sys
import threading
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, nullcontext

from ..values import seconds
from . import EXIT_TIMEOUT
from .console import log_to_stderr
from .offspring import Guardian
from .process import ChildProcess, Process
from .supervisor import CLAIMS_MAX, Supervisor

Serve = Callable[[socket.socket, socket.socket], None]


def _size(text: str) -> int:
    if not (found := re.fullmatch(r"(\d+)\s*(?:([kmgt])(?:ib?)?|b)", text.strip().lower())):
        raise ArgumentTypeError(f"{text!r} is not a size: write a whole number with a unit (B, KiB, MiB, GiB or TiB), such as 512MiB")
    return int(found[1]) << 10 * " kmgt".index(found[2] or " ")


def add_flags(parser: ArgumentParser, default_queues: str = "the queues of the handlers") -> None:
    parser.add_argument("--concurrency", metavar="N", type=int, default=1, help="how many tasks run at once (default: 1)")
    parser.add_argument("--prefetch", metavar="N", type=int, default=0, help="how many short tasks may be claimed ahead (default: 0)")
    parser.add_argument("--threads", action="store_true", help="run `def` handlers in threads of one process")
    parser.add_argument("--queue", metavar="Q", action="append", default=[], help=f"may be repeated (default: {default_queues})")
    parser.add_argument("--lease", metavar="D", help="how soon the tasks of a dead worker run again (default: the queue's lease)")
    parser.add_argument("--drain", metavar="D", default="30s", help="how long tasks may go on after SIGTERM (default: 30s)")
    parser.add_argument("--grace", metavar="D", default="5s", help="how long a stopped handler has until it is killed (default: 5s)")
    parser.add_argument("--max-tasks-per-child", metavar="N", type=int, help="replace a process after this many tasks")
    parser.add_argument("--max-memory-per-child", metavar="SIZE", type=_size, help="replace a process that has more memory after a task")
    parser.add_argument("--health", metavar="HOST:PORT", help="answer HTTP requests with 200 while the worker serves, else with 503")
    parser.add_argument("--reload", action="store_true", help="for development: start again when a Python file changes")
    parser.add_argument("--single-process", action="store_true", help="for development: run handlers in this process, as for a debugger")
    parser.add_argument("--name", default=f"{socket.gethostname()}-{os.getpid()}-{os.urandom(2).hex()}", help="a name of its own")


def check_flags(parser: ArgumentParser, flags: Namespace) -> None:
    if not 1 <= flags.concurrency <= CLAIMS_MAX:
        parser.error(f"--concurrency must be from 1 to {CLAIMS_MAX}")
    if not 0 <= flags.prefetch <= CLAIMS_MAX - flags.concurrency:
        parser.error(f"--prefetch must be from 0 to {CLAIMS_MAX - flags.concurrency}, because a worker holds at most {CLAIMS_MAX} claims")
    for limit in (flags.max_tasks_per_child, flags.max_memory_per_child):
        if limit is not None and (limit < 1 or flags.single_process):
            parser.error("--max-tasks-per-child and --max-memory-per-child must be above 0, and exclude --single-process")
    if not hasattr(os, "killpg") and not flags.single_process:
        parser.error("on this system the worker needs --single-process")


def run_worker(flags: Namespace, load: Callable[[str], Serve]) -> None:
    """Returns when the worker has been stopped. `flags.app` is MODULE:APP, which `load` imports for `--single-process`."""
    flags.lease, flags.drain, flags.grace = seconds(flags.lease) if flags.lease else None, seconds(flags.drain), seconds(flags.grace)
    flags.threads |= flags.single_process and flags.concurrency > 1
    serve, own = (load(flags.app), Process()) if flags.single_process else (None, None)
    # The kernel ends all processes of a container with its first one.
    has_guardian = not (own or flags.threads or os.getpid() == 1) and Guardian.is_possible()
    guardian = Guardian(flags.concurrency) if has_guardian else None
    supervisor = Supervisor(flags, lambda: own or ChildProcess(flags.app, guardian))
    loop = asyncio.SelectorEventLoop()  # The default loop of Windows cannot watch sockets.
    signals: list[int] = []

    def stop(number: int, _: object) -> None:
        signals.append(number)
        if not loop.is_closed():  # With --reload, the watcher adds a SIGTERM to what the whole process group has got.
            loop.call_soon_threadsafe(supervisor.stop, not flags.reload or signals.count(signal.SIGINT) > 1)

    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, stop)

    def supervise() -> None:
        with asyncio.Runner(loop_factory=lambda: loop) as runner:
            runner.run(supervisor.run())

    if serve and own:
        return _serve_beside(supervise, serve, own)
    log_to_stderr(logging.INFO)
    with closing(guardian) if guardian else nullcontext():
        supervise()


def _serve_beside(supervise: Callable[[], None], serve: Serve, own: Process) -> None:
    """Handlers keep the main thread and the terminal. The supervisor's thread goes on with heartbeats while a debugger holds them."""
    served = threading.Event()

    def supervise_and_leave() -> None:
        try:
            supervise()
        finally:
            own.work.socket.close()  # The supervisor may have failed before it knew the runner.
            if not served.wait(EXIT_TIMEOUT):
                print("error: a handler or hook does not stop, so the worker exits", file=sys.stderr, flush=True)
                os._exit(1)

    supervision = ThreadPoolExecutor(1).submit(supervise_and_leave)
    try:
        serve(own.work.other_end, own.control.other_end)
    finally:
        own.has_ended = True
        served.set()
    supervision.result()
