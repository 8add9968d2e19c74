// Decides what an attempt at a workflow does next. It only reads, and is asked only while the handler is quiet.
//
// Saved outcomes are delivered first, so a replay has abandoned the losers of a race before they could do anything.
import { type Called, type Calls, type GatherCall, isAwaited, isGather, isStep, isWait, type StepCall, type WaitCall } from "./calls.js";
import { byTime, type Cause, type Inbox } from "./inbox.js";
import type { StepRuns } from "./step-runs.js";

export type Decision =
  | { to: "deliver"; call: Called }
  | { to: "look" }
  | { to: "end wait"; call: WaitCall; cause: Cause }
  /** Saves this many of the steps that have ended. */
  | { to: "end steps"; count: number }
  | { to: "read children"; call: GatherCall }
  | { to: "cancel"; calls: Called[] }
  | { to: "count crashes"; steps: StepCall[] }
  | { to: "begin"; steps: StepCall[]; waits: WaitCall[] }
  | { to: "hand over" }
  /** `first` is the call that is due first. */
  | { to: "suspend"; calls: Called[]; first: Called | undefined }
  | { to: "idle"; until: number };

export interface Situation {
  readonly calls: Calls;
  readonly runs: StepRuns;
  readonly inbox: Inbox;
  readonly isStopping: boolean;
  /** The gathers whose children this attempt has looked at. */
  readonly gathersRead: ReadonlySet<Called>;
}

export function decide(situation: Situation): Decision {
  const { calls, runs, inbox } = situation;
  const { next } = calls;
  if (next && !runs.hasOverdue && calls.entryOf(next)?.outcome?.is === "done") return { to: "deliver", call: next };
  // An outcome that is held back may decide a race, so meanwhile no wait takes anything. A failure waits for the steps beside it.
  const rivals = next && calls.rivalsOf(next);
  const pending = rivals ? calls.pending.filter((call) => isStep(call) && !rivals.has(call)) : calls.pending;
  if (next && runs.isIdle && pending.length === 0) return { to: "deliver", call: next };
  if (inbox.isStale) return { to: "look" };
  const targets = next ? [] : cancelTargets(situation, pending);
  const isBusy = !runs.isIdle || pending.some((call) => isStep(call) && calls.entryOf(call));
  if (!isBusy && targets.some(isAwaited)) return { to: "cancel", calls: targets };
  const gather = pending.filter(isGather).find((call) => !situation.gathersRead.has(call));
  if (gather) return { to: "read children", call: gather };
  const clock = inbox.clock;
  const spared = new Set<Called>(targets.filter(isStep));
  const active = pending.filter((call) => !spared.has(call) && !runs.runs(call.name));
  return endSomething(situation, takers(active.filter(isWait)), clock) ?? beginSomething(situation, active, clock);
}

/** Once the handler has seen a failure, its steps may be a clean-up. */
export function cancelTargets({ calls, inbox }: Situation, pending: Called[], unstarted: ReadonlySet<Called> = new Set()): Called[] {
  if (!inbox.view.cancelRequested || calls.hasSeenCancel) return [];
  return pending.filter((call) => !isStep(call) || (!calls.hasSeenFailure && (!calls.entryOf(call) || unstarted.has(call))));
}

export function dueOf(calls: Calls, call: Called): number | undefined {
  const entry = calls.entryOf(call);
  return isWait(call) && !entry?.isOpen ? call.due : entry?.due;
}

export const listens = (call: Called) => isWait(call) && call.signals.length + call.messages.length > 0;

/** A wait that is not awaited yet may never be, so it takes a message only to stay ahead of one that is. */
function takers(waits: WaitCall[]): WaitCall[] {
  const awaited = new Set(waits.flatMap((call) => (isAwaited(call) ? call.messages : [])));
  return waits.filter(({ messages }) => messages.length === 0 || messages.some((name) => awaited.has(name)));
}

/** Saves what has happened first. A wait has a save to itself, because its outcome may make the other waits losers. */
function endSomething({ calls, runs, inbox }: Situation, waits: WaitCall[], clock: number): Decision | undefined {
  let first: { call: WaitCall; cause: Cause } | undefined;
  for (const call of waits) {
    const cause = inbox.causeOf({ ...call, due: dueOf(calls, call) }, clock);
    if (cause && (!first || byTime(cause, first.cause) < 0)) first = { call, cause };
  }
  // A step loses to a signal or message that may have come before its end.
  const waitEnd = first ? first.cause.clock - (first.cause.kind === "timeout" ? 0 : inbox.lag) : Infinity;
  const horizon = waits.some(listens) ? inbox.knownUntil : Infinity;
  const earliest = Math.min(waitEnd, runs.ended[0]?.clock ?? Infinity);
  if (earliest === Infinity) return horizon < Infinity && !runs.isIdle && clock >= inbox.pollAt ? { to: "look" } : undefined;
  if (earliest > horizon) return { to: "look" };
  const count = runs.ended.filter((ended) => ended.clock < waitEnd && ended.clock <= horizon).length;
  return count === 0 && first ? { to: "end wait", ...first } : { to: "end steps", count };
}

/** `active` has the calls that could go on, without the steps that run. */
function beginSomething({ calls, runs, inbox, isStopping }: Situation, active: Called[], clock: number): Decision {
  const crashed = active.filter(isStep).filter((call) => calls.entryOf(call)?.isOpen);
  if (crashed.length > 0) return { to: "count crashes", steps: crashed };
  const due = (call: Called | undefined) => (call && dueOf(calls, call)) ?? Infinity;
  const ready = runs.hasOverdue ? [] : active.filter(isStep).filter((call) => due(call) === Infinity || due(call) <= clock);
  if (ready.length > 0 && isStopping && runs.isIdle) return { to: "hand over" };
  const steps = isStopping ? [] : ready;
  let first: Called | undefined;
  for (const call of active) if (due(call) > clock && due(call) < due(first)) first = call;
  const isBlocked = calls.next !== undefined || calls.pending.some(isAwaited);
  if (steps.length === 0 && runs.isIdle && isBlocked) return { to: "suspend", calls: active, first };
  const waits = active.filter(isWait).filter((call) => !calls.entryOf(call)?.isOpen);
  if (steps.length + waits.length > 0) return { to: "begin", steps, waits };
  return { to: "idle", until: Math.min(due(first), takers(active.filter(isWait)).some(listens) && !runs.isIdle ? inbox.pollAt : Infinity) };
}
