"""Runs `python -m baton_client` without the modules, functions and signals that Windows or macOS lacks."""

import asyncio
import concurrent.futures.thread  # noqa: F401  It registers a function for forks.
import os
import runpy
import select
import selectors
import signal
import socket
import sys

LACKING = {
    os: "fork forkpty killpg getpgid setsid register_at_fork waitid wait4 pread pipe2 sysconf getuid sched_getaffinity pidfd_open",
    select: "poll epoll",
    socket: "AF_UNIX MSG_DONTWAIT MSG_NOSIGNAL",
    signal: "alarm setitimer getitimer pause pthread_kill pthread_sigmask sigpending sigwait siginterrupt "
            "SIGALRM SIGCHLD SIGHUP SIGKILL SIGPIPE SIGQUIT SIGRTMIN SIGSTOP SIGURG SIGUSR1 SIGUSR2",
}


def refuse(*arguments):
    raise NotImplementedError


def refuse_linux(event, arguments):
    uses_proc = event in ("open", "os.scandir", "os.listdir") and str(arguments[0]).startswith("/proc")
    if uses_proc or (event == "ctypes.dlsym" and "prctl" in arguments):
        refuse()


def loopback_pair():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return socket.create_connection(server.getsockname()), server.accept()[0]


class ProactorLike(asyncio.SelectorEventLoop):
    add_reader = add_writer = remove_reader = remove_writer = refuse


for module, names in LACKING.items():
    for name in names.split():
        vars(module).pop(name, None)
sys.modules.update(dict.fromkeys(["fcntl", "resource", "pwd", "grp", "termios"]))
sys.addaudithook(refuse_linux)
socket.socketpair, selectors.DefaultSelector = loopback_pair, selectors.SelectSelector
asyncio.SelectorEventLoop.add_signal_handler = refuse
asyncio.new_event_loop = asyncio.events.new_event_loop = ProactorLike
runpy.run_module("baton_client", run_name="__main__")
