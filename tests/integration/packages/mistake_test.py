"""A wrong address fails at once with its cause, and an outage that looks like one is waited out."""
import contextlib
import itertools
import re
import socket
import socketserver
import ssl
import threading
from collections.abc import Callable, Iterable

import pytest

from tests.harness.ports import reserved_port
from tests.harness.security import cert, issue
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.packages.shops import Shop, raises
from tests.integration.postgres.outbox_relay import database

pytestmark = pytest.mark.slow
PLAIN = {"BATON_TLS_DIR": None, "BATON_SECRET_FILE": None}


def page(status: int, body: str = "<html>", headers: str = "") -> bytes:
    return f"HTTP/1.1 {status} X\r\n{headers}Content-Length: {len(body)}\r\n\r\n{body}".encode()


STORED = page(200, '{"tasks": [{"taskId": "7"}]}')
OTHER_SERVERS = {"404": page(404), "<html>": page(200), "302": page(302, "", "Location: /login\r\n"), "501": page(501),
                 "hello": page(200, '{"hello": 1}'), "200": page(200, ""), "not HTTP.*SSH": b"SSH-2.0-OpenSSH\r\n"}
PROBES = (b"BTN", b"PING", b"\0")


def serve(shop: Shop, answer: Callable[[], bytes | None], tls: ssl.SSLContext | None = None) -> str:
    """Returns the address of a server. With the answer b"" it hangs up, and with None it stays silent. It hangs up on a probe."""
    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError), tls.wrap_socket(self.request, server_side=True) if tls else self.request as peer:
                while (request := peer.recv(1 << 16)) and not request.startswith(PROBES) and (data := answer()) != b"":
                    peer.sendall(data or b"")

    server = shop.enter_context(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler))
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
    shop.callback(server.shutdown)
    return f"127.0.0.1:{server.server_address[1]}"


def scripted(shop: Shop, answers: Iterable[bytes | None]) -> str:
    return "http://" + serve(shop, iter(answers).__next__)


def check_fails_at_once(shop: Shop, cause: str, code: str = "unavailable", **variables: object) -> None:
    """An error that is not retryable is never tried again, and a package that did try would outlast the test's patience."""
    variables["SHOP_SEND_TIMEOUT"] = 600
    worker, driver = shop.worker(**variables), shop.driver(**variables)
    for call in (["send", "quiet", {}, {}], ["result", "1", 600]):
        with raises(code=code, retryable=False) as error:
            driver.call(*call)
        assert re.search(cause, error["message"]), error
    worker.await_exit(1)
    assert re.search(cause, worker.said()), worker.said()


@pytest.mark.parametrize("cause", OTHER_SERVERS)
def test_another_server_at_the_address_fails_at_once(shop: Shop, cause: str):
    check_fails_at_once(shop, cause, BATON_URL=scripted(shop, itertools.repeat(OTHER_SERVERS[cause])), **PLAIN)


def test_several_wrong_addresses_fail_at_once(shop: Shop):
    check_fails_at_once(shop, "404", BATON_URL=",".join(scripted(shop, itertools.repeat(page(404))) for _ in range(3)), **PLAIN)


def test_the_native_port_of_a_manager_or_a_center_fails_at_once(shop: Shop):
    for address in (shop.cluster.managers[0].address, shop.cluster.center.address):
        check_fails_at_once(shop, "a port of Baton, but not its HTTP port", BATON_URL=f"https://{address}")
        check_fails_at_once(shop, "a port of Baton, but not its HTTP port", BATON_URL=f"http://{address}", **PLAIN)


def check_names_the_server(shop: Shop, name: str, address: str) -> None:
    check_fails_at_once(shop, f"a port of {name}", BATON_URL=f"http://{address}", **PLAIN)
    check_fails_at_once(shop, f"a port of {name}", BATON_URL=f"https://{address}")


