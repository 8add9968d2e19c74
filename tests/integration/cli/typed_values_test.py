"""Tests that a flag and REST store the same value for the same text. The unit tests run all of tests/support/typed_values.json."""
import pytest

from tests.harness.rest import await_ready
from tests.integration.http.checked_api import Api


@pytest.mark.cluster(managers=1, http=True)
def test_flags_and_rest_store_the_same_duration_time_and_size(cluster):
    await_ready(*cluster.managers)
    api = Api(cluster.managers[0].http)
    duration, time, size = "2 Weeks 1d", "2127-03-01 09:00:00+02", "16 Mi"
    cluster.baton("queue", "set", "by-flags", "--wait-timeout", duration, "--paused-until", time, "--max-bytes", size)
    api("PATCH /queues/by-rest", {"waitTimeout": duration, "pausedUntil": time, "maxBytes": size})
    for queue in ("by-flags", "by-rest"):
        settings = api(f"GET /queues/{queue}")["settings"]
        assert [settings[name] for name in ("waitTimeout", "pausedUntil", "maxBytes")] == [
            15 * 86400, "2127-03-01T07:00:00.000Z", 16 << 20]
