"""A manager whose answers a test writes."""

import contextlib
import http.server
import json
import threading
from urllib.parse import parse_qsl, urlsplit


@contextlib.contextmanager
def mock_manager(answer):
    """`answer(route, fields)` returns a JSON object, or None for the status 204. `asked` lists the routes with their fields."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            url, body = urlsplit(self.path), self.rfile.read(int(self.headers["Content-Length"]))
            server.asked.append(request := (url.path.removeprefix("/api/v1"), json.loads(body) if body else dict(parse_qsl(url.query))))
            value = answer(*request)
            status = 204 if value is None else 404 if "code" in value else 200
            with contextlib.suppress(ConnectionError):
                self.wfile.write(b"HTTP/1.0 %d Status\r\n\r\n%b" % (status, b"" if value is None else json.dumps(value).encode()))

        do_GET = do_POST

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.asked, server.url = [], f"127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        try:
            yield server
        finally:
            server.shutdown()
