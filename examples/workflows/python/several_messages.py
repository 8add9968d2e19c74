"""Messages of one name queue up, and each `receive` takes the next."""

from baton_client import App, current_job

app = App()


@app.workflow
def review(needed: int) -> list[str]:
    return [current_job().receive("approval", timeout="3d") for _ in range(needed)]


if __name__ == "__main__":
    run = review.send(needed=3)
    for reviewer in ("ada", "bob", "cy"):
        run.message("approval", reviewer)
    print(run.result())
