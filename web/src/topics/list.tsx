// All topics, and the pieces that a topic's own view shows too.
import { api, isRefusal } from "../api/rest";
import type { Topic } from "../api/types";
import { maySome } from "../live/caller";
import { rateText, useGrowth } from "../live/growth";
import { usePoll } from "../live/poll";
import { Command } from "../parts/copy";
import { Opener } from "../parts/form-dialog";
import { Mark, NodeLabel, problemsText } from "../parts/state";
import { type Column, Table } from "../parts/table";
import { Foreign, TopicLink, Trouble } from "../parts/text";
import { words } from "../words";
import { compact, size } from "../words/format";
import { CreateForm } from "./forms";

export const TOPIC_PACE = { every: 2, withoutCenter: true };

export const kindOf = (topic: Topic) => (topic.compact ? words().topics.ofEntities : words().topics.ofEvents);
export const sizeOf = ({ bytes }: Topic) => (bytes === undefined ? "–" : size(bytes));
export const count = (value?: number) => (value === undefined ? "–" : compact(value));

export function Ailments({ topic: { sealed, leader, subscriptions, degraded, problems } }: { topic: Topic }) {
  const { cluster, topics } = words();
  const hasLost = subscriptions.some(({ lost }) => lost);
  return (
    <>
      {[sealed && cluster.isSealed, !leader && topics.noLeader, hasLost && topics.hasLost]
        .filter(Boolean)
        .map((text) => (
          <>
            {" "}
            <span class="state" data-state="dead">
              <Mark state="dead" /> {text}
            </span>
          </>
        ))}
      {degraded && (
        <>
          {" "}
          <NodeLabel state="degraded" /> <small>{problemsText({ problems })}</small>
        </>
      )}
    </>
  );
}

export function TopicTrouble({ error }: { error: unknown }) {
  if (!isRefusal(error, "unsupported_version")) return <Trouble error={error} />;
  return (
    <div class="empty" role="alert">
      <p>{words().topics.tooEarly}</p>
      <Command text="baton center finalize" />
    </div>
  );
}

function worstLag({ subscriptions }: Topic): number | undefined {
  const lags = subscriptions.flatMap(({ lag }) => lag ?? []);
  return lags.length > 0 ? Math.max(...lags) : undefined;
}

function topicColumns(rateOf: (shard: number) => number | undefined): Column<Topic>[] {
  const { cluster, labels, topics } = words();
  return [
    {
      head: topics.topic,
      cell: (topic) => (
        <>
          <TopicLink name={topic.name} />
          <Ailments topic={topic} />
        </>
      ),
    },
    { head: topics.kind, look: "w-s wide", cell: kindOf },
    { head: cluster.roles.leader, look: "w-m wide", cell: ({ leader }) => <Foreign text={leader} /> },
    { head: topics.first, look: "w-age right widest", cell: ({ first }) => first ?? "–" },
    { head: topics.end, look: "w-age right widest", cell: ({ end }) => end ?? "–" },
    { head: labels.rate, look: "w-age right", cell: ({ shard }) => rateText(rateOf(shard)) },
    { head: topics.bytes, look: "w-s right", cell: sizeOf },
    { head: topics.worstLag, look: "w-age right", cell: (topic) => count(worstLag(topic)) },
  ];
}

export function TopicsView() {
  const { topics, views } = words();
  const { data, time, error } = usePoll(api.topics, TOPIC_PACE);
  const rateOf = useGrowth(
    time,
    data?.map(({ shard, end }) => [shard, end]),
  );
  return (
    <>
      <div class="title">
        <h1>{views.topics}</h1>
        {data && maySome("operate") && (
          <Opener label={topics.create}>{(onClose) => <CreateForm onClose={onClose} />}</Opener>
        )}
      </div>
      <TopicTrouble error={error} />
      {(data || !error) && (
        <Table
          label={views.topics}
          columns={topicColumns(rateOf)}
          rows={data}
          rowKey={({ name }) => name}
          empty={<p>{topics.none}</p>}
        />
      )}
    </>
  );
}
