// A worker: runs handlers on the application's event loop, for the claims that its keeper thread gets and keeps.
import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker as Thread } from "node:worker_threads";
import type { Schedules } from "../sending/schedules.js";
import { Cluster } from "../transport/cluster.js";
import type { Settings } from "../transport/settings.js";
import { ClaimLost, type Duration, invalid } from "../values/errors.js";
import { errorOf } from "../values/problems.js";
import type { Ending } from "../values/records.js";
import { checkOptions, now, seconds } from "../values/values.js";
import { Attempt, type Host, type Runner } from "./attempt.js";
import { copyConsoleToLogs, warn } from "./context.js";
import { newGate, tryStart } from "./keeper/gate.js";
import { type FromKeeper, type KeeperData, keyOf, type ToKeeper } from "./keeper/messages.js";
import { keeperSource } from "./keeper-source.js";

export interface WorkOptions {
  /** How many handlers may run at once, from 1 (the default) to 1,024. */
  concurrency?: number | undefined;
  /** The default is the queues of the app's handlers. */
  queues?: readonly string[] | undefined;
  /** How long after this worker's death its tasks run again. The default is the queue's setting. */
  lease?: Duration | undefined;
  /** How long handlers may go on once the worker is told to stop. The default is 30 s. */
  drain?: Duration | undefined;
  /** No other worker may have it. The default is made of the host, the process id and a random part. */
  name?: string | undefined;
}

