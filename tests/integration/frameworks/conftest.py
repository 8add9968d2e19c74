"""Gives each case a project of its own, with a cluster, a database and both packages as their archives install them."""
import fcntl
import tempfile
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.integration.frameworks.sentry_receiver import SentryReceiver
from tests.integration.frameworks.sites import Database, Site
from tests.integration.packages.user_project import install_project
from tests.integration.postgres.outbox_relay import database as postgres_server


@pytest.fixture(scope="session")
def installed(request, tmp_path_factory, worker_id):
    """The workers of xdist share one installation. Only the cases in js/ need the tools from npm, which are large."""
    folder = tmp_path_factory.getbasetemp() if worker_id == "master" else tmp_path_factory.getbasetemp().parent
    with open(folder / "frameworks.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "frameworks").exists():
            with_tools = any(item.path.parent.name == "js" for item in request.session.items)
            with tempfile.TemporaryDirectory(dir=folder) as scratch:
                install_project(Path(__file__).with_name("project"), Path(scratch), with_tools).rename(folder / "frameworks")
    return folder / "frameworks"


@pytest.fixture
def site(installed):
    with Cluster(managers=1, http=True) as cluster, Site(cluster, installed) as opened:
        yield opened


@pytest.fixture(scope="session")
def postgres():
    with postgres_server() as server:
        yield server


@pytest.fixture
def database(postgres):
    return Database(postgres)


@pytest.fixture
def sentry(site):
    receiver = site.enter_context(SentryReceiver())
    site.variables["SENTRY_DSN"] = receiver.dsn
    return receiver
