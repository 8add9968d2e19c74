"""A proxy before a manager that makes its center look like one of 0.2.0, which ignores `details` in FOLLOW."""
import contextlib
import socket
import socketserver
import struct
import threading
from collections.abc import Iterator

from tests.harness.crc32c import crc32c

FOLLOW = 42
DETAILS = b"\x88\x01\x01"  # field 17 is true
HEADER = struct.Struct("<4xH10xII4x")  # the type and the two lengths


def without_details(frame: bytes) -> bytes:
    head, metadata = frame[:HEADER.size - 4], frame[HEADER.size:].replace(DETAILS, DETAILS[:-1] + b"\0")
    return head + struct.pack("<I", crc32c(head + metadata)) + metadata


def pass_answers(manager: socket.socket, client: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := manager.recv(1 << 16):
            client.sendall(data)


@contextlib.contextmanager
def older_feed(address: str) -> Iterator[str]:
    """Yields the proxy's address."""
    host, port = address.split(":")

    class Handler(socketserver.StreamRequestHandler):
        disable_nagle_algorithm = True

        def handle(self) -> None:
            with socket.create_connection((host, int(port))) as manager, contextlib.suppress(OSError):
                manager.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=pass_answers, args=(manager, self.request), daemon=True).start()
                while len(frame := self.rfile.read(HEADER.size)) == HEADER.size:
                    kind, *lengths = HEADER.unpack(frame)
                    frame += self.rfile.read(sum(lengths))
                    manager.sendall(without_details(frame) if kind == FOLLOW else frame)
                manager.shutdown(socket.SHUT_RDWR)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()
