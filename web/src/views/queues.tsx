// Queues with their counts and their past: all of them, or one with its workers and settings.

import { purge, setPaused, setStrategy } from "../actions";
import { queuesOf } from "../agents/standing";
import { api } from "../api/rest";
import { type Queue, STRATEGIES, type Topic } from "../api/types";
import { term } from "../filter";
import { may } from "../live/caller";
import { byName, hasElections, isTuckedAway, useWorkers } from "../live/cluster";
import { rateText, useGrowth } from "../live/growth";
import { usePoll } from "../live/poll";
import { Mark, NodeLabel } from "../parts/state";
import { type Column, FilterForm, Pages, Placeholder, Table } from "../parts/table";
import { Facts, Foreign, QueueLink, Section, TopicLink, Trouble } from "../parts/text";
import { toTasks, toView } from "../route";
import { count } from "../topics/list";
import { lagOf, useTopics } from "../topics/watch";
import { words } from "../words";
import { compact, duration, number } from "../words/format";
import { isFailing, QueueNeeds, stallCause } from "./needs";
import { QueuePast } from "./queue-past";
import { SettingsForm, withRatesAsText } from "./queue-settings";

const STANDINGS = { paused: "held", busy: "claimed", slow: "held", stopped: "dead" } as const;

function Standing({ queue: { paused, flow = "flowing" } }: { queue: Queue }) {
  const standing = paused ? "paused" : flow;
  if (standing === "flowing") return null;
  return (
    <span class="state" data-state={STANDINGS[standing]}>
      <Mark state={STANDINGS[standing]} /> {words().queues[standing]}
    </span>
  );
}

function QueueName({ queue, lag = 0 }: { queue: Queue; lag?: number }) {
  const cause = stallCause(queue) ?? (isFailing(queue) && queue.lastFailure?.reason);
  return (
    <>
      <QueueLink name={queue.name} /> <Standing queue={queue} />
      {(["claimed", "delayed", "blocked"] as const).map(
        (count) => queue[count] > 0 && <p class="narrow muted">{`${countName(count)} ${compact(queue[count])}`}</p>,
      )}
      {queue.suspended ? <p class="muted">{words().overview.suspended(queue.suspended)}</p> : null}
      {lag > 0 && <p class="muted">{words().overview.inTopics(lag)}</p>}
      {cause && (
        <p class="muted">
          <Foreign text={cause} />
        </p>
      )}
    </>
  );
}

function PauseButton({ queue: { name, paused } }: { queue: Queue }) {
  const label = paused ? words().queues.resume : words().queues.pause;
  if (!may("operate", name)) return null;
  return (
    <button type="button" aria-label={`${label} ${name}`} onClick={() => setPaused(name, !paused)}>
      {label}
    </button>
  );
}

type Count = "ready" | "delayed" | "retrying" | "blocked" | "claimed" | "held" | "dead" | "done";

const countName = (count: Count) => (count === "retrying" ? words().queues.retrying : words().states[count]);

function CountLink({ queue, count }: { queue: Queue; count: Count }) {
  if (!queue[count]) return <span class="muted">0</span>;
  const [state, filter] = count === "retrying" ? ["delayed", "status:retrying"] : [count, term("state", count)];
  return (
    <a data-state={state} href={toTasks(term("queue", queue.name), filter)}>
      <span class="wide">{number(queue[count])}</span>
      <span class="narrow">{compact(queue[count])}</span>
    </a>
  );
}

function queueColumns(topics?: Topic[]): Column<Queue>[] {
  const { labels } = words();
  const countOf = (count: Count, look: string): Column<Queue> => ({
    head: countName(count),
    look: `w-s right ${look}`,
    cell: (queue) => <CountLink queue={queue} count={count} />,
  });
  return [
    { head: labels.queue, cell: (queue) => <QueueName queue={queue} lag={lagOf(topics, queue.name)} /> },
    countOf("ready", "slim"),
    countOf("delayed", "widest"),
    countOf("retrying", ""),
    countOf("blocked", "wide"),
    countOf("claimed", "wide"),
    countOf("held", "widest"),
    countOf("dead", "slim"),
    countOf("done", "wide"),
    {
      head: labels.oldest,
      look: "w-m right wide",
      cell: (queue) => (queue.ready ? duration(queue.oldestReadyAge) : "–"),
    },
    {
      head: <span class="spoken">{labels.actions}</span>,
      look: "w-button right wide",
      cell: (queue) => <PauseButton queue={queue} />,
    },
  ];
}

