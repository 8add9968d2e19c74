"""Models of pydantic 2 as arguments, steps and results."""
import json
import shlex

import pytest

pytestmark = pytest.mark.slow
ORDER = {"id": "00000000-0000-0000-0000-000000000007", "placedAt": "2026-05-04T00:00:00Z", "lines": [{"size": "small", "price": "0.10"}]}


@pytest.fixture(autouse=True)
def project(site):
    site.use_python()
    site.add_samples("pydantic")
    site.start("python3 -m baton_client work shop:app")


def test_handlers_steps_and_results_get_their_models_back(site):
    assert "models came back" in site.run("python3 send.py")


def test_javascript_writes_and_reads_models_as_plain_json(site):
    results = json.loads(site.run(f"node send.mjs {shlex.quote(json.dumps(ORDER))}"))
    dumped = {"id": ORDER["id"], "placed_at": ORDER["placedAt"], "lines": ORDER["lines"]}  # model_dump_json() writes no alias either.
    assert results == [{"order": ORDER["id"], "year": 2026, "total": "0.10"}, {"open": [dumped]}]


def test_a_secret_is_refused_instead_of_being_sent_as_asterisks(site):
    sender = site.start("""python3 -c 'import shop; shop.log_in.send(shop.Login(password="sesame"))'""")
    sender.await_exit(1)
    assert "Login has a secret field" in sender.said()


def test_an_argument_that_its_model_refuses_fails_the_task_and_names_the_field(site):
    task = site.send("bill", {"order": ORDER | {"lines": [{"size": "small", "price": "-1"}]}})
    assert site.outcome(task) == "dead"
    assert "lines.0.price" in site.get(f"/tasks/{task}")["reason"]
