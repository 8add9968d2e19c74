// A worker: runs handlers on the application's event loop, for the claims that its keeper thread gets and keeps.
import { AsyncResource } from "node:async_hooks";
import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import tls from "node:tls";
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker as Thread } from "node:worker_threads";
import type { Schedules } from "../sending/schedules.js";
import { Cluster } from "../transport/cluster.js";
import type { Settings } from "../transport/settings.js";
import { ClaimLost, type Duration, invalid } from "../values/errors.js";
import { errorOf } from "../values/problems.js";
import { type Claim, describe, type Ending } from "../values/records.js";
import { setImmediate, sleep } from "../values/timers.js";
import { checkOptions, seconds } from "../values/values.js";
import { Attempt, type Host, type Runner } from "./attempt.js";
import { copyConsoleToLogs } from "./console.js";
import { newGate, tryStart } from "./keeper/gate.js";
import { type FromKeeper, type KeeperData, keyOf, type ToKeeper, type Trust } from "./keeper/messages.js";
import { keeperSource } from "./keeper-source.js";
import { Notices } from "./notices.js";
import { Offer } from "./offer.js";
import { stopAtSignals } from "./signals.js";

const INTERRUPTIONS_MAX = 1000;

/** The workers share one listener, since Node.js warns of more than ten. */
const crashLoggers = new Set<(error: unknown) => void>();
function logCrash(error: unknown): void {
  for (const log of crashLoggers) log(error);
}

export interface WorkOptions {
  /** How many handlers may run at once, from 1 (the default) to 1,024. */
  concurrency?: number | undefined;
  /** The default is the queues of the app's handlers. */
  queues?: readonly string[] | undefined;
  /** How long after this worker's death its tasks run again. The default is the queue's setting. */
  lease?: Duration | undefined;
  /** How long handlers may go on once the worker is told to stop. The default is 30 s. */
  drain?: Duration | undefined;
  /** How long a handler keeps its claim after `job.signal` has aborted at its time limit or at the end of the drain. The default is 5 s. */
  grace?: Duration | undefined;
  /** An address such as "0.0.0.0:8081", at which the worker answers HTTP requests with 200 if it is healthy, and else with 503. */
  health?: string | undefined;
  /** No other worker may have it. The default is made of the host, the process id and a random part. */
  name?: string | undefined;
}

