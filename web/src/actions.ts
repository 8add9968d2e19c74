// Operator actions. Each counts its tasks, asks for confirmation, shows progress and reports the
// outcome. Reversible actions offer an undo instead of asking.

import { signal } from "@preact/signals";
import { actOnDead, actOnTasks, api, findTasks, type Query } from "./api/rest";
import {
  ACTIONS,
  type Action,
  type AgentOrder,
  type ErrorGroup,
  type Settings,
  type State,
  type Task,
} from "./api/types";
import { may, maySome } from "./live/caller";
import { refreshAll } from "./live/poll";
import { go, toTask } from "./route";
import { asSentence, errorText, words } from "./words";

const MATCHING_MAX = 10_000;
const MATCHING_REQUESTS_MAX = 200;

export interface Notice {
  text: string;
  tone: "busy" | "good" | "bad";
  undo?: () => void;
}

export interface Question {
  title: string;
  text: string;
  label: string;
  answer: (yes: boolean) => void;
}

export const notice = signal<Notice | undefined>(undefined);
export const question = signal<Question | undefined>(undefined);

// The states in which an action is offered; the server has the last word.
const OFFERED: Record<Action, State[]> = {
  "run-now": ["delayed"],
  redrive: ["dead"],
  resume: ["held", "blocked"],
  complete: ["held", "blocked"],
  cancel: ["ready", "delayed", "blocked", "pending", "claimed", "held"],
  kill: ["ready", "delayed", "blocked", "held"],
  discard: ["dead", "quarantined"],
};

// The only status that a task keeps after an action.
const CREATED = ["ready", "delayed", "blocked", "pending", "held"];

export const actionsFor = (states: readonly string[]) =>
  ACTIONS.filter((action) => maySome("operate") && OFFERED[action].some((state) => states.includes(state)));

/** Such a parent can run again only after its children. */
export const CHILD_FAILED = "one of its children failed";
export const diedOfChildren = ({ state, reason, childrenFailed }: Task) =>
  state === "dead" && Boolean(childrenFailed) && reason === CHILD_FAILED;

const isOffered = (action: Action, task: Task) =>
  may("operate", task.queue) &&
  OFFERED[action].includes(task.state) &&
  !(task.waitsFor && (action === "resume" || action === "complete")) &&
  (action !== "redrive" || (task.payloadKept !== false && !diedOfChildren(task)));

export const actionsOn = (tasks: Task[]) => ACTIONS.filter((action) => tasks.some((task) => isOffered(action, task)));

/** Runs one action at a time and shows its notice. Returns whether it succeeded. */
export async function perform(meanwhile: string, work: () => Promise<Notice | undefined>): Promise<boolean> {
  if (notice.value?.tone === "busy") return false;
  notice.value = { text: meanwhile, tone: "busy" };
  const outcome = await work().catch((error): Notice => ({ text: errorText(error), tone: "bad" }));
  notice.value = outcome;
  refreshAll();
  return outcome?.tone === "good";
}

export async function ask(content: Omit<Question, "answer">): Promise<boolean> {
  notice.value = undefined;
  const yes = await new Promise<boolean>((answer) => {
    question.value = { ...content, answer };
  });
  question.value = undefined;
  return yes;
}

/** `work` returns the notice's text. */
export const askAndDo = (title: string, text: string, label: string, work: () => Promise<string>) =>
  perform(words().acting.working, async () =>
    (await ask({ title, text, label })) ? { text: await work(), tone: "good" } : undefined,
  );

interface Plan {
  count: number;
  remark?: string | false;
  /** Says which tasks are left out on purpose. */
  skipped?: string;
  /** Records its progress, so that a partial failure can be reported. */
  carryOut: (tally: { done: number; trouble: string }) => Promise<void>;
}

function countAskAndDo(action: Action | "purge", makePlan: () => Promise<Plan>): Promise<boolean> {
  const { acting, actions } = words();
  const { label, ask: title, means, did } = actions[action];
  return perform(acting.counting, async () => {
    const { count, remark, skipped, carryOut } = await makePlan();
    if (count === 0) return { text: skipped || acting.nothing, tone: "bad" };
    const topics = action === "redrive" || action === "resume" ? await api.topics().catch(() => []) : [];
    const warning = topics.some(({ subscriptions }) => subscriptions.length > 0) && acting.replayed;
    const text = [means, skipped, remark, warning].filter(Boolean).join(" ");
    if (!(await ask({ title: title(count), text, label }))) return undefined;

    notice.value = { text: acting.working, tone: "busy" };
    const tally = { done: 0, trouble: "" };
    await carryOut(tally).catch((error) => {
      tally.trouble = errorText(error);
    });
    if (tally.done >= count && !tally.trouble) return { text: did(tally.done), tone: "good" };
    return {
      text: `${did(tally.done)} ${acting.partly(Math.max(0, count - tally.done))} ${tally.trouble}`,
      tone: "bad",
    };
  });
}

