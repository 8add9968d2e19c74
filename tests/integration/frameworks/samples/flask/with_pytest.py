"""An application's tests with Flask's test client."""
import contextlib

import pytest
from shop import app, web


@pytest.mark.parametrize("name, context", [("Grace", contextlib.nullcontext), ("Linus", web.app_context)])
def test_sign_up(name, context):
    with context(), web.test_client() as client, app.testing() as recorder:
        run = app.run(client.post("/sign-up", json={"name": name}).json["task"])
        recorder.drain()
        assert run.status() == "SUCCESS"
