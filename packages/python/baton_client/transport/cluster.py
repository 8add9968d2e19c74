"""Requests to a cluster: pools connections, repeats what may be repeated, and moves on when a manager fails."""

import json
import math
import os
import random
import re
import ssl
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from time import monotonic
from typing import Generic, cast

from ..errors import BatonError, OutcomeUnknown, Problem, Unreachable, from_problem, is_transient
from ..values import MIB, Object, encode
from .connection import Connection, NotHttp
from .settings import Manager, Settings
from .waiting import T, Waiter

ANSWER_TIMEOUT = 15.0  # A manager that works answers within 10 s.
_CONNECT_TIMEOUT = 3.0
_UNREACHABLE_TIMEOUT = 5.0
_SEARCH_TIMEOUT = 0.5
_SEARCH_EVERY = 60.0
_CERTIFICATE_REFUSED = re.compile("ALERT.*(CERTIFICATE|UNKNOWN_CA|DECRYPT_ERROR)")  # Among the reason codes of OpenSSL.
_HUNG_UP = (ConnectionResetError, ssl.SSLEOFError, ssl.SSLZeroReturnError, ssl.SSLSyscallError)
# The first requests of senders, waits and workers, and the member by which their answers differ from the JSON of another service.
_MEMBERS = {r"/tasks\?": "tasks", r"/tasks/.*\?logs=false": "status", "/claims": "claims", "/dead/notices": "notices"}
# Without this header, a manager hands out no task whose checkpoint is in pieces.
_HEADERS = dict.fromkeys(["/claims", "/operations"], "Baton-Saved-Steps: 2\r\n")
_RAW = re.compile(r"/tasks/\d+/checkpoint\?offset=")
_random = random.SystemRandom()  # It leaves the application's seed alone, and differs after a fork.


def pause_after(failures: int) -> float:
    return min(0.01 * 2.0 ** min(failures, 10), 1) * _random.uniform(0.5, 1)


class Pool(Generic[T]):
    """Idle things that belong to one process. It has no lock that a fork could leave held: a deque's operations are atomic."""

    def __init__(self) -> None:
        self._idle: deque[tuple[int, T]] = deque(maxlen=64)

    def take(self, is_usable: Callable[[T], bool] = bool) -> T | None:
        with suppress(IndexError):
            while True:
                owner, item = self._idle.pop()
                if owner == os.getpid() and is_usable(item):
                    return item
        return None

    def put(self, item: T) -> None:
        self._idle.append((os.getpid(), item))


def _close_idle(pool: Pool[Connection]) -> None:
    while connection := pool.take():
        connection.close()


