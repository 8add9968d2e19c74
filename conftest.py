"""What all Python tests share: fixtures such as `cluster`, and the rules that turn a crash or a skip into a failure."""
import fcntl
import os
from collections.abc import Generator, Iterator
from typing import Any

import pytest

pytest.register_assert_rewrite("tests")
pytest_plugins = ["tests.harness.isolation"]

from tests.harness.cluster import Cluster
from tests.harness.paths import BIN, ROOT
from tests.harness.watched import problems_in, watched_in


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--no-skips", action="store_true", help="fail a case that would be skipped, as every suite does")


def pytest_configure() -> None:
    """Lets the programs that a test starts find the same modules and daemons."""
    os.environ["BATON_BIN"] = str(BIN)
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [str(ROOT), os.environ.get("PYTHONPATH")]))


def cluster_options(request: pytest.FixtureRequest) -> dict[str, Any]:
    marker = request.node.get_closest_marker("cluster")
    return {**(marker.kwargs if marker else {}), **getattr(request, "param", {})}


@pytest.fixture
def cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A running Cluster. Its options come from the marker `cluster`, or from an indirect parameter.

    If the marker of a file says shared=True, its cases share one cluster. Daemons that one case leaves dead are started for the next.
    """
    options = cluster_options(request)
    if options.pop("shared", False):
        shared = request.getfixturevalue("shared_cluster")
        shared.start()
        yield shared
    else:
        with Cluster(**options) as own:
            yield own


@pytest.fixture(scope="module")
def shared_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """The cluster that the cases of a file share, for other fixtures of that file."""
    options = cluster_options(request)
    assert options.pop("shared", False), "the file needs pytestmark = pytest.mark.cluster(shared=True)"
    with Cluster(**options) as shared:
        yield shared


@pytest.fixture
def full_pipe() -> Iterator[int]:
    """The writing end of a full pipe, like the standard error of a program whose log shipper has stalled."""
    unread, full = os.pipe()
    os.write(full, b"\n" * fcntl.fcntl(full, fcntl.F_GETPIPE_SZ))
    yield full
    os.close(unread)
    os.close(full)


def fail(report: pytest.TestReport | pytest.CollectReport, reasons: list[str]) -> None:
    report.longrepr = "\n".join([report.longreprtext, *reasons] if report.failed else reasons)
    report.outcome = "failed"


def forbid_skip(report: pytest.TestReport | pytest.CollectReport, config: pytest.Config) -> None:
    if report.skipped and isinstance(report.longrepr, tuple) and config.getoption("--no-skips"):
        fail(report, [f"{report.longrepr[2]} (--no-skips makes this a failure)"])


@pytest.hookimpl(hookwrapper=True)
def pytest_make_collect_report(collector: pytest.Collector) -> Generator[None, Any, None]:
    forbid_skip((yield).get_result(), collector.config)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    """Clients fail over, so the assertions of a case may hold although a daemon has crashed. Such a case fails here."""
    report = (yield).get_result()
    processes = watched_in()
    if problems := problems_in():
        fail(report, problems)
    if report.failed and processes:
        report.sections.append(("Logs of the processes", "".join(process.last_words() for process in processes)))
    forbid_skip(report, item.config)
