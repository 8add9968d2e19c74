# mypy: enable-incomplete-feature=Unpack
"""An application: its tasks, its hooks, and the cluster that it uses."""

from __future__ import annotations

import os
from collections.abc import Callable, Coroutine, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from typing import Any, Literal, Unpack, overload

from .errors import invalid
from .internals import Internals
from .recorder import Recorder
from .running.handler import Handler, arguments_of
from .sending.backend import Backend
from .sending.call import Call, R
from .sending.run import Run
from .sending.schedules import SCHEDULE_OPTIONS, define, sync
from .sending.search import Search, conditions_of
from .sending.sender import Sender
from .sending.task import Options, P, Task, merge
from .topic import Topic
from .tracing import Tracing
from .transport.cluster import Cluster
from .transport.settings import Settings
from .transport.waiting import ASYNC, BLOCKING, block
from .values import Duration, Object, seconds, utf8
from .values.typed import reader
from .workflows.job import current_job


class TaskDecorator:
    """`app.task`, `app.workflow` or `app.declare`. Given options instead of a function, it returns a decorator that has them."""

    def __init__(self, app: App, served: bool, options: Mapping[str, Any], is_workflow: bool = False) -> None:
        self._app, self._served, self._options, self._is_workflow = app, served, options, is_workflow

    @overload
    def __call__(self, function: Callable[P, Coroutine[Any, Any, R]], /) -> Task[P, R]: ...
    @overload
    def __call__(self, function: Callable[P, R], /) -> Task[P, R]: ...

    @overload
    def __call__(self, *, name: str = ..., result: bool = True, cron: str | None = None, zone: str | None = None,
                 every: Duration | None = None, missed: Literal["last", "all", "skip"] | None = None,
                 overlap: Literal["skip", "queue", "allow"] | None = None, **options: Unpack[Options]) -> TaskDecorator: ...

    def __call__(self, *functions: Any, **given: Any) -> Any:
        options = merge(self._options, given)
        if not functions:
            return TaskDecorator(self._app, self._served, options, self._is_workflow)
        function, = functions
        name, keeps_result = options.pop("name", getattr(function, "__name__", "")), options.pop("result", True)
        if not callable(function) or not 0 < len(utf8(name)) <= 200:
            raise invalid("a task needs a function, and a name of 1 to 200 bytes: write @app.task or @app.task(name=...)")
        if options.get("tx") is not None:
            raise invalid("tx is an option of one send, not of a definition: write task.options(tx=connection).send(...)")
        timing = {option: value for option in SCHEDULE_OPTIONS if (value := options.pop(option, None)) is not None}
        task: Task[..., Any] = Task(self._app.internals.sender, function, name, options)
        schedule = define(self._app.name, task, timing) if timing else {}
        handler = Handler.of(function, lambda claim: task.parameters.prepare(current_job().arguments, claim.headers)(),
                             lambda claim: task.parameters.read(arguments_of(claim)), options.get("queue") or "default", keeps_result,
                             (lambda arguments: task.call(**arguments).arguments) if self._is_workflow else None)
        self._app.internals.register(name, handler if self._served else None, function)
        self._app.internals.schedules.update(schedule)
        return task


def _path(given: str | os.PathLike[str] | None, variable: str) -> str | None:
    path = os.environ.get(variable) if given is None else given
    return os.path.abspath(os.path.expanduser(path)) if path else None


