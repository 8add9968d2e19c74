// The live picture: the centers above, managers in a row, workers below. On a narrow screen it is a list.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { isShown, silence } from "../agents/standing";
import type { CenterMember, Manager, Skipped, Worker } from "../api/types";
import { secondsSince } from "../live/clock";
import { center, centerIsAway, centers } from "../live/cluster";
import { journal } from "../live/journal";
import { sum } from "../live/rate";
import { useNews } from "../live/stream";
import { WorkerHint } from "../parts/hints";
import { Mark, managerState, NODE_LOOKS, type NodeState, problemsText, StateCounts } from "../parts/state";
import { Foreign } from "../parts/text";
import { toView } from "../route";
import { reducedMotion } from "../settings";
import { causeText, words } from "../words";
import { duration, number } from "../words/format";
import { CENTER, type Layout, layOut, lineBetween, type Place } from "./layout";
import { type Move, Moves, useMoves } from "./moves";
import { Held, useWaiting, Waiting } from "./resting";
import { Travellers } from "./travellers";

const COUNTS_SHOWN_SECONDS = 2;

interface NodeProps {
  place: Place;
  view: string;
  state: NodeState;
  name: string;
  detail?: string;
  problems?: string;
  silent?: boolean;
  leads?: boolean;
  children?: ComponentChildren;
}

function Node({ place, view, state, name, detail = "–", problems, silent, leads, children }: NodeProps) {
  return (
    <li
      class={`node ${state}${silent ? " silent" : ""}${leads ? " leads" : ""}`}
      style={{ "--x": `${place.x}%`, "--y": `${place.y}%`, "--width": `${place.width}%` }}
    >
      <a href={toView(view)}>
        <strong>
          <Mark state={problems ? "held" : NODE_LOOKS[state]} />
          <Foreign text={name} />
        </strong>
        <small>{problems || detail}</small>
      </a>
      {children}
    </li>
  );
}

function managerDetail(manager: Manager): string {
  const { nodes, picture } = words();
  if (!manager.up) return picture.awayFor(awayFor(manager));
  return manager.drain ? nodes[manager.drain] : picture.waiting(manager.waiting);
}

function detailOf(worker: Worker): string {
  const { nodes, picture } = words();
  const silent = silence(worker);
  if (silent) return picture.silentFor(silent);
  return worker.state === "busy" ? picture.claimed(worker.claims) : nodes[worker.state];
}

function SoleCenter() {
  const { labels, nodes, picture } = words();
  const { data } = center.value;
  const away = centerIsAway();
  return (
    <Node
      place={CENTER}
      view="cluster"
      state={away ? "away" : "up"}
      name={labels.center}
      detail={away ? nodes.away : data && picture.claimed(data.claimed)}
    />
  );
}

function dutyOf({ role, state }: CenterMember): string {
  const { cluster, nodes, picture } = words();
  if (state !== "up") return nodes[state];
  return { leader: picture.leads, voter: picture.follows, standby: cluster.roles.standby }[role];
}

function Nodes({ layout: { centers, managers, workers, others }, more }: { layout: Layout; more: boolean }) {
  const { labels, picture } = words();
  const waiting = useWaiting(workers);
  const othersHold = sum(others?.workers ?? [], (worker) => worker.claims);
  return (
    <ul>
      {centers.length === 0 && <SoleCenter />}
      {centers.map((member) => (
        <Node
          key={member.id}
          place={member}
          view="cluster"
          state={member.state}
          name={`${labels.center} ${member.name}`}
          detail={dutyOf(member)}
          problems={problemsText(member)}
          leads={member.role === "leader"}
        />
      ))}
      {managers.map((manager) => (
        <Node
          key={manager.name}
          place={manager}
          view="cluster"
          state={managerState(manager)}
          name={`${labels.manager} ${manager.name}`}
          detail={managerDetail(manager)}
          problems={problemsText(manager)}
        >
          <Waiting manager={manager} waiting={waiting} />
        </Node>
      ))}
      {workers.map((worker) => (
        <Node
          key={worker.workerId}
          place={worker}
          view="workers"
          state={worker.state}
          name={worker.name || labels.worker}
          detail={detailOf(worker)}
          silent={Boolean(silence(worker))}
        >
          <Held worker={worker} />
        </Node>
      ))}
      {others && (
        <Node
          place={others}
          view="workers"
          state={othersHold ? "busy" : "idle"}
          name={picture.moreWorkers}
          detail={`${number(others.workers.length)}${more ? "+" : ""}`}
        />
      )}
    </ul>
  );
}

