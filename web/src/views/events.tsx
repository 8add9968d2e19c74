// Events, newest first: the latest few below a picture, and all of them page by page.
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { findEvents, type Query } from "../api/rest";
import { ROUTINE, type TaskEvent } from "../api/types";
import { isTaskId } from "../filter";
import { hasElections } from "../live/cluster";
import { asJournal, ENTRIES_MAX, type Entry, happened, type Journal, journal } from "../live/journal";
import { usePoll } from "../live/poll";
import { streamFilter } from "../live/stream";
import { Call } from "../parts/call";
import { StateCounts, TaskLabel } from "../parts/state";
import { FilterForm, Pages, Placeholder } from "../parts/table";
import { Clock, Foreign, QueueLink, Trouble } from "../parts/text";
import { toView } from "../route";
import { causeText, typeNamed, words } from "../words";
import { number } from "../words/format";

// Checked here, since a browser does not tell why a stream was refused.
const QUEUE_NAME = /^[\w.:/+-]{1,200}$/;

interface Row extends Entry {
  /** How often each routine cause has followed. */
  routine: Record<string, number>;
}

/** A routine event is counted in the latest row of its task. */
function folded(entries: Entry[]): Row[] {
  const rows: Row[] = [];
  const latest = new Map<string, Row>();
  for (const entry of entries.toReversed()) {
    const { news } = entry;
    const isRoutine = news.kind === "task" && ROUTINE.includes(news.cause);
    let row = isRoutine ? latest.get(news.taskId) : undefined;
    if (!row) {
      row = { ...entry, routine: {} };
      rows.push(row);
    }
    if (isRoutine) row.routine[news.cause] = (row.routine[news.cause] ?? 0) + 1;
    if (news.kind === "task") latest.set(news.taskId, row);
  }
  return rows.reverse();
}

function Remark({ news }: { news: Exclude<Entry["news"], TaskEvent> }) {
  const { events, labels } = words();
  if (news.kind === "skipped")
    return (
      <>
        {events.skipped(news.total)} <StateCounts counts={news.byState} />
      </>
    );
  // The ledger records the start of each term. An event without a cursor is about the manager's link to the leader.
  if (news.kind === "center" && hasElections())
    return <>{news.cursor ? events.elected : news.change === "up" ? events.leaderBack : events.leaderLost}</>;
  return (
    <>
      {labels[news.kind]}{" "}
      {news.kind !== "center" && <Foreign text={news.kind === "manager" ? news.manager : news.worker} />}{" "}
      {events[news.change]}
    </>
  );
}

const NewState = ({ news: { state, status } }: { news: TaskEvent }) =>
  state ? <TaskLabel task={{ state, status }} /> : null;

function Happened({ news, routine }: { news: TaskEvent; routine: Row["routine"] }) {
  const told = ROUTINE.includes(news.cause) ? [] : [causeText(news.cause, news.reason)];
  const counts = Object.entries(routine).map(
    ([cause, times]) => causeText(cause) + (times > 1 ? ` (${number(times)}\u00a0×)` : ""),
  );
  const detail = news.reason ?? (news.cause === "created" ? news.taskName : undefined);
  return (
    <p class="happened" title={[...told, detail, ...counts].filter(Boolean).join(" · ")}>
      {told}
      {detail && (
        <>
          : <bdi>{detail}</bdi>
        </>
      )}
      <span class="muted">{[...told.map(() => ""), ...counts].join(" · ")}</span>
    </p>
  );
}

function Cells({ row: { news, routine }, brief }: { row: Row; brief: boolean }) {
  const time = (
    <td>
      <Clock time={"time" in news ? news.time : undefined} />
    </td>
  );
  if (news.kind !== "task")
    return (
      <>
        {time}
        <td class="muted wide" colSpan={brief ? 3 : 5}>
          <Remark news={news} />
        </td>
        {brief && <td class="wide who" />}
        <td class="muted narrow" colSpan={2}>
          <Remark news={news} />
        </td>
      </>
    );
  return (
    <>
      {time}
      <td>
        <Call taskId={news.taskId} type={news.taskType ?? ""} />
      </td>
      <td class="wide">
        <NewState news={news} />
      </td>
      <td>
        <span class="narrow">
          <NewState news={news} />
        </span>
        <Happened news={news} routine={routine} />
        {news.user && <span class="muted">{` · ${words().access.by(news.user)}`}</span>}
      </td>
      <td class="wide who">
        <Foreign text={news.worker} />
      </td>
      {!brief && (
        <td class="wide">
          <QueueLink name={news.queue} />
        </td>
      )}
    </>
  );
}

