"""The option tx, as far as it needs no database."""

import pytest

from baton_client import TaskFailed, current_job
from support import raises

TX = object()


def test_a_recorded_run_has_no_id_until_it_is_found(app, recorder, echo):
    run, other = runs = echo.options(tx=TX).send_many([{"value": 1}, {"value": 2}])
    places = {each: at for at, each in enumerate(runs)}
    assert (run.id, recorder.sent[0].options["tx"]) == (None, TX)
    with raises("invalid_argument", "no id until it is found"):
        echo.options(after=[run])
    other.cancel()
    recorder.drain()
    assert (run.result(), other.status()) == (1, "CANCELLED")
    assert (run.id, places[run]) == (app.find(run.queue, run.key).id, 0)


def test_what_the_outbox_cannot_carry_is_refused(app, recorder, echo):
    for options, reason in [({"with_completion": True}, "child"), ({"headers": {"a": "\0"}}, "NUL"), ({"title": "\ud800"}, "half")]:
        with raises("invalid_argument", reason):
            echo.options(tx=TX, **options).send(1)
    with raises("invalid_argument", "the same tx"):
        app.send_many([echo.call(1), echo.options(tx=TX).call(2)])
    with raises("invalid_argument", "not of a definition"):
        app.task(tx=TX)(lambda: None)
    parent = app.task(name="parent")(lambda: current_job().spawn(echo.options(tx=TX).call(1))).send()
    recorder.drain()
    with pytest.raises(TaskFailed, match="a child cannot be sent with tx"):
        parent.wait()
    assert [call.name for call in recorder.sent] == ["parent"]
