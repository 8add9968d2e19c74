"""The sender shows a workflow's output as it comes. A replay skips the saved steps, and so repeats none of their output."""

from baton_client import App, current_job

app = App()


@app.workflow
def write(chapters: list[str]) -> None:
    job = current_job()
    for chapter in chapters:
        job.step("write", lambda: job.log(f"here is the {chapter}"))
        job.sleep("think", "100ms")


if __name__ == "__main__":
    for item in write.send(["beginning", "end"]).follow():
        if item["type"] == "output":
            print(item["text"], end="")
