// Workers: the agents as a grid, and the others as a table of what they know and run.

import type { ComponentChildren } from "preact";
import { AgentCounts, AgentGrid } from "../agents/grid";
import { isShown, queuesOf } from "../agents/standing";
import { isAgent, type Worker } from "../api/types";
import { may } from "../live/caller";
import { byName, useManagers, useWorkers } from "../live/cluster";
import { sum } from "../live/rate";
import { Call } from "../parts/call";
import { WorkerHint } from "../parts/hints";
import { NodeLabel } from "../parts/state";
import { type Column, Pages, Table } from "../parts/table";
import { Foreign, FunctionLink, Section, Trouble } from "../parts/text";
import { Picture } from "../picture/picture";
import { words } from "../words";
import { duration } from "../words/format";

const CALLS_SHOWN = 2;
const FUNCTIONS_SHOWN = 6;

const distinct = (texts: (string | undefined)[]) => [...new Set(texts)].filter(Boolean).join(", ");

/** A worker may have several sessions, such as one at each manager. Workers on different hosts may share a name. */
function joinedByName(sessions: Worker[]): Worker[] {
  const groups = Map.groupBy(sessions, ({ name, host, workerId }) => JSON.stringify([name || workerId, host]));
  return [...groups].map(([key, all]) => {
    const inState = (state: Worker["state"]) => all.find((session) => session.state === state);
    return {
      ...((inState("busy") ?? inState("idle") ?? all[0]) as Worker),
      workerId: key,
      manager: distinct(all.map(({ manager }) => manager).sort()),
      claims: sum(all, ({ claims }) => claims),
      queues: all.flatMap(queuesOf).sort(),
      tasks: all.flatMap(({ tasks }) => tasks).sort((a, b) => b.heldFor - a.heldFor),
    };
  });
}

/** The first items, and the others folded away. There are `count` in all, of which not all may be known. */
function Folded({ items, shown, count = items.length }: { items: ComponentChildren[]; shown: number; count?: number }) {
  return (
    <>
      {items.slice(0, shown)}
      {items.length > shown && (
        <details>
          <summary>{words().workers.more(count - shown)}</summary>
          {items.slice(shown)}
          {count > items.length && "…"}
        </details>
      )}
    </>
  );
}

/** It keeps room for the oldest claims, so that a row keeps its height while claims come and go. */
function Holdings({ worker: { tasks, claims, concurrency = 1 } }: { worker: Worker }) {
  const { agents, workers } = words();
  const shown = Math.max(1, Math.min(CALLS_SHOWN, concurrency));
  const items = tasks.map(({ taskId, taskType = "", taskName, heldFor, leaseLeft }) => (
    <p key={taskId}>
      <Call taskId={taskId} type={taskType} name={taskName} />{" "}
      <small>{workers.heldFor(duration(heldFor), duration(leaseLeft))}</small>
    </p>
  ));
  return (
    <div class="holdings" style={{ "--rows": shown }}>
      {claims === 0 && <span class="muted">{agents.noTasks}</span>}
      <Folded items={items} shown={shown} count={claims} />
    </div>
  );
}

function Functions({ worker }: { worker: Worker }) {
  const { workers } = words();
  const { serves = [] } = worker;
  const queues = distinct(worker.queues);
  const items = serves.flatMap(({ queue, types = [] }) =>
    types.map((type) => <FunctionLink key={`${queue} ${type}`} queue={queue} type={type} />),
  );
  return (
    <div class="known">
      {serves.some(({ anyType }) => anyType) && <span class="muted">{workers.anyType}</span>}
      <Folded items={items} shown={FUNCTIONS_SHOWN} />
      <small>{queues && <Foreign text={workers.queues(queues)} />}</small>
    </div>
  );
}

function workerColumns(): Column<Worker>[] {
  const { labels, views, workers } = words();
  return [
    {
      head: labels.worker,
      look: "w-title stacked",
      cell: ({ name, software, protocol }) => (
        <>
          <div>
            <Foreign text={name} />
          </div>
          <div>
            <bdi>{software ?? protocol}</bdi>
          </div>
        </>
      ),
    },
    {
      head: workers.host,
      look: "w-m stacked",
      cell: ({ host = "–", manager }) => (
        <>
          <div>
            <Foreign text={host} />
          </div>
          <div>
            <Foreign text={manager && `${labels.manager} ${manager}`} />
          </div>
        </>
      ),
    },
    { head: labels.state, look: "w-s", cell: (worker) => <NodeLabel state={worker.state} /> },
    { head: views.functions, look: "whole", cell: (worker) => <Functions worker={worker} /> },
    { head: workers.holds, look: "w-half whole", cell: (worker) => <Holdings worker={worker} /> },
  ];
}

export function WorkersView({ state, cursor }: { state?: string; cursor?: string }) {
  const { views, workers } = words();
  const { data, error } = useWorkers(cursor);
  const managers = useManagers().data;
  const address = managers?.find(({ up }) => up)?.address;
  const all = data?.workers.filter((worker) => worker.agent || isShown(worker)).sort(byName);
  const agents = all?.filter(isAgent) ?? [];
  const others = all && joinedByName(all.filter((worker) => !worker.agent));
  const table = (
    <div class="workers">
      <Table
        label={views.workers}
        columns={workerColumns()}
        rows={others}
        rowKey={(worker) => worker.workerId}
        empty={
          <>
            <WorkerHint manager={address} />
            <WorkerHint agent manager={address} />
          </>
        }
      />
    </div>
  );
  return (
    <>
      <div class="title">
        <h1>{views.workers}</h1>
        {agents.length > 0 && <AgentCounts agents={agents} chosen={state} cursor={cursor} />}
      </div>
      <Trouble error={error} />
      {agents.length === 0 ? (
        table
      ) : (
        <>
          <AgentGrid agents={agents.filter((agent) => !state || agent.state === state)} />
          {may("look") && <Picture managers={managers} workers={data} workerPlaces={6} />}
          {Boolean(others?.length) && <Section title={workers.others}>{table}</Section>}
        </>
      )}
      <Pages next={data?.next} />
    </>
  );
}
