"""The servers of other systems, which the benchmarks and the AMQP tests start."""
import math
import socket

import pytest

from bench.lib.server import HOST, BenchError, Server


class NotListening(Server):
    def launch(self):
        pass


class OutOfOrder(Server):
    def launch(self):
        self.spawn("echo", "out of order")


def test_the_ports_stay_reserved_until_the_server_listens():
    with NotListening() as server:
        for port in server.ports:
            with socket.socket() as other, pytest.raises(OSError, match="already in use"):
                other.bind((HOST, port))
            socket.create_server((HOST, port)).close()


def test_a_server_that_ends_at_its_start_is_reported_at_once_with_its_output():
    with OutOfOrder() as server, pytest.raises(BenchError, match="out of order"):
        server.await_start(lambda: False, math.inf)
