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
           "winston-default", "nest"]


def fail_to_log_in(site, logger, name="logIn"):
    """Returns the task's reason, the task's log, and what the worker has printed."""
    site.add_samples("js-loggers")
    worker = site.start(f"node worker.mjs {logger}")
    assert site.outcome(task := site.send(name)) == "dead"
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


def test_a_cause_that_the_format_leaves_out_is_not_stored(site):
    reason, stored, _ = fail_to_log_in(site, "winston-no-stack")
    assert reason == REASON and "expired" not in stored and "at logIn" in stored, stored


def test_a_logger_that_does_not_print_the_error_gets_the_reason_in_its_message(site):
    reason, _, said = fail_to_log_in(site, "like-bunyan")
    assert reason == REASON.replace("hunter2", "***") and "refuses" in said


@pytest.mark.parametrize("logger", ["wrapped-console", "pino-plain", "winston-plain"])
def test_a_long_reason_with_colours_that_the_stack_lacks_stays_as_it_is(site, logger):
    reason, _, _ = fail_to_log_in(site, logger, "edit")
    assert "***" not in reason and "row79" in reason, reason


def test_a_masked_number_is_not_stored_although_the_time_of_the_entry_begins_with_it(site):
    assert fail_to_log_in(site, "pino-pin", "pin")[0] == "Error: pin=***"


def test_a_masked_address_is_not_stored_although_the_entry_has_each_of_its_words(site):
    assert fail_to_log_in(site, "pino-mail", "mail")[0] == "Error: no *** at shop.example/users/jane"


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
