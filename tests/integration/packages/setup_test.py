"""The packages among other tools: git, gunicorn, esbuild, CommonJS and OpenTelemetry."""
import re
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.harness.paths import CACHE, ROOT
from tests.harness.waiting import PATIENCE, await_condition
from tests.integration.operations.operator_tools import program
from tests.integration.packages.shops import LEASE, Driver, Shop, assert_fields, plain_get
from tests.integration.packages.user_project import copy_sources, pip_install, run_in


@pytest.mark.slow
@pytest.mark.parametrize("language", ["python"])
def test_the_python_package_installs_from_a_git_url(shop: Shop):
    copy_sources(ROOT / "packages/python", (repository := shop.folder / "repository") / "packages/python")
    for command in ("init", "add .", "-c user.name=test -c user.email=test@localhost commit -m test"):
        run_in(repository, "git", *command.split(), GIT_CONFIG_GLOBAL="/dev/null")
    pip_install(shop.folder, f"git+{repository.as_uri()}#subdirectory=packages/python")
    assert (shop.folder / "baton_client/py.typed").exists()
    shutil.copy(shop.project / "shop.py", shop.folder)
    shop.worker(cwd=shop.folder)
    assert shop.sender.result(shop.sender.send("echo", {"value": 7})) == 7


@pytest.mark.parametrize("language", ["python"])
def test_an_app_that_was_used_before_gunicorn_forks_works_in_each_child(shop: Shop):
    server = shop.spawn([program("gunicorn"), "--preload", "--workers=2", "--max-requests=10", "--bind=127.0.0.1:0",
                         "web:application"])
    address = await_condition(lambda: re.search(r"Listening at: http://(\S+) ", server.said()), PATIENCE, "gunicorn listens")[1]
    with ThreadPoolExecutor(4) as pool:
        answers = list(pool.map(lambda _: plain_get(address, "/"), range(20)))
    assert len({answer["pid"] for answer in answers}) >= 2, answers
    ids = {answer["before_fork"] for answer in answers} | {answer["id"] for answer in answers}
    assert len(ids) == 21
    shop.check_tasks(21)


@pytest.mark.slow
@pytest.mark.parametrize("language", ["js"])
@pytest.mark.parametrize("module_format", ("cjs", "esm"))
def test_a_minified_esbuild_bundle_sends_and_keeps_its_claims(shop: Shop, module_format: str):
    suffix = ".mjs" if module_format == "esm" else ".cjs"
    run_in(shop.project, "node_modules/.bin/esbuild", "driver.mjs", "worker.mjs", "--bundle", "--minify", "--platform=node",
           f"--format={module_format}", f"--out-extension:.js={suffix}", f"--outdir={shop.folder}")
    shop.spawn(["node", f"worker{suffix}", f'{{"lease": {LEASE}}}'], cwd=shop.folder)
    sender = shop.spawn(["node", f"driver{suffix}"], Driver, cwd=shop.folder)
    sender.result(task := sender.send("block", {"seconds": 2 * LEASE}, max_expiries=1))
    shop.check_done([task])


@pytest.mark.parametrize("language", ["js"])
def test_commonjs_can_require_the_package(shop: Shop):
    shop.spawn(["node", "required.cjs"]).await_exit(0)
    shop.await_queue(done=1)


@pytest.mark.slow
def test_a_trace_goes_from_a_sender_into_a_handler_of_the_other_language(shop: Shop):
    shop.python = CACHE / "newest-runtimes/bin/python3"
    if not shop.python.exists():
        pytest.skip("needs a Python with opentelemetry-sdk from conda-forge")
    shop.variables |= {"SHOP_TRACING": "1", "NODE_OPTIONS": "--import=./tracing.mjs"}
    shop.worker(shop.other)
    trace, task = shop.sender.call("send_traced", {})
    assert_fields(shop.sender.result(task), trace=trace, has_parent=True)
    trace, task = shop.sender.call("send_traced", {"delay": 0.1})
    assert_fields(shop.sender.result(task), links=[trace], has_parent=False)
