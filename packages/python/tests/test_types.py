"""What mypy says about an application."""

import re
import shutil
import subprocess

import pytest

from support import ROOT

PROGRAM = '''
from typing import assert_type
from baton_client import App, Run, current_job

app = App()

@app.task(queue="mail", attempts=3)
def welcome(user: int, lang: str = "en") -> str:
    return lang

@app.task
async def count(text: str) -> int:
    assert_type(await (await welcome.send_async(7)).result_async(), str)
    await welcome.send_async("7")  # refused
    assert_type(await current_job().step_async("a", app.run(1).status_async), str)
    assert_type(await current_job().step_async("b", lambda: len(text)), int)
    return 1

@app.declare(queue="images")
def resize(width: int) -> None: ...

assert_type(welcome.options(delay="5m").send(user=7).result(timeout=30), str)
assert_type(count.send("a").result(), int)
assert_type(current_job().spawn(resize.call(1)), Run[None])
assert_type(current_job().gather("all", [welcome.call(7)]), list[str])
current_job().step("a", 7)  # refused
app.send_many([welcome.call(7), count.call("a")])
welcome.send(user="7")  # refused
welcome.send()  # refused
welcome.options(delay=1).send(7, language="de")  # refused
welcome.options(dealy=1)  # refused
app.task(attempts="3")  # refused
app.task(cron="@daily", zone="Europe/Berlin", overlap="queue")
app.task(every=5, missed="some")  # refused
welcome.options(cron="@daily")  # refused
resize.call("wide")  # refused
assert_type(welcome.message("key", "name", None, start=welcome.call(7)), Run[str])
assert_type(welcome.signal("key", "name"), bool)
welcome.message("key", "name", start=count.call("a"))  # refused
'''


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("mypy"), reason="needs mypy")
def test_mypy_accepts_the_package_and_refuses_exactly_the_wrong_calls():
    command = ["mypy", "--strict", "--config-file=", "--cache-dir=/dev/null", "-c", PROGRAM]
    said = subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300).stdout
    wrong = {f"<string>:{number}" for number, line in enumerate(PROGRAM.splitlines(), 1) if line.endswith("# refused")}
    assert set(re.findall(r"(\S+): error", said)) == wrong, said
