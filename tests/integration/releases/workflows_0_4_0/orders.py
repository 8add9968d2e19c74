"""A workflow as it was written for the Python package of 0.4.0. Its result shows which worker ran each step."""
import os

from baton_client import App, current_job

app = App()
WORKER = os.environ["WORKER"]


def decline():
    raise ValueError(WORKER)


@app.task(name="label", queue="python-labels")
def label(parcel):
    return f"{parcel}.pdf"


@app.task(name="order", queue="python")
def order(waits_for):
    job = current_job()
    key = job.step("charge", lambda: job.key("charge"))
    before = [job.step("mail", lambda: WORKER) for _ in range(2)]
    try:
        job.step("insure", decline)
    except ValueError as error:
        before.append(str(error))
    if waits_for == "time":
        job.sleep("pause", "3600d")
    if waits_for == "children":
        received = job.gather("labels", [label.call(parcel=parcel) for parcel in ("tea", "cups", "pot")])
    else:
        received = job.wait("approved", timeout="3600d")
    return {"before": before, "received": received, "after": job.step("ship", lambda: WORKER), "same_key": key == job.key("charge")}


if __name__ == "__main__":
    for cause in ("time", "signal", "children"):
        print(cause, order.send(waits_for=cause).id)
