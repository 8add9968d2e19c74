"""When a step has failed for good, the workflow undoes its work, and then fails itself."""

from baton_client import App, GiveUp, StepFailed, current_job

app = App()


def ship(order: int) -> None:
    raise GiveUp(f"order {order} is out of stock")


@app.workflow
def fulfil(order: int) -> None:
    job = current_job()
    try:
        job.step("charge", lambda: job.log("charged"))
        job.step("ship", lambda: ship(order))
    except StepFailed as failure:  # A step that has failed may still have had its effect.
        reason = failure.message
        job.step("refund", lambda: job.log(f"refunded, because {reason}"))
        raise


if __name__ == "__main__":
    run = fulfil.send(7)
    lines = "".join(item.get("text", "") for item in run.follow()).splitlines()
    print([line for line in lines if line.startswith(("charged", "refunded"))], run.status())
