"""Many temporary queues leave the memory flat. BATON_QUEUES says how many; the figures are of a million."""
import os
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest
from pika import frame, spec

from tests.harness.daemon import door_of
from tests.harness.rest import metrics
from tests.harness.waiting import PATIENCE

QUEUES = int(os.environ.get("BATON_QUEUES", 20_000))
CONNECTIONS, ROUNDS = 40, 5


def methods(channel: int, *sent) -> bytes:
    return b"".join(frame.Method(channel, method).marshal() for method in sent)


def use_queues(address: str, names: range) -> None:
    """Each queue gets a message, which it still has when it is deleted. Frames are sent as bytes, or pika would be the limit."""
    blank = "#" * 9
    life = (methods(1, spec.Queue.Declare(queue=blank, exclusive=True, nowait=True), spec.Basic.Publish(routing_key=blank))
            + frame.Header(1, 0, spec.BasicProperties()).marshal() + methods(1, spec.Queue.Delete(queue=blank, nowait=True)))
    host, port = address.split(":")
    with socket.create_connection((host, int(port)), PATIENCE) as client:
        client.sendall(frame.ProtocolHeader().marshal()
                       + methods(0, spec.Connection.StartOk({}, "PLAIN", "\0guest\0guest"), spec.Connection.TuneOk(),
                                 spec.Connection.Open()) + methods(1, spec.Channel.Open()))
        for first in range(0, len(names), 100):
            client.sendall(b"".join(life.replace(blank.encode(), b"%09d" % name) for name in names[first:first + 100])
                           + methods(1, spec.Basic.Qos()))
            heard = b""
            while not heard.endswith(methods(1, spec.Basic.QosOk())):
                heard += (more := client.recv(4096))
                assert more, heard


@pytest.mark.slow
@pytest.mark.timeout(max(300, QUEUES // 100))
@pytest.mark.cluster(managers=1, amqp=True)
def test_temporary_queues_leave_nothing_behind(cluster):
    with ThreadPoolExecutor(CONNECTIONS) as pool:
        center, manager = cluster.group.leader(), cluster.managers[0]
        sizes = []
        for end in range(step := QUEUES // ROUNDS, QUEUES + 1, step):
            shares = (range(end - step + number, end, CONNECTIONS) for number in range(CONNECTIONS))
            list(pool.map(lambda names: use_queues(door_of(manager), names), shares))
            ledger, door = metrics(center.http), metrics(manager.http)
            sizes.append(ledger["baton_ledger_memory_bytes"])
            print(f"{end:,} queues: {ledger['baton_queues']:.0f} in the ledger, which has {sizes[-1]:,.0f} bytes; resident: center",
                  f"{ledger['process_resident_memory_bytes']:,.0f}, manager {door['process_resident_memory_bytes']:,.0f}", flush=True)
        assert ledger["baton_queues"] < 100
        assert sizes[-1] - sizes[1] < 4 * QUEUES, sizes  # The pool still grows a little. Any name would take more.