/** Drawn once, not again with every event that comes after it. */
const EventRow = ({ row, brief }: { row: Row; brief: boolean }) =>
  useMemo(
    () => (
      <tr>
        <Cells row={row} brief={brief} />
      </tr>
    ),
    [JSON.stringify(row.routine)],
  );

/** With `rows` it shows only that many, and leaves the queue out to fit beside a form. */
function EventTable({ shown, rows }: { shown?: Journal; rows?: number }) {
  const { events, labels, views } = words();
  if (!shown) return <Placeholder />;
  if (shown.entries.length === 0)
    return (
      <div class="empty">
        <p>{shown.before ? events.noneYet : events.none}</p>
      </div>
    );
  return (
    <table aria-label={views.events}>
      <thead>
        <tr>
          <th class="w-s">{labels.time}</th>
          <th class="w-event-call">{labels.task}</th>
          <th class="w-m wide">{labels.state}</th>
          <th>{labels.happened}</th>
          <th class="w-m wide who">{labels.worker}</th>
          {!rows && <th class="w-m wide">{labels.queue}</th>}
        </tr>
      </thead>
      <tbody>
        {folded(shown.entries)
          .slice(0, rows)
          .map((row) => (
            <EventRow key={row.number} row={row} brief={Boolean(rows)} />
          ))}
      </tbody>
    </table>
  );
}

/** The latest `rows` events under their heading, with room kept for all of them. */
export function LatestEvents({ rows }: { rows: number }) {
  const { events } = words();
  return (
    <section class="latest" aria-label={events.latest} style={{ "--rows": rows }}>
      <div class="heading">
        <h2>{events.latest}</h2>
        <a href={toView("events")}>{events.all}</a>
      </div>
      <div class="events">
        <EventTable shown={journal.value} rows={rows} />
      </div>
    </section>
  );
}

function EventPages({ shown, error = shown?.error }: { shown?: Journal; error?: unknown }) {
  return (
    <>
      <Trouble error={error} />
      <div class="events">
        <EventTable shown={shown} />
      </div>
      <Pages next={shown?.before} first={words().events.newest} further={words().events.older} />
    </>
  );
}

function OlderEvents({ filter, cursor }: { filter: Query; cursor: string }) {
  const { data, error } = usePoll(() => findEvents(filter, ENTRIES_MAX, cursor).then(asJournal), { every: Infinity });
  return <EventPages shown={data} error={error} />;
}

type EventsProps = Partial<Record<"queue" | "type" | "task" | "cursor", string>>;

export function EventsView({ queue, type, task, cursor }: EventsProps) {
  const { events, labels, queues, tasks, views } = words();
  const [paused, setPaused] = useState<{ shown?: Journal; since: number }>();
  const wrong = (queue && !QUEUE_NAME.test(queue)) || (task && !isTaskId(task));
  const filter = { queue, type: type && typeNamed(type), task };

  useLayoutEffect(() => {
    if (!wrong) streamFilter.value = filter;
    return () => {
      streamFilter.value = {};
    };
  }, []);

  return (
    <>
      <div class="title">
        <h1>{views.events}</h1>
        {paused && <span class="muted">{tasks.fresh(number(happened.value - paused.since))}</span>}
        {!cursor && (
          <button
            type="button"
            aria-keyshortcuts="p"
            onClick={() => setPaused(paused ? undefined : { shown: journal.value, since: happened.value })}
          >
            {paused ? queues.resume : queues.pause}
          </button>
        )}
      </div>
      <FilterForm fields={{ queue: labels.queue, type: labels.type, task: labels.task }} />
      {wrong ? (
        <p class="trouble" role="alert">
          {events.wrong}
        </p>
      ) : cursor ? (
        <OlderEvents filter={filter} cursor={cursor} />
      ) : (
        <EventPages shown={paused?.shown ?? journal.value} />
      )}
    </>
  );
}