export function QueuesView({ prefix, cursor }: { prefix?: string; cursor?: string }) {
  const { queues, views } = words();
  const { data, error } = usePoll(() => api.queues({ prefix, cursor, limit: 100 }), { every: 2 });
  const topics = useTopics().data;
  return (
    <>
      <div class="title">
        <h1>{views.queues}</h1>
        {(["topics", "exchanges"] as const).filter(isTuckedAway).map((view) => (
          <a key={view} href={toView(view)}>
            {views[view]}
          </a>
        ))}
        <FilterForm fields={{ prefix: queues.prefix }} />
      </div>
      <Trouble error={error} />
      <Table
        label={views.queues}
        columns={queueColumns(topics)}
        rows={data?.queues}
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
      <Pages next={data?.next} />
      {may("look") && <QueuePast />}
    </>
  );
}

const BUSIEST_SHOWN = 5;

/** The queues that create and complete the most tasks. Among equals, those with the most running and waiting tasks. */
export function BusiestQueues({ queues = [], time, topics }: { queues?: Queue[]; time?: number; topics?: Topic[] }) {
  const { labels, overview, past } = words();
  const created = useGrowth(
    time,
    queues.map((queue) => [queue.name, queue.created]),
  );
  const done = useGrowth(
    time,
    queues.map((queue) => [queue.name, queue.done]),
  );
  const rows = queues
    .map((queue) => ({
      ...queue,
      traffic: (created(queue.name) ?? 0) + (done(queue.name) ?? 0),
      waiting: queue.ready + queue.delayed + queue.blocked + lagOf(topics, queue.name),
    }))
    .sort((a, b) => b.traffic - a.traffic || b.claimed - a.claimed || b.waiting - a.waiting || b.done - a.done)
    .slice(0, BUSIEST_SHOWN);
  if (rows.length === 0) return null;
  const columns: Column<(typeof rows)[number]>[] = [
    {
      head: labels.queue,
      cell: (queue) => (
        <>
          <QueueLink name={queue.name} /> <Standing queue={queue} />
        </>
      ),
    },
    { head: overview.running, look: "w-age right wide", cell: ({ claimed }) => compact(claimed) },
    { head: labels.waiting, look: "w-age right", cell: ({ waiting }) => compact(waiting) },
    { head: past.created, look: "w-id right wide", cell: ({ name }) => rateText(created(name)) },
    { head: past.done, look: "w-id right", cell: ({ name }) => rateText(done(name)) },
  ];
  return (
    <Section title={overview.busiest}>
      <Table label={overview.busiest} columns={columns} rows={rows} rowKey={({ name }) => name} />
    </Section>
  );
}

function Counts({ queue }: { queue: Queue }) {
  const counts: Count[] = ["ready", "delayed", "retrying", "blocked", "claimed", "held", "dead", "done"];
  return (
    <dl class="queue-counts">
      {counts.map((count) => (
        <div key={count}>
          <dt>{countName(count)}</dt>
          <dd>
            <CountLink queue={queue} count={count} />
          </dd>
        </div>
      ))}
    </dl>
  );
}

function Attempts({
  queue: { failedAttempts, timedOutAttempts, lastFailure, ready, oldestReadyAge },
}: {
  queue: Queue;
}) {
  const { dead, labels, queues } = words();
  return (
    <Section title={labels.attempts}>
      <Facts
        facts={[
          [labels.oldest, ready ? duration(oldestReadyAge) : "–"],
          [hasElections() ? queues.failedSinceElection : queues.failedAttempts, number(failedAttempts)],
          [queues.timedOutAttempts, number(timedOutAttempts)],
          [queues.lastFailure(duration(lastFailure?.age ?? 0)), lastFailure && (lastFailure.reason || dead.noReason)],
        ]}
      />
    </Section>
  );
}