export const awayFor = ({ since }: Manager) => (since ? duration(secondsSince(since)) : "?");

function Lines({ layout: { centers, leader, managers, workers, others } }: { layout: Layout }) {
  const line = (one: Place, other: Place, up: boolean) => {
    const [from, to] = lineBetween(one, other);
    return <line class={up ? undefined : "away"} x1={`${from.x}%`} y1={`${from.y}%`} x2={`${to.x}%`} y2={`${to.y}%`} />;
  };
  return (
    <svg class="lines" aria-hidden="true">
      {leader && centers.map((member) => member !== leader && line(leader, member, member.state !== "down"))}
      {managers.map((manager) => (
        <g key={manager.name}>
          {leader && line(leader, manager, manager.up)}
          {workers
            .filter((worker) => worker.manager === manager.name)
            .map((worker) => line(manager, worker, worker.state !== "away" && worker.state !== "offline"))}
          {others?.workers.some((worker) => worker.manager === manager.name) && line(manager, others, manager.up)}
        </g>
      ))}
    </svg>
  );
}

/** The latest move or event in words. If there are too many events, their counts. */
function Caption({ move }: { move?: Move }) {
  const { picture } = words();
  const [skipped, setSkipped] = useState<Skipped & { time: number }>();
  useNews((news) => {
    if (news.kind === "skipped") setSkipped({ ...news, time: Date.now() });
  });
  if (move) {
    return (
      <p class="caption">
        <Mark state="claimed" /> <code>{move.taskId}</code> {picture.moved(move.from, move.to)}
        {move.phase && ` (${words().phases[move.phase]})`}
      </p>
    );
  }
  if (skipped && secondsSince(skipped.time) < COUNTS_SHOWN_SECONDS) {
    return (
      <p class="caption">
        {picture.counted} {words().events.skipped(skipped.total)} <StateCounts counts={skipped.byState} />
      </p>
    );
  }
  const last = journal.value?.entries.map((entry) => entry.news).find((news) => news.kind === "task");
  if (!last && (center.value.error || journal.value?.error)) return <p class="caption">{picture.unheard}</p>;
  if (!last) return <p class="caption">{journal.value && picture.quiet}</p>;
  return (
    <p class="caption">
      <Mark state={last.state ?? "claimed"} /> <code>{last.taskId}</code> {causeText(last.cause)}
    </p>
  );
}

interface PictureProps {
  managers?: Manager[];
  workerPlaces: number;
  workers?: { workers: Worker[]; next?: string };
  /** Which worker to suggest while there is none. */
  hint?: { queue?: string; agent: boolean };
}

export function Picture({ managers = [], workers: data, workerPlaces, hint }: PictureProps) {
  const moves = useMoves(data?.workers);
  const workers = data?.workers.filter(isShown);
  const layout = layOut(centers.value, managers, workers ?? [], workerPlaces);
  return (
    <section class="picture" aria-label={words().picture.title}>
      <div class="stage">
        <Lines layout={layout} />
        {!reducedMotion.value && <Travellers layout={layout} />}
        <Moves moves={moves} layout={layout} />
        <Nodes layout={layout} more={Boolean(data?.next)} />
        {workers?.length === 0 && (
          <div class="no-workers">
            <WorkerHint {...hint} manager={managers.find(({ up }) => up)?.address} />
          </div>
        )}
      </div>
      <Caption move={moves.at(-1)} />
    </section>
  );
}
