"""A REST client that validates every response against openapi.json and records coverage."""
import http.client
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import jsonschema

ROOT = Path(__file__).resolve().parents[3]
DOCUMENT = json.loads((ROOT / "gateway/http/openapi.json").read_text())


def resolved(node: Any, document: Any, closed: bool) -> Any:
    """Returns the schema with references resolved and, if `closed`, additional fields forbidden."""
    if isinstance(node, list):
        return [resolved(item, document, closed) for item in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        *_, kind, name = node["$ref"].split("/")
        return {**resolved(document["components"][kind][name], document, closed), "$comment": name}
    if not closed and "oneOf" in node:  # Only closed choices exclude each other.
        node = {"anyOf" if key == "oneOf" else key: value for key, value in node.items()}
    no_more = {"additionalProperties": False} if closed and "properties" in node else {}
    return {key: resolved(value, document, closed) for key, value in node.items()} | no_more


def operations_of(document: Any, closed: bool) -> dict[str, Any]:
    return {f"{method.upper()} {path}": operation for path, methods in resolved(document["paths"], document, closed).items()
            for method, operation in methods.items()}


OPERATIONS = operations_of(DOCUMENT, closed=True)
SEEN: set[str] = set()  # "GET /tasks 200", "Task.queue"


def fields_of(schema: Any, owner: str, value: Any = None) -> Iterator[str]:
    """Lists the fields of `value`, or all fields of the schema if no value is given."""
    owner = schema.get("$comment", owner)
    for choice in schema.get("oneOf", []):
        if value is None or jsonschema.Draft202012Validator(choice).is_valid(value):
            yield from fields_of(choice, owner, value)
    if "items" in schema:
        for item in [None] if value is None else value:
            yield from fields_of(schema["items"], owner, item)
    for name, inner in schema.get("properties", {}).items():
        if value is None or name in value:
            yield f"{owner}.{name}"
            yield from fields_of(inner, f"{owner}.{name}", value and value[name])


def check(schema: Any, owner: str, value: Any) -> None:
    for error in jsonschema.Draft202012Validator(schema).iter_errors(value):
        raise AssertionError(f"{owner}: {list(error.path)}: {error.message[:500]}")
    SEEN.update(fields_of(schema, owner, value))


def expect(found: Any, wanted: Any) -> None:
    """Compares two values. In a dictionary, only the keys of `wanted` are compared."""
    if isinstance(wanted, dict):
        found = {key: found.get(key) for key in wanted}
    assert found == wanted, f"{found!r} instead of {wanted!r}"


class Api:
    def __init__(self, address: str, operations: dict[str, Any] = OPERATIONS) -> None:
        self.address = address
        self.operations = operations
        self.headers = http.client.HTTPMessage()  # of the last answer

    def send(self, request: str, body: Any = None, **headers: str) -> http.client.HTTPConnection:
        method, path = request.split()
        connection = http.client.HTTPConnection(self.address, timeout=60)
        connection.request(method, path if path.startswith("/api") else "/api/v1" + path,
                           None if body is None else json.dumps(body),
                           {name.replace("_", "-"): value for name, value in headers.items()})
        return connection

    def answer(self, request: str, connection: http.client.HTTPConnection, status: int = 200) -> Any:
        response = connection.getresponse()
        data = response.read()
        connection.close()
        assert response.status == status, f"{request}: {response.status} instead of {status}: {data[:500]!r}"
        self.headers = response.headers
        plain = re.sub(r"/api(/v1)?|\?.*", "", request)
        name, = [name for name in self.operations if re.fullmatch(re.sub(r"{\w+}", "[^/]+", name), plain)]
        responses = self.operations[name]["responses"]
        assert str(status) in responses or str(status) in responses["default"]["description"], (name, status)
        described = responses.get(str(status), responses["default"])
        SEEN.add(f"{name} {status}")
        assert all(header in self.headers for header in described.get("headers", ()))
        schema = None if status == 204 else described["content"][self.headers.get_content_type()].get("schema")
        if schema is None:
            return data
        check(schema, name, json.loads(data))
        return json.loads(data)

    def __call__(self, request: str, body: Any = None, status: int = 200, **headers: str) -> Any:
        """api("POST /tasks", {...}, 201): the answer's JSON, or its bytes."""
        return self.answer(request, self.send(request, body, **headers), status)

    def make(self, queue: str, **fields: Any) -> str:
        return self("POST /tasks", {"queue": queue, **fields}, 201)["taskId"]

    def claim(self, queue: str, **fields: Any) -> Any:
        claim, = self(f"POST /queues/{queue}/claims?wait=50", fields)["claims"]
        return claim


class Events:
    """An open event stream. `last_id` is the Last-Event-ID for resuming it."""

    def __init__(self, api: Api, query: str = "", **headers: str) -> None:
        self._schemas = api.operations["GET /events"]["responses"]["200"]["content"]["text/event-stream"]["x-events"]
        self._connection = api.send(f"GET /events?{query}", **headers)
        self._response = self._connection.getresponse()
        expect(self._response.status, 200)
        SEEN.add("GET /events 200")
        self.last_id = ""
        expect(self.next()["event"], "ready")

    def next(self) -> Any:
        """The next event's data, with its name as "event"."""
        lines: dict[str, str] = {}
        signs_of_life = 0
        while "data" not in lines:
            line = self._response.readline().decode()
            signs_of_life += line.startswith(":")
            assert line and signs_of_life < 4, "no event came"
            key, _, value = line.rstrip("\n").partition(": ")
            lines[key] = value
        self.last_id = lines.get("id", self.last_id)
        data = json.loads(lines["data"])
        check(self._schemas[lines["event"]], lines["event"], data)
        return {"event": lines["event"], **data}

    def until(self, **wanted: str) -> list[Any]:
        events = [self.next()]
        while not wanted.items() <= events[-1].items():
            events.append(self.next())
        return events
