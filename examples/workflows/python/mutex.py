"""Workflows with the same ordering key run one at a time. A workflow keeps the key while it sleeps."""

import time

from baton_client import App, current_job

app = App()


@app.workflow
def migrate(database: str) -> list[int]:
    job = current_job()
    began = job.step("begin", time.time_ns)
    job.sleep("settle", "100ms")
    return [began, job.step("end", time.time_ns)]


if __name__ == "__main__":
    first, second = [migrate.options(order_key="orders").send("orders") for _ in range(2)]
    print("one after the other:", first.result()[1] <= second.result()[0])
