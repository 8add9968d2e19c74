"""The sender of a signal needs only the workflow's key, such as the number of an order. The first value of a signal counts."""

from baton_client import App, current_job

app = App()


@app.workflow
def approve(order: int) -> str:
    job = current_job()
    approver = job.wait("approved", timeout="3d")
    job.wait("paid")
    return f"order {order} was approved by {approver or 'nobody'}"


if __name__ == "__main__":
    run = approve.options(key="order-7").send(7)
    print(approve.signal("order-7", "approved", "ada"), approve.signal("order-7", "approved", "bob"))
    approve.signal("order-7", "paid")
    print(run.result())
