"""A REST client that validates every response against openapi.json and records coverage."""
import http.client
import json
import re
from collections.abc import Iterator
from datetime import datetime
from typing import Any

import jsonschema

from tests.harness.paths import ROOT

DOCUMENT = json.loads((ROOT / "gateway/http/openapi.json").read_text())
FORMATS = jsonschema.FormatChecker(())
FORMATS.checks("int64")(lambda value: not isinstance(value, int) or -2**63 <= value < 2**63)
FORMATS.checks("date-time", ValueError)(lambda value: not isinstance(value, str) or datetime.fromisoformat(value).tzinfo)


def resolved(node: Any, document: Any) -> Any:
    """Returns the schema with its references resolved, and nothing else changed."""
    if isinstance(node, list):
        return [resolved(item, document) for item in node]
    if not isinstance(node, dict):
        return node
    if "$ref" in node:
        *_, kind, name = node["$ref"].split("/")
        return {**resolved(document["components"][kind][name], document), "$comment": name}
    return {key: resolved(value, document) for key, value in node.items()}


def operations_of(document: Any) -> dict[str, Any]:
    return {f"{method.upper()} {path}": operation for path, methods in resolved(document["paths"], document).items()
            for method, operation in methods.items()}


def closed(node: Any) -> Any:
    """Returns the schema with additional fields forbidden."""
    if isinstance(node, list):
        return [closed(item) for item in node]
    if not isinstance(node, dict):
        return node
    return {key: closed(value) for key, value in node.items()} | ({"additionalProperties": False} if "properties" in node else {})


OPERATIONS = operations_of(DOCUMENT)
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


def check(schema: Any, owner: str, value: Any, complete: bool = True) -> None:
    """The value must fit the schema as it is. If that is `complete`, it must also describe every field."""
    for form in [schema, closed(schema)] if complete else [schema]:
        for error in jsonschema.Draft202012Validator(form, format_checker=FORMATS).iter_errors(value):
            raise AssertionError(f"{owner}: {list(error.path)}: {error.message[:500]}")
    SEEN.update(fields_of(schema, owner, value))


def assert_has_fields(found: dict[str, Any], wanted: dict[str, Any]) -> None:
    """Compares only the keys of `wanted`. A missing key counts as None."""
    assert {key: found.get(key) for key in wanted} == wanted


class Api:
    def __init__(self, address: str, operations: dict[str, Any] = OPERATIONS) -> None:
        self.address = address
        self.operations = operations
        self.complete = operations is OPERATIONS  # An earlier release's document lacks the newer fields.
        self.headers = http.client.HTTPMessage()  # of the last answer
        self.always: dict[str, str] = {}  # headers of every request
        self.connect = lambda: http.client.HTTPConnection(self.address, timeout=60)

    def send(self, request: str, body: Any = None, **headers: str) -> http.client.HTTPConnection:
        method, path = request.split()
        connection = self.connect()
        connection.request(method, path if path.startswith("/api") else "/api/v1" + path,
                           None if body is None else json.dumps(body),
                           {name.replace("_", "-"): value for name, value in (self.always | headers).items()})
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
        check(schema, name, json.loads(data), self.complete)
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
    """An open stream of the event feed, or of a topic. `last_id` is the Last-Event-ID for resuming it."""

    def __init__(self, api: Api, query: str = "", topic: str = "", **headers: str) -> None:
        self._name = name = "GET /topics/{topic}/events" if topic else "GET /events"
        self._schemas = api.operations[name]["responses"]["200"]["content"]["text/event-stream"]["x-events"]
        self._complete = api.complete
        self._connection = api.send(f"{name.format(topic=topic)}?{query}", **headers, Accept="text/event-stream")
        self._response = self._connection.getresponse()
        assert self._response.status == 200
        SEEN.add(f"{name} 200")
        self.last_id = ""
        assert self.next()["event"] == "ready"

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
        check(self._schemas[lines["event"]], self._name, data, self._complete)
        return {"event": lines["event"], **data}

    def until(self, **wanted: str) -> list[Any]:
        events = [self.next()]
        while not wanted.items() <= events[-1].items():
            events.append(self.next())
        return events
