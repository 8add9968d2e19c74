"""The workflows of test_messages.py."""

import os
from pathlib import Path

from baton_client import App, CancelRequested, current_job

app = App(send_timeout=20)
workflow = app.workflow(queue=os.environ["SAMPLE_QUEUE"])


@workflow
def collect(count: int):
    job, items = current_job(), []
    try:
        for _ in range(count):
            items.append(job.receive("item"))
            job.set_state(items)
    except CancelRequested:
        job.set_state("cleaned up")
        raise
    return items


@workflow
def take_one(folder: str):
    job = current_job()
    item = job.receive("item")
    job.step("note", lambda step: Path(folder, step.key).write_text(str(item)))


@workflow
def bury_state(state: str, steps: int):
    job = current_job()
    job.set_state(state)
    for _ in range(steps):
        job.step("fill", lambda: "ü" * 200_000)


@workflow
def spread(count: int):
    return sum(current_job().gather("all", [double.call(number) for number in range(count)]))


@app.task(queue=os.environ["SAMPLE_QUEUE"])
def double(number: int):
    return 2 * number
