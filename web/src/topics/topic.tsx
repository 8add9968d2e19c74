// One topic: its figures, limits, subscriptions and events.
import { useState } from "preact/hooks";
import { api, isRefusal } from "../api/rest";
import type { Subscription, Topic } from "../api/types";
import { may, maySome } from "../live/caller";
import { rateText, useGrowth } from "../live/growth";
import { usePoll } from "../live/poll";
import { Opener } from "../parts/form-dialog";
import { type Column, Placeholder, Table } from "../parts/table";
import { Facts, Foreign, QueueLink } from "../parts/text";
import { type Groups, SettingsForm } from "../views/queue-settings";
import { words } from "../words";
import { changeLimits, removeTopic, unsubscribe } from "./actions";
import { EntityValue, Tail } from "./events";
import { PublishForm, SeekForm, SubscribeForm } from "./forms";
import { Ailments, count, kindOf, sizeOf, TOPIC_PACE, TopicTrouble } from "./list";

// Tasks that wait behind an ordering key have a limit of their own.
const BLOCKED_PER_AHEAD = 10;

const LIMITS: Groups = [
  [
    "kept",
    [
      ["keepAge", "duration", "unlimited"],
      ["keepBytes", "size", "unlimited"],
    ],
  ],
];

function subscriptionColumns(topic: string, seek: (queue: string) => void): Column<Subscription>[] {
  const { cluster, labels, overview, topics } = words();
  const patterns = ({ match }: Subscription) => <Foreign text={match.join(", ") || "#"} />;
  return [
    {
      head: labels.queue,
      cell: (one) => (
        <>
          <QueueLink name={one.queue} />
          <p class="narrow muted">{patterns(one)}</p>
        </>
      ),
    },
    { head: topics.patterns, look: "wide", cell: patterns },
    { head: topics.position, look: "w-age right wide", cell: ({ position }) => position ?? "–" },
    { head: cluster.lag, look: "w-s right", cell: ({ lag }) => count(lag) },
    {
      head: topics.lost,
      look: "w-s slim right",
      cell: ({ lost }) => <span data-state={lost ? "dead" : undefined}>{count(lost)}</span>,
    },
    {
      head: topics.unfinished,
      look: "w-id right widest",
      cell: ({ unfinished, ahead }) => (
        <>
          {`${count(unfinished)} / ${count(ahead)}`}
          <p class="muted">+ ≤ {overview.blocked(ahead * BLOCKED_PER_AHEAD)}</p>
        </>
      ),
    },
    {
      head: <span class="spoken">{labels.actions}</span>,
      look: "w-buttons",
      cell: ({ queue }) =>
        may("consume", topic) &&
        may("produce", queue) &&
        may("operate", queue) && (
          <div class="buttons">
            <button type="button" aria-label={`${topics.seek} ${queue}`} onClick={() => seek(queue)}>
              {topics.seek}…
            </button>
            <button
              type="button"
              aria-label={`${topics.unsubscribe} ${queue}`}
              onClick={() => unsubscribe(topic, queue)}
            >
              {topics.unsubscribe}
            </button>
          </div>
        ),
    },
  ];
}

function Subscriptions({ topic: { name, subscriptions } }: { topic: Topic }) {
  const { topics } = words();
  const [seeking, setSeeking] = useState("");
  return (
    <section aria-label={topics.subscriptions}>
      <div class="heading">
        <h2>{topics.subscriptions}</h2>
        {may("consume", name) && maySome("produce") && maySome("operate") && (
          <Opener label={topics.subscribe}>{(onClose) => <SubscribeForm topic={name} onClose={onClose} />}</Opener>
        )}
      </div>
      <Table
        label={topics.subscriptions}
        columns={subscriptionColumns(name, setSeeking)}
        rows={subscriptions}
        rowKey={({ queue }) => queue}
        empty={<p>{topics.noSubscriptions}</p>}
      />
      {seeking && <SeekForm topic={name} queue={seeking} onClose={() => setSeeking("")} />}
    </section>
  );
}

function Parts({ topic, time }: { topic: Topic; time?: number }) {
  const { cluster, labels, topics } = words();
  const rateOf = useGrowth(time, [[topic.shard, topic.end]]);
  const { name, compact, keepAge, keepBytes } = topic;
  const reads = may("look", name) || may("consume", name);
  return (
    <div class="stack topics">
      {topic.sealed && <p class="trouble">{topics.sealedMeans}</p>}
      <div class="columns narrow-first">
        <Facts
          facts={[
            [topics.kind, kindOf(topic)],
            [topics.first, topic.first],
            [topics.end, topic.end],
            [labels.rate, rateText(rateOf(topic.shard))],
            [topics.bytes, sizeOf(topic)],
            [cluster.roles.leader, topic.leader],
            [cluster.shard, topic.shard],
          ]}
        />
        {compact ? (
          reads && <EntityValue topic={topic} />
        ) : (
          <SettingsForm name={name} current={{ keepAge, keepBytes }} groups={LIMITS} change={changeLimits} />
        )}
      </div>
      <Subscriptions topic={topic} />
      {reads && <Tail topic={topic} />}
    </div>
  );
}

export function TopicView({ name }: { name: string }) {
  const { topics } = words();
  const { data, time, error } = usePoll(() => api.topic(name), TOPIC_PACE);
  const topic = isRefusal(error, "not_found") ? undefined : data;
  return (
    <>
      <div class="title">
        <h1>
          {topics.topic} <Foreign text={name} />
          {topic && <Ailments topic={topic} />}
        </h1>
        {topic && (
          <div class="buttons">
            {may("produce", name) && !topic.sealed && (
              <Opener label={topics.publish}>{(onClose) => <PublishForm topic={topic} onClose={onClose} />}</Opener>
            )}
            {may("operate", name) && (
              <button type="button" onClick={() => removeTopic(name)}>
                {topics.remove}
              </button>
            )}
          </div>
        )}
      </div>
      <TopicTrouble error={error} />
      {/* The shard tells a topic from an earlier one of its name. */}
      {topic ? <Parts key={topic.shard} topic={topic} time={time} /> : !error && <Placeholder />}
    </>
  );
}
