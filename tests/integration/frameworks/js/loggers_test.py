"""What the usual loggers for Node.js print of a failed attempt, and what the cluster then stores."""
import json
import re

import pytest

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("logger, level", [("pino", '"level":50'), ("winston", "error"), ("nest", "ERROR")])
def test_a_failed_attempt_is_an_error_with_name_and_stack_that_has_passed_the_masking(site, logger, level):
    site.add_samples("js-loggers")
    worker = site.start(f"node worker.mjs {logger}")
    assert site.outcome(task := site.send("calculate")) == "dead"
    assert worker.terminate() == 0
    said, stored = worker.said(), json.dumps(site.get(f"/tasks/{task}/logs"))
    assert re.search(rf"{level}(?=.*\(calculate\) failed).*RangeError: division by zero", said), said
    assert "at divide" in said and "the token is ***" in said, said
    assert "the token is ***" in stored, stored
    assert "hunter2" not in said + stored and "a field with secrets" not in said + stored
