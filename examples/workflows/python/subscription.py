"""A subscription can run for years, because each restart drops the saved steps. Its id, its key and its inbox stay."""

from baton_client import App, WaitTimedOut, current_job

app = App()


@app.workflow
def subscription(customer: str, period: str = "30d", month: int = 1) -> str:
    job = current_job()
    job.step("charge", lambda step: job.log(f"month {month} is charged with the key {step.key}"))
    try:
        job.receive("quit", timeout=period)
    except WaitTimedOut:
        job.restart(customer=customer, period=period, month=month + 1)
    return f"{customer} has quit"


if __name__ == "__main__":
    run = subscription.send("ada", period="200ms")
    next(item for item in run.follow() if "month 3" in item.get("text", ""))
    run.message("quit")
    print(run.result())
