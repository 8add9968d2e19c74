"""Follows the guides for the developers of applications."""
import shlex
import subprocess

import pytest

from tests.integration.manual.reader import Reader


@pytest.mark.slow
def test_a_python_application_is_installed_run_and_tested():
    with Reader("docs/guides/python.md") as reader:
        # Debian's wheels stand in for PyPI, where pip gets what builds the package.
        reader.run("unset PYTHONPATH; export PIP_NO_INDEX=1 PIP_FIND_LINKS=/usr/share/python-wheels")
        reader.follow()


@pytest.mark.slow
def test_a_javascript_application_is_installed_run_and_tested():
    with Reader("docs/guides/javascript.md") as reader:
        # The reader has no internet, so npm's cache is filled from outside.
        home = reader.machines.folder
        subprocess.run(["npm", "ci", "--silent", "--include=dev", "--cache", home / ".npm"], cwd=home / "baton/packages/js", check=True)
        registry = subprocess.check_output(["npm", "config", "get", "registry"], text=True).strip()
        reader.run(f"rm -r packages/js/node_modules; export npm_config_offline=true npm_config_registry={shlex.quote(registry)}")
        reader.follow()


def test_a_failing_task_dies_and_is_redriven():
    with Reader("docs/guides/retries.md") as reader:
        reader.follow()


@pytest.mark.slow
def test_an_application_shows_its_functions_errors_and_a_customers_task():
    with Reader("docs/guides/inspecting.md") as reader:
        reader.follow()


@pytest.mark.slow
def test_a_payment_is_booked_once_and_a_crash_is_held():
    with Reader("docs/guides/running-once.md") as reader:
        reader.leave_to("exactly_once/chaos_test.py", "Test your handler under chaos", blocks=3)
        reader.follow()
        assert reader.run("sqlite3 payments.db 'SELECT cents FROM bookings'").split() == ["4200", "990"]


def test_the_fencing_recipes_have_their_own_test():
    with Reader("docs/guides/fencing.md") as reader:
        reader.leave_to("fencing/recipes_test.py", "Reject late writes with fencing tokens", blocks=4)


@pytest.mark.slow
def test_a_long_task_resumes_from_its_checkpoint():
    with Reader("docs/guides/long-tasks.md") as reader:
        reader.follow()


@pytest.mark.slow
def test_tasks_wait_expire_and_overtake():
    with Reader("docs/guides/timing.md") as reader:
        reader.follow()


@pytest.mark.slow
def test_tasks_run_on_a_schedule():
    with Reader("docs/guides/schedules.md") as reader:
        reader.follow()


@pytest.mark.slow
def test_tasks_keep_their_order_and_wait_in_a_paused_queue():
    with Reader("docs/guides/flow-control.md") as reader:
        reader.follow()
        # Only the good tasks were left to export.
        assert reader.run("jq -r .type export/*.json; sort export/*.payload").split() == ["good"] * 3 + ["1", "2", "3"]


def test_a_task_waits_for_its_dependencies_and_their_children():
    with Reader("docs/guides/dependencies.md") as reader:
        reader.follow()


@pytest.mark.slow
def test_an_order_is_shipped_or_refunded():
    with Reader("docs/guides/workflows.md") as reader:
        reader.follow()
