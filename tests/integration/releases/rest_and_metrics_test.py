"""Programs that were written for a release's REST API, and dashboards for its metrics, work with today's daemons.

rest_* has a release's openapi.json, and requests for the operations that it added. metrics_* has its series by daemon.
"""
import json
import re
import runpy
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.harness.agent_process import AgentProcess
from tests.harness.rest import ask, await_ready
from tests.harness.waiting import await_condition
from tests.integration.http.checked_api import SEEN, Api, Events, operations_of
from tests.integration.releases.levels import VERSIONS, folder_of
from tests.integration.releases.metric_series import series_by_daemon

PROSE = {"description", "summary", "title", "$comment"}


def recorded(kind: str) -> list[Path]:
    """The folders of all releases but the first, which had no HTTP."""
    return [folder_of(kind, version) for version in VERSIONS[1:]]


def breaks(was: Any, now: Any, path: str, in_request: bool = False) -> Iterator[str]:
    """What a client of the description `was` would miss in `now`, where a server may take more, and answer more."""
    if isinstance(was, list) and was and isinstance(was[0], dict):  # parameters, or the choices of a schema
        was, now = ({f"{one.get('name', i)}": one for i, one in enumerate(side)} for side in (was, now))
        yield from (f"{path}: {name} is required" for name, one in now.items() if name not in was and one.get("required") is True)
    if not isinstance(was, dict) or not isinstance(now, dict):
        yield from [] if was == now else [f"{path}: {now} instead of {was}"]
        return
    if in_request and not path.endswith(" properties"):
        yield from (f"{path}: {key} is new" for key in now.keys() - was.keys() if re.fullmatch(r"required|pattern|enum", key))
    for key, value in was.items():
        here = f"{path} {key}"
        if key in PROSE and isinstance(value, str):
            continue
        if key not in now:
            yield f"{here} is gone"
        elif key in ("enum", "required") and isinstance(value, list):
            fewer, more = (now[key], value) if in_request and key == "required" else (value, now[key])
            yield from (f"{here}: {name}" for name in set(fewer) - set(more))
        elif key.startswith("max") and isinstance(value, int):
            yield from [] if now[key] >= value else [f"{here} is lower"]
        else:
            yield from breaks(value, now[key], here, in_request or key in ("parameters", "requestBody"))


@pytest.mark.cluster(managers=1, http=True)
def test_all_that_was_described_still_is(cluster):
    today = operations_of(json.loads(ask(cluster.managers[0].http, "/api/v1/openapi.json")[1]))
    for release in recorded("rest"):
        found = list(breaks(operations_of(json.loads((release / "openapi.json").read_text())), today, release.name))
        assert not found, "\n".join(found)


@pytest.mark.cluster(managers=2, http=True)
@pytest.mark.parametrize("number, release", enumerate(recorded("rest"), 1), ids=VERSIONS[1:])
def test_every_request_is_answered_as_it_was(cluster, number, release):
    operations = operations_of(json.loads((release / "openapi.json").read_text()))
    if release.name == "rest_0_2_0":  # Its own answer to `Prefer: wait` matched two of these choices.
        choices = operations["POST /tasks"]["responses"]["200"]["content"]["application/json"]["schema"]
        choices["anyOf"] = choices.pop("oneOf")
    SEEN.clear()
    flags = ("--label", "gpu", "--allow", "shell")
    with AgentProcess(cluster, "ada", *flags), AgentProcess(cluster, "bob", *flags):
        await_ready(*cluster.daemons())
        a, b = (Api(manager.http, operations) for manager in cluster.managers)
        for folder in recorded("rest")[:number]:
            use_all = runpy.run_path(str(folder / "usage.py"))["use_all"]
            use_all(a, b, Events, lambda condition: await_condition(condition, 60, folder.name))
    unused = operations.keys() - {seen.rpartition(" ")[0] for seen in SEEN}
    assert not unused, f"never asked: {unused}"


def test_every_series_is_there_with_its_type_and_labels():
    for name, today in series_by_daemon().items():
        for release in recorded("metrics"):
            missing = [line for line in (release / f"{name}.txt").read_text().splitlines() if line not in today]
            assert not missing, f"the {name} has no {missing}"
