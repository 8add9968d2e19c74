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


REASON = "step 'first try': Error: the \"shop\" refuses\ntoken=hunter2"
MASKING = ["pino", "pino-child", "pino-log-method", "pino-serializer", "winston", "winston-file", "winston-message", "winston-transport",
           "nest"]


def fail_to_log_in(site, logger):
    """Returns the task's reason, the task's log, and what the worker has printed."""
    site.add_samples("js-loggers")
    worker = site.start(f"node worker.mjs {logger}")
    assert site.outcome(task := site.send("logIn")) == "dead"
    assert worker.terminate() == 0
    return site.get(f"/tasks/{task}")["reason"], json.dumps(site.get(f"/tasks/{task}/logs")), worker.said()


@pytest.mark.parametrize("logger, token", [*((name, "***") for name in MASKING), ("pino-plain", "hunter2"), ("winston-plain", "hunter2")])
def test_the_reason_and_the_stack_lack_only_what_the_logger_masks(site, logger, token):
    reason, stored, said = fail_to_log_in(site, logger)
    assert reason == REASON.replace("hunter2", token)
    assert f"token={token}" in stored and "at logIn" in stored and f"Caused by: Error: {token} has expired" in stored, stored
    assert ("hunter2" in stored) == (token == "hunter2"), stored
    assert said.count("(logIn) failed") <= 1, said


def test_an_error_that_pino_redacts_is_neither_printed_nor_stored(site):
    reason, stored, said = fail_to_log_in(site, "pino-redact")
    assert reason.startswith("step 'first try': Error: ***")
    assert not re.search("hunter2|refuses|at logIn", reason + stored + said), reason + stored + said


@pytest.mark.parametrize("logger", ["pino-quiet", "winston-quiet"])
def test_a_level_that_drops_errors_leaves_the_reason_and_no_stack(site, logger):
    reason, stored, _ = fail_to_log_in(site, logger)
    assert reason == REASON and "Error" not in stored, stored


def test_a_mistake_in_a_thrown_delay_reaches_pino_and_the_reason(site):
    site.add_samples("js-loggers")
    worker = site.start("node worker.mjs pino")
    assert site.outcome(task := site.send("retry")) == "dead"
    assert worker.terminate() == 0
    assert "the delay must be" in site.get(f"/tasks/{task}")["reason"] and "the delay must be" in worker.said()
