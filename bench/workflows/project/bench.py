"""The workflows of scripts/dev bench workflows in Python. As a program it is their sender, and prints its figures as JSON."""
import json
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from baton_client import App, current_job

STEPS = 10
app = App()


@app.workflow(name="count")
def count(steps: int) -> int:
    value = 0
    for step in range(steps):
        value = current_job().step(f"add-{step}", lambda: value + 1)
    return value


@app.workflow(name="wake")
def wake() -> float:
    sent = current_job().wait("go")
    return 1000 * (time.monotonic() - sent)  # All processes of a machine share this clock.


def time_workflow() -> float:
    began = time.monotonic()
    assert count.send(STEPS).result(timeout=60) == STEPS
    return 1000 * (time.monotonic() - began)


def time_signal() -> float:
    run = wake.send()
    while run.info()["state"] in ("pending", "ready", "claimed"):
        time.sleep(0.002)
    assert run.info()["state"] == "blocked"
    run.signal("go", time.monotonic())
    return run.result(timeout=60)


def repeat(call: Callable[[], float], at_once: int, seconds: float) -> list[float]:
    """Keeps `at_once` calls running for some seconds, lets the last ones end, and returns all their results."""
    results, end = [], time.monotonic() + seconds

    def loop(_: int) -> None:
        while time.monotonic() < end:
            results.append(call())

    with ThreadPoolExecutor(at_once) as threads:
        list(threads.map(loop, range(at_once)))
    return results


def measure(part: str, seconds: float, slots: int) -> dict[str, object]:
    time_workflow()  # This waits for the worker to start.
    if part == "signal":
        repeat(time_signal, 1, seconds / 4)
        return {"times": repeat(time_signal, 1, seconds / 2)}
    repeat(time_workflow, slots, slots / 4)  # The worker starts a process for each slot, once there is work for it.
    times = repeat(time_workflow, 1, seconds / 2)
    began = time.monotonic()
    workflows = len(repeat(time_workflow, slots, seconds / 2))
    return {"times": times, "rate": STEPS * workflows / (time.monotonic() - began)}


if __name__ == "__main__":
    print("figures:", json.dumps(measure(sys.argv[1], float(sys.argv[2]), int(sys.argv[3]))))
