"""An agent asks a model and calls a tool in turns. No answer is paid for twice, and a save writes only what is new."""

from baton_client import App, current_job

app = App()


def ask_model(history: list[str], rounds: int) -> str:
    return "search" if len(history) < rounds else "done"


def call_tool(tool: str) -> str:
    return f"what {tool} has found".ljust(50_000)


@app.workflow
def agent(rounds: int) -> str:
    job = current_job()
    history: list[str] = []
    while (tool := job.step("think", lambda: ask_model(history, rounds))) != "done":
        history.append(job.step("act", lambda: call_tool(tool)))
    return f"read {sum(map(len, history))} bytes in {len(history)} rounds"


if __name__ == "__main__":
    print(agent.send(rounds=30).result())
