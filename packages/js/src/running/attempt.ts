// One attempt at a task: its claim, what it reports, and whether it still counts.
import { AsyncResource } from "node:async_hooks";
import { type BatonError, ClaimLost } from "../values/errors.js";
import { errorOf, type Problem } from "../values/problems.js";
import type { Claim, Ending, Notice, Save, Update } from "../values/records.js";
import { type Context, inContext } from "./context.js";
import { withoutOwnFrames } from "./fingerprints.js";
import { HandlerSends } from "./handler-sends.js";
import { ERROR_LENGTH_MAX, type Log } from "./log.js";
import { framesOf, stacksOf } from "./stacks.js";
import type { WorkerHooks } from "./worker-hooks.js";

export type HandlerOutcome = { value: unknown } | { error: unknown };

/** What starts attempts: a worker, or `app.testing()`. It answers each checkpoint with `attempt.saved()`, in their order. */
export interface Host {
  update(attempt: Attempt, update: Update): void;
  /** The attempt ends so, even if it is stopped while its failure is still being reported. */
  decide?(attempt: Attempt, ending: Ending): void;
  readonly isWorker?: boolean;
  /** An `app.workflow` gives its task back after each step, by a release without a delay, so that a test replays it as often as it can. */
  readonly replaysEachStep?: boolean;
  /** How many seconds a function may take to end after it was told to stop. */
  grace?: number;
  /** True once the worker was told to stop. No new step begins then. */
  isStopping?(): boolean;
  /** Takes in the news of lost claims without waiting for the event loop. */
  refresh?(): void;
}

/** What a host needs of an app's handlers. */
export interface Runner {
  readonly queues: ReadonlySet<string>;
  /** The running workers that took `queues` as it was at their start. */
  readonly workers: Set<object>;
  readonly log: Log;
  readonly workerHooks: WorkerHooks;
  /** They are called when a handler is added. */
  readonly offerListeners: Set<() => void>;
  serves(name: string): boolean;
  /** The queue in the definition of a task that it serves. */
  queueOf(name: string): string | undefined;
  /** The types of the tasks that it runs, and the queues of its subscribers, whose tasks can have any type. */
  offer(): { types: string[]; subscribed: string[] };
  /** Never throws. */
  run(attempt: Attempt): Promise<Ending>;
  /** Logs a failure, masks its reason, and calls the hooks if it is the task's last. It does so once for an attempt, and never throws. */
  report(attempt: Attempt, ending: Ending, error: unknown): Promise<void>;
  /** Logs the death and calls the hooks. It never throws. */
  reportDeath(notice: Notice, isWorker: boolean): Promise<void>;
}

export class Attempt {
  readonly claim: Claim;
  readonly host: Host;
  readonly logging: Log;
  readonly sends: HandlerSends;
  /** How the attempt ends whatever its handler does, once it was stopped at its time limit or at the end of a drain. */
  stopped: Ending | undefined;
  /** What the hooks have put into storages for the handler, such as Sentry's scope. A failure is reported in it. */
  scope: AsyncResource | undefined;
  /** Resolves when the attempt's failure has been reported. */
  reported: Promise<void> | undefined;
  /** The task's counts before this attempt. A saved step resets them. */
  counts: { failures: number; expiries?: number };
  /** True while the hooks of onLastFailure run, which get the job of an attempt that has ended. */
  runsHooks = false;
  readonly #saves: ((error?: BatonError, news?: number) => void)[] = [];
  #abort: AbortController | undefined;
  #context: Context | undefined;
  #settleHandler: ((outcome: HandlerOutcome) => void) | undefined;
  #ended = false;
  #holdsClaim = true;

  constructor(claim: Claim, host: Host, logging: Log) {
    this.claim = claim;
    this.sends = new HandlerSends(claim);
    this.counts = claim;
    this.host = host;
    this.logging = logging;
  }

  /** Unlike `lost`, this stays as it is during the grace period after a stop. */
  get holdsClaim(): boolean {
    return !this.lost || this.#holdsClaim;
  }

  get lost(): boolean {
    this.host.refresh?.();
    return this.#abort?.signal.aborted ?? false;
  }

  get signal(): AbortSignal {
    this.#abort ??= new AbortController();
    return this.#abort.signal;
  }

  /** True once the attempt has ended and all its checkpoints are answered. */
  get settled(): boolean {
    return this.#ended && this.#saves.length === 0;
  }

  /** Runs the action in the context, where the listeners of `signal` will run too. What it enters into a storage ends with it. */
  enter<T>(context: Context, action: () => T): T {
    this.#context = context;
    return new AsyncResource("BatonAttempt").runInAsyncScope(() => inContext(context, action));
  }

  /** Returns what the handler returns or throws, unless `abandon()` comes first. */
  call(handler: () => Promise<unknown>): Promise<HandlerOutcome> {
    return new Promise((settle) => {
      this.#settleHandler = settle;
      handler().then(
        (value) => settle({ value }),
        (error) => settle({ error }),
      );
    });
  }

  /** Stops waiting for the handler. */
  abandon(): void {
    this.#settleHandler?.({ value: undefined });
  }

  end(): void {
    this.#ended = true;
  }

  update(update: Update): void {
    if (!this.#ended) this.host.update(this, update);
  }

  log(line: string, stream?: "stderr"): void {
    this.update({ op: "log", text: `${this.logging.mask(line).slice(0, stream && ERROR_LENGTH_MAX)}\n`, stream });
  }

  /** Writes an error to the logger and its stacks to the task's log. Returns whether the cluster may store its messages. */
  logError(text: string, error: unknown, reason?: string): boolean {
    const isOpen = this.logging.error(text, error, { reason, ifAsked: !this.host.isWorker });
    if (this.logging.taskLogs) this.log(withoutOwnFrames(stacksOf(error, isOpen ? undefined : framesOf)), "stderr");
    return isOpen;
  }

  /** Returns once the checkpoint is durable, with the task's count of news. */
  async store(save: Save): Promise<number> {
    if (this.lost || this.#ended) throw new ClaimLost(`this attempt at task ${this.claim.taskId} has ended`);
    const news = await new Promise<number>((resolve, reject) => {
      this.#saves.push((error, count = 0) => (error ? reject(error) : resolve(count)));
      this.update({ op: "checkpoint", ...save });
    });
    if (save.step) this.counts = { failures: 0 };
    return news;
  }

  saved(problem?: Problem, news?: number): void {
    this.#saves.shift()?.(problem && errorOf(problem), news);
  }

  /** Tells the handler to stop. The claim is kept for the grace period. */
  stop(reason: BatonError, ending: Ending): void {
    if (this.#holdsClaim) this.stopped ??= ending;
    this.#interrupt(reason);
  }

  lose(reason: BatonError): void {
    this.#holdsClaim = false;
    this.#interrupt(reason);
  }

  #interrupt(reason: BatonError): void {
    for (const settle of this.#saves.splice(0)) settle(new ClaimLost(reason.message));
    this.#abort ??= new AbortController();
    inContext(this.#context, () => this.#abort?.abort(reason));
  }
}
