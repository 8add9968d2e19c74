"""The connection that the cases of a file share."""
from contextlib import closing

import pytest

from tests.integration.python_client.answers import connect


@pytest.fixture(scope="module")
def link(shared_cluster):
    with closing(connect(shared_cluster.managers[0])) as connection:
        yield connection
