"""What the usual loggers for Node.js print of a failed attempt, and what the cluster then stores."""
import json
import re

import pytest

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("logger, level", [("pino", '"level":50'), ("winston", "error"), ("nest", "ERROR")])
def test_a_failed_attempt_is_an_error_with_name_and_stack_that_has_passed_the_masking(site, logger, level):
    site.add_samples("js-loggers")
    worker = site.start(f"node worker.mjs {logger} mask")
    assert site.outcome(task := site.send("calculate")) == "dead"
    assert worker.terminate() == 0
    said, stored = worker.said(), json.dumps(site.get(f"/tasks/{task}/logs"))
    assert re.search(rf"{level}(?=.*\(calculate\) failed).*RangeError: division by zero", said), said
    assert "at divide" in said and "the token is ***" in said, said
    assert "the token is ***" in stored, stored
    assert "hunter2" not in said + stored and "a field with secrets" not in said + stored


LOGGERS = ["pino", "pino-transport", "pino-redact", "pino-quiet", "winston", "winston-file", "winston-default", "winston-quiet", "nest",
           "like-bunyan", "later"]


def fail_to_log_in(site, logger, name="logIn"):
    """Returns the task's reason, the task's log, and what the worker has printed."""
    site.add_samples("js-loggers")
    worker = site.start(f"node worker.mjs {logger}")
    assert site.outcome(task := site.send(name)) == "dead"
    assert worker.terminate() == 0
    return site.get(f"/tasks/{task}")["reason"], json.dumps(site.get(f"/tasks/{task}/logs")), worker.said()


@pytest.mark.parametrize("logger", LOGGERS)
def test_without_a_mask_the_cluster_stores_the_frames_and_no_message(site, logger):
    reason, stored, said = fail_to_log_in(site, logger)
    assert reason == "step 'first try': Error (the message is in the application's log)"
    assert "at logIn" in stored and not re.search("hunter2|refuses|expired", stored), stored
    assert "hunter2" not in said and said.count("(logIn) failed") <= 1, said


@pytest.mark.parametrize("logger", ["pino-transport", "pino-quiet", "winston-file", "nest", "later"])
def test_with_a_mask_the_reason_and_the_stack_lack_only_the_secret(site, logger):
    reason, stored, _ = fail_to_log_in(site, f"{logger} mask")
    assert reason == "step 'first try': Error: the \"shop\" refuses\ntoken=***"
    assert "token=***" in stored and "at logIn" in stored and "Caused by: Error: *** has expired" in stored, stored
    assert "hunter2" not in stored, stored


def test_an_error_that_pino_redacts_is_not_printed(site):
    said = fail_to_log_in(site, "pino-redact")[2]
    assert "(logIn) failed" in said and not re.search("hunter2|refuses|at logIn", said), said


@pytest.mark.parametrize("logger", ["like-bunyan", "pino-transport"])
def test_the_log_has_the_message_that_the_cluster_lacks(site, logger):
    assert "token=***" in fail_to_log_in(site, logger)[2]


def test_a_long_reason_with_colours_that_the_stack_lacks_passes_a_wrapped_console(site):
    reason, _, _ = fail_to_log_in(site, "wrapped-console", "edit")
    assert "row79" in reason, reason


def test_a_mistake_in_a_thrown_delay_reaches_pino_and_the_reason(site):
    site.add_samples("js-loggers")
    worker = site.start("node worker.mjs pino")
    assert site.outcome(task := site.send("retry")) == "dead"
    assert worker.terminate() == 0
    assert "the delay must be" in site.get(f"/tasks/{task}")["reason"] and "the delay must be" in worker.said()
