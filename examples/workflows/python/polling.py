"""A workflow asks another service until it is ready. A name that a loop repeats is a new step in each round."""

from baton_client import App, GiveUp, current_job

app = App()


def status_of(export: str, look: int) -> str:
    return "ready" if look == 3 else "running"


@app.workflow
def await_export(export: str) -> str:
    job = current_job()
    for look in range(1, 100):
        if job.step("ask", lambda: status_of(export, look)) == "ready":
            return f"{export} was ready at look {look}"
        job.sleep("pause", "100ms")
    raise GiveUp(f"{export} is still not ready")


if __name__ == "__main__":
    print(await_export.send("sales.csv").result())
