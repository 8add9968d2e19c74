"""Links between centers that a test can cut."""
import contextlib
import itertools
import socket
import threading
from collections.abc import Iterator

from tests.harness.cluster import Cluster
from tests.harness.daemon import Center


class Relay:
    """Passes connections on to a center. While `open` is not set, bytes wait, as in a network that drops packets."""

    def __init__(self, target: Center) -> None:
        self._target = target
        self.open = threading.Event()
        self.open.set()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=self.listener.accept()[:1], daemon=True).start()

    def _serve(self, near: socket.socket) -> None:
        self.open.wait()
        with contextlib.suppress(OSError), near, socket.create_connection(self._target.address.split(":")) as far:
            back = threading.Thread(target=self._pass_on, args=(far, near), daemon=True)
            back.start()
            self._pass_on(near, far)
            back.join()

    def _pass_on(self, source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while (data := source.recv(1 << 16)) and self.open.wait():
                sink.sendall(data)
        self.open.wait()
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class Network:
    """with Network(cluster) as network, before the cluster starts: each center reaches each other through a relay.

    Managers get the real addresses of all, so they still reach a center that is cut off.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._relays = {(near, far): Relay(far) for near, far in itertools.permutations(cluster.centers, 2)}
        for (near, far), relay in self._relays.items():
            near.peers[far.name] = relay.address
        cluster.tell_managers(*(center.address for center in cluster.centers))

    def __enter__(self) -> "Network":
        return self

    def __exit__(self, *_: object) -> None:
        for relay in self._relays.values():
            relay.listener.shutdown(socket.SHUT_RDWR)
            relay.listener.close()

    @contextlib.contextmanager
    def cut(self, *ends: Center) -> Iterator[None]:
        """Cuts all links of one center, or those between two."""
        relays = [relay for pair, relay in self._relays.items() if set(ends) <= set(pair)]
        for relay in relays:
            relay.open.clear()
        try:
            yield
        finally:
            for relay in relays:
                relay.open.set()
