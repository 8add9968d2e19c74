"""Follows each task through the frames that carry it or name it."""
from collections import defaultdict
from collections.abc import Iterator

from bench.timeline.events import Event, Frame
from tests.harness.protocol import broker, center

OFFSET_BITS = 44
# A step ends when a process sends or receives the first such frame for the task.
STEPS = {
    ("sends", "PRODUCE"): "",
    ("receives", "PRODUCE"): "From the producer to its manager",
    ("sends", "CHANNEL_COMMANDS"): "The manager stores the task",
    ("receives", "CHANNEL_COMMANDS"): "The report travels to the center",
    ("sends", "CHANNEL_GRANTS"): "The center commits the grant",
    ("receives", "CHANNEL_GRANTS"): "The grant travels to the consumer's manager",
    ("sends", "TASKS"): "That manager reads or fetches the payload",
    ("receives", "TASKS"): "From that manager to the consumer",
}


def tasks_named(frame: Frame) -> Iterator[int]:
    runs = []
    if frame.type == "PRODUCED":
        runs = [(run.first_task, run.count) for run in broker.Produced.FromString(frame.metadata).run]
    elif frame.type == "CHANNEL_COMMANDS":
        reports = [command.created for command in center.ChannelCommands.FromString(frame.metadata).command]
        runs = [(report.shard << OFFSET_BITS | getattr(report, "from"), sum(run.count for run in report.run)) for report in reports]
    elif frame.type == "CHANNEL_GRANTS":
        runs = [(grant.task, grant.count or 1) for grant in center.ChannelGrants.FromString(frame.metadata).grant]
    elif frame.type == "TASKS":
        runs = [(delivery.task, delivery.count or 1) for delivery in broker.Tasks.FromString(frame.metadata).delivery]
    for first, count in runs:
        yield from range(first, first + count)


def journeys(events: list[Event]) -> list[list[int]]:
    """For each task that was seen at all STEPS, the times at which they ended. The quickest task comes first."""
    frames = [(event, frame) for event in events for frame in event.frames]
    answers = {(frozenset(event.ports), frame.request): frame for event, frame in frames if frame.type == "PRODUCED"}
    times: dict[int, dict[tuple[str, str], int]] = defaultdict(dict)
    for event, frame in frames:
        if (step := (event.kind, frame.type)) in STEPS:
            # Only the answer to a PRODUCE has the ids of its tasks.
            naming = answers.get((frozenset(event.ports), frame.request), frame) if frame.type == "PRODUCE" else frame
            for task in tasks_named(naming):
                times[task].setdefault(step, event.began if event.kind == "sends" else event.ended)
    whole = ([seen[step] for step in STEPS] for seen in times.values() if len(seen) == len(STEPS))
    return sorted(whole, key=lambda journey: journey[-1] - journey[0])