function Reach({ queue: { resultsReachBack = 0, resultsLimitedBy, keysReachBack } }: { queue: Queue }) {
  const { queues, settings } = words();
  return (
    <Section title={queues.reach}>
      <Facts
        facts={[
          [queues.resultsReach, resultsLimitedBy && duration(resultsReachBack)],
          [queues.limitedBy, resultsLimitedBy && queues.limits[resultsLimitedBy]],
          [settings.groups.keys, keysReachBack !== undefined && duration(keysReachBack)],
        ]}
      />
    </Section>
  );
}

function QueueWorkers({ name }: { name: string }) {
  const { picture, queues, views } = words();
  const { data } = useWorkers();
  const serving = data?.workers.filter((worker) => !worker.left && queuesOf(worker).includes(name)).sort(byName);
  return (
    <Section title={views.workers}>
      <ul class="sentences">
        {serving?.map(({ workerId, name, state, claims }) => (
          <li key={workerId}>
            <p>
              <a href={toView("workers")}>
                <bdi>{name || workerId}</bdi>
              </a>
            </p>
            {claims > 0 && <span class="muted">{picture.claimed(claims)}</span>}
            <NodeLabel state={state} />
          </li>
        ))}
      </ul>
      {data?.next ? (
        <p class="muted">{queues.firstWorkers(data.workers.length)}</p>
      ) : (
        serving?.length === 0 && <p class="muted">{queues.noWorkers}</p>
      )}
    </Section>
  );
}

function QueueTopics({ name }: { name: string }) {
  const { cluster, views } = words();
  const lines = useTopics().data?.flatMap((topic) =>
    topic.subscriptions
      .filter(({ queue }) => queue === name)
      .map(({ lag }) => (
        <li key={topic.name}>
          <p>
            <TopicLink name={topic.name} />
          </p>
          <span class="muted">{`${cluster.lag} ${count(lag)}`}</span>
        </li>
      )),
  );
  return lines?.length ? (
    <Section title={views.topics}>
      <ul class="sentences">{lines}</ul>
    </Section>
  ) : null;
}

function StrategyChoice({ queue, current }: { queue: string; current: string }) {
  const { queues } = words();
  return (
    <Section title={queues.strategy}>
      {!may("operate", queue) ? (
        <p>{current}</p>
      ) : (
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
      )}
      <p class="muted">{queues.strategies[current]}</p>
    </Section>
  );
}

export function QueueView({ name }: { name: string }) {
  const { actions, labels, views } = words();
  const { data, error } = usePoll(() => api.queue(name), { every: 2 });
  return (
    <>
      <div class="title">
        <h1>
          {labels.queue} <Foreign text={name} /> {data && <Standing queue={data} />}
        </h1>
        <div class="buttons">
          <a class="button" href={toTasks(term("queue", name))}>
            {views.tasks}
          </a>
          <a class="button" href={toView("events", { queue: name })}>
            {views.events}
          </a>
          {data && <PauseButton queue={data} />}
          {may("operate", name) && (
            <button type="button" onClick={() => purge(name)}>
              {actions.purge.label}
            </button>
          )}
        </div>
      </div>
      <Trouble error={error} />
      {data ? (
        <>
          <Counts queue={data} />
          <QueueNeeds queue={data} />
          <QueuePast queue={name} />
          <div class="columns">
            <QueueWorkers name={name} />
            <Attempts queue={data} />
            <Reach queue={data} />
            <QueueTopics name={name} />
          </div>
          <StrategyChoice queue={name} current={String(data.settings.strategy)} />
          <SettingsForm name={name} current={withRatesAsText(data.settings)} />
        </>
      ) : (
        <Placeholder />
      )}
    </>
  );
}
