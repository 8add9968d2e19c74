"""Tasks that end in each way."""
import asyncio
import os
import signal
import threading

import sentry_sdk
from baton_client import App, Postpone, current_job

app = App(convert=True)


@app.task
def divide():
    return 1 / 0


@app.task
async def divide_async():
    return 1 / 0


@app.task
def divide_in_a_step():
    current_job().step("first", lambda: 1 / 0)


@app.task
def fail_for(user: str):
    sentry_sdk.set_user({"id": user})
    raise PermissionError


@app.task
def log_in(password: str):
    current_job().step("check", lambda: 1 / 0)


@app.task
async def hang_async():
    await asyncio.Event().wait()


@app.task
def crash():
    os.kill(os.getpid(), signal.SIGKILL)


@app.task
def hang():
    threading.Event().wait()


@app.task
def resist():
    while True:
        try:
            threading.Event().wait()
        except BaseException:
            pass


@app.task
def postpone():
    if not os.path.exists("postponed"):
        open("postponed", "w").close()
        raise Postpone("10ms")
    return "later"


@app.task
def suspend():
    current_job().sleep("pause", "10ms")
    return "awake"
