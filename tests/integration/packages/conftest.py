"""Runs each case that takes a `shop` once for each language, with the packages installed from their archives."""
import fcntl
import tempfile
from pathlib import Path

import pytest

from tests.harness.cluster import Cluster
from tests.integration.packages.shops import LANGUAGES, Shop, repair
from tests.integration.packages.user_project import install_project


@pytest.fixture(scope="session")
def project(request, tmp_path_factory, worker_id):
    """Building the packages takes a while, so the workers of xdist share one project. Only slow cases need its tools."""
    folder = tmp_path_factory.getbasetemp() if worker_id == "master" else tmp_path_factory.getbasetemp().parent
    with open(folder / "project.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "project").exists():
            with_tools = any(item.get_closest_marker("slow") for item in request.session.items)
            with tempfile.TemporaryDirectory(dir=folder) as scratch:
                install_project(Path(__file__).with_name("project"), Path(scratch), with_tools).rename(folder / "project")
    return folder / "project"


@pytest.fixture(scope="module")
def cluster_with_users():
    with Cluster(copies=3, tls=True) as cluster:
        cluster.security.add_user("shop", "produce:shop.*", "consume:shop.*")
        cluster.security.add_user("owner", "produce,consume,look,operate:shop.*")
        yield cluster


@pytest.fixture(params=LANGUAGES)
def language(request):
    return request.param


@pytest.fixture
def shop(project, cluster_with_users, language):
    with Shop(cluster_with_users, project, language) as opened:
        yield opened
    repair(cluster_with_users)
