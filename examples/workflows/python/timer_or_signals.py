"""A workflow waits for the first of several signals, or for a time. Every replay sees the same winner."""

from baton_client import App, current_job

app = App()


@app.workflow
def offer(valid_for: str) -> str:
    first = current_job().wait_any("answer", signals=["accepted", "declined"], timeout=valid_for)
    return "expired" if first.kind == "timeout" else f"{first.name} by {first.value}"


if __name__ == "__main__":
    answered = offer.send("3d")
    answered.signal("declined", "ada")
    print(answered.result(), "and", offer.send("100ms").result())
