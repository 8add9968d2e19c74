// Drives one attempt at an `app.workflow`: carries out one decision at a time, and says how the attempt ends.
// Only this loop saves and reads, so no two requests overlap. When the attempt ends, the calls that are open never settle.
import type { Attempt } from "../running/attempt.js";
import { BatonError, CancelRequested, ClaimLost, GiveUp, TimeoutError } from "../values/errors.js";
import type { JournalRecord } from "../values/journal.js";
import type { Ending, Save } from "../values/records.js";
import { clearTimeout, setTimeout } from "../values/timers.js";
import { digestOf } from "../values/values.js";
import { watchRaces } from "./awaiting.js";
import { type Called, Calls, isAwaited, isGather, isStep, isWait, type StepCall, type WaitCall } from "./calls.js";
import { endingOfDeath, fatalRecords, resetRecords } from "./deaths.js";
import { cancelTargets, type Decision, decide, dueOf, listens, type Situation } from "./decisions.js";
import { readGather, sendGather } from "./gathers.js";
import { isOutcome } from "./history.js";
import type { Cause, Inbox } from "./inbox.js";
import { PublishedState } from "./published.js";
import { type Client, causesOf, copyOfMail, HAND_OVER, type Outcome, postponed } from "./rules.js";
import { StepRuns, timeAfter, uncounted } from "./step-runs.js";
import type { Store } from "./store.js";

const IDLE_MS_MAX = 60_000;
const LEAST_DELAY = 0.001;
const OUTAGE_PAUSE = 5;
/** How many seconds a handler may wait for anything but its calls. Test runners end a test after 5 s, so a test is told sooner. */
const PATIENCE = { worker: 60, test: 3 };

type HandlerEnd = { value: unknown } | { error: unknown } | { restart: object };

export class Engine implements Situation {
  readonly calls: Calls;
  readonly runs: StepRuns;
  readonly inbox: Inbox;
  readonly state: PublishedState;
  readonly gathersRead = new Set<Called>();
  /** The call that the task was suspended for. */
  suspendedAt: Called | undefined;
  /** Set when a failure has left the handler. */
  death: Ending | undefined;
  readonly #attempt: Attempt;
  readonly #client: Client;
  readonly #store: Store;
  readonly #lastName: string | undefined;
  /** The outcomes that this attempt has saved. */
  readonly #fresh = new Set<string | undefined>();
  #end: HandlerEnd | undefined;
  /** It overrules the handler, and the first one stands. */
  #verdict: Exclude<Outcome, { value: unknown }> | undefined;
  #wake = () => {};

  constructor(attempt: Attempt, client: Client, store: Store, inbox: Inbox) {
    const wake = () => this.#wake();
    this.#attempt = attempt;
    this.#client = client;
    this.#store = store;
    this.#lastName = store.history.lastName;
    this.inbox = inbox;
    this.state = new PublishedState(store.history);
    this.calls = new Calls(store.history, { wake, refuse: (error) => this.refuse(error) });
    this.runs = new StepRuns(attempt, this.calls.names, inbox, wake);
  }

  get isStopping(): boolean {
    return this.#attempt.host.isStopping?.() ?? false;
  }

