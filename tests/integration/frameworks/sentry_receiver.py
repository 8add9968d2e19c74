"""A server on loopback that takes what Sentry's SDKs send. The format is that of Sentry's envelopes."""
import gzip
import importlib
import io
import json
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from tests.harness.waiting import PATIENCE, Row, await_condition


def events_in(envelope: bytes) -> Iterator[Row]:
    """After its own header, an envelope has a header and a payload for each item."""
    stream = io.BytesIO(envelope)
    stream.readline()
    for line in filter(bytes.strip, iter(stream.readline, b"")):
        header = json.loads(line)
        payload = stream.read(header["length"]) if "length" in header else stream.readline()
        if header["type"] == "event":
            yield json.loads(payload)


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.read_body()
        if encoding := self.headers["Content-Encoding"]:  # The SDK for Python prefers Brotli where that is installed.
            body = (importlib.import_module("brotli") if encoding == "br" else gzip).decompress(body)
        self.server.events.extend(events_in(body))
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def read_body(self) -> bytes:
        if length := self.headers["Content-Length"]:
            return self.rfile.read(int(length))
        body = b""
        while size := int(self.rfile.readline(), 16):
            body += self.rfile.read(size + 2)[:-2]
        self.rfile.readline()
        return body

    def log_message(self, *_: object) -> None:
        pass


class SentryReceiver(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.events: list[Row] = []
        self.dsn = f"http://key@127.0.0.1:{self.server_port}/1"
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def await_events(self, count: int) -> None:
        await_condition(lambda: len(self.events) >= count, PATIENCE, (f"{count} events, but", self.events))


def exception_of(event: Row) -> tuple[str, str, str]:
    """The class and the message of an event's exception, and the function that raised it."""
    exception = event["exception"]["values"][-1]
    return exception["type"], exception["value"], exception["stacktrace"]["frames"][-1]["function"]


def text_of(event: Row) -> str:
    """What an event itself says, without its breadcrumbs and the source code in its frames."""
    exceptions = [exception["value"] for exception in event.get("exception", {}).get("values", [])]
    logged = [event.get("logentry"), event.get("extra", {}).get("arguments"), event.get("contexts", {}).get("pino")]
    return json.dumps([event.get("message"), logged, exceptions])
