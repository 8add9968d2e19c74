"""The fixture that the tests of earlier releases share."""
import os
from collections.abc import Iterator
from contextlib import closing

import pytest

from tests.integration.postgres.postgres_server import PostgresServer


@pytest.fixture
def server(monkeypatch) -> Iterator[PostgresServer]:
    """A running PostgreSQL, which the user's own settings do not affect."""
    for variable in [name for name in os.environ if name.startswith("PG")]:
        monkeypatch.delenv(variable)
    with closing(PostgresServer()) as server:
        server.create()
        server.start()
        yield server
