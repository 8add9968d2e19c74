"""One call sends a message, and starts the workflow unless it is running. No message is lost while a workflow ends."""

from baton_client import App, current_job

app = App()


@app.workflow
def cart(customer: str) -> list[str]:
    items = []
    while (item := current_job().receive("cart", timeout="7d")) != "check out":
        items.append(item)
    return items


if __name__ == "__main__":
    for items in (["book", "lamp"], ["tea"]):
        for item in [*items, "check out"]:
            run = cart.message("cart-ada", "cart", item, start=cart.call("ada"))
        print(run.result())