  get isOver(): boolean {
    return Boolean(this.#verdict ?? this.#end);
  }

  keyOf(name: string): string {
    return digestOf([this.#attempt.claim.uid as string, String(this.#store.header.run), name]);
  }

  refuse(error: unknown): void {
    this.#verdict ??= { error };
    this.#wake();
  }

  endHandler(end: HandlerEnd): void {
    if (this.suspendedAt && !this.#end) this.#warn(lateEnd(this.suspendedAt));
    this.#end ??= end;
    this.calls.beginTurn();
  }

  async run(handler: () => unknown): Promise<Outcome> {
    const resets = resetRecords(this.#store.history, this.inbox.view);
    if (resets.length > 0) await this.#save(resets);
    watchRaces(this.calls);
    this.calls.beginTurn();
    (async () => handler())().then(
      (value) => this.endHandler({ value }),
      (error) => this.endHandler({ error }),
    );
    for (;;) {
      while (this.calls.turn) await this.calls.turn;
      try {
        const decision = this.#decide();
        if (!decision) break;
        await this.#carryOut(decision);
      } catch (error) {
        this.refuse(error);
      }
    }
    return this.#verdict ?? this.#finish(this.#end as HandlerEnd);
  }

  /** Returns nothing once the attempt is over and all its steps have ended. */
  #decide(): Decision | undefined {
    const { calls, runs } = this;
    const idle = { to: "idle", until: Infinity } as const;
    if (this.#attempt.lost) {
      runs.ended.length = 0;
      // A handler that awaits something else is still at work, and keeps its slot.
      if (!this.isOver && ![...calls.open.values()].some(isAwaited)) return idle;
      this.#verdict = {
        error: this.#attempt.stopped ? this.#attempt.signal.reason : new ClaimLost("this attempt no longer holds its task"),
      };
    }
    if (!this.isOver) return decide(this);
    if (runs.ended.length > 0) return { to: "end steps", count: runs.ended.length };
    if (!this.#verdict && !("error" in (this.#end as HandlerEnd))) {
      calls.checkReturn();
      const isForgotten = (call: Called) => !calls.entryOf(call) && (!call.interest.isUsed || call.calledAt === calls.deliveries);
      const steps = calls.pending.filter(isStep).filter(isForgotten);
      if (steps.length > 0) return this.isStopping ? { to: "hand over" } : { to: "begin", steps, waits: [] };
    }
    return runs.isIdle ? undefined : idle;
  }

  #carryOut(decision: Decision): unknown {
    switch (decision.to) {
      case "deliver":
        if (this.#fresh.has(decision.call.name)) this.state.endReplay();
        return this.calls.deliver(decision.call);
      case "look":
        return this.#look();
      case "end wait":
        return this.#endWait(decision.call, decision.cause);
      case "end steps":
        return this.#endSteps(decision.count);
      case "read children":
        this.gathersRead.add(decision.call);
        return readGather(this.#client, this.#attempt, decision.call, this.calls.entryOf(decision.call)).then((records) =>
          this.#save(records),
        );
      case "cancel":
        return this.#cancel(decision.calls);
      case "count crashes":
        return decision.steps.map((call) => this.runs.interrupted(call, this.#attemptOf(call)));
      case "begin":
        return this.#begin(decision.steps, decision.waits);
      case "hand over":
        this.#verdict ??= { ending: HAND_OVER };
        return undefined;
      case "suspend":
        return this.#suspend(decision.calls, decision.first);
      case "idle":
        return this.#idle(decision.until);
    }
  }

  #attemptOf(call: StepCall): number {
    return (this.calls.entryOf(call)?.failures ?? 0) + 1;
  }

  async #idle(until: number): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      const delay = Math.max(Math.ceil(until - this.inbox.clock), 0);
      const awaitsOther = !this.isOver && this.runs.isIdle && !this.#attempt.lost;
      if (awaitsOther && delay >= 1000 * this.#patience) timer = setTimeout(() => this.#endStall(), 1000 * this.#patience);
      else if (until < Infinity) timer = setTimeout(resolve, Math.min(delay, IDLE_MS_MAX));
    });
    clearTimeout(timer);
  }

  get #patience(): number {
    return PATIENCE[this.#attempt.host.replaysEachStep ? "test" : "worker"];
  }

  /** A suspension cannot release what the handler holds, because only an error could make it run its `finally` blocks. */
  #endStall(): void {
    const advice = "Put slow work into a step. Use a shared limiter or lock inside the step's function, as a suspension never releases it";
    this.refuse(new TimeoutError(`the handler has awaited something other than a step or wait for ${this.#patience} s. ${advice}`));
  }

  #warn(text: string): void {
    const warning = `task ${this.#attempt.claim.taskId} ${text}`;
    this.#client.warn(warning);
    this.#attempt.log(`[baton: ${warning}]`, "stderr");
  }

  async #look(): Promise<void> {
    try {
      await this.inbox.look();
    } catch (error) {
      throw unlessOutage(this.#attempt, error);
    }
  }

