from baton_client import App

app = App(convert=True)


@app.task
def double(number: int) -> int:
    return 2 * number
