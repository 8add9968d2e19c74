"""The case of api_test.py for a center that is short of memory."""
import pytest

from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.http.checked_api import Api


@pytest.mark.cluster(managers=1, http=True, center_arguments=["--memory-max", "64KiB"])
def test_a_center_that_is_short_of_memory_says_so(cluster):
    api = Api(cluster.managers[0].http)
    center = await_condition(lambda: (found := api("GET /center"))["memoryRefusing"] and found, PATIENCE, "tasks are refused")
    assert "is short of memory" in center["memoryWarning"]
