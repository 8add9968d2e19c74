// Queues with their counts, rates and oldest age: all of them, or one with its settings.
import { purge, setPaused, setStrategy } from "../actions";
import { api } from "../api/rest";
import { type Queue, STRATEGIES } from "../api/types";
import { term } from "../filter";
import { usePoll } from "../live/poll";
import { rate, rates, type Sample, sum, useSamples } from "../live/samples";
import { Chart } from "../parts/chart";
import { Mark } from "../parts/state";
import { type Column, FilterForm, Pages, Table } from "../parts/table";
import { Facts, Foreign, QueueLink, Section, Trouble } from "../parts/text";
import { toTasks, toView } from "../route";
import { words } from "../words";
import { duration, number } from "../words/format";

type Samples = Sample<{ queues: Queue[] }>[];

function QueueName({ queue }: { queue: Queue }) {
  return (
    <>
      <QueueLink name={queue.name} />{" "}
      {queue.paused && (
        <span class="state" data-state="held">
          <Mark state="held" /> {words().queues.paused}
        </span>
      )}
    </>
  );
}

function PauseButton({ queue: { name, paused } }: { queue: Queue }) {
  const label = paused ? words().queues.resume : words().queues.pause;
  return (
    <button type="button" aria-label={`${label} ${name}`} onClick={() => setPaused(name, !paused)}>
      {label}
    </button>
  );
}

function queueColumns(samples: Samples): Column<Queue>[] {
  const { labels, queues, states } = words();
  const countOf = (state: "ready" | "delayed" | "blocked" | "claimed" | "held" | "dead", look = ""): Column<Queue> => ({
    head: states[state],
    look: `w-s right ${look}`,
    cell: (queue) =>
      queue[state] > 0 ? (
        <a data-state={state} href={toTasks(term("queue", queue.name), term("state", state))}>
          {number(queue[state])}
        </a>
      ) : (
        <span class="muted">0</span>
      ),
  });
  const rateOf = (counter: "created" | "done", head: string): Column<Queue> => ({
    head,
    look: "w-s right wide",
    cell: ({ name }) => number(rate(samples, (data) => data.queues.find((queue) => queue.name === name)?.[counter])),
  });
  return [
    { head: labels.queue, cell: (queue) => <QueueName queue={queue} /> },
    countOf("ready"),
    countOf("delayed", "wide"),
    countOf("blocked", "widest"),
    countOf("claimed", "wide"),
    countOf("held", "widest"),
    countOf("dead", "wide"),
    rateOf("created", queues.createdRate),
    rateOf("done", queues.doneRate),
    { head: labels.oldest, look: "w-m right", cell: (queue) => (queue.ready ? duration(queue.oldestReadyAge) : "–") },
    {
      head: <span class="spoken">{labels.actions}</span>,
      look: "w-button right",
      cell: (queue) => <PauseButton queue={queue} />,
    },
  ];
}

function RatesAndCounts({ samples }: { samples: Samples }) {
  const { queues, views } = words();
  const total = (counter: "created" | "done") => rates(samples, (data) => sum(data.queues, (queue) => queue[counter]));
  const [created, done] = [total("created"), total("done")];
  return (
    <>
      <div class="panel">
        <p class="legend">
          <span>
            <Mark state="ready" /> {queues.createdRate} <strong>{number(created.at(-1))}</strong>
          </span>
          <span>
            <Mark state="done" /> {queues.doneRate} <strong>{number(done.at(-1))}</strong>
          </span>
        </p>
        <Chart
          label={queues.chart}
          samples={samples}
          lines={[
            { state: "done", values: done },
            { state: "ready", values: created, dashed: true },
          ]}
        />
      </div>
      <Table
        label={views.queues}
        columns={queueColumns(samples)}
        rows={samples.at(-1)?.data.queues}
        rowKey={(queue) => queue.name}
        empty={
          <>
            <p>{queues.none}</p>
            <a class="button" href={toView("new")}>
              {views.new}
            </a>
          </>
        }
      />
    </>
  );
}

export function QueuesView({ prefix, cursor }: { prefix?: string; cursor?: string }) {
  const answer = usePoll(() => api.queues({ prefix, cursor, limit: 100 }), { every: 2 });
  const samples = useSamples(answer);
  return (
    <>
      <div class="title">
        <h1>{words().views.queues}</h1>
        <FilterForm fields={{ prefix: words().queues.prefix }} />
      </div>
      <Trouble error={answer.error} />
      <RatesAndCounts samples={samples} />
      <Pages next={answer.data?.next} />
    </>
  );
}

function StrategyChoice({ queue, current }: { queue: string; current: string }) {
  const { queues } = words();
  return (
    <Section title={queues.strategy}>
      <div class="chips">
        {[...new Set([...STRATEGIES, current])].map((strategy) => (
          <button
            key={strategy}
            type="button"
            class={strategy === current ? "primary" : undefined}
            aria-pressed={strategy === current}
            onClick={() => setStrategy(queue, strategy, current)}
          >
            {strategy}
          </button>
        ))}
      </div>
      <p class="muted">{queues.strategies[current]}</p>
    </Section>
  );
}

export function QueueView({ name }: { name: string }) {
  const { actions, labels, queues, views } = words();
  const answer = usePoll(async () => ({ queues: [await api.queue(name)] }), { every: 2 });
  const samples = useSamples(answer);
  const { strategy, ...settings } = answer.data?.queues[0]?.settings ?? {};
  return (
    <>
      <div class="title">
        <h1>
          {labels.queue} <Foreign text={name} />
        </h1>
        <div class="buttons">
          <a class="button" href={toTasks(term("queue", name))}>
            {views.tasks}
          </a>
          <a class="button" href={toView("events", { queue: name })}>
            {views.events}
          </a>
          <button type="button" onClick={() => purge(name)}>
            {actions.purge.label}
          </button>
        </div>
      </div>
      <Trouble error={answer.error} />
      <RatesAndCounts samples={samples} />
      {typeof strategy === "string" && <StrategyChoice queue={name} current={strategy} />}
      <Section title={queues.settings}>
        <div class="settings">
          <Facts facts={Object.entries(settings).map(([setting, value]) => [setting, String(value ?? "")])} />
        </div>
      </Section>
    </>
  );
}
