// The worker grid: a card for each agent, with its load, its tasks and what an operator can do.

import { orderAgent } from "../actions";
import { AGENT_STATES, type Agent, type AgentOrder, type HeldTask } from "../api/types";
import { may } from "../live/caller";
import { ShortCall } from "../parts/call";
import { Bar, NodeLabel } from "../parts/state";
import { Foreign } from "../parts/text";
import { toView } from "../route";
import { words } from "../words";
import { duration, number } from "../words/format";
import { openMigration } from "./migration";
import { silence } from "./standing";

/** Half a row shows that the list scrolls. */
const ROWS_MAX = 5.5;
const HIGH_PERCENT = 90;

function Load({ agent: { state, cpuPercent, memoryPercent, claims, slots } }: { agent: Agent }) {
  const { agents } = words();
  const known = state !== "offline";
  const figure = (name: string, percent: number, text?: string) => (
    <div>
      <dt>{name}</dt>
      <dd>
        {known ? (text ?? `${percent} %`) : "–"}
        <Bar percent={known ? percent : 0} high={!text && percent >= HIGH_PERCENT} />
      </dd>
    </div>
  );
  return (
    <dl class="load">
      {figure(agents.cpu, cpuPercent)}
      {figure(agents.memory, memoryPercent)}
      {figure(agents.slots, (100 * claims) / slots, `${number(claims)} / ${number(slots)}`)}
    </dl>
  );
}

function Running({ task }: { task: HeldTask }) {
  const { labels, phases } = words();
  const { taskId, taskName, taskType = "", priority, percent = 0, progress, migrating, migratingTo, heldFor } = task;
  const detail = migrating ? [phases.MIGRATING, migratingTo].filter(Boolean).join(" → ") : progress;
  return (
    <li data-task={taskId}>
      <ShortCall taskId={taskId} type={taskType} name={taskName} />
      <small title={`${labels.priority} ${priority}`}>P{priority}</small>
      <small data-state={migrating ? "delayed" : undefined}>
        <Foreign text={detail} />
      </small>
      <small>{percent ? `${percent} %` : duration(heldFor)}</small>
      <Bar percent={percent} />
    </li>
  );
}

function Buttons({ agent: { name, state, tasks } }: { agent: Agent }) {
  const { agents, migration } = words();
  const order = (what: AgentOrder, offered: boolean) => (
    <button type="button" title={agents.orders[what].means} disabled={!offered} onClick={() => orderAgent(name, what)}>
      {agents.orders[what].label}
    </button>
  );
  const working = state === "idle" || state === "busy";
  return (
    <div class="buttons">
      <button type="button" disabled={tasks.length === 0} onClick={() => openMigration(name, tasks)}>
        {migration.open}
      </button>
      {order("drain", working || state === "overloaded")}
      {order("overload", working)}
      {order("recover", state === "overloaded" || state === "draining")}
    </div>
  );
}

function Card({ agent }: { agent: Agent }) {
  const { agents, labels, needs } = words();
  const { name, state, manager, queues, types, slots, claims, tasks, silentFor, withoutRoom } = agent;
  const silent = silence(agent);
  const serves = [
    manager && `${labels.manager} ${manager}`,
    queues.join(", "),
    types.filter(Boolean).join(", ").toLowerCase(),
  ];
  return (
    <article class={`panel agent ${state}`} aria-label={name}>
      <div class="heading">
        <h2>
          <Foreign text={name} />
        </h2>
        <NodeLabel state={state} />
      </div>
      {silent || withoutRoom ? (
        <small data-state="held">
          {silent ? agents.silentFor(name, silent) : agents.withoutRoom(withoutRoom ?? 0)}
        </small>
      ) : (
        <small>
          <Foreign text={serves.filter(Boolean).join(" · ")} />
        </small>
      )}
      <Load agent={agent} />
      {/* The list keeps its height while tasks come and go. */}
      <ul class="running" style={{ "--rows": Math.min(slots, ROWS_MAX) }}>
        {tasks.map((task) => (
          <Running key={task.taskId} task={task} />
        ))}
        {claims > tasks.length && <li class="muted">{needs.more(claims - tasks.length)}</li>}
        {claims === 0 && (
          <li class="muted">{state === "offline" ? agents.silent(duration(silentFor)) : agents.noTasks}</li>
        )}
      </ul>
      <ul class="labels" aria-label={labels.labels}>
        {agent.labels.map((label) => (
          <li key={label}>{label}</li>
        ))}
      </ul>
      {may("operate") && <Buttons agent={agent} />}
    </article>
  );
}

/** Counts the agents by state. Each count is a link that shows only those. */
export function AgentCounts({ agents, chosen, cursor }: { agents: Agent[]; chosen?: string; cursor?: string }) {
  return (
    <div class="chips">
      {[undefined, ...AGENT_STATES].map((state) => (
        <a key={state} class="button" href={toView("workers", { state, cursor })} aria-current={state === chosen}>
          {state ? <NodeLabel state={state} /> : words().tasks.all}{" "}
          {number(agents.filter((agent) => !state || agent.state === state).length)}
        </a>
      ))}
    </div>
  );
}

export function AgentGrid({ agents }: { agents: Agent[] }) {
  if (agents.length === 0) return <p class="empty">{words().agents.noMatch}</p>;
  return (
    <div class="agents">
      {agents.map((agent) => (
        <Card key={agent.name} agent={agent} />
      ))}
    </div>
  );
}