class App:
    """Making one opens nothing. Threads, event loops and forked processes may share it.

    The defaults come from BATON_URL (else http://127.0.0.1:8080), BATON_SECRET_FILE, BATON_TLS_DIR and BATON_SPREAD.
    An app with schedules needs a `name` that no other application of the cluster has.
    With `convert`, arguments and results arrive as the types that their annotations name, instead of as plain JSON.
    Without `task_logs`, the cluster stores nothing that handlers print or log.
    """

    def __init__(self, url: str | Sequence[str] | None = None, *, name: str | None = None, secret: str | None = None,
                 secret_file: str | os.PathLike[str] | None = None, tls_dir: str | os.PathLike[str] | None = None,
                 send_timeout: Duration = 60, spread: bool | None = None, convert: bool = False, task_logs: bool = True) -> None:
        self.name = name
        urls = url if isinstance(url, str) else ",".join(url or ())
        settings = Settings(urls or os.environ.get("BATON_URL", ""), secret, _path(secret_file, "BATON_SECRET_FILE"),
                            _path(tls_dir, "BATON_TLS_DIR"), os.environ.get("BATON_SPREAD") == "1" if spread is None else spread)
        self._sender = Sender(Backend(Cluster(settings, seconds(send_timeout))), convert)
        self.internals = Internals(self._sender, task_logs)
        """Only for the package's own modules. It may change in any release."""
        self.task = TaskDecorator(self, served=True, options={})
        """Decorates a function that this app can send, and that its workers run."""
        self.workflow = TaskDecorator(self, served=True, options={}, is_workflow=True)
        """Like `task`, for a function with steps: whatever it has seen was saved first, and every replay sees the same."""
        self.declare = TaskDecorator(self, served=False, options={})
        """Decorates the signature of a task that this app can send, and that another program runs."""
        self.around_send = self._sender.hooks.add
        """Decorates a generator that gets the calls of each send. They are sent at its `yield`."""
        self.around_run = self.internals.run_hooks.add
        """Decorates a generator that gets the job of each attempt. The handler runs at its `yield`."""
        self.on_worker_start = self.internals.start_hooks.add
        """Decorates a function that each process of a worker calls before its first task."""
        self.on_worker_stop = self.internals.stop_hooks.add
        """Decorates a function that each process of a worker calls before it exits."""
        self.on_last_failure = self.internals.last_failure_hooks.add
        """Decorates a function that gets the job and the error when a task becomes dead."""
        with suppress(ImportError):
            tracing = Tracing()
            self.around_send(tracing.around_send)
            self.around_run(tracing.around_run)

    def send_many(self, calls: Iterable[Call[R]]) -> list[Run[R]]:
        """Sends any number of calls in few requests. Raises SendManyError unless all of them are confirmed."""
        return block(self._sender.send_many(BLOCKING, calls))

    async def send_many_async(self, calls: Iterable[Call[R]]) -> list[Run[R]]:
        return await self._sender.send_many(ASYNC, calls)

    def run(self, id: str | int, *, returns: object = Any) -> Run[Any]:
        """Returns the run with this id, without asking the cluster. Its result is converted to the type `returns`."""
        text = str(id).strip()
        if not (text.isascii() and text.isdigit()):
            raise invalid(f"{id!r} is not the id of a task, which has only digits")
        return Run(self._sender.backend, text, _read=None if returns is Any else reader(f"the result of task {text}", lambda: returns))

    def find(self, queue: str, key: str, *, returns: object = Any) -> Run[Any] | None:
        """Returns the task that was sent with this key, for as long as the queue remembers the key."""
        found = block(self._sender.backend.find(BLOCKING, queue, key))
        return self.run(found, returns=returns) if found else None

    def tasks(self, *, where: Mapping[str, object] | None = None, function: Task[..., R] | str | None = None, queue: str | None = None,
              state: str | Sequence[str] | None = None, status: str | Sequence[str] | None = None, parent: Run[Any] | str | None = None,
              newer_than: Duration | None = None, older_than: Duration | None = None, limit: int | None = None,
              allow_partial: bool = False) -> Search[R]:
        """Finds the tasks for which all filters hold, while you iterate over it. `where` has fields of the payload, or headers.

        If some payloads are out of reach, the loop ends with PartialSearch, unless you pass `allow_partial`.
        """
        if isinstance(parent, Run) and parent.id is None:
            raise invalid("parent needs an id, and a run that was sent with tx has no id until it is found by its key")
        texts = {"type": function.name if isinstance(function, Task) else function, "queue": queue,
                 "parent": parent.id if isinstance(parent, Run) else parent}
        for name, words in ("state", state), ("status", status):
            texts[name] = words if words is None or isinstance(words, str) else ",".join(words)
        if "" in texts.values():
            raise invalid("a filter of app.tasks() is empty, and would match every task: give it a value, or None")
        ages = {name: seconds(age) for name, age in [("newerThan", newer_than), ("olderThan", older_than)] if age is not None}
        filters: Object = {**texts, **ages, "where": conditions_of(where) if where else None}
        read = function.parameters.read_result if isinstance(function, Task) else None
        return Search(self._sender.backend, filters, limit, allow_partial, read)

    def sync_schedules(self, *, prune: bool = False) -> dict[str, str]:
        """Sets the app's schedules, and with `prune` removes its others. Returns created, changed, unchanged or removed for each name."""
        return dict(sync(self._sender.backend, self.name, self.internals.schedules, prune))

    def topic(self, name: str) -> Topic:
        return Topic(self.internals, name)

    @contextmanager
    def testing(self, *, strict: bool = False) -> Iterator[Recorder]:
        """Within this context the app uses no server. It records what is sent, and runs it on `drain()`.

        With `strict`, it also refuses, orders and reports tasks as a cluster does.
        """
        recorder = Recorder(self.internals, strict)
        with self._sender.using(recorder):
            yield recorder

    def close(self) -> None:
        """Closes the idle connections. The app opens new ones if it is used again."""
        self._sender.backend.cluster.close()
