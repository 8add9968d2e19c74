"""Hooks around sending and running. Each is a context manager, so that one hook serves both blocking and async code."""

import inspect
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from importlib import import_module
from typing import Any, Generic, TypeAlias, cast

from .endings import Postpone
from .errors import invalid
from .job import Job
from .steps import has_steps
from .task import Call
from .waiting import T

Hook: TypeAlias = Callable[[T], Iterator[None] | AbstractContextManager[Any]]


class Hooks(Generic[T]):
    """The first hook is the outermost. A hook sees an exception and may raise another, but cannot turn it into a success."""

    def __init__(self) -> None:
        self._hooks: list[Any] = []

    def add(self, hook: Hook[T]) -> Hook[T]:
        if inspect.iscoroutinefunction(hook) or inspect.isasyncgenfunction(hook):
            raise invalid("a hook must be a plain `def` with one `yield`; it then serves async code too")
        self._hooks.append(contextmanager(cast(Any, hook)) if inspect.isgeneratorfunction(hook) else hook)
        return hook

    def around(self, subject: T, depth: int = 0) -> AbstractContextManager[None]:
        return self._nested(subject, depth) if depth < len(self._hooks) else nullcontext()

    @contextmanager
    def _nested(self, subject: T, depth: int) -> Iterator[None]:
        failure = None
        with self._hooks[depth](subject):
            try:
                with self.around(subject, depth + 1):
                    yield
            except BaseException as error:
                failure = error
                raise
        if failure is not None:
            raise failure


class Tracing:
    """The hooks that carry a trace from a sender into the handler. Making them raises ImportError unless OpenTelemetry is installed."""

    def __init__(self) -> None:
        self._trace = import_module("opentelemetry.trace")
        self._context = import_module("opentelemetry.context")
        self._propagator = import_module("opentelemetry.trace.propagation.tracecontext").TraceContextTextMapPropagator()
        self._tracer = self._trace.get_tracer("baton_client")

    def around_send(self, calls: Sequence[Call[Any]]) -> Iterator[None]:
        name = calls[0].name if all(call.name == calls[0].name for call in calls) else "tasks"
        attributes = {"messaging.system": "baton", "messaging.batch.message_count": len(calls)}
        with self._tracer.start_as_current_span(f"send {name}", kind=self._trace.SpanKind.PRODUCER, attributes=attributes):
            for call in calls:
                if "traceparent" not in call.headers:
                    self._propagator.inject(call.headers)
            yield

    def around_run(self, job: Job) -> Iterator[None]:
        parent, links = self._propagator.extract(job.headers), []
        sender = self._trace.get_current_span(parent).get_span_context()
        # What runs much later begins a trace of its own, or the sender's trace would seem to last for hours.
        if sender.is_valid and (job.attempt > 1 or job._claim.get("delay") or job._claim.get("runAt") or has_steps(job._claim)):
            parent, links = self._context.Context(), [self._trace.Link(sender)]
        attributes = {"messaging.system": "baton", "messaging.destination.name": job.queue, "messaging.message.id": job.id}
        with self._tracer.start_as_current_span(f"run {job.name}", parent, self._trace.SpanKind.CONSUMER, attributes, links) as span:
            try:
                yield
            except Postpone:  # It is no error, so the span must not see it.
                span.add_event("postponed")
