"""A workflow that is asked to cancel cleans up first, and then ends as cancelled."""

from baton_client import App, CancelRequested, current_job

app = App()


@app.workflow
def rent(machine: str) -> None:
    job = current_job()
    try:
        job.step("start", lambda: job.log(f"started {machine}"))
        job.receive("returned")
    except CancelRequested:
        job.step("stop", lambda: job.log(f"stopped {machine}"))
        raise


if __name__ == "__main__":
    run = rent.send("gpu-1")
    for item in run.follow():
        if item.get("text", "").startswith("started"):
            run.request_cancel()
    print(run.info()["logs"][:2], run.status())
