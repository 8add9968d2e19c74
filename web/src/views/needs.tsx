// Shows the server's warnings, and what only the page can know: that its manager is lost, or its center is older.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { api, isRefusal, Refusal } from "../api/rest";
import type { Queue, State } from "../api/types";
import { term } from "../filter";
import { may } from "../live/caller";
import { center, hasCopies, knownManagers, own } from "../live/cluster";
import { usePoll } from "../live/poll";
import { factsOf, useStatus, type Warning } from "../live/status";
import { Call } from "../parts/call";
import { Mark } from "../parts/state";
import { Placeholder } from "../parts/table";
import { explanationText, Foreign, Trouble } from "../parts/text";
import { toFunction, toQueue, toSchedule, toTasks, toTopic, toView } from "../route";
import { words } from "../words";
import { worded } from "../words/needs/wording";

const SHOWN_OF_A_KIND = 3;
const LOOPBACK = /^(127\.[\d.]+|localhost|\[::1\])(:|$)/;
const LOOKS = { critical: "dead", warning: "held", note: "delayed" } as const;

// The lists of queues mark each queue by the thresholds of manager/service/status/work_rules.cc.
const STREAK_MIN = 3;
const STREAK_SECONDS = 300;
const FAILURE_SECONDS = 60;
const POLL_SECONDS = 10;

export const isFailing = ({ retrying, lastFailure, failuresInARow }: Queue) =>
  retrying > 0 || (lastFailure?.age ?? Infinity) < (failuresInARow >= STREAK_MIN ? STREAK_SECONDS : FAILURE_SECONDS);

export const isStalled = ({ flow }: Queue) => flow === "stopped" || flow === "slow";

/** Why the oldest task of a stalled queue waits. Behind attempts that fail, waiting for a worker is not the cause. */
export function stallCause(queue: Queue): string | undefined {
  const { because = "", reason } = queue.stalled ?? {};
  if (!isStalled(queue) || !reason) return undefined;
  const isServed = queue.claimed + queue.waitingWorkers > 0 || (queue.lastFailure?.age ?? Infinity) < POLL_SECONDS;
  if (isFailing(queue) && isServed && ["no_consumer", "turn"].includes(because)) return undefined;
  // The center names the agents that have no room, for which the page has no words of its own.
  return explanationText({ because: reason.startsWith("no agent") ? "" : because, sentence: reason });
}

interface Need {
  look: State;
  text: string;
  /** Users' text, which ends the sentence. */
  quote?: string;
  advice?: ComponentChildren;
  /** A task that shows the problem. */
  taskId?: string;
  address?: string;
  /** The name of a page in docs/runbooks. */
  runbook?: string;
}

/** The view that shows more. A kind that this page does not know goes by its facts. */
function addressOf(warning: Warning): string | undefined {
  const { text, has } = factsOf(warning);
  const queue = text("queue");
  const tasks = (state: State) => toTasks(term("queue", queue), term("state", state));
  switch (warning.kind) {
    case "center_away":
    case "no_leader":
    case "leader_unreachable":
    case "all_stopped":
    case "write_dropped":
      return undefined;
    case "memory_full":
    case "memory_filling":
      return toView("queues");
    case "no_workers":
      return toView("workers");
    case "agent_offline":
      return toView("workers", { state: "offline" });
    case "agent_overloaded":
      return toView("workers", { state: "overloaded" });
    case "passed_over":
      return tasks("ready");
    case "tasks_held":
      return tasks("held");
    case "tasks_quarantined":
      return tasks("quarantined");
    case "tasks_dead":
      return toView("dead");
    case "unknown_function":
    case "queue_failing":
      return has("type") ? toFunction(queue, text("type")) : toQueue(queue);
    default:
      if (has("topic")) return toTopic(text("topic"));
      if (has("schedule")) return toSchedule(text("schedule"));
      return queue ? toQueue(queue) : toView("cluster");
  }
}

const needOf = (warning: Warning): Need => ({
  ...worded(warning),
  look: LOOKS[warning.severity],
  taskId: warning.taskId,
  address: addressOf(warning),
  runbook: warning.runbook,
});

const isOwnManagerLost = () => Boolean(center.value.error) && !(center.value.error instanceof Refusal);