@pytest.mark.parametrize("password", ["", "secret"])
def test_redis_at_the_address_fails_at_once(shop: Shop, password: str):
    """It hangs up on HTTP, and gives no answer to the start of TLS."""
    host, port = shop.enter_context(reserved_port()).getsockname()
    shop.spawn(["redis-server", "--bind", host, "--port", port, "--save", "", "--requirepass", password], cwd=shop.folder)

    def listens() -> bool:
        with socket.socket() as peer:
            return peer.connect_ex((host, port)) == 0

    await_condition(listens, PATIENCE, "Redis listens")
    check_names_the_server(shop, "Redis", f"{host}:{port}")


def test_postgresql_at_the_address_fails_at_once(shop: Shop, monkeypatch: pytest.MonkeyPatch):
    host, port = shop.enter_context(reserved_port()).getsockname()
    monkeypatch.setenv("PGPORT", str(port))  # For the check that it is ready.
    shop.enter_context(database(f"--listen_addresses={host}", f"--port={port}"))
    check_names_the_server(shop, "PostgreSQL", f"{host}:{port}")


def test_the_wrong_scheme_fails_at_once(shop: Shop):
    check_fails_at_once(shop, "only TLS", "unauthenticated", BATON_URL=f"http://{shop.cluster.door().http}", **PLAIN)
    check_fails_at_once(shop, "no TLS", BATON_URL="https://" + serve(shop, lambda: page(400)))


def test_a_certificate_for_another_name_or_from_another_authority_fails_at_once(shop: Shop):
    cert("init", "--center", "127.0.0.1", "--manager", "127.0.0.1", "--out", other := shop.folder / "other")
    check_fails_at_once(shop, "certificate", BATON_TLS_DIR=other / "admin")
    authority = next(other.rglob("ca.key")).parent
    folder = issue(shop.folder / "elsewhere", authority, "subjectAltName=DNS:elsewhere.example")
    (tls := ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)).load_cert_chain(folder / "tls.crt", folder / "tls.key")
    check_fails_at_once(shop, "mismatch|does not match", BATON_URL="https://" + serve(shop, lambda: STORED, tls), BATON_TLS_DIR=folder)


def test_a_proxy_whose_manager_is_down_is_waited_out(shop: Shop):
    half = b'HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{"tasks":'
    url = scripted(shop, [b"", page(502), page(503), page(504), page(429), half, STORED])
    assert shop.driver(BATON_URL=url, **PLAIN).send("quiet") == "7"


def test_a_404_is_waited_out_once_the_cluster_has_answered(shop: Shop):
    driver = shop.driver(BATON_URL=scripted(shop, [STORED, page(404), page(200), page(404), STORED]), **PLAIN)
    assert [driver.send("quiet"), driver.send("quiet")] == ["7", "7"]


def test_a_mistake_after_a_try_that_may_have_stored_the_task_leaves_the_outcome_unknown(shop: Shop):
    with raises(code="outcome_unknown") as error:
        shop.driver(BATON_URL=scripted(shop, [page(504), page(404)]), **PLAIN).send("quiet")
    assert "404" in error["message"], error


def test_wrong_addresses_beside_a_good_one_do_no_harm(shop: Shop):
    wrong = [serve(shop, lambda: page(404)), *(manager.address for manager in shop.cluster.managers), shop.cluster.center.address]
    shop.variables["BATON_URL"] = ",".join([*wrong, shop.cluster.door().http])
    shop.worker()
    for value in range(3):  # Each process starts at a random address.
        assert shop.driver().result(shop.driver().send("echo", {"value": value})) == value


def test_connections_that_a_balancer_has_forgotten_cost_one_timeout_together(shop: Shop):
    """Six connections are open at once, and then silent. Only the first of them may be tried."""
    together, local, ignored = threading.Barrier(6), threading.local(), []

    def answer() -> bytes | None:
        if hasattr(local, "used"):
            ignored.append(None)
            return None
        local.used = True
        if ignored:
            return STORED
        together.wait()
        return page(200, '{"status": "PENDING"}')

    driver = shop.driver(BATON_URL="http://" + serve(shop, answer), **PLAIN)
    assert driver.call("statuses_at_once", "1", 6) == ["PENDING"] * 6
    assert (driver.send("quiet"), len(ignored)) == ("7", 1)
