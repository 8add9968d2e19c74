// The keeper: the thread that makes all of a worker's requests, so that no handler can delay them.
//
// It has three kinds of request, and none waits for another. A poll waits for tasks. A report carries what handlers
// have done, and claims tasks for the slots that they have freed. A renewal carries heartbeats and checks.
import assert from "node:assert";
import { write } from "node:fs";
import { createServer, type ServerResponse } from "node:http";
import tls from "node:tls";
import { workerData } from "node:worker_threads";
import { ANSWER_TIMEOUT, Cluster, type Manager } from "../../transport/cluster.js";
import { errorOf, type Problem } from "../../values/problems.js";
import { type Claim, describe, type Ending } from "../../values/records.js";
import { now } from "../../values/values.js";
import { Announcer } from "./announcer.js";
import { nextToStart, skipTo } from "./gate.js";
import { type FromKeeper, type KeeperData, keyOf, type ToKeeper, type Trust } from "./messages.js";
import { type Operation, Outbox } from "./outbox.js";

const TICK = 0.1;
const CHECK_INTERVAL = 0.5;
const POLL_WAIT = 4;
const REPORT_WAIT = 0.02;
/** A queue is left out for this long after a handler's send has found no memory, so that the slots go to tasks that can finish. */
const REST = 0.2;
const PATIENCE = 4;
/** How long reports may take after the grace period. */
const LAST_REPORTS = 5;
/** How much of that time the hooks of onLastFailure may take. */
const LAST_HOOKS = 3;
/** Daemons that take no `grace` end a claim a second after its time limit. */
const GRACE_OF_OLD_DAEMONS = 0.5;
const REPORTS_MAX = 4;
const LIST_MAX = 1024;
const WARNING_INTERVAL = 10;
const BLOCKED = "baton: the event loop is blocked: until it is free, the worker gives new tasks back and cannot react to SIGTERM\n";

interface Held {
  readonly key: string;
  readonly claim: Claim;
  readonly outbox: Outbox;
  readonly number: bigint;
  readonly startBy: number;
  readonly limitAt: number;
  /** Once the handler was told to stop: the claim's ending, and when the handler loses its slot. */
  stop?: { ending: Ending; problem: Problem; until: number };
  /** Once the worker has stopped waiting for the handler: how long the ending waits for the hooks. */
  endAt?: number;
  decided?: Ending;
  checkAt: number;
  heartbeatAt: number;
  retryAt: number;
  ended: boolean;
}

type Report = { senders: Held[]; operations: string[] };
type Renewal = { op: "heartbeat" | "check"; grace?: number };
type Answered = { results?: { error?: Problem; news?: number }[]; claims?: Claim[]; claimError?: Problem };

class Keeper {
  readonly #data: KeeperData;
  readonly #cluster: Cluster;
  readonly #announcer: Announcer;
  /** The claims to renew, from their grant until their ending is confirmed. */
  readonly #held = new Set<Held>();
  /** The claims whose handlers take up a slot, even if the claim is lost. */
  readonly #running = new Map<string, Held>();
  /** How many tasks the open requests may bring. */
  #asked = 0;
  #nextNumber = 0n;
  /** The last claim that a blocked event loop did not start. Nothing is claimed until the loop has come to it. */
  #missed: string | undefined;
  #polled: Manager | undefined;
  #reports = 0;
  /** It shrinks when a proxy refuses a report, until the operation that is too large travels alone. */
  #reportLengthMax = 512 << 10;
  #endingPoll = false;
  /** Whether the last request for tasks got all that it asked for. It is undefined until one is answered. */
  #backlog: boolean | undefined;
  #claimAt = 0;
  /** Whether the last request was answered without a problem. */
  #reachesCluster = false;
  readonly #restsUntil = new Map<string, number>();
  readonly #warnAt = { blocked: 0, request: 0 };
  #drainUntil: number | undefined;
  #soon: NodeJS.Immediate | undefined;
  #later: NodeJS.Timeout | undefined;

