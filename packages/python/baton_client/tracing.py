"""Spans for OpenTelemetry."""

from collections.abc import Iterator, Sequence
from importlib import import_module
from typing import Any

from .endings import Postpone
from .running.context import running_context
from .sending.call import Call
from .workflows.job import Job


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
        context = running_context.get()
        assert context
        # What runs much later begins a trace of its own, or the sender's trace would seem to last for hours.
        if sender.is_valid and (job.attempt > 1 or context.claim.delay or context.claim.run_at or context.claim.has_steps()):
            parent, links = self._context.Context(), [self._trace.Link(sender)]
        attributes = {"messaging.system": "baton", "messaging.destination.name": job.queue, "messaging.message.id": job.id}
        with self._tracer.start_as_current_span(f"run {job.name}", parent, self._trace.SpanKind.CONSUMER, attributes, links) as span:
            try:
                yield
            except Postpone:  # It is no error, so the span must not see it.
                span.add_event("postponed")
