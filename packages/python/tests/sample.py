"""The app that the tests' workers run. Its handlers signal through files in the working folder."""

import asyncio
import atexit
import ctypes
import logging
import multiprocessing
import os
import socket
import subprocess
import time
from pathlib import Path

from baton_client import App, current_job

if Path("broken").exists():
    raise RuntimeError("a bad deployment")

for name in ("apart", "joined"):
    logging.getLogger(name).addHandler(logging.StreamHandler())
logging.getLogger("apart").propagate = False
logging.root.setLevel(logging.INFO)
socket.setdefaulttimeout(0.001 if Path("impatient").exists() else None)

app = App()
task = app.task(queue=os.environ["SAMPLE_QUEUE"], attempts=1)


@task
def echo(value):
    return value


@task
def meet(name, other):
    Path(name).touch()
    while not Path(other).exists() and not current_job().lost:
        time.sleep(0.01)
    print("printed", name)
    logging.info("logged %s", name)
    return os.getpid()


@task
async def meet_async(name, other):
    Path(name).touch()
    while not Path(other).exists():
        await asyncio.sleep(0.01)
    print("printed", name)
    logging.info("logged %s", name)
    return os.getpid()


@task(attempts=2, backoff="1ms")
async def resume_async():
    job = current_job()
    if job.checkpoint is None:
        await job.save_async((await job.spawn_async(echo.call("child"))).id)
        raise ValueError("paper jam")
    return job.checkpoint


@task
def crash():
    print("last words")
    os._exit(3)


@task
def hold_the_gil():
    print(os.getpid(), subprocess.Popen(["sleep", "100"]).pid)
    ctypes.PyDLL(None).sleep(100)


@task
def flood(lines):
    print("first\n" + ("🦆" * 250 + "\n") * lines + "last")


@task
def use_processes():
    atexit.register(Path("exited").touch)
    for _ in range(20):  # The signal often arrives before the child has run a single instruction.
        (child := multiprocessing.get_context("fork").Process(target=time.sleep, args=[999])).start()
        child.terminate()
        child.join()
    with multiprocessing.get_context("fork").Pool(2) as pool:
        return pool.map(abs, [-1, -2])


@task(name="renamed" if Path("renamed").exists() else "use_loggers")
def use_loggers():
    for name in ("apart", "joined", "plain"):
        logging.getLogger(name).error(name)


@task
def hang():
    Path("hanging").touch()
    time.sleep(999)


@task
async def hang_async():
    hang()


@task
async def block_until(name):
    meet("blocking", name)
