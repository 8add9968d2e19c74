"""Keeps what a handler does with signals and forks from reaching other attempts. The module also loads on Windows."""

import functools
import os
import signal
import socket
import sys
import threading
from collections.abc import Callable
from importlib import import_module

ATOMIC_WRITE = 4096  # A socket takes this many bytes as a whole or not at all.
_HAS_MASKS = hasattr(signal, "pthread_sigmask")


def die_with_supervisor(lifeline: int) -> None:
    """Has Linux kill this process group when the other end is closed. Unlike a thread, that works while a handler holds the GIL."""
    if sys.platform == "linux":
        import fcntl
        fcntl.fcntl(lifeline, fcntl.F_SETOWN, -os.getpid())
        fcntl.fcntl(lifeline, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(lifeline, fcntl.F_SETFL, os.O_ASYNC)


def leave_signals_to_supervisor() -> None:
    """systemd signals every process of a service. SIG_IGN would be inherited by the programs that a handler starts."""
    usual = {number: signal.signal(number, lambda *_: None) for number in (signal.SIGTERM, signal.SIGINT)}
    forking = threading.local()

    # A forked child would lose a SIGTERM that arrives before it has the usual handlers, so the signals are blocked until then.
    def block_signals() -> None:
        forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, usual)

    def unblock_signals() -> None:
        signal.pthread_sigmask(signal.SIG_SETMASK, forking.mask)

    for number, handler in usual.items():
        os.register_at_fork(after_in_child=functools.partial(signal.signal, number, handler))
    os.register_at_fork(before=block_signals, after_in_parent=unblock_signals, after_in_child=unblock_signals)


def save_signals() -> Callable[[], None]:
    """Returns a function that restores the present handlers and mask, and cancels the timers and signals that came since."""
    if not _HAS_MASKS:
        return lambda: None
    raw = import_module("_signal")  # The module `signal` makes an enum of each answer, which takes longer than a short task.
    handlers = {number: handler for number in signal.Signals if (handler := raw.getsignal(number)) is not None}
    timers = [timer for timer in (signal.ITIMER_REAL, signal.ITIMER_VIRTUAL, signal.ITIMER_PROF) if not signal.getitimer(timer)[1]]
    mask = signal.pthread_sigmask(signal.SIG_BLOCK, ())

    def restore() -> None:
        for timer in timers:
            signal.setitimer(timer, 0)
        for pending in signal.sigpending() - mask:
            signal.signal(pending, signal.signal(pending, signal.SIG_IGN))
        for number, handler in handlers.items():
            if raw.getsignal(number) is not handler:
                raw.signal(number, handler)
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
    return restore


def send_whole(channel: socket.socket, line: bytes) -> None:
    """A signal would end a long write early, and its handler could then raise, or write a line of its own."""
    if len(line) <= ATOMIC_WRITE or not _HAS_MASKS:
        return channel.sendall(line)
    mask = signal.pthread_sigmask(signal.SIG_BLOCK, ())
    try:
        signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
        channel.sendall(line)
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