export class Worker {
  readonly name: string;
  /** Resolves when the worker has stopped, and rejects if Baton refuses it at its start. */
  readonly done: Promise<void>;
  readonly #handlers: Runner;
  readonly #host: Host = {
    update: (attempt, update) => this.#tell({ kind: "update", key: keyOf(attempt.claim), update }),
    refresh: () => this.#refresh(),
  };
  readonly #port: MessagePort;
  readonly #drain: number;
  readonly #attempts = new Map<string, Attempt>();
  readonly #gate = newGate();
  #nextNumber = 0n;
  #unstarted = 0;
  #stopping = false;
  #failure: Error | undefined;

  /** @internal */
  constructor(options: WorkOptions, settings: Settings, handlers: Runner, schedules: Schedules) {
    checkOptions(options, ["concurrency", "queues", "lease", "drain", "name"]);
    const { concurrency = 1, queues = [...handlers.queues] } = options;
    if (!Number.isInteger(concurrency) || concurrency < 1 || concurrency > 1024) {
      throw invalid("concurrency must be a whole number from 1 to 1,024");
    }
    if (queues.length === 0) throw invalid("the worker has no queue: define a task with app.task() before app.work()");
    const lease = options.lease === undefined ? undefined : seconds(options.lease, "lease");
    this.name = options.name ?? `${hostname()}-${process.pid}-${randomBytes(3).toString("hex")}`;
    this.#drain = seconds(options.drain ?? 30, "drain");
    this.#handlers = handlers;
    const { port1, port2: port } = new MessageChannel();
    this.#port = port1.on("message", (message: FromKeeper) => this.#receive(message));
    const claimant = { queues, worker: this.name, lease };
    const cluster = new Cluster(settings);
    this.done = this.#runKeeper({ port, gate: this.#gate, settings, concurrency, claimant }).finally(() => cluster.close());
    void schedules.createMissing(cluster, warn);
    if (!options.queues) handlers.workers.add(this);
    copyConsoleToLogs();
  }

  /** Takes nothing new, lets the handlers finish for the time of `drain`, and gives the remaining tasks back. */
  stop({ drain = this.#drain }: { drain?: Duration } = {}): Promise<void> {
    this.#tell({ kind: "stop", drain: seconds(drain, "drain") });
    this.#stopping = true;
    return this.done;
  }

  async #runKeeper(workerData: KeeperData): Promise<void> {
    // Without the application's flags and NODE_OPTIONS, its loaders and preloaded modules stay out of the thread.
    const thread = new Thread(keeperSource, { eval: true, workerData, transferList: [workerData.port], execArgv: [], env: {} });
    thread.on("error", (error) => {
      this.#failure = error;
    });
    if (workers.add(this).size === 1) for (const signal of SIGNALS) process.prependListener(signal, onSignal);
    await new Promise((resolve) => thread.on("exit", resolve));
    workers.delete(this);
    this.#handlers.workers.delete(this);
    if (workers.size === 0) for (const signal of SIGNALS) process.off(signal, onSignal);
    this.#refresh();
    for (const attempt of this.#attempts.values()) attempt.lose(new ClaimLost("the worker has stopped"));
    if (this.#failure) throw this.#failure;
  }

  #refresh(): void {
    for (let next = receiveMessageOnPort(this.#port); next; next = receiveMessageOnPort(this.#port)) {
      this.#receive(next.message);
    }
  }

  #receive(message: FromKeeper): void {
    if (message.kind === "claims") {
      for (const claim of message.claims) {
        const [key, attempt] = [keyOf(claim), new Attempt(claim, this.#host)];
        this.#attempts.set(key, attempt);
        this.#unstarted++;
        // In a callback of its own, a quick handler reports its ending before the next one can block the event loop.
        setImmediate(() => this.#run(key, attempt));
      }
    } else if (message.kind === "warning") {
      warn(message.text);
    } else if (message.kind === "stopped") {
      this.#failure = message.problem && errorOf(message.problem);
    } else {
      const attempt = this.#attempts.get(message.key);
      if (message.kind === "saved") attempt?.saved(message.problem);
      else attempt?.lose(errorOf(message.problem));
      if (message.kind === "lost" || attempt?.settled) this.#attempts.delete(message.key);
    }
  }

  async #run(key: string, attempt: Attempt): Promise<void> {
    this.#unstarted--;
    const skipped = this.#stopping || !tryStart(this.#gate, this.#nextNumber++) || attempt.lost;
    const ending: Ending = skipped ? { op: "release", started: false } : await this.#handlers.run(attempt);
    this.#tell({ kind: "end", key, ending, more: this.#unstarted > 0 });
    const { taskId, taskType = "" } = attempt.claim;
    if (ending.op === "fail" && !attempt.lost) warn(`task ${taskId} (${taskType}) failed: ${ending.reason.slice(0, 500)}`);
    if (skipped || attempt.settled) this.#attempts.delete(key);
  }

  #tell(message: ToKeeper): void {
    this.#port.postMessage(message);
  }
}

const SIGNALS = ["SIGTERM", "SIGINT"] as const;
const workers = new Set<Worker>();
let signalledAt: number | undefined;

/** The package signal-exit (versions 3 and 4) listens too, but ends the process only if nobody else does. */
function passiveListeners(): number {
  const emitters = [Reflect.get(process, "__signal_exit_emitter__"), Reflect.get(globalThis, Symbol.for("signal-exit emitter"))];
  return emitters.reduce((sum, emitter) => sum + (emitter?.count ?? 0), 0);
}

// Listening for a signal keeps it from ending the process. So unless the application listens too, the process is ended
// here if something still holds it a second after the drain.
async function onSignal(signal: NodeJS.Signals): Promise<void> {
  const alone = process.listenerCount(signal) <= 1 + passiveListeners();
  signalledAt ??= now();
  const again = signal === "SIGINT" && now() > signalledAt + 0.25; // Under `npm start`, one Ctrl-C arrives twice.
  const stopped = Promise.allSettled([...workers].map((worker) => worker.stop(again ? { drain: 0 } : {})));
  warn(`${signal}: the worker takes no new task, and ${again ? "gives back" : "drains"} those that run`);
  await stopped;
  signalledAt = undefined;
  if (alone) setTimeout(() => process.exit(), 1000).unref();
}
