// A worker: runs handlers on the application's event loop, for the claims that its keeper thread gets and keeps.
import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker as Thread } from "node:worker_threads";
import { Cluster } from "./cluster.js";
import { ClaimLost, errorOf, invalid } from "./errors.js";
import type { Handlers } from "./handlers.js";
import { type Client, copyConsoleToLogs, Job, type JobHost, warn } from "./job.js";
import { newGate, tryStart } from "./keeper/gate.js";
import { type Ending, type FromKeeper, keyOf, type ToKeeper } from "./keeper/messages.js";
import type { KeeperData } from "./keeper/thread.js";
import { keeperSource } from "./keeper-source.js";
import type { Schedules } from "./schedules.js";
import type { Settings } from "./settings.js";
import { checkOptions, type Duration, now, seconds } from "./values.js";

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
  readonly #handlers: Handlers;
  readonly #host: JobHost;
  readonly #port: MessagePort;
  readonly #drain: number;
  readonly #jobs = new Map<string, Job>();
  readonly #gate = newGate();
  #nextNumber = 0n;
  #unstarted = 0;
  #stopping = false;
  #failure: Error | undefined;

  /** @internal */
  constructor(options: WorkOptions, settings: Settings, handlers: Handlers, client: Client, schedules: Schedules) {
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
    this.#host = {
      ...client,
      update: (job, update) => this.#tell({ kind: "update", key: keyOf(job.claim), update }),
      refresh: () => this.#refresh(),
    };
    const { port1, port2: port } = new MessageChannel();
    this.#port = port1.on("message", (message: FromKeeper) => this.#receive(message));
    const wish = JSON.stringify({ queues, worker: this.name, lease });
    const cluster = new Cluster(settings);
    this.done = this.#runKeeper({ port, gate: this.#gate, settings, concurrency, wish }).finally(() => cluster.close());
    void schedules.createMissing(cluster);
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
    for (const job of this.#jobs.values()) job.lose(new ClaimLost("the worker has stopped"));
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
        const [key, job] = [keyOf(claim), new Job(claim, this.#host)];
        this.#jobs.set(key, job);
        this.#unstarted++;
        // In a callback of its own, a quick handler reports its ending before the next one can block the event loop.
        setImmediate(() => this.#run(key, job));
      }
    } else if (message.kind === "warning") {
      warn(message.text);
    } else if (message.kind === "stopped") {
      this.#failure = message.problem && errorOf(message.problem);
    } else {
      const job = this.#jobs.get(message.key);
      if (message.kind === "saved") job?.saved(message.problem);
      else job?.lose(errorOf(message.problem));
      if (message.kind === "lost" || job?.settled) this.#jobs.delete(message.key);
    }
  }

  async #run(key: string, job: Job): Promise<void> {
    this.#unstarted--;
    const skipped = this.#stopping || !tryStart(this.#gate, this.#nextNumber++) || job.lost;
    const ending: Ending = skipped ? { op: "release", started: false } : await this.#handlers.run(job);
    this.#tell({ kind: "end", key, ending, more: this.#unstarted > 0 });
    if (ending.op === "fail" && !job.lost) warn(`task ${job.id} (${job.name}) failed: ${ending.reason.slice(0, 500)}`);
    if (skipped || job.settled) this.#jobs.delete(key);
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
