"""The option tx, as far as it needs no database."""

from baton_client import App, TaskFailed, current_job
from support import Case

TX = object()


class Outbox(Case):
    def setUp(self):
        self.app = App()
        self.echo = self.app.task(name="echo")(lambda value: value)
        self.recorder = self.enterContext(self.app.testing())

    def test_a_recorded_run_has_no_id_until_it_is_found(self):
        run, other = runs = self.echo.options(tx=TX).send_many([{"value": 1}, {"value": 2}])
        places = {each: at for at, each in enumerate(runs)}
        self.assertEqual((run.id, self.recorder.sent[0].options["tx"]), (None, TX))
        with self.raises("invalid_argument", "no id until it is found"):
            self.echo.options(after=[run])
        other.cancel()
        self.recorder.drain()
        self.assertEqual((run.result(), other.status()), (1, "CANCELLED"))
        self.assertEqual((run.id, places[run]), (self.app.find(run.queue, run.key).id, 0))

    def test_what_the_outbox_cannot_carry_is_refused(self):
        for options, reason in [({"with_completion": True}, "child"), ({"headers": {"a": "\0"}}, "NUL"), ({"title": "\ud800"}, "half")]:
            with self.raises("invalid_argument", reason):
                self.echo.options(tx=TX, **options).send(1)
        with self.raises("invalid_argument", "the same tx"):
            self.app.send_many([self.echo.call(1), self.echo.options(tx=TX).call(2)])
        with self.raises("invalid_argument", "not of a definition"):
            self.app.task(tx=TX)(lambda: None)
        parent = self.app.task(name="parent")(lambda: current_job().spawn(self.echo.options(tx=TX).call(1))).send()
        self.recorder.drain()
        self.assertRaisesRegex(TaskFailed, "a child cannot be sent with tx", parent.wait)
        self.assertEqual([call.name for call in self.recorder.sent], ["parent"])