function lostManager(): Need {
  const { needs, labels } = words();
  const manager = own.value.data?.manager;
  // A door on loopback, as behind a proxy, would lead to the reader's own machine.
  const reached = (page?: string) => page && (!LOOPBACK.test(page) || LOOPBACK.test(location.host));
  const others =
    knownManagers.value.data?.filter(({ name, up, page }) => up && reached(page) && name !== manager) ?? [];
  const links = others.map(({ name, page, tls }) => (
    <a key={name} href={`${tls ? "https" : "http"}://${page}/${location.hash}`}>
      {labels.manager} <bdi>{name}</bdi>
    </a>
  ));
  // Only the center tells how many copies there are, and not to everybody.
  const tasks = center.value.data && (hasCopies() ? needs.advice.ownWithCopies : needs.advice.own);
  return {
    look: "dead",
    text: needs.own(manager ?? location.host),
    advice: (
      <>
        {tasks} {needs.advice.startOwn} {links.length > 0 && needs.advice.others} {links}
      </>
    ),
  };
}

function Item({ look, text, quote, advice, taskId, address, runbook }: Need) {
  return (
    <li>
      <Mark state={look} />
      <p>
        {text} <Foreign text={quote} />
        {(advice || taskId) && (
          <small>
            {advice} {taskId && <Call key={taskId} taskId={taskId} />}
          </small>
        )}
      </p>
      {runbook && (
        <a href={`docs/runbooks/${runbook}.html`} target="_blank" rel="noopener">
          {words().needs.runbook}
        </a>
      )}
      {address && <a href={address}>{words().needs.look}</a>}
    </li>
  );
}

function List({ needs, children }: { needs?: Need[]; children?: ComponentChildren }) {
  const { title } = words().needs;
  return (
    <section class="needs" aria-label={title}>
      <h2>{title}</h2>
      {needs ? (
        <ul class="sentences">
          {needs.map((need) => (
            <Item {...need} />
          ))}
          {children}
        </ul>
      ) : (
        <Placeholder />
      )}
    </section>
  );
}

/** It lives for one outage, so it never shows an earlier one. A report has totals unless the center is lost. */
function CenterOutage() {
  const { data } = useStatus();
  return data && !data.totals ? <List needs={data.warnings.map(needOf)} /> : null;
}

/** For the views that have no list of needs. */
export function Outage() {
  if (isOwnManagerLost()) return <List needs={[lostManager()]} />;
  return center.value.error ? <CenterOutage /> : null;
}

export function QueueNeeds({ queue }: { queue: Queue }) {
  const needs = (useStatus().data?.warnings ?? [])
    .filter(({ facts }) => facts.queue === queue.name)
    .map(needOf)
    .map((need) => (need.address === toQueue(queue.name) ? { ...need, address: undefined } : need));
  return needs.length > 0 && !center.value.error ? <List needs={needs} /> : null;
}

/** Such a center counts no failures, which must not pass for none. */
function useOlderCenter(): Need[] {
  const { needs } = words();
  const { error } = usePoll(() => api.past(undefined, "hour"), { every: 60, only: () => may("look") });
  if (!isRefusal(error, "unsupported_version")) return [];
  return [{ look: "delayed", text: needs.older, advice: needs.advice.older, address: toView("cluster") }];
}

export function Needs() {
  const { needs } = words();
  const { data, error } = useStatus();
  const older = useOlderCenter();
  const [unfolded, unfold] = useState(false);
  if (isOwnManagerLost()) return <Outage />;
  if (!data) return error ? <Trouble error={error} /> : <List />;
  const { warnings, moreWarnings, partial, totals } = data;
  const shown = warnings.filter(({ kind }, index) => unfolded || warnings[index - SHOWN_OF_A_KIND]?.kind !== kind);
  const more = needs.more(warnings.length - shown.length + moreWarnings);
  const items = [...shown.map(needOf), ...older];
  if (partial && totals) items.push({ look: "delayed", text: needs.partial });
  // A report from before a lost connection cannot tell that all is well.
  if (items.length === 0 && center.value.error) return <List />;
  if (items.length === 0 && !error) items.push({ look: "done", text: needs.nothing });
  return (
    <>
      <List needs={items}>
        {shown.length < warnings.length ? (
          <li>
            <button type="button" onClick={() => unfold(true)}>
              {more}
            </button>
          </li>
        ) : (
          moreWarnings > 0 && <li class="muted">{more}</li>
        )}
      </List>
      <Trouble error={error} />
    </>
  );
}
