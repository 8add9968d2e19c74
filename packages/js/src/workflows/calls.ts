// The steps and waits that a handler has called in this attempt, and the order in which their saved outcomes reach it.
//
// The handler runs in turns. A turn begins with one delivery, and lasts until the handler is quiet. Nothing is decided during a turn,
// so what the handler does depends only on the saved order, and is the same in every replay.
import type { AsyncResource } from "node:async_hooks";
import { withFingerprint } from "../running/fingerprints.js";
import type { Call } from "../sending/task.js";
import { CancelRequested, ChildFailed, GiveUp, type Raised, StepFailed, WaitTimedOut } from "../values/errors.js";
import { Heap } from "../values/heap.js";
import type { Kind } from "../values/journal.js";
import { nextTurn } from "../values/timers.js";
import { Interest, type Observer, type Race, watched } from "./awaiting.js";
import type { Gather } from "./children.js";
import type { Entry, History, SavedOutcome } from "./history.js";
import type { Wanted } from "./inbox.js";
import { secondsOfRunning, type Timer } from "./long-timers.js";
import { Names } from "./names.js";
import { checkKind, type Step } from "./rules.js";
import { tolerated } from "./unhandled.js";

/** The durations are seconds. The function runs with the storages of its `caller`, such as a trace. */
export type StepWork = {
  action(step: Step): unknown;
  caller: AsyncResource;
  attempts: number;
  backoffMin: number;
  backoffMax: number;
  timeout?: number;
};
export type Work =
  ({ kind: "step" } & StepWork) | ({ kind: Exclude<Kind, "step" | "gather"> } & Wanted) | { kind: "gather"; calls: Call[] };
/** `name` is unique. `calledAt` is the number of deliveries before the call. */
export type Called<Given = Work> = Given & {
  name: string;
  base: string;
  calledAt: number;
  interest: Interest;
  settle(error: unknown, value?: unknown): void;
};
export type StepCall = Called<Work & { kind: "step" }>;
export type WaitCall = Called<Work & Wanted>;
export type GatherCall = Called<Work & { kind: "gather" }>;

export const isStep = (call: Called): call is StepCall => call.kind === "step";
export const isGather = (call: Called): call is GatherCall => call.kind === "gather";
export const isWait = (call: Called): call is WaitCall => !isStep(call) && !isGather(call);
export const isAwaited = ({ interest }: Called) => interest.isUsed && interest.isWanted;

/** A failure or cancel that the handler has seen. `at` is the number of deliveries before it. */
export type Seen = { name: string; at: number };

