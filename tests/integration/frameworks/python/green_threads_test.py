"""Sending from a program whose standard library eventlet or gevent has patched."""
import pytest

from tests.harness.waiting import PATIENCE, await_condition

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("library", ["eventlet", "gevent"])
def test_green_threads_send_and_wait_without_blocking_each_other(site, library):
    site.use_python()
    site.add_samples("green")
    sender = site.start(f"python3 send.py {library}")
    await_condition(lambda: site.get("/queues/default").get("ready") == 10 or not sender.alive(), PATIENCE, "all ten have sent")
    site.start("python3 -m baton_client work shop:app")
    sender.await_exit(0)
    assert f"results: {list(range(0, 20, 2))}" in sender.said()
