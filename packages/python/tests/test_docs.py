"""The code in the README, and the example."""

import asyncio
import contextlib
import http.client
import io
import json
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


def test_the_example_counts_words(tasks, start_python, start_worker, output):
    start_worker(app="reports:app", cwd=ROOT / "example")
    start_python("web.py", "0", cwd=ROOT / "example")
    address = wait_for(lambda: re.search(r"listening on http://(\S+)\n", output()))[1]

    def ask(method, path, text=None):
        with contextlib.closing(http.client.HTTPConnection(address, timeout=PATIENCE)) as connection:
            connection.request(method, path, text)
            answer = connection.getresponse()
            return answer.status, json.load(answer)

    for text, expected in [("To be to", (200, {"words": {"to": 2, "be": 1}})), ("", (422, {"error": "the text has no words"}))]:
        url = ask("POST", "/reports", text)[1]["url"]
        wait_for(lambda: ask("GET", url)[0] != 202)
        assert ask("GET", url) == expected
    assert ask("GET", f"/reports/{tasks.echo.send(1).id}")[0] == 404
