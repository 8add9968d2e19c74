"""Ports for servers that are told their address before they start, while other tests run beside them."""
import contextlib
import random
import socket


def reserved_port() -> socket.socket:
    """Returns a socket that is bound to a free port of loopback and does not listen.

    While it is open, the system gives that port to nobody else. A server that sets SO_REUSEADDR can still listen there.
    """
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    return holder


def free_ports_in_a_row(count: int) -> range:
    """For servers that cannot use reserved_port(). These ports are below the range from which the system hands out its own."""
    while True:
        first = random.randrange(20_000, 30_000)
        ports = range(first, first + count)
        with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
            for port in ports:
                stack.enter_context(socket.create_server(("127.0.0.1", port)))
            return ports
