"""The names that applications, pickles and saved steps from release 0.4.0 use."""

import base64
import importlib
import pickle
import pkgutil

import pytest

import baton_client
from baton_client import App, current_job

ERRORS = "BatonError ChildFailed ClaimLost OutcomeUnknown ResultExpired SendManyError TaskCancelled TaskFailed TimeoutError"
ENDINGS = "GiveUp Postpone Retry Suspended"
PUBLIC = f"App Call Event Job Options Recorder Run Task Topic current_job verify_webhook {ERRORS} {ENDINGS}"
MODULES = {"app": "App", "backend": "Backend", "cluster": "Cluster Pool monotonic", "connection": "Connection", "job": "Job current_job",
           "recorder": "Recorder", "run": "Run", "settings": "Manager Settings", "task": "Call Options Task to_fields",
           "testing": "DevCluster dev_cluster", "topic": "Event Topic", "values": "Duration seconds", "waiting": "ASYNC BLOCKING block",
           "webhooks": "verify_webhook", "worker.attempt": "Attempt Log", "worker.supervisor": "unknown_type_ending"}
# pickle.dumps([task.call(7), app.run(5), Event("t", 1, 2), TaskFailed("failed", reason="why"), Retry(3)]) with release 0.4.0.
PICKLE = base64.b64decode(
    "gASVXgQAAAAAAABdlCiMEWJhdG9uX2NsaWVudC50YXNrlIwEQ2FsbJSTlCmBlH2UKIwEbmFtZZSMBHRhc2uUjAdwYXlsb2FklIwKeyJ1c2VyIjo3fZSMB29wdGlvbnOUfZ"
    "SMBXF1ZXVllIwEbWFpbJRzjAdoZWFkZXJzlH2UjAdfZmllbGRzlH2UaAxoDXN1YowQYmF0b25fY2xpZW50LnJ1bpSMA1J1bpSTlCmBlH2UKIwIX2JhY2tlbmSUjBRiYXRv"
    "bl9jbGllbnQuYmFja2VuZJSMB0JhY2tlbmSUk5QpgZR9lCiMB2NsdXN0ZXKUjBRiYXRvbl9jbGllbnQuY2x1c3RlcpSMB0NsdXN0ZXKUk5QpgZR9lCiMCHNldHRpbmdzlI"
    "wVYmF0b25fY2xpZW50LnNldHRpbmdzlIwIU2V0dGluZ3OUk5QpgZR9lCiMA3VybJSMAJSMBnNlY3JldJROjAtzZWNyZXRfZmlsZZROjAd0bHNfZGlylE6MBnNwcmVhZJSJ"
    "dWKMB3RpbWVvdXSUR0BOAAAAAAAAjAhtYW5hZ2Vyc5RdlGgkjAdNYW5hZ2VylJOUKYGUfZQojAN0bHOUiYwEaG9zdJSMCTEyNy4wLjAuMZSMBHBvcnSUTZAfjAZwcmVmaX"
    "iUaCp1YmGMB2N1cnJlbnSUaDSMBl9wb29sc5R9lGg0aB6MBFBvb2yUk5QpgZR9lCiMBV9pZGxllIwLY29sbGVjdGlvbnOUjAVkZXF1ZZSTlClLQIaUUpSMDl9fb3JpZ19j"
    "bGFzc19flIwJX29wZXJhdG9ylIwHZ2V0aXRlbZSTlGg/jBdiYXRvbl9jbGllbnQuY29ubmVjdGlvbpSMCkNvbm5lY3Rpb26Uk5SGlFKUdWJzjAhfc2Vla19hdJRHAAAAAA"
    "AAAACMCl9zZWFyY2hfYXSUR3/wAAAAAAAAjAlfc2VhcmNoZWSUj5R1YowKX3Byb2R1Y2Vyc5RoPymBlH2UKGhCaEUpS0CGlFKUaEhoS2g/jAV0eXBlc5SMDEdlbmVyaWNB"
    "bGlhc5STlIwIYnVpbHRpbnOUjAV0dXBsZZSTlGhdjANzdHKUk5RoXYwDaW50lJOUhpSGlFKUhpRSlHVidWKMAmlklIwBNZSMCWR1cGxpY2F0ZZSJaAxoKowDa2V5lGgqjA"
    "lfZmlyc3RfaWSUaGp1YowSYmF0b25fY2xpZW50LnRvcGljlIwFRXZlbnSUk5QpgZR9lCiMBXRvcGljlIwBdJSMBm9mZnNldJRLAWgISwKMB3N1YmplY3SUTowGZW50aXR5"
    "lE6MB2RlbGV0ZWSUiYwEdGltZZROdWKME2JhdG9uX2NsaWVudC5lcnJvcnOUjApUYXNrRmFpbGVklJOUjAZmYWlsZWSUhZRSlH2UjAZyZWFzb26UjAN3aHmUc2KMFGJhdG"
    "9uX2NsaWVudC5lbmRpbmdzlIwFUmV0cnmUk5RLA4WUUpR9lIwFZGVsYXmUR0AIAAAAAAAAc2JlLg==")


def test_the_public_names_stay():
    assert set(PUBLIC.split()) <= set(baton_client.__all__) <= vars(baton_client).keys()


@pytest.mark.parametrize("module", MODULES)
def test_a_module_keeps_its_path(module):
    imported = importlib.import_module(f"baton_client.{module}")
    assert set(MODULES[module].split()) <= vars(imported).keys()
    assert vars(baton_client)[module.partition(".")[0]]


def test_exceptions_keep_the_paths_that_steps_and_reasons_record():
    for module, names in [("errors", f"{ERRORS} Unreachable"), ("endings", ENDINGS)]:
        for name in names.split():
            assert pkgutil.resolve_name(f"baton_client.{module}:{name}").__module__ == f"baton_client.{module}"


def test_an_old_pickle_is_read(app, recorder):
    call, run, event, failure, retry = pickle.loads(PICKLE)
    assert (run, event.payload, failure.reason, failure.cause, retry.delay) == (App().run(5), 2, "why", None, 3)
    assert app.send_many([call])[0].info()["queue"] == "mail"


def test_an_error_that_an_old_worker_saved_is_caught_by_its_class(app, recorder):
    @app.task
    def handler():
        try:
            current_job().step("ask", int)
        except baton_client.TaskFailed as error:
            return [error.code, error.cause]

    run = handler.send()
    recorder._tasks[run.id]["checkpoint"] = (
        '{"batonSteps":1,"steps":[{"name":"ask","kind":"step","at":1,"end":2,"error":"failed","raised":{"name":"TaskFailed",'
        '"message":"failed","classes":["baton_client.errors:TaskFailed","baton_client.errors:BatonError"],"fields":{}}}]}')
    recorder.drain()
    assert run.result() == ["task_failed", None]
