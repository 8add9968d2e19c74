// A topic's events: the live tail, and the value of one entity.
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { api, isRefusal } from "../api/rest";
import type { Topic } from "../api/types";
import { Dialog } from "../frame/dialogs";
import { may } from "../live/caller";
import { usePoll } from "../live/poll";
import { Mark } from "../parts/state";
import { type Column, Table } from "../parts/table";
import { Clock, Facts, Foreign, Section, Trouble } from "../parts/text";
import { Bytes } from "../views/task-content";
import { words } from "../words";
import { moment } from "../words/format";
import { deleteValue } from "./actions";
import { patternsIn } from "./forms";
import { TOPIC_PACE } from "./list";
import { type Kept, kept, TopicReader } from "./reader";

function OneField(props: { label: string; example?: string; button: string; onSubmit: (text: string) => void }) {
  const { label, example, button, onSubmit } = props;
  return (
    <form
      class="filter"
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit(String(new FormData(event.currentTarget).get("text")));
      }}
    >
      <input name="text" aria-label={label} placeholder={example ? `${label}: ${example}` : label} spellcheck={false} />
      <button type="submit">{button}</button>
    </form>
  );
}

function Details({ event }: { event: Kept }) {
  const { labels, topics } = words();
  return (
    <>
      <Facts
        facts={[
          [topics.offset, event.offset],
          [labels.time, moment(event.time)],
          [topics.subject, event.subject],
          [topics.entity, event.entity],
          [labels.payload, event.deleted && topics.deleted],
        ]}
      />
      {!event.deleted && <Bytes data={event.data} length={event.length} />}
    </>
  );
}

function Value({ topic: { name, sealed }, entity }: { topic: Topic; entity: string }) {
  const { topics } = words();
  const { data, error } = usePoll(() => api.entity(name, entity).then(kept), TOPIC_PACE);
  if (isRefusal(error, "not_found")) return <p class="muted">{topics.noValue}</p>;
  return (
    <>
      <Trouble error={error} />
      {data && <Details event={data} />}
      {data && may("produce", name) && !sealed && (
        <div class="buttons">
          <button type="button" onClick={() => deleteValue(name, data)}>
            {topics.delete}
          </button>
        </div>
      )}
    </>
  );
}

export function EntityValue({ topic }: { topic: Topic }) {
  const { needs, topics } = words();
  const [entity, setEntity] = useState("");
  return (
    <Section title={topics.value}>
      <OneField label={topics.entity} button={needs.look} onSubmit={setEntity} />
      {entity && <Value key={entity} topic={topic} entity={entity} />}
    </Section>
  );
}

function eventColumns(compact: boolean, show: (event: Kept) => void): Column<Kept>[] {
  const { labels, topics } = words();
  return [
    {
      head: topics.offset,
      look: "w-age",
      cell: (event) => (
        <button type="button" class="quiet" aria-label={topics.event(event.offset)} onClick={() => show(event)}>
          {event.offset}
        </button>
      ),
    },
    { head: labels.time, look: "w-s wide", cell: ({ time }) => <Clock time={time} /> },
    { head: topics.subject, look: compact ? "wide" : undefined, cell: ({ subject }) => <Foreign text={subject} /> },
    { head: topics.entity, look: compact ? undefined : "wide", cell: ({ entity }) => <Foreign text={entity} /> },
    {
      head: labels.payload,
      look: "w-half",
      cell: ({ deleted, start }) => (deleted ? <em class="muted">{topics.deleted}</em> : <Foreign text={start} />),
    },
  ];
}

export function Tail({ topic: { name, compact } }: { topic: Topic }) {
  const { events, frame, queues, topics, views } = words();
  // Each choice is a new object, so that choosing the same again starts anew.
  const [choice, choose] = useState({ from: "end", match: "" });
  const [shown, show] = useState<Kept>();
  const reader = useMemo(() => new TopicReader(name, choice.from, choice.match), [choice]);
  useLayoutEffect(() => reader.start(), [reader]);
  const [paused, live, gone] = [reader.paused.value, reader.live.value, reader.gone.value];
  const start = (from: string, label: string) => (
    <button
      type="button"
      class={from === choice.from ? "primary" : undefined}
      aria-pressed={from === choice.from}
      onClick={() => choose({ ...choice, from })}
    >
      {label}
    </button>
  );
  return (
    <section aria-label={views.events}>
      <div class="heading">
        <h2>{views.events}</h2>
        <small>
          <Mark state={paused ? "held" : live ? "done" : "cancelled"} />{" "}
          {paused ? queues.paused : live ? frame.live : frame.connecting}
        </small>
        <div class="buttons">
          {start("end", topics.fromEnd)}
          {start("first", topics.fromFirst)}
          <button
            type="button"
            aria-keyshortcuts="p"
            onClick={() => {
              reader.paused.value = !paused && "asked";
            }}
          >
            {paused ? queues.resume : queues.pause}
          </button>
        </div>
      </div>
      <OneField
        label={topics.patterns}
        example="orders.*.paid, refunds.#"
        button={frame.filter}
        onSubmit={(text) => choose({ ...choice, match: patternsIn(text).join() })}
      />
      <Trouble error={reader.error.value} />
      {paused === "tooFast" && <p class="muted">{topics.tooFast}</p>}
      {gone > 0 && <p class="muted">{topics.gone(gone)}</p>}
      <Table
        label={views.events}
        columns={eventColumns(compact, show)}
        rows={reader.events.value}
        rowKey={({ offset }) => String(offset)}
        empty={<p>{events.none}</p>}
      />
      {shown && (
        <Dialog title={topics.event(shown.offset)} no={frame.close} onClose={() => show(undefined)}>
          <Details event={shown} />
        </Dialog>
      )}
    </section>
  );
}
