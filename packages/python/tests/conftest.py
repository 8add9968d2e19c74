"""The fixtures that the tests share: one cluster, an app, and the programs that they start."""

import contextlib
import runpy
import subprocess
import sys
import uuid
from types import SimpleNamespace

import pytest

from baton_client import App
from baton_client.testing import dev_cluster
from programs import Program
from support import PATIENCE, ROOT
from workflow_rig import rig  # noqa: F401


@pytest.fixture(scope="session", autouse=True)
def without_user_settings():
    with pytest.MonkeyPatch.context() as patch:
        for variable in ("BATON_URL", "BATON_SECRET_FILE", "BATON_TLS_DIR", "BATON_SPREAD"):
            patch.delenv(variable, raising=False)
        yield


@pytest.fixture(scope="session")
def cluster_url():
    with dev_cluster() as cluster:
        yield cluster.url


@pytest.fixture
def cleanup():
    with contextlib.ExitStack() as stack:
        yield stack


@pytest.fixture
def app():
    return App()


@pytest.fixture
def recorder(app):
    with app.testing() as recording:
        yield recording


@pytest.fixture
def echo(app, recorder):
    return app.task(name="echo")(lambda value: value)


@pytest.fixture
def queue():
    return uuid.uuid4().hex


@pytest.fixture
def tasks(cluster_url, queue, monkeypatch):
    """The module sample.py, on the cluster and with the test's own queue."""
    monkeypatch.setenv("BATON_URL", cluster_url)
    monkeypatch.setenv("SAMPLE_QUEUE", queue)
    monkeypatch.setenv("PYTHONPATH", f"{ROOT}:{ROOT}/tests")
    sample = SimpleNamespace(**runpy.run_path(str(ROOT / "tests/sample.py")))
    yield sample
    sample.app.close()


@pytest.fixture
def start_python(tasks, tmp_path, cleanup):
    def start(*arguments, cwd=tmp_path):
        with open(tmp_path / "output", "a") as file:
            process = subprocess.Popen([sys.executable, *arguments], cwd=cwd, stdout=file, stderr=file)
        cleanup.callback(process.wait, PATIENCE)
        cleanup.callback(process.kill)
        return process
    return start


@pytest.fixture
def start_worker(start_python):
    return lambda *flags, app="sample:app", **options: start_python("-m", "baton_client", "work", app, *flags, **options)


@pytest.fixture
def program(queue, start_worker, tmp_path, cleanup):
    return Program(tmp_path, cleanup.enter_context(contextlib.closing(App())), queue, start_worker)


@pytest.fixture
def output(tmp_path):
    """A function that returns what the started programs have printed so far."""
    return (tmp_path / "output").read_text