export class Calls implements Observer<Called> {
  readonly names = new Names(() => this.#has((call) => isStep(call) && isAwaited(call)));
  /** The calls that have not been delivered, by name. */
  readonly open = new Map<string, Called>();
  readonly calledAt = new Map<string, number>();
  readonly seen = new Map<unknown, Seen>();
  readonly signalsRead = new Set<string>();
  hasSeenFailure = false;
  hasSeenCancel = false;
  deliveries = 0;
  /** It is set while the handler has its turn. */
  turn: Promise<void> | undefined;
  readonly #history: History;
  readonly #listener: { wake(): void; refuse(error: GiveUp): void };
  readonly #races = new Set<Race<Called>>();
  readonly #longTimers: Timer[] = [];
  /** The timers since the end of the last race. An earlier one may be left over from a race that it has lost. */
  #newTimers: Timer[] = [];
  #racesWithoutCalls = 0;
  /** The positions of the outcomes that may be awaited. */
  readonly #ready = new Heap<[position: number]>();
  readonly #byPosition = new Map<number, Called>();
  /** The gathers that have lost a race in this turn. */
  #losers: Called[] = [];
  #last: Called | undefined;
  /** A call that was awaited when a timer or other I/O decided a race, since the last delivery. */
  #overtaken: Called | undefined;

  constructor(history: History, listener: { wake(): void; refuse(error: GiveUp): void }) {
    this.#history = history;
    this.#listener = listener;
  }

  entryOf({ name }: Called): Entry | undefined {
    return this.#history.entries.get(name);
  }

  /** The calls that still need an outcome. One that has lost a race needs none, unless it is awaited again. */
  get pending(): Called[] {
    return [...this.open.values()].filter((call) => !this.entryOf(call)?.outcome && call.interest.isWanted);
  }

  /** Throws GiveUp if a replay could see something else. */
  add(base: string, work: Work): Promise<unknown> {
    const name = this.names.take(base, work.kind);
    checkKind(name, this.#history.entries.get(name)?.kind, work.kind);
    const mixed = !this.turn && [...this.#races].find(({ others }) => others > 0);
    if (mixed) throw foreignRace(mixed);
    if (this.#overtaken) throw foreignRace({ subjects: [this.#overtaken] });
    let settle: Called["settle"] = () => {};
    const promise = new Promise((resolve, reject) => {
      settle = (error, value) => (error ? reject(error) : resolve(value));
    });
    const call = { ...work, name, base, calledAt: this.deliveries, interest: new Interest(), settle };
    if (isWait(call)) this.#checkOnlyReceiver(call);
    this.open.set(name, call);
    this.calledAt.set(name, call.calledAt);
    this.beginTurn();
    return watched(promise, { observer: this, subjects: [call], interest: call.interest });
  }

  /** Must follow each save of an outcome. */
  offer(call: Called | undefined): void {
    const position = call && this.open.has(call.name) ? this.entryOf(call)?.outcome?.position : undefined;
    if (!call || position === undefined || this.#byPosition.has(position)) return;
    this.#byPosition.set(position, call);
    this.#ready.push(position);
  }

  /** Among the calls that are awaited, the one whose outcome was saved first. */
  get next(): Called | undefined {
    for (const [position] of this.#ready.take()) {
      const call = this.#byPosition.get(position) as Called;
      if (this.open.has(call.name) && isAwaited(call)) {
        this.#ready.push(position);
        return call;
      }
      this.#byPosition.delete(position);
    }
    return undefined;
  }

  /** The calls that will have lost a race once the failure of this one is delivered. */
  rivalsOf(call: Called): Set<Called> {
    return new Set([...this.#races].flatMap(({ subjects, endsAtFailure }) => (endsAtFailure && subjects.includes(call) ? subjects : [])));
  }

  deliver(call: Called): void {
    const entry = this.entryOf(call) as Entry;
    const outcome = entry.outcome as SavedOutcome;
    const error = outcome.is === "done" ? undefined : tolerated(errorOf(call, entry));
    if (error) this.seen.set(error, { name: call.name, at: this.deliveries });
    if (outcome.from?.kind === "signal") this.signalsRead.add(outcome.from.name as string);
    this.hasSeenFailure ||= outcome.is === "failed";
    this.hasSeenCancel ||= outcome.is === "cancelled";
    this.open.delete(call.name);
    this.deliveries++;
    this.#last = call;
    this.#overtaken = undefined;
    this.beginTurn();
    call.settle(error, error ? undefined : resultOf(call, entry));
  }

  beginTurn(): void {
    this.turn ??= nextTurn().then(() => {
      this.turn = undefined;
      this.#checkLosers();
      this.#listener.wake();
    });
  }

  awaited(call: Called): void {
    if (this.names.current && this.open.has(call.name)) {
      const error = new GiveUp(`the step '${this.names.current.name}' awaits '${call.name}': await that before the step`);
      this.#listener.refuse(error);
      call.settle(tolerated(error)); // The attempt waits for the step's function.
    }
    this.offer(call);
    this.beginTurn();
  }

  timerStarted(timer: Timer): void {
    if (this.names.current) return;
    this.#longTimers.push(timer);
    this.#newTimers.push(timer);
  }

  raced(race: Race<Called>): void {
    this.#races.add(race);
  }

  decided(race: Race<Called>): void {
    this.#races.delete(race);
    this.#newTimers = [];
    const losers = race.subjects.filter(({ name }) => this.open.has(name));
    if (!this.turn && losers.length > 0) this.#listener.refuse(foreignRace(race));
    this.#losers.push(...losers.filter(isGather));
  }

  racedWithoutCalls(): void {
    if (!this.names.current) this.#racesWithoutCalls++;
  }

  /** Libraries make such races too, so only a call that follows from one is refused. */
  decidedWithoutCalls(): void {
    if (this.names.current) return;
    this.#racesWithoutCalls--;
    this.#newTimers = [];
    if (!this.turn) this.#overtaken = [...this.open.values()].find(isAwaited);
  }

  /** Throws GiveUp if a race has a member that no call can settle. A suspension would drop that member, so it could never win. */
  checkSuspension(): void {
    const awaited = [...this.open.values()].filter(isAwaited);
    for (const race of this.#races) if (race.others > 0 && awaited.every((call) => race.subjects.includes(call))) throw foreignRace(race);
  }

  /** Returns a warning about a timer that the suspension would drop. It throws GiveUp if that timer may be a member of a race. */
  checkTimers(name: string | undefined): string | undefined {
    const seconds = secondsOfRunning(this.#longTimers);
    if (seconds === undefined) return undefined;
    const problem = `a timer of ${seconds} s was started outside of a step, and has no effect while the task is suspended at '${name}'`;
    const text = `${problem}: use the option timeout or job.sleep(). If the timer is not needed for that, clear it or call its unref()`;
    const hasOtherMember = this.#racesWithoutCalls > 0 || [...this.#races].some(({ others }) => others > 0);
    if (hasOtherMember && secondsOfRunning(this.#newTimers)) throw new GiveUp(text);
    return text;
  }

  /** Throws GiveUp if the handler has returned without awaiting a wait. */
  checkReturn(): void {
    const forgotten = this.pending.find((call) => !isStep(call) && call.calledAt === this.deliveries);
    if (forgotten) throw new GiveUp(`the handler has returned without awaiting '${forgotten.name}'`);
  }

  /** Children are sent only when no step runs, and read only when all have ended. So such a race has no true winner. */
  #checkLosers(): void {
    const loser = this.#losers.splice(0).find(({ interest }) => !interest.isWanted);
    if (!loser || !this.#last || isWait(this.#last) || this.entryOf(this.#last)?.outcome?.is === "cancelled") return;
    const advice = "a gather can race only against a wait, so await the two one after the other";
    this.#listener.refuse(new GiveUp(`the gather '${loser.name}' has lost a race against '${this.#last.name}': ${advice}`));
  }

  #checkOnlyReceiver({ name, messages }: WaitCall): void {
    for (const other of messages.length > 0 ? this.open.values() : []) {
      if (!isWait(other) || other.calledAt === this.deliveries || !other.interest.isWanted) continue;
      if (!other.messages.some((message) => messages.includes(message))) continue;
      const advice = "await that again, or use job.waitAny() for several messages and a timeout";
      throw new GiveUp(`'${name}' asks for a message that the open '${other.name}' would take: ${advice}`);
    }
  }

  #has(test: (call: Called) => boolean): boolean {
    for (const call of this.open.values()) if (test(call)) return true;
    return false;
  }
}

function foreignRace({ subjects: [first] }: { subjects: Called[] }): GiveUp {
  const advice = "use the option timeout or race against job.sleep(), and put all other work into steps";
  return new GiveUp(
    `'${first?.name}' is raced against something that is no step or wait, so a replay could have another winner: ${advice}`,
  );
}

function errorOf({ name, kind }: Called, { outcome, failures, gather }: Entry): Error {
  if (outcome?.is === "cancelled") return new CancelRequested(name);
  if (kind === "step") return withFingerprint(new StepFailed(name, failures + 1, outcome?.raised as Raised), outcome?.raised?.fingerprint);
  return gather ? new ChildFailed(name, structuredClone(gather.failed ?? []), [...gather.value]) : new WaitTimedOut(name);
}

function resultOf({ kind }: Called, { outcome, gather }: Entry): unknown {
  const { value = null, from } = outcome as SavedOutcome;
  if (kind === "gather") return (gather as Gather).value;
  if (kind === "any") return { kind: from?.kind, name: from?.name ?? null, value };
  return kind === "sleep" ? undefined : value;
}