class Cluster:
    """May be shared by threads, event loops and forked processes."""

    def __init__(self, settings: Settings, timeout: float = 60) -> None:
        self.settings, self.timeout = settings, timeout
        self.managers = settings.managers()
        self.current = _random.choice(self.managers)
        self._pools = {manager: Pool[Connection]() for manager in self.managers}
        self._seek_at = 0.0
        self._search_at = 0.0 if settings.spread else math.inf
        self._searched: set[str] = set()
        self.reached = False  # Baton has answered at one of the addresses.
        self._wrong: set[Manager] = set()

    def close(self) -> None:
        for pool in list(self._pools.values()):
            _close_idle(pool)

    def leave(self, manager: Manager) -> None:
        """Moves on to the next manager, unless another caller has already done so."""
        if self.current is manager:
            self.current = self.managers[(self.managers.index(manager) + 1) % len(self.managers)]

    def should_search(self) -> bool:
        return monotonic() >= self._search_at

    async def spread(self, waiter: Waiter) -> None:
        """Now and then, adds the cluster's other managers that answer. The first time, it also moves to a random one."""
        if not self.should_search():
            return
        self._search_at, asked, moves = monotonic() + _SEARCH_EVERY, self.current, not self._searched
        try:
            rows = (await self.try_once(waiter, asked, "GET", "/managers", b"", 2 * _SEARCH_TIMEOUT)).get("managers", [])
        except BatonError as error:
            self._search_at = self._search_at if is_transient(error) or not self.reached else math.inf
            return
        deadline = monotonic() + _SEARCH_TIMEOUT
        for row in _random.sample(rows, len(rows)):
            if not row["up"] or "drain" in row or "page" not in row or row["page"] in self._searched or monotonic() >= deadline:
                continue
            self._searched.add(row["page"])
            with suppress(BatonError):
                if (found := self.settings.manager_at(row["page"], asked)) and (added := await self._add(waiter, found, row["name"])):
                    self.current, moves = added if moves else self.current, False

    async def _add(self, waiter: Waiter, manager: Manager, name: str) -> Manager | None:
        if known := next((known for known in self.managers if str(known) == str(manager)), None):
            return known
        self._pools[manager] = Pool[Connection]()
        if (await self.try_once(waiter, manager, "GET", "/info", b"", _SEARCH_TIMEOUT)).get("manager") != name:
            return None
        self.managers.append(manager)
        return manager

    async def seek_center(self, waiter: Waiter) -> None:
        """Now and then, moves to a manager that reaches the center. Moving blindly could lead to the machine that has died with it."""
        if monotonic() < self._seek_at:
            return
        self._seek_at, others = monotonic() + 5, [manager for manager in self.managers if manager is not self.current]
        with suppress(BatonError):
            if others and "centerAwayFor" not in await self.try_once(waiter, other := _random.choice(others), "GET", "/info", b"", 0.5):
                self.current = other

    async def try_once(self, waiter: Waiter, manager: Manager, method: str, path: str, body: bytes, timeout: float,
                       headers: str = "") -> Object:
        """Raises OutcomeUnknown if the request may have had an effect, and another BatonError if it had none.

        An answer that is not meant to be JSON is returned as the member `bytes`.
        """
        pool, headers = self._pools[manager], headers + _HEADERS.get(path, "")
        try:
            connection = pool.take(Connection.is_reusable) or await Connection.open(
                waiter, manager, self.settings, min(timeout, _CONNECT_TIMEOUT))
        except OSError as error:
            failure = Unreachable(f"cannot connect to {manager}: {str(error) or 'the lookup of its name has timed out'}")
            raise await self._explain(waiter, manager, failure, error) from None
        try:
            status, data = await connection.exchange(waiter, method, path, headers, body, timeout + len(body) / MIB)
        except BaseException as error:
            connection.close()
            if isinstance(error, OSError):
                _close_idle(pool)  # A balancer that has forgotten this connection has also forgotten the older ones.
            # In TLS 1.3, a client learns only by reading that its handshake has failed.
            if isinstance(error, ssl.SSLError) and _CERTIFICATE_REFUSED.search(getattr(error, "reason", None) or ""):
                raise self._mistake(manager, Unreachable(f"{manager} refuses this client's certificate: {error}")) from None
            if isinstance(error, (OSError, ValueError)):
                why = " (it has failed, or this is not its HTTP port, usually 8080)" if isinstance(error, ConnectionError) else ""
                raise await self._explain(waiter, manager, OutcomeUnknown(f"no answer from {manager}: {error}{why}"), error) from None
            raise
        pool.put(connection)
        if status == 204 and method == "DELETE":
            return {}
        if status < 300 and path == "/workers/announce":  # Its answer has no member, and so does not show that this is Baton.
            return {}
        if status in (200, 204) and _RAW.match(path):
            return {"bytes": bytes(data)}
        is_outage = status in (408, 429) or (status >= 500 and status not in (501, 505))
        try:
            match json.loads(data.decode()):
                case dict(answer) if status < 300 and all(name in answer for start, name in _MEMBERS.items() if re.match(start, path)):
                    self.reached = True
                    return answer
                case {"code": _, "detail": _, "retryable": _} as problem:
                    self.reached = True
                    raise from_problem(cast(Problem, problem))
        except ValueError:
            is_outage |= status < 300 and data.startswith(b"{")  # A proxy may have passed on only a part of Baton's answer.
        if status == 413:
            raise BatonError(f"a proxy at {manager} refuses a request of {len(body)} bytes as too large", code="too_large")
        foreign = OutcomeUnknown(f"the answer of {manager} is not Baton's: status {status}, {data[:100].decode(errors='replace')!r}")
        raise foreign if is_outage else self._mistake(manager, foreign)

    async def _explain(self, waiter: Waiter, manager: Manager, failure: BatonError, cause: Exception) -> BatonError:
        """Looks for a mistake behind a connection that has failed."""
        in_handshake = manager.tls and isinstance(failure, Unreachable)
        lacks_tls = in_handshake and getattr(cause, "reason", None) in ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE")
        is_suspect = isinstance(cause, _HUNG_UP) or lacks_tls or (in_handshake and isinstance(cause, TimeoutError))
        if is_suspect and not self.reached and (server := await Connection.identify(waiter, manager)):
            return self._mistake(manager, Unreachable(f"cannot use {manager}: this is a port of {server}"))
        if lacks_tls:
            return self._mistake(manager, Unreachable(f"{failure}: this port has no TLS, so use http://"))
        refuses_tls = isinstance(cause, ssl.SSLError) and not isinstance(cause, _HUNG_UP) and in_handshake
        return self._mistake(manager, failure) if refuses_tls or isinstance(cause, NotHttp) else failure

    def _mistake(self, manager: Manager, failure: BatonError) -> BatonError:
        """A wrong address is final if all addresses are wrong. Once Baton has answered, the same signs mean an outage that will pass."""
        if self.reached:
            return failure
        self._wrong.add(manager)
        if not self._wrong.issuperset(self.managers):
            return Unreachable(str(failure))
        self._wrong.clear()
        return Unreachable(f"{failure}. Check BATON_URL and BATON_TLS_DIR", retryable=False, cause="wrong_address")

    async def request(self, waiter: Waiter, method: str, path: str, body: object = None, *, repeatable: bool = True,
                      adds: bool = False, wait: int = 0, deadline: float = math.inf, key: str = "") -> Object:
        """Tries until there is an answer. The manager may hold that back for `wait` seconds.

        `adds` says that the caller cannot repeat the request safely, and so must be told if a try may have had its effect. By `key`,
        the cluster recognizes the tries as one request.
        """
        data, is_uncertain = b"" if body is None else body if isinstance(body, bytes) else encode(body), False
        async with waiter.turn(min(self.timeout, deadline - monotonic()), long=wait > 0) as long:
            headers = (f"Prefer: wait={wait}\r\n" if long else "") + (key and f"Idempotency-Key: {key}\r\n")
            await self.spread(waiter)
            tries = Tries(self, waiter, deadline)
            while True:
                timeout = tries.timeout(wait if repeatable else ANSWER_TIMEOUT)
                try:
                    return await self.try_once(waiter, tries.manager, method, path, data, timeout, headers)
                except BatonError as error:
                    if not is_transient(error):
                        raise
                    if not (repeatable or isinstance(error, Unreachable) or error.code == "retry_later"):
                        self.leave(tries.manager)
                        raise OutcomeUnknown(str(error), cause=error.cause) from None
                    is_uncertain |= adds and isinstance(error, OutcomeUnknown)
                    try:
                        await tries.prepare_next(error)
                    except BatonError as last:
                        raise (OutcomeUnknown(str(last), cause=last.cause) if is_uncertain else last) from None


