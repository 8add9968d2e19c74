"""Ports for servers that are told their address before they start, while other tests run beside them."""
import socket


def reserved_port() -> socket.socket:
    """Returns a socket that is bound to a free port of loopback and does not listen.

    While it is open, a program that asks for any free port does not get this one. A server that names it and sets SO_REUSEADDR does.
    """
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind(("127.0.0.1", 0))
    return holder