export class Worker {
  readonly name: string;
  /** Resolves when the worker has stopped, and rejects if Baton refuses it at its start. */
  readonly done: Promise<void>;
  readonly #handlers: Runner;
  readonly #host: Host = {
    isWorker: true,
    update: (attempt, update) => this.#tell({ kind: "update", key: keyOf(attempt.claim), update }),
    decide: (attempt, ending) => this.#tell({ kind: "decided", key: keyOf(attempt.claim), ending }),
    isStopping: () => this.#stopping,
    refresh: () => this.#refresh(),
  };
  readonly #port: MessagePort;
  readonly #drain: number;
  readonly #attempts = new Map<string, Attempt>();
  readonly #gate = newGate();
  /** Attempts start in the scope of `app.work()`, and not in that of the handler which has happened to take in their claims. */
  readonly #scope = new AsyncResource("BatonWorker");
  /** The reports of failures that no running attempt awaits. */
  readonly #reports = new Set<Promise<void>>();
  /** The interruptions that were logged lately. Each later claim of a task counts them again. */
  readonly #interruptions = new Set<string>();
  readonly #notices = new Notices();
  readonly #offer: Offer;
  #nextNumber = 0n;
  #unstarted = 0;
  #stopping = false;
  #failure: Error | undefined;

  /** @internal */
  constructor(options: WorkOptions, settings: Settings, handlers: Runner, schedules: Schedules) {
    checkOptions(options, ["concurrency", "queues", "lease", "drain", "grace", "health", "name"]);
    const { concurrency = 1, queues = [...handlers.queues] } = options;
    if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > 1024) {
      throw invalid("concurrency must be a whole number from 1 to 1,024");
    }
    if (queues.length === 0) throw invalid("the worker has no queue: define a task with app.task() before app.work()");
    const lease = options.lease === undefined ? undefined : seconds(options.lease, "lease");
    this.name = options.name ?? `${hostname()}-${process.pid}-${randomBytes(3).toString("hex")}`;
    this.#drain = seconds(options.drain ?? 30, "drain");
    const grace = seconds(options.grace ?? 5, "grace");
    this.#host.grace = grace;
    const health = options.health === undefined ? undefined : addressOf(options.health);
    const authorities = settings.urls.some((url) => url.startsWith("https")) ? (tls as Trust).getCACertificates?.() : undefined;
    this.#handlers = handlers;
    const { port1, port2: port } = new MessageChannel();
    this.#port = port1.on("message", (message: FromKeeper) => this.#receive(message));
    const claimant = { queues, worker: this.name, lease };
    if (!options.queues) handlers.workers.add(this);
    if (handlers.log.taskLogs) copyConsoleToLogs();
    this.#offer = new Offer(queues, handlers);
    handlers.offerListeners.add(this.#tellOffer);
    const serves = this.#offer.served();
    this.done = this.#work({ port, gate: this.#gate, settings, concurrency, claimant, serves, grace, health, authorities }, schedules);
  }

  /** Takes nothing new, lets the handlers finish for the time of `drain`, and gives the remaining tasks back. */
  stop({ drain = this.#drain }: { drain?: Duration } = {}): Promise<void> {
    this.#tell({ kind: "stop", drain: seconds(drain, "drain") });
    this.#notices.stop(seconds(drain, "drain"));
    this.#stopping = true;
    return this.#handlers.workerHooks.isInside ? Promise.resolve() : this.done; // A hook may call app.close().
  }

  async #work(workerData: KeeperData, schedules: Schedules): Promise<void> {
    const { log, workerHooks } = this.#handlers;
    const cluster = new Cluster(workerData.settings);
    let endListening: (() => void) | undefined;
    try {
      const starting = workerHooks.enter();
      if (starting) await starting;
      const signalled = new Promise<void>((resolve) => {
        endListening = stopAtSignals((signal, again) => {
          resolve();
          const stopped = this.stop(again ? { drain: 0 } : {});
          log.warn(`${signal}: the worker takes no new task, and ${again ? "gives back" : "drains"} those that run`);
          return stopped;
        });
      });
      void schedules.createMissing(cluster, log.warn);
      void this.#notices.run(cluster, workerData.claimant.queues, this.#handlers);
      await this.#runKeeper(workerData).catch((error) => (this.#failure = error));
      await this.#notices.finish();
      const overdue = signalled.then(() => sleep(1000 * workerData.grace, true, { ref: false }));
      if (await Promise.race([workerHooks.leave(log), overdue])) log.warn("a hook of onWorkerStop has not ended in the grace period");
      if (this.#failure) throw this.#failure;
    } finally {
      endListening?.();
      this.#handlers.workers.delete(this);
      this.#handlers.offerListeners.delete(this.#tellOffer);
      this.#port.close();
      cluster.close();
    }
  }

  async #runKeeper(workerData: KeeperData): Promise<void> {
    // Without the application's flags and NODE_OPTIONS, its loaders and preloaded modules stay out of the thread.
    const { NODE_OPTIONS: _options, ...env } = process.env;
    const thread = new Thread(keeperSource, { eval: true, workerData, transferList: [workerData.port], execArgv: [], env });
    thread.on("error", (error) => {
      this.#failure = error;
    });
    crashLoggers.add(this.#logCrash);
    process.off("uncaughtExceptionMonitor", logCrash).on("uncaughtExceptionMonitor", logCrash);
    await new Promise((resolve) => thread.on("exit", resolve));
    crashLoggers.delete(this.#logCrash);
    this.#refresh();
    for (const attempt of this.#attempts.values()) attempt.lose(new ClaimLost("the worker has stopped"));
    // A hook of onLastFailure that hangs must not keep the worker from stopping.
    await Promise.race([Promise.all(this.#reports), sleep(1000 * workerData.grace, undefined, { ref: false })]);
  }

  #refresh(): void {
    for (let next = receiveMessageOnPort(this.#port); next; next = receiveMessageOnPort(this.#port)) {
      this.#receive(next.message);
    }
  }

  #receive(message: FromKeeper): void {
    if (message.kind === "claims") {
      for (const claim of message.claims) {
        const [key, attempt] = [keyOf(claim), new Attempt(claim, this.#host, this.#handlers.log)];
        this.#attempts.set(key, attempt);
        this.#unstarted++;
        if (this.#offer.note(claim)) this.#tellOffer();
        // In a callback of its own, a quick handler reports its ending before the next one can block the event loop.
        this.#scope.runInAsyncScope(() => setImmediate(() => this.#run(key, attempt)));
      }
    } else if (message.kind === "warning") {
      this.#handlers.log.warn(message.text);
    } else if (message.kind === "refused") {
      this.#report(new Attempt(message.claim, this.#host, this.#handlers.log), message.ending, new Error(message.ending.reason));
    } else if (message.kind === "interrupt") {
      this.#attempts.get(message.key)?.stop(errorOf(message.problem), message.ending);
    } else if (message.kind === "stopped") {
      this.#failure = message.problem && errorOf(message.problem);
    } else {
      const attempt = this.#attempts.get(message.key);
      if (message.kind === "saved") attempt?.saved(message.problem, message.news);
      else attempt?.lose(errorOf(message.problem));
      if (message.kind === "lost" && attempt?.stopped) this.#report(attempt, attempt.stopped, attempt.signal.reason);
      if (message.kind === "lost" || attempt?.settled) this.#attempts.delete(message.key);
    }
  }

  #report(attempt: Attempt, ending: Ending, error: unknown): void {
    const report = this.#handlers.report(attempt, ending, error).finally(() => {
      this.#reports.delete(report);
      this.#tell({ kind: "reported", key: keyOf(attempt.claim) });
    });
    this.#reports.add(report);
  }

  /** After a task's last attempt, no other process would log it. */
  readonly #logCrash = (error: unknown): void => {
    const tasks = [...this.#attempts.values()].map(({ claim }) => describe(claim));
    if (tasks.length > 0) this.#handlers.log.error(`an uncaught exception while running ${tasks.join(", ")}`, error);
  };

  /** A process that has died could log nothing, so the process that gets its task does so. */
  #logInterruption(claim: Claim): void {
    const key = `${claim.taskId} ${claim.expiries} ${claim.checkpoint?.length}`;
    if (this.#interruptions.has(key)) return;
    if (this.#interruptions.size === INTERRUPTIONS_MAX) this.#interruptions.clear();
    this.#interruptions.add(key);
    const cause = "its worker has crashed, was killed, or has lost the cluster for longer than the lease";
    const error = new ClaimLost(`an attempt at ${claim.taskType ?? claim.queue} was interrupted: ${cause}`);
    this.#handlers.log.error(`${describe(claim)} runs again after an interrupted attempt (${claim.expiries} so far)`, error);
  }

  async #run(key: string, attempt: Attempt): Promise<void> {
    this.#unstarted--;
    const skipped = this.#stopping || !tryStart(this.#gate, this.#nextNumber++) || attempt.lost;
    if (attempt.claim.expiries && !skipped) this.#logInterruption(attempt.claim);
    const ending: Ending = skipped ? { op: "release", started: false } : await this.#handlers.run(attempt);
    this.#tell({ kind: "end", key, ending, more: this.#unstarted > 0 });
    if (skipped || attempt.settled) this.#attempts.delete(key);
  }

  readonly #tellOffer = (): void => this.#tell({ kind: "serves", serves: this.#offer.served() });

  #tell(message: ToKeeper): void {
    this.#port.postMessage(message);
  }
}

function addressOf(text: string): KeeperData["health"] {
  const [, host, port] = /^\[?(.*?)\]?:(\d{1,5})$/.exec(text) ?? [];
  if (Number(port) < 65536) return { host: host || undefined, port: Number(port) };
  throw invalid(`health must be HOST:PORT, such as "0.0.0.0:8081", not ${JSON.stringify(text)}`);
}
