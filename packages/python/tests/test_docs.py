"""The code in the README."""

import asyncio
import contextlib
import io
import re
import shlex

import pytest

from support import PATIENCE, ROOT, wait_for


def blocks(language):
    return re.findall(rf"```{language}\n(.*?)```", (ROOT / "README.md").read_text(), re.DOTALL)


def test_ten_lines_of_the_readme_lead_to_a_result(start_python, output, tmp_path):
    program, commands = blocks("python")[0], blocks("sh")[0]
    assert (program + commands).count("\n") <= 10
    (tmp_path / "shop.py").write_text(program)
    _, sender = [start_python(*shlex.split(line.removesuffix("&"))[1:]) for line in commands.splitlines() if line != "baton dev &"]
    assert sender.wait(PATIENCE) == 0, output()
    assert "welcomed user 7 in en" in output()


@pytest.mark.slow
def test_all_code_of_the_readme_runs(start_worker, output, tmp_path, cleanup):
    (tmp_path / "shop.py").write_text("".join(block for block in blocks("python") if "@" in block))
    start_worker(app="shop:app")
    names = {}
    with contextlib.redirect_stdout(io.StringIO()):
        exec("".join(blocks("python")), names)
    cleanup.callback(names["app"].close)
    assert asyncio.run(names["sign_up"](9)) == "welcomed user 9 in en"
    names["welcome_all"].send([1, 2]).wait(PATIENCE)
    wait_for(lambda: "1 eu.paid 4711 {'eur': 12}" in output() and "working for acme" in output())