  /** A step resets the task's count of failures. One whose name differs in each attempt must not do so for ever. */
  get #hasAdvanced(): boolean {
    return this.#lastName === undefined || this.calls.calledAt.has(this.#lastName);
  }

  #stamped(records: JournalRecord[]): JournalRecord[] {
    return [...this.state.take(), ...records].map((record) => ({ ...record, at: Date.now() }));
  }

  async #save(given: JournalRecord[], effects: Pick<Save, "received" | "cancelChildren" | "stepFailure"> = {}): Promise<void> {
    const records = this.#stamped(given);
    if (records.length === 0) return;
    const counts = (record: JournalRecord) =>
      isOutcome(record) || record.is === "round" || (record.is === "retry" && record.counts !== false);
    const step = (this.#hasAdvanced && records.some(counts)) || undefined;
    const read = records.find(({ is }) => is === "round");
    const childrenRead = read && !this.#store.history.hasUnreadChildrenBeside(read.name) ? true : undefined;
    this.inbox.saved(await this.#store.save(records, { ...effects, step, childrenRead }), effects.received);
    for (const { name } of records.filter(isOutcome)) {
      this.#fresh.add(name);
      this.calls.offer(this.calls.open.get(name as string));
    }
  }

  #endWait({ name, kind }: WaitCall, cause: Cause): Promise<void> {
    const from = { kind: cause.kind, name: cause.name };
    if (kind === "receive" && cause.kind === "timeout") return this.#save([{ name, is: "failed", kind, error: "timed out" }]);
    const value = copyOfMail(
      cause.value ?? null,
      `the ${cause.kind} '${cause.name}' of task ${this.#attempt.claim.taskId}`,
      this.#client.warn,
    );
    return this.#save([{ name, is: "done", kind, value, from }], cause.kind === "message" ? { received: [cause.number] } : {});
  }

  async #endSteps(count: number): Promise<void> {
    const upToFailure = this.runs.ended.findIndex(({ stepFailure }) => stepFailure) + 1; // A save tells of one failure.
    const ended = this.runs.ended.splice(0, Math.min(count, upToFailure || count));
    const effects = { stepFailure: ended.at(-1)?.stepFailure };
    const records = ended.map(({ record }) => record);
    for (const { verdict } of ended) this.#verdict = verdict ?? this.#verdict;
    try {
      await this.#save(records, effects);
    } catch (error) {
      if (error instanceof GiveUp)
        await this.#save(
          records.map((record) => (record.is === "done" ? uncounted(record.name, error) : record)),
          effects,
        );
      throw error;
    }
    for (const { is, name } of records) if (is === "done") this.#attempt.sends.forget(name as string);
    const replays = this.#attempt.host.replaysEachStep && this.#hasAdvanced && records.some(isOutcome);
    if (replays && this.runs.isIdle && !this.isOver) this.#verdict = { ending: HAND_OVER };
  }

  #cancel(calls: Called[]): Promise<void> {
    const records = calls.map(({ name, kind }) => ({ name, is: "cancelled" as const, kind }));
    return this.#save(records, { cancelChildren: true });
  }

  /** The records of the calls that have lost a race, which would otherwise be shown as waiting. */
  #abandoned(): JournalRecord[] {
    const hasLost = (name: string) => this.calls.open.get(name)?.interest.isWanted === false && !this.runs.runs(name);
    return [...this.#store.history.underWay].filter(hasLost).map((name) => ({ name, is: "abandoned" }));
  }

  #opening(call: WaitCall): JournalRecord {
    const { name, kind, signals, messages } = call;
    const due = dueOf(this.calls, call);
    const until = due === undefined ? undefined : timeAfter(0, (due - this.inbox.clock) / 1000).until;
    return { name, is: "begun", kind, due, until, ...(signals.length > 0 && { signals }), ...(messages.length > 0 && { messages }) };
  }

  async #begin(steps: StepCall[], waits: WaitCall[]): Promise<void> {
    const { calls, runs } = this;
    const unstarted = new Set<Called>(steps.filter((call) => !calls.entryOf(call)));
    const begun = steps.map((call) => ({ name: call.name, is: "begun" as const, kind: call.kind, attempt: this.#attemptOf(call) }));
    await this.#save([...this.#abandoned(), ...begun, ...waits.map((call) => this.#opening(call))]);
    if (this.inbox.isStale) {
      // The steps count as begun, so they run even if the news cannot be read.
      await this.#look().catch((error) => this.refuse(error));
      const { pending } = calls;
      const targets = this.isOver || calls.next ? [] : cancelTargets(this, pending, unstarted);
      const coversAll = new Set<Called>([...targets, ...steps, ...pending.filter(isStep)]).size === targets.length;
      if (coversAll && runs.isIdle && targets.some(isAwaited)) return this.#cancel(targets);
    }
    for (const call of this.#attempt.lost ? [] : steps) runs.start(call, this.#attemptOf(call), this.keyOf(call.name));
  }

  async #suspend(active: Called[], first: Called | undefined): Promise<void> {
    const { calls, inbox } = this;
    calls.checkSuspension();
    const awaited = first ?? active.find(isAwaited) ?? active[0];
    const warning = calls.checkTimers(awaited?.name);
    if (warning) this.#warn(`may miss a time limit, because ${warning}`);
    this.suspendedAt = awaited;
    const opening = active.filter(isWait).filter(({ name }) => !this.#store.history.underWay.has(name));
    const records = [...this.#abandoned(), ...opening.map((call) => this.#opening(call))];
    const gathers = active.filter(isGather);
    for (const call of gathers.filter((gather) => !calls.entryOf(gather)?.gather?.children)) {
      records.push(await sendGather(this.#client, this.#attempt, call, calls.entryOf(call), this.#store.header.run));
    }
    const stamped = this.#stamped(records);
    const save = stamped.length > 0 ? await this.#store.lastSave(stamped) : {};
    const delay = first && Math.max(Math.ceil((dueOf(calls, first) as number) - inbox.clock) / 1000, LEAST_DELAY);
    const pauses = first && isStep(first) ? calls.entryOf(first)?.isPostponed : active.some((call) => listens(call) && isAwaited(call));
    const pausesTest = (this.#attempt.host.replaysEachStep && pauses) || undefined;
    const wait = { news: inbox.view.news, delay, children: gathers.length > 0 || undefined, wait: this.suspendedAt?.name };
    this.#verdict ??= { ending: { op: "release", ...wait, pausesTest, ...save } };
  }

  async #finish(end: HandlerEnd): Promise<Outcome> {
    const { calls, inbox } = this;
    const { header, history } = this.#store;
    const causes = "error" in end ? causesOf(end.error).filter((error) => calls.seen.has(error)) : [];
    const isCancelled = "error" in end ? causes[0] instanceof CancelRequested : calls.hasSeenCancel;
    if ("error" in end && !isCancelled) {
      const names = causes.map((error) => calls.seen.get(error)?.name as string);
      const fatal = names.length > 0 ? fatalRecords(history, calls, names, inbox.view.redrives) : [];
      const record = fatal.find(({ name }) => name === names[0]);
      const saved = history.entries.get(names[0] ?? "")?.outcome?.error ?? "";
      await this.#save(fatal);
      this.death = record && endingOfDeath(this.#attempt, end.error, causes[0] as Error, record, saved);
      return end;
    }
    if (!("error" in end)) this.#warnOfSkipped();
    if ("restart" in end && !isCancelled) return { ending: await this.#restart(end.restart) };
    await this.#save([]);
    if (inbox.isStale) await this.#look();
    // The sender of such a message counts on a run that reads it. A run that reads no message at all must not be repeated for ever.
    const hasReceived = () => [...history.entries.values()].some(({ outcome }) => outcome?.from?.kind === "message");
    if (!isCancelled && inbox.unread.some(({ starts, number }) => starts && (number > (header.news ?? 0) || hasReceived()))) {
      return { ending: await this.#restart(header.arguments ?? JSON.parse(this.#attempt.claim.payload || "{}")) };
    }
    this.#warnOfUnread();
    return isCancelled ? { ending: { op: "fail", cancelled: true, reason: "a cancel was requested" } } : (end as { value: unknown });
  }

  async #restart(input: object): Promise<Ending> {
    const { news } = this.inbox.view;
    const task = await this.#client
      .outcome(this.#attempt.claim.taskId)
      .catch((error) => Promise.reject(unlessOutage(this.#attempt, error)));
    if (!Number(task.childrenOpen ?? 0)) {
      const save = this.#store.restart(input, news, this.state.value);
      return { op: "release", delay: LEAST_DELAY, ...save, forgetSignals: [...this.calls.signalsRead] };
    }
    await this.#save([]);
    return { op: "release", news, children: true };
  }

  /** A timer, the clock or a query can make a replay take another branch. So can new code or a redrive, which is no mistake. */
  #warnOfSkipped(): void {
    const skipped = [...this.#store.history.entries.keys()].find((name) => !this.calls.calledAt.has(name));
    if (skipped === undefined || this.inbox.view.redrives > 0) return;
    const advice = "put what decides a branch into a step, and limit a call by its option timeout";
    this.#warn(`ends without having replayed '${skipped}'. Unless its code has changed, a replay has taken another branch: ${advice}`);
  }

  #warnOfUnread(): void {
    const { unread } = this.inbox;
    if (unread.length === 0) return;
    const names = [...new Set(unread.map(({ name }) => `'${name}'`))].join(", ");
    this.#warn(`ends with ${unread.length} unread message${unread.length > 1 ? "s" : ""}: ${names}`);
  }
}

const lateEnd = ({ name }: Called) =>
  `still waits for '${name}', although its handler has ended since. To limit a wait, use the option timeout or job.sleep()`;

/** A read that fails for now costs no attempt. */
export function unlessOutage(attempt: Attempt, error: unknown): unknown {
  const isOutage = error instanceof BatonError && (error.retryable || error.code === "unavailable");
  return isOutage ? postponed(attempt, OUTAGE_PAUSE, `the workflow cannot be read: ${error.message}`) : error;
}