  constructor(data: KeeperData) {
    this.#data = data;
    this.#cluster = new Cluster(data.settings);
    this.#announcer = new Announcer(data, this.#cluster);
    if (!data.health) this.#start();
    else createServer((_, response) => this.#tellHealth(response)).listen(data.health, () => this.#start());
  }

  #start(): void {
    this.#data.port.on("message", (message: ToKeeper) => this.#receive(message));
    setInterval(() => this.#tick(), TICK * 1000);
    void this.#announcer.tick();
    this.#advance();
  }

  #tellHealth(response: ServerResponse): void {
    const problem = [
      !this.#reachesCluster && "the worker does not reach the cluster",
      this.#drainUntil !== undefined && "the worker is stopping",
      this.#missed !== undefined && "the event loop is blocked",
    ].find(Boolean);
    response.writeHead(problem ? 503 : 200, { "Content-Type": "text/plain" }).end(`${problem ?? "ok"}\n`);
  }

  #receive(message: ToKeeper): void {
    if (message.kind === "stop") {
      this.#drainUntil = Math.min(this.#drainUntil ?? Infinity, now() + message.drain);
      this.#tick();
      return;
    }
    if (message.kind === "serves") {
      this.#announcer.change(message.serves);
      return;
    }
    if (message.key === this.#missed) {
      this.#missed = undefined;
      this.#advance();
    }
    const held = this.#running.get(message.key);
    if (!held) return;
    if (message.kind === "end") {
      this.#running.delete(held.key);
      if (message.ending.op === "release" && message.ending.memoryFull) {
        delete message.ending.memoryFull;
        this.#restsUntil.set(held.claim.queue, now() + REST);
      }
      this.#end(held, message.ending);
      if (message.more) this.#later ??= setTimeout(() => this.#advance(), 2);
      else if (this.#running.size === 0) this.#advance();
      else this.#soon ??= setImmediate(() => this.#advance());
    } else if (message.kind === "decided") {
      held.decided = message.ending;
    } else if (message.kind === "reported") {
      held.endAt = 0;
    } else if (!held.ended) {
      held.outbox.add(message.update); // Logs and progress wait for the next tick.
      if (message.update.op === "checkpoint") this.#soon ??= setImmediate(() => this.#advance());
    }
  }

