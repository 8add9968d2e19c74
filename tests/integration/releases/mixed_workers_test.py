"""Real workers of 0.4.0 and today's workers serve one queue in turns, and neither touches the steps that the other has saved."""
import json
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from scripts.lib.releases import RELEASES
from tests.harness.cluster import Cluster
from tests.harness.paths import ROOT
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.packages.user_project import copy_sources, run_in, user_project
from tests.integration.releases.applications import PACKAGES, send_workflows, working
from tests.integration.releases.directories import answer
from tests.integration.releases.levels import folder_of

pytestmark = [pytest.mark.slow, pytest.mark.cluster(http=True), pytest.mark.parametrize("package", PACKAGES)]

OLD = "0.4.0"


@pytest.fixture(scope="module")
def projects(tmp_path_factory) -> Iterator[dict[str, Path]]:
    """The workflows of 0.4.0 with the packages of 0.4.0, and an app.workflow of the same name with today's."""
    [commit] = (release.commit for release in RELEASES if release.version == OLD)
    if subprocess.run(["git", "cat-file", "-e", commit], cwd=ROOT, capture_output=True, check=False).returncode != 0:
        pytest.skip(f"needs the git history back to {OLD}")
    sources = tmp_path_factory.mktemp("old")
    run_in(ROOT, "git", "archive", "--output", sources / "packages.tar", f"{commit}:packages")
    run_in(sources, "tar", "-xf", "packages.tar")
    run_in(sources / "js", "npm", "ci", "--prefer-offline")
    run_in(sources / "js", "node", "build.mjs")
    old = copy_sources(folder_of("workflows", OLD), sources / "project")
    (old / "baton_client").symlink_to(sources / "python/baton_client")
    (old / "node_modules").mkdir()
    (old / "node_modules/baton-client").symlink_to(sources / "js")
    with user_project(Path(__file__).with_name("todays_workflows"), with_tools=False) as today:
        yield {OLD: old, "today": today}


def await_state(cluster: Cluster, task: str, state: str) -> None:
    await_condition(lambda: answer(cluster, "task", "show", task)["state"] == state, PATIENCE, f"task {task} is {state}")


def hand_to_the_other_and_back(cluster: Cluster, projects: dict[str, Path], package: str, owner: str, other: str) -> str:
    """The owner's worker begins and finishes a workflow. Returns what the other worker has logged in between."""
    log = cluster.folder / f"{package}.log"
    task = send_workflows(cluster, projects[owner], package)["signal"]
    with working(cluster, projects[owner], package, owner, package):
        await_condition(lambda: answer(cluster, "task", "show", task).get("has_steps"), PATIENCE, "a step is saved")
        await_condition(lambda: "approved" in cluster.baton("task", "explain", task), PATIENCE, "the workflow waits")
    saved, logged = cluster.baton("task", "checkpoint", task), len(log.read_text())

    cluster.baton("task", "signal", task, "approved")
    with working(cluster, projects[other], package, other, package):
        await_state(cluster, task, "delayed")
    said = log.read_text()[logged:]
    assert cluster.baton("task", "checkpoint", task) == saved
    assert not answer(cluster, "task", "show", task).get("failures")

    with working(cluster, projects[owner], package, owner, package):
        cluster.baton("task", "run-now", task)
        cluster.baton("task", "wait", task, "--timeout", f"{PATIENCE}s")
    result = json.loads(cluster.baton("task", "result", task))
    assert ({*result["before"]}, result["received"], result["after"]) == ({owner}, True, owner)
    return said.replace(task, "THE_TASK")


def test_a_worker_of_0_4_0_never_gets_a_task_with_new_steps(cluster, projects, package):
    assert "THE_TASK" not in hand_to_the_other_and_back(cluster, projects, package, owner="today", other=OLD)


def test_a_workflow_leaves_the_steps_of_0_4_0_alone_and_says_why(cluster, projects, package):
    said = hand_to_the_other_and_back(cluster, projects, package, owner=OLD, other="today")
    assert "THE_TASK" in said and "app.task" in said, said
