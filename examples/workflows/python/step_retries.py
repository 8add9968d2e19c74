"""A step has its own attempts, backoff and timeout. Its key is the same in each attempt, so the bank can recognise a repetition."""

from baton_client import App, Step, current_job

app = App()


def charge(step: Step) -> str:
    if step.attempt == 1:
        raise ConnectionError("the bank does not answer")
    if step.attempt == 2 and step.aborted.wait():  # It hangs until its timeout.
        raise TimeoutError
    return f"paid in attempt {step.attempt}"


@app.workflow(attempts=1)
def pay(order: int) -> str:
    return current_job().step("charge", charge, attempts=5, backoff="100ms..1m", timeout="200ms")


if __name__ == "__main__":
    print(pay.send(7).result())