class Tries:
    """Decides where and when one request is tried again, and when it is given up."""

    def __init__(self, cluster: Cluster, waiter: Waiter, deadline: float = math.inf) -> None:
        self.manager = cluster.current
        self._cluster, self._waiter = cluster, waiter
        self._start = monotonic()
        self._deadline = min(deadline, self._start + cluster.timeout)
        self._failures = 0
        self._connected = False

    def timeout(self, wait: float = 0) -> float:
        """A silent manager is left early while there is one that has not been tried."""
        left = self._deadline - monotonic()
        patience = min(4, (left - wait) / 2) if self._failures + 1 < len(self._cluster.managers) else ANSWER_TIMEOUT
        return max(min(wait + patience, left), 0.05)

    async def prepare_next(self, error: BatonError) -> None:
        """Pauses after a try that has failed, or raises if that was the last."""
        self._cluster.leave(self.manager)
        self._failures += 1
        self._connected |= not isinstance(error, Unreachable)
        pause = pause_after(self._failures)
        late = monotonic() + pause + 0.25 > self._deadline  # A try without time for its answer would only make the outcome unknown.
        tried_all = self._failures >= len(self._cluster.managers) and monotonic() + pause > self._start + _UNREACHABLE_TIMEOUT
        if not self._connected and (late or tried_all):
            raise Unreachable(f"no manager can be reached ({error}). Start one with `baton dev`, or set BATON_URL") from None
        if late and isinstance(error, OutcomeUnknown):
            raise BatonError(str(error), code="unavailable", cause=error.cause, retryable=True)
        if late:
            raise error
        await self._waiter.sleep(pause)
        self.manager = self._cluster.current
