// The event stream, newest first. While paused, it only counts new events.
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { isTaskId } from "../filter";
import { type Entry, happened, journal } from "../live/journal";
import { filterStream, type News } from "../live/stream";
import { StateCounts, StateLabel } from "../parts/state";
import { FilterForm } from "../parts/table";
import { Clock, Foreign, QueueLink, TaskLink } from "../parts/text";
import { causeText, words } from "../words";
import { number } from "../words/format";

// Checked here, since a browser does not tell why a stream was refused.
const QUEUE_NAME = /^[\w.:/+-]{1,200}$/;

function Remark({ news }: { news: Exclude<News, { kind: "task" }> }) {
  const { events, labels } = words();
  if (news.kind === "ready") return <>{events.interrupted}</>;
  if (news.kind === "skipped")
    return (
      <>
        {events.skipped(news.total)} <StateCounts counts={news.byState} />
      </>
    );
  return (
    <>
      {labels[news.kind]}{" "}
      {news.kind !== "center" && <Foreign text={news.kind === "manager" ? news.manager : news.worker} />}{" "}
      {events[news.change]}
    </>
  );
}

function Cells({ news }: { news: News }) {
  const time = (
    <td>
      <Clock time={"time" in news ? news.time : undefined} />
    </td>
  );
  if (news.kind !== "task")
    return (
      <>
        {time}
        <td class="muted wide" colSpan={5}>
          <Remark news={news} />
        </td>
        <td class="muted narrow" colSpan={2}>
          <Remark news={news} />
        </td>
      </>
    );
  return (
    <>
      {time}
      <td>
        <TaskLink id={news.taskId} />
      </td>
      <td>{news.state && <StateLabel state={news.state} />}</td>
      <td class="wide">{causeText(news.cause)}</td>
      <td class="wide">
        <QueueLink name={news.queue} />
      </td>
      <td class="wide">
        <Foreign text={news.worker} />
      </td>
    </>
  );
}

/** Drawn once, not again with every event that comes after it. */
const EventRow = ({ news }: { news: News }) =>
  useMemo(
    () => (
      <tr>
        <Cells news={news} />
      </tr>
    ),
    [news],
  );

function EventTable({ entries }: { entries: Entry[] }) {
  const { events, labels, views } = words();
  if (entries.length === 0)
    return (
      <div class="empty">
        <p>{events.none}</p>
      </div>
    );
  return (
    <table aria-label={views.events}>
      <thead>
        <tr>
          <th class="w-s">{labels.time}</th>
          <th class="w-id">{labels.task}</th>
          <th class="w-m">{labels.state}</th>
          <th class="wide">{labels.happened}</th>
          <th class="wide">{labels.queue}</th>
          <th class="wide">{labels.worker}</th>
        </tr>
      </thead>
      <tbody>
        {entries.map((entry) => (
          <EventRow key={entry.number} news={entry.news} />
        ))}
      </tbody>
    </table>
  );
}

export function EventsView({ queue, type, task }: { queue?: string; type?: string; task?: string }) {
  const { events, labels, queues, tasks, views } = words();
  const [paused, setPaused] = useState<{ entries: Entry[]; since: number }>();
  const wrong = (queue && !QUEUE_NAME.test(queue)) || (task && !isTaskId(task));

  useLayoutEffect(() => {
    if (!wrong) filterStream({ queue, type, task });
    return () => filterStream({});
  }, [queue, type, task, wrong]);

  return (
    <>
      <div class="title">
        <h1>{views.events}</h1>
        {paused && <span class="muted">{tasks.fresh(number(happened.value - paused.since))}</span>}
        <button
          type="button"
          aria-keyshortcuts="p"
          onClick={() => setPaused(paused ? undefined : { entries: journal.value, since: happened.value })}
        >
          {paused ? queues.resume : queues.pause}
        </button>
      </div>
      <FilterForm fields={{ queue: labels.queue, type: labels.type, task: labels.task }} />
      {wrong ? (
        <p class="trouble" role="alert">
          {events.wrong}
        </p>
      ) : (
        <EventTable entries={paused?.entries ?? journal.value} />
      )}
    </>
  );
}