/** Acts on exactly the tasks that were counted. */
function planFor(action: Action, ids: string[], remark: string | false): Plan {
  return {
    count: ids.length,
    remark,
    async carryOut(tally) {
      for await (const { error } of actOnTasks(action, ids, false)) {
        if (error) tally.trouble ||= asSentence(error.detail);
        else tally.done++;
      }
    },
  };
}

/** An action on many tasks neither ends the waits of workflows nor runs overtaken tasks. */
function inBulk(action: Action, tasks: Task[]): { ids: string[]; skipped: string } {
  const isSpared = (task: Task) => (action === "run-now" && task.waitsFor) || (action === "redrive" && task.overtaken);
  const ids = tasks.filter((task) => !isSpared(task)).map((task) => task.taskId);
  const say = action === "redrive" ? words().acting.overtaken : words().acting.skipped;
  return { ids, skipped: ids.length < tasks.length ? say(tasks.length - ids.length) : "" };
}

/** A workflow that a plain redrive cannot bring back says so only in its reason, which the packages write. */
export const asksForForce = ({ state, reason = "", checkpointPieces }: Task) =>
  state === "dead" && Boolean(checkpointPieces) && reason.includes("redrive --force");

/** The one flag overrides both refusals, so the question names each that applies. */
export function forceRedrive(dead: Task): Promise<boolean> {
  const { task, actions, workflow } = words();
  const repeats = asksForForce(dead);
  const text = [repeats && workflow.forceMeans, dead.overtaken && task.runAnywayMeans].filter(Boolean).join(" ");
  return askAndDo(repeats ? workflow.askForce : task.runAnyway, text, actions.redrive.label, async () => {
    await api.forceRedrive(dead.taskId);
    return actions.redrive.did(1);
  });
}

export function requestCancel({ taskId }: Task): Promise<boolean> {
  const { workflow } = words();
  return askAndDo(workflow.askCancel, workflow.requestCancelMeans, workflow.requestCancel, async () => {
    await api.requestCancel(taskId);
    return workflow.cancelWasRequested;
  });
}

export function actOnChosen(action: Action, tasks: Task[]): Promise<boolean> {
  const only = tasks.length === 1 ? tasks[0] : undefined;
  if (action === "redrive" && only?.overtaken) return forceRedrive(only);
  return countAskAndDo(action, async () => {
    const { ids, skipped } = tasks.length > 1 ? inBulk(action, tasks) : { ids: tasks.map((task) => task.taskId) };
    const allowed: string[] = [];
    for await (const { taskId, error } of actOnTasks(action, ids, true)) if (!error) allowed.push(taskId);
    const remarks = [
      allowed.length < ids.length && words().acting.passedOver(ids.length - allowed.length),
      action === "cancel" && tasks.some((task) => task.checkpointPieces) && words().workflow.skipsCleanUp,
    ];
    return { ...planFor(action, allowed, remarks.filter(Boolean).join(" ")), skipped };
  });
}

export const actOnMatching = (action: Action, filter: Query) =>
  countAskAndDo(action, async () => {
    // Narrowed to the states that allow the action, so that a second round does not find the same tasks.
    const created = filter.status === "CREATED";
    const wanted = created ? CREATED : filter.state && String(filter.state).split(",");
    const states = OFFERED[action].filter((state) => !wanted || wanted.includes(state));
    if (states.length === 0) return planFor(action, [], false);
    const narrowed = filter.status && !created ? filter : { ...filter, status: undefined, state: states.join() };
    const { tasks, next } = await findTasks(narrowed, MATCHING_MAX, MATCHING_REQUESTS_MAX);
    const offered = tasks.filter((task) => isOffered(action, task));
    const { ids, skipped } = inBulk(action, offered);
    return { ...planFor(action, ids, Boolean(next) && words().acting.capped), skipped };
  });

/** The id of the group names the tasks that were shown, so the dry run can find fewer than that, but never others. */
export const actOnGroup = (action: "redrive" | "discard", group: ErrorGroup) =>
  countAskAndDo(action, async () => {
    let count = 0;
    let overtaken = 0;
    for await (const part of actOnDead(action, group, true)) {
      count += part.matched;
      if (action === "redrive") overtaken += part.overtaken ?? 0;
    }
    const { acting } = words();
    const gone = group.count - count;
    return {
      count: count - overtaken,
      skipped: [overtaken > 0 && acting.overtaken(overtaken), gone > 0 && acting.noLongerDead(gone)]
        .filter(Boolean)
        .join(" "),
      remark: acting.onlyShown,
      async carryOut(tally) {
        for await (const part of actOnDead(action, group, false)) tally.done += part.changed;
      },
    };
  });