  #tick(): void {
    const time = now();
    this.#releaseUnstarted(time);
    for (const held of this.#running.values()) this.#enforceLimits(held, time);
    void this.#renew();
    void this.#announcer.tick();
    if (!this.#takesTasks && this.#polled && !this.#endingPoll) void this.#endPoll(this.#polled);
    this.#advance();
  }

  /** Tells a handler to stop when its time is over, and stops waiting for it after the grace period. */
  #enforceLimits(held: Held, time: number): void {
    const { timeLimit, attempt, maxTotalAttempts = Infinity, maxGrace = GRACE_OF_OLD_DAEMONS } = held.claim;
    if (time >= held.limitAt) {
      const reason = `timeout after ${timeLimit} s`;
      this.#interrupt(held, { op: "fail", reason, cutOff: true }, { code: "deadline_exceeded", detail: reason });
    } else if (time >= (this.#drainUntil ?? Infinity)) {
      const reason = "the worker has stopped";
      // A released task would run again even beyond its maxTotalAttempts.
      const ending: Ending = attempt < maxTotalAttempts ? { op: "release", cutOff: true } : { op: "fail", reason, cutOff: true };
      this.#interrupt(held, ending, { code: "claim_superseded", detail: reason });
    }
    if (!held.stop) return;
    if (held.endAt === undefined && time >= Math.min(held.stop.until, held.limitAt + maxGrace)) {
      held.endAt = Math.min(time + LAST_HOOKS, held.limitAt + maxGrace);
      this.#tell({ kind: "lost", key: held.key, problem: held.stop.problem });
    }
    if (time >= (held.endAt ?? Infinity)) this.#end(held, held.decided ?? held.stop.ending);
    if (time < held.stop.until || !held.ended) return;
    if (this.#data.grace > 0) this.#warn(`the handler of ${describe(held.claim)} has not ended in its grace period, and loses its slot`);
    this.#running.delete(held.key);
  }

  #interrupt(held: Held, ending: Ending, problem: Problem): void {
    if (held.stop) return;
    held.stop = { ending, problem, until: now() + this.#data.grace };
    this.#tell({ kind: "interrupt", key: held.key, problem, ending });
  }

  /** A time limit runs from the claim, so a task must not wait long for the event loop. */
  #releaseUnstarted(time: number): void {
    const from = (first: bigint) => [...this.#running.values()].filter(({ number }) => number >= first);
    const overdue = from(nextToStart(this.#data.gate)).some(({ startBy }) => time >= startBy);
    if (!overdue && this.#drainUntil === undefined) return;
    for (const held of from(skipTo(this.#data.gate, this.#nextNumber))) {
      this.#end(held, { op: "release", started: false });
      this.#running.delete(held.key);
      this.#missed = held.key;
    }
    // The console of a thread needs the main event loop, and a synchronous write to a full pipe would stop the renewals.
    if (overdue && this.#mayWarn("blocked")) write(2, BLOCKED, () => {});
  }

  get #takesTasks(): boolean {
    return this.#drainUntil === undefined && this.#missed === undefined;
  }

  /** Starts the requests that are due, and ends the thread when it has drained. */
  #advance(): void {
    clearImmediate(this.#soon);
    clearTimeout(this.#later);
    this.#soon = this.#later = undefined;
    while (this.#reports < REPORTS_MAX) {
      const { senders, operations } = this.#collect();
      if (senders.length === 0) break;
      void this.#report(senders, operations);
    }
    if (!this.#polled && this.#room() > 0) void this.#poll();
    if (this.#drainUntil === undefined) return;
    const isOverdue = now() >= this.#drainUntil + this.#data.grace + LAST_REPORTS;
    const isDrained = this.#held.size + this.#running.size === 0;
    if (isDrained) this.#announcer.leave(() => this.#advance());
    if ((isDrained && this.#asked === 0 && this.#announcer.hasLeft) || isOverdue) this.#exit();
  }

  #room(): number {
    if (!this.#takesTasks || now() < this.#claimAt || this.#openQueues().length === 0) return 0;
    const { concurrency } = this.#data;
    const heldMax = Math.min(2 * concurrency, LIST_MAX);
    return Math.max(0, Math.min(concurrency - this.#running.size, heldMax - this.#held.size) - this.#asked);
  }

  async #poll(): Promise<void> {
    const max = this.#room();
    this.#asked += max;
    this.#polled = this.#cluster.current;
    const wait = this.#data.health && !this.#reachesCluster ? 0 : POLL_WAIT; // The health check waits for an answer.
    const { value, problem } = await this.#post("/claims", this.#wish(max, wait), POLL_WAIT + PATIENCE);
    this.#polled = undefined;
    if (problem && !problem.retryable && this.#backlog === undefined) this.#exit(problem);
    this.#accept(max, value?.claims, problem);
    this.#advance();
  }

  /** Hanging up could lose tasks whose answer is on its way, so the manager is asked to answer now. */
  async #endPoll(manager: Manager): Promise<void> {
    this.#endingPoll = true;
    await this.#post("/claims", this.#wish(0), PATIENCE, manager);
    this.#endingPoll = false;
  }

  #accept(asked: number, claims: Claim[] = [], problem?: Problem): void {
    const time = now();
    this.#asked -= asked;
    if (problem) this.#claimAt = time + (problem.retryable || problem.code === "too_large" ? TICK : 1) * (1 + Math.random());
    else this.#backlog = claims.length === asked;
    for (const claim of claims) {
      const limit = claim.timeLimit ?? Infinity;
      const number = this.#takesTasks ? this.#nextNumber++ : -1n;
      const [key, outbox] = [keyOf(claim), new Outbox()];
      const [startBy, limitAt, checkAt] = [time + Math.min(1, limit / 10), time + limit, time + Math.min(CHECK_INTERVAL, limit / 4)];
      const held = { key, claim, number, outbox, startBy, limitAt, checkAt, heartbeatAt: 0, retryAt: 0, ended: false };
      this.#held.add(held);
      if (this.#takesTasks) this.#running.set(held.key, held);
      else this.#end(held, { op: "release", started: false });
    }
    if (claims.length > 0 && this.#takesTasks) this.#tell({ kind: "claims", claims });
  }

  /** Fills a report. A claim is in one report at a time, which keeps its operations in order. */
  #collect(): Report {
    const report: Report = { senders: [], operations: [] };
    const time = now();
    let length = 0;
    for (const held of this.#held) {
      if (held.outbox.inFlight > 0 || time < held.retryAt) continue;
      for (const operation of held.outbox.operations) {
        const json = encode(held, operation);
        if (report.operations.length === LIST_MAX || (length && length + json.length > this.#reportLengthMax)) return report;
        length += json.length;
        report.operations.push(json);
        if (held.outbox.inFlight++ === 0) report.senders.push(held);
      }
    }
    return report;
  }

  async #report(senders: Held[], operations: string[]): Promise<void> {
    const max = (this.#backlog || !this.#polled) && senders.some((held) => held.ended) ? this.#room() : 0;
    const handlerWaits = senders.some(({ outbox }) => outbox.operations.some(({ op }) => op === "checkpoint"));
    const body = `{"operations":[${operations}]${max > 0 ? `,"claim":${this.#wish(max, handlerWaits ? 0 : REPORT_WAIT)}` : ""}}`;
    const patience = senders.some((held) => held.retryAt > 0) ? ANSWER_TIMEOUT : PATIENCE;
    this.#asked += max;
    this.#reports++;
    const { value, problem } = await this.#post("/operations", body, patience);
    this.#reports--;
    if (max > 0) this.#accept(max, value?.claims, problem ?? value?.claimError);
    const tooLarge = problem?.code === "too_large";
    if (tooLarge && operations.length > 1) this.#reportLengthMax = Math.min(this.#reportLengthMax, body.length) / 2;
    const results: Answered["results"] = tooLarge && operations.length === 1 ? [{ error: problem }] : value?.results;
    let next = 0;
    for (const held of senders) {
      const count = held.outbox.inFlight;
      held.outbox.inFlight = 0;
      let decided = 0;
      for (const { error, news } of results?.slice(next, next + count) ?? []) {
        held.outbox.refusals = error?.code === "retry_later" ? held.outbox.refusals + 1 : 0;
        if (error?.retryable) break;
        const operation = held.outbox.operations.shift();
        assert(operation, "an operation stays in the outbox while it is in flight");
        this.#decided(held, operation, error, news);
        decided++;
      }
      if (held.outbox.refusals > 2 * this.#data.settings.urls.length && held.outbox.dropLog()) {
        this.#warn(`no manager has room for the log of task ${held.claim.taskId}, so lines are dropped`);
      }
      held.retryAt = decided < count ? now() + TICK : 0;
      next += count;
    }
    this.#advance();
  }

  #decided(held: Held, operation: Operation, problem?: Problem, news?: number): void {
    const { op } = operation;
    if (!this.#held.has(held)) return;
    if (problem && meansLost(problem)) {
      if (op === "complete") this.#warn(`task ${held.claim.taskId} finished too late: ${problem.detail}`);
      this.#lose(held, problem);
    } else if (op === "checkpoint") {
      this.#tell({ kind: "saved", key: held.key, problem, news });
    } else if (op === "log" || op === "progress") {
      if (problem) this.#warn(`the ${op} of task ${held.claim.taskId} was refused: ${problem.detail}`);
    } else if (problem && op !== "fail") {
      const what = "checkpoint" in operation ? "the wait" : op;
      const ending = { op: "fail", reason: `${what} was refused: ${problem.detail}`, dead: problem.code === "too_large" } as const;
      held.outbox.add(ending);
      this.#tell({ kind: "refused", claim: held.claim, ending });
    } else {
      if (problem) this.#warn(`the failure of task ${held.claim.taskId} was refused: ${problem.detail}`);
      this.#held.delete(held);
    }
  }

  async #renew(): Promise<void> {
    const time = now();
    const due = [...this.#held].filter((held) => time >= held.checkAt);
    if (due.length === 0) return;
    const grace = this.#data.grace + LAST_REPORTS; // The claim outlasts the grace period by the time that its ending may take.
    const heartbeat = ({ maxGrace }: Claim): Renewal => ({ op: "heartbeat", grace: maxGrace && Math.min(grace, maxGrace) });
    const operations = due.map((held) => encode(held, time >= held.heartbeatAt ? heartbeat(held.claim) : { op: "check" }));
    for (const held of due) held.checkAt = time + CHECK_INTERVAL;
    // If the answer is late, the next renewal goes to another manager. This one stays open, since its manager may only be slow.
    const manager = this.#cluster.current;
    const late = setTimeout(() => this.#cluster.leave(manager), (1000 * Math.min(...due.map((held) => held.claim.lease))) / 8);
    const { value } = await this.#post("/operations", `{"operations":[${operations}]}`, PATIENCE);
    clearTimeout(late);
    due.forEach((held, index) => {
      const result = value?.results?.[index];
      if (result?.error && meansLost(result.error)) this.#lose(held, result.error);
      else if (!result || result.error) held.checkAt = 0;
      else if (time >= held.heartbeatAt) held.heartbeatAt = time + held.claim.lease / 3 - TICK;
    });
  }

  /** Only a claim's first ending counts. */
  #end(held: Held, ending: Ending): void {
    if (held.ended) return;
    held.ended = true;
    held.outbox.add(ending);
  }

  #lose(held: Held, { detail }: Problem): void {
    held.ended = true;
    this.#held.delete(held);
    this.#tell({ kind: "lost", key: held.key, problem: { code: "claim_superseded", detail } });
  }

  async #post(path: string, body: string, patience: number, manager = this.#cluster.current) {
    const answer = await this.#cluster.tryOnce<Answered>({ method: "POST", path, body }, patience, manager);
    const problem = answer.problem ?? answer.value.results?.find(({ error }) => error?.retryable)?.error;
    this.#reachesCluster = !problem || problem.code === "too_large";
    if (!problem || problem.code === "too_large") return answer;
    this.#cluster.leave(manager);
    if ((problem.retryable || this.#backlog !== undefined) && this.#mayWarn("request")) {
      this.#warn(`${errorOf(problem).message}; the worker tries again`);
    }
    return answer;
  }

  #openQueues(): readonly string[] {
    const time = now();
    return this.#data.claimant.queues.filter((queue) => time >= (this.#restsUntil.get(queue) ?? 0));
  }

  #wish(max: number, wait = 0): string {
    const { claimant } = this.#data;
    const queues = max > 0 ? this.#openQueues() : claimant.queues;
    const waitMax = queues.length < claimant.queues.length ? REST : Infinity;
    return JSON.stringify({ max, wait: Math.min(wait, waitMax) || undefined, ...claimant, queues });
  }

  #exit(problem?: Problem): never {
    if (this.#held.size > 0) this.#warn(`the end of ${this.#held.size} tasks was not confirmed, so they may run again`);
    this.#tell({ kind: "stopped", problem });
    process.exit(); // This ends only the thread.
  }

  #mayWarn(about: "blocked" | "request"): boolean {
    if (now() < this.#warnAt[about]) return false;
    this.#warnAt[about] = now() + WARNING_INTERVAL;
    return true;
  }

  #warn(text: string): void {
    this.#tell({ kind: "warning", text });
  }

  #tell(message: FromKeeper): void {
    this.#data.port.postMessage(message);
  }
}

const meansLost = ({ code }: Problem) => code === "claim_superseded" || code === "not_found";
const encode = ({ claim: { taskId, token } }: Held, operation: Operation | Renewal) => JSON.stringify({ taskId, token, ...operation });

// An option such as --use-system-ca holds only for the thread that it was given to.
const { authorities } = workerData as KeeperData;
const trust = tls as Trust;
if (authorities && String(authorities) !== String(trust.getCACertificates?.())) trust.setDefaultCACertificates?.(authorities);
new Keeper(workerData);
