"""A workflow publishes its state, which anybody can read without a worker."""

import time

from baton_client import App, current_job

app = App()


@app.workflow
def deliver(order: int) -> None:
    job = current_job()
    job.step("pack", lambda: job.log(f"packed order {order}"))
    job.set_state({"stage": "on its way"})
    job.set_state({"stage": "delivered", "to": job.receive("signature")})


if __name__ == "__main__":
    run = deliver.send(7)
    while not (state := run.state()):
        time.sleep(0.1)
    run.message("signature", "ada")
    run.wait()
    print(state, run.state())