export const purge = (queue: string) =>
  countAskAndDo("purge", async () => ({
    count: await api.purge(queue, true),
    async carryOut(tally) {
      tally.done = await api.purge(queue, false);
    },
  }));

export const setPaused = (queue: string, paused: boolean): Promise<boolean> =>
  perform(words().acting.working, async () => {
    await api.setPaused(queue, paused);
    const text = paused ? words().queues.wasPaused(queue) : words().queues.wasResumed(queue);
    return { text, tone: "good", undo: () => setPaused(queue, !paused) };
  });

export const setStrategy = (queue: string, strategy: string, before: string): Promise<boolean> =>
  perform(words().acting.working, async () => {
    await api.setStrategy(queue, strategy);
    return {
      text: words().queues.strategySet(queue, strategy),
      tone: "good",
      undo: () => setStrategy(queue, before, strategy),
    };
  });

/** Kept tasks and keys above these limits are dropped at once. For keepBytes and discardDeadAfter, 0 is no limit. */
function dropsKept(name: string, value: Settings[string], before: Settings): boolean {
  const limit = (amount: unknown) => (["keepBytes", "discardDeadAfter"].includes(name) && Number(amount)) || Infinity;
  if (["keepAge", "keepCount", "keyWindow", "keyCount"].includes(name)) return Number(value) < Number(before[name]);
  return limit(value) < limit(before[name]);
}

export const changeSettings = (queue: string, changes: Settings, before: Settings): Promise<boolean> =>
  perform(words().acting.working, async () => {
    const { settings } = words();
    const payloadBytes = Number(before.keepPayloadBytes ?? 0);
    // Setting `keep` alone turns keepPayloadBytes off, which loses nothing only if all payloads are kept anyway.
    const turnsOff = payloadBytes > 0 && "keep" in changes && !("keepPayloadBytes" in changes);
    const keepsAll = (changes.keep ?? before.keep) === "all";
    const dropsPayloads = !keepsAll && (turnsOff || Number(changes.keepPayloadBytes) < payloadBytes);
    const warnings = [
      Object.entries(changes).some(([name, value]) => dropsKept(name, value, before)) && settings.dropMeans,
      dropsPayloads && turnsOff && settings.keepEndsPayloads,
      dropsPayloads && settings.dropPayloads,
    ].filter(Boolean);
    const drops = warnings.length > 0;
    if (drops && !(await ask({ title: settings.drop, text: warnings.join(" "), label: settings.save })))
      return undefined;
    await api.setSettings(queue, changes);
    const touched = [...Object.keys(changes), ...(payloadBytes > 0 && "keep" in changes ? ["keepPayloadBytes"] : [])];
    const back = Object.fromEntries(touched.map((name) => [name, String(before[name] ?? 0)]));
    return {
      text: settings.saved(queue, Object.keys(changes).length),
      tone: "good",
      undo: drops ? undefined : () => changeSettings(queue, back, changes),
    };
  });

export const orderAgent = (name: string, order: AgentOrder): Promise<boolean> =>
  perform(words().acting.working, async () => {
    const { agents, nodes } = words();
    const { did, means } = agents.orders[order];
    const { state, withoutRoom } = await api.orderAgent(name, order);
    if (order !== "recover") {
      const text = `${did(name)} ${withoutRoom ? agents.withoutRoom(withoutRoom) : means}`;
      return { text, tone: "good", undo: () => orderAgent(name, "recover") };
    }
    if (state === "idle" || state === "busy") return { text: did(name), tone: "good" };
    return { text: agents.still(name, nodes[state]), tone: "bad" };
  });

export const retry = ({ taskId, hasSteps, newerTask, replacedBy }: Task) =>
  perform(words().acting.working, async () => {
    const { task, acting } = words();
    const force = Boolean(newerTask ?? replacedBy);
    if (force && !(await ask({ title: task.runAnyway, text: task.runAnywayMeans, label: task.retry })))
      return undefined;
    if (hasSteps && !(await ask({ title: task.startOver, text: task.startOverMeans, label: task.retry })))
      return undefined;
    notice.value = { text: acting.working, tone: "busy" };
    go(toTask((await api.retry(taskId, hasSteps, force || undefined)).newTaskId));
    return { text: task.retried, tone: "good" };
  });
