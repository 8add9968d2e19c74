// The managers of a cluster: which one to ask, the connections to each, and when to try again.
import { BatonError, OutcomeUnknown } from "../values/errors.js";
import { causeOf, errorOf, type Problem } from "../values/problems.js";
import { nextTurn, sleep } from "../values/timers.js";
import { fromStored, isRecord, now } from "../values/values.js";
import { Connection, identify, NotHttp, type Request } from "./connection.js";
import type { Settings } from "./settings.js";
import { Turns } from "./turns.js";

/** A manager that works answers within 10 s, if only to say that the center is away. */
export const ANSWER_TIMEOUT = 12;
const FIRST_TRY_TIMEOUT = 4;
const UNREACHED_TIMEOUT = 5;
const AVOID_SILENT_FOR = 10;
const REQUESTS_MAX = 256;
const SEARCH_TIMEOUT = 0.5;
const SEARCH_EVERY = 60;
const LOOPBACK = /^(127\.[\d.]+|\[::1\]|localhost)$/;
const HOW_TO_START = "start a manager with `baton dev`, or set BATON_URL to one that runs";
const HOW_TO_LOG_IN = "check BATON_SECRET_FILE, or the app's option `secret`";
const WHY_CLOSED = " (the manager has failed, or this is not its HTTP port, usually 8080)";
const CERTIFICATE_REFUSED = /ALERT.*(CERTIFICATE|UNKNOWN_CA|DECRYPT_ERROR)/;
/** The first requests of senders, waits and workers, and the member by which their answers differ from the JSON of another service. */
const MEMBERS = Object.entries({ tasks: /^\/tasks\?/, status: /^\/tasks\/.*\?logs=false/, claims: /^\/claims/ });
const TOO_LARGE: Problem = { code: "too_large", detail: "the request is too large for a proxy in front of Baton (HTTP 413)" };
export const CLOSED: Problem = { code: "closed", detail: "the app is closed" };

export type Manager = { readonly url: URL; idle: Connection[]; avoidUntil: number };
type Listed = { name: string; up: boolean; page?: string; drain?: string };
export type Answer<T> = { value: T; problem?: undefined } | { value?: undefined; problem: Problem };
type AskOptions = {
  timeout?: number;
  /** Names what the request stores, if a repetition would store it again. The request is then not repeated after a doubtful try. */
  once?: string;
  /** Names what the request stores, if the cluster recognises a repetition of this request, but not of the user's call. */
  deduplicated?: string;
  signal?: AbortSignal;
};

export class Cluster {
  current: Manager;
  readonly #managers: Manager[];
  readonly #connections = new Set<Connection>();
  readonly #turns = new Turns(REQUESTS_MAX);
  #seekAt = 0;
  #searchAt = 0;
  #firstSearch: Promise<void> | undefined;
  #hasSpread = false;
  /** Baton has answered at one of the addresses. */
  #reached = false;
  readonly #wrong = new Set<Manager>();
  closed = false;

  constructor(readonly settings: Settings) {
    this.#managers = settings.urls.map((url) => ({ url: new URL(url), idle: [], avoidUntil: 0 }));
    this.current = this.#managers[Math.floor(Math.random() * this.#managers.length)] as Manager;
  }

  /** Moves on to the next manager, unless another request has done so already. */
  leave(manager: Manager): void {
    if (manager !== this.current) return;
    const index = this.#managers.indexOf(manager);
    const others = [...this.#managers.slice(index + 1), ...this.#managers.slice(0, index)];
    this.current = others.find((other) => other.avoidUntil <= now()) ?? others[0] ?? manager;
  }

  /** Now and then, moves to a manager that reaches the center. Moving blindly could lead to the machine that has died with it. */
  async seekCenter(): Promise<void> {
    const others = this.#managers.filter((manager) => manager !== this.current);
    const other = others[Math.floor(Math.random() * others.length)];
    if (!other || now() < this.#seekAt) return;
    this.#seekAt = now() + 5;
    const { value } = await this.tryOnce<{ centerAwayFor?: number }>({ method: "GET", path: "/info" }, 0.5, other);
    if (value && value.centerAwayFor === undefined) this.current = other;
  }

  /** Makes one try, and leaves a manager that fails. It never throws. */
  async tryOnce<T>(request: Request, patience: number, manager?: Manager): Promise<Answer<T>> {
    if (this.settings.spread && now() >= this.#searchAt) {
      const search = this.#spread();
      this.#firstSearch ??= search;
    }
    if (this.#firstSearch && !manager) await this.#firstSearch;
    return this.#exchange(request, patience, manager ?? this.current);
  }

  /** Adds the cluster's other managers that answer. The first time, it also moves to a random one. */
  async #spread(): Promise<void> {
    this.#searchAt = now() + SEARCH_EVERY;
    const asked = this.current;
    const request = { method: "GET", path: "/managers" } as const;
    const { value, problem } = await this.#exchange<{ managers?: Listed[] }>(request, 2 * SEARCH_TIMEOUT, asked);
    if (problem && !problem.retryable && this.#reached) this.#searchAt = Infinity;
    const found = (await Promise.all(value?.managers?.map((row) => this.#add(row, asked.url)) ?? [])).flat();
    if (!this.#hasSpread) this.current = found[Math.floor(Math.random() * found.length)] ?? this.current;
    this.#hasSpread ||= found.length > 0;
  }

  async #add({ name, up, page, drain }: Listed, toldBy: URL): Promise<Manager[]> {
    const text = `${toldBy.protocol}//${page}/api/v1`;
    if (!up || drain || !page || !URL.canParse(text)) return [];
    const manager: Manager = { url: new URL(text), idle: [], avoidUntil: 0 };
    const known = this.#managers.find(({ url }) => url.href === manager.url.href);
    if (known) return [known];
    // Another machine's loopback address would lead to this machine.
    if (LOOPBACK.test(manager.url.hostname) && !LOOPBACK.test(toldBy.hostname)) return [];
    const { value } = await this.#exchange<{ manager?: string }>({ method: "GET", path: "/info" }, SEARCH_TIMEOUT, manager);
    if (value?.manager !== name) return [];
    this.#managers.push(manager);
    return [manager];
  }

  async #exchange<T>(request: Request, patience: number, manager: Manager): Promise<Answer<T>> {
    let connection: Connection | undefined;
    this.#reached ||= Boolean(request.fromHandler); // The handler's worker has reached it.
    try {
      // Two turns have a poll between them, which notices a connection that was closed while the event loop was busy.
      if (now() - (manager.idle.at(-1)?.usedAt ?? Infinity) > 0.01) await nextTurn().then(nextTurn);
      if (this.closed) return { problem: CLOSED };
      connection = this.#connectionTo(manager);
      const { status, bytes } = await connection.exchange(request, patience);
      if (connection.usable) manager.idle.push(connection);
      if (request.binary && status < 300) return { value: bytes as T };
      const text = bytes.toString();
      const body = status === 204 ? {} : fromStored(text);
      const needed = MEMBERS.find(([, path]) => path.test(request.path))?.[0];
      const isValue = status < 300 && isRecord(body) && (!needed || needed in (body as object));
      this.#reached ||= isValue || isProblem(body);
      if (isValue) return { value: body as T };
      if (isProblem(body)) {
        if (body.retryable) this.leave(manager);
        return { problem: status === 401 ? { ...body, hint: HOW_TO_LOG_IN } : body };
      }
      if (status === 413) return { problem: TOO_LARGE };
      const isOutage = status === 408 || status === 429 || (status >= 500 && status !== 501 && status !== 505);
      const isCut = status < 300 && !isRecord(body) && text.startsWith("{"); // A proxy may pass on a part of Baton's answer.
      const detail = `the answer (HTTP ${status}) is not from Baton's API: ${JSON.stringify(text.slice(0, 100))}`;
      return this.#failed(manager, detail, { outcomeUnknown: true }, !isOutage && !isCut);
    } catch (error) {
      if (error instanceof BatonError) return { problem: { code: error.code, detail: error.message } };
      if (connection?.timedOut) manager.avoidUntil = now() + AVOID_SILENT_FOR;
      // A balancer that has forgotten this connection has also forgotten the older ones.
      for (const idle of manager.idle.splice(0)) idle.close();
      return this.#explain(manager, error as Error, connection);
    }
  }

  /** Looks for a mistake behind a connection that has failed. */
  async #explain(manager: Manager, error: NodeJS.ErrnoException, connection?: Connection): Promise<{ problem: Problem }> {
    const { code = "", message, syscall } = error;
    if (error instanceof NotHttp) return this.#failed(manager, message, { outcomeUnknown: true }, true);
    const hungUp = connection?.established ? !connection.timedOut : code === "ECONNRESET";
    const lacksTls = /wrong.version.number|packet.length.too.long/i.test(message);
    const ignoresTls = manager.url.protocol === "https:" && connection?.timedOut && !connection.established;
    const server = (hungUp || lacksTls || ignoresTls) && !this.#reached && !this.closed && (await identify(manager.url));
    if (server) return this.#failed(manager, `this is a port of ${server}`, {}, true);
    if (connection?.established) {
      // In TLS 1.3, a client learns only by reading that its certificate was refused.
      return this.#failed(manager, message + (hungUp ? WHY_CLOSED : ""), { outcomeUnknown: true }, CERTIFICATE_REFUSED.test(code));
    }
    const isTls = lacksTls || Boolean(code && message && !syscall && !hungUp);
    const detail = lacksTls ? "this port has no TLS, so use http://" : message || code;
    return this.#failed(manager, detail, { unreached: true, hint: isTls ? "check BATON_TLS_DIR" : HOW_TO_START }, isTls);
  }

  /** A wrong address is final if all addresses are wrong. Once Baton has answered, the same signs mean an outage that will pass. */
  #failed(manager: Manager, detail: string, more: Partial<Problem>, looksWrong: boolean): { problem: Problem } {
    this.leave(manager);
    const problem = { code: "unavailable", detail: `${manager.url.origin}: ${detail}`, retryable: true };
    if (!looksWrong || this.#reached) return { problem: { ...problem, ...more } };
    if (this.#wrong.add(manager).size < this.#managers.length) return { problem: { ...problem, unreached: true } };
    this.#wrong.clear();
    return { problem: { ...problem, retryable: false, cause: "wrong_address", hint: "check BATON_URL and BATON_TLS_DIR" } };
  }

  /** Tries until there is an answer. */
  async ask<T>(request: Request, { timeout, once, deduplicated, signal }: AskOptions = {}): Promise<T> {
    const retries = new Retries(this.settings, timeout);
    let mayBeStored = false;
    return this.#turns.take(timeout ?? this.settings.sendTimeout, async () => {
      for (;;) {
        signal?.throwIfAborted();
        // A manager tries for some seconds before it refuses. Giving up earlier would turn that refusal into a doubt.
        const { value, problem } = await this.tryOnce<T>(request, once || deduplicated ? ANSWER_TIMEOUT : retries.patience(request.wait));
        if (!problem) return value;
        // Only numbered sends tell whether they stored anything, so any other write that broke off is in doubt.
        const inDoubt = problem.retryable && !problem.unreached && problem.code !== "retry_later";
        if (once && (inDoubt || problem.outcomeUnknown)) throw new OutcomeUnknown(once, problem.detail, causeOf(problem));
        mayBeStored ||= Boolean(inDoubt || problem.outcomeUnknown);
        const isOpen = problem.retryable || (deduplicated && problem.outcomeUnknown);
        if (!this.closed && isOpen && (await retries.pause(problem))) continue;
        if (deduplicated && mayBeStored && (isOpen || this.closed))
          throw new OutcomeUnknown(deduplicated, problem.detail, causeOf(problem));
        throw errorOf(this.closed ? CLOSED : problem);
      }
    });
  }

  close(): void {
    this.closed = true;
    for (const connection of this.#connections) connection.close();
  }

  #connectionTo(manager: Manager): Connection {
    for (let idle = manager.idle.pop(); idle; idle = manager.idle.pop()) {
      if (idle.usable) return idle;
      idle.close();
    }
    const connection: Connection = new Connection(manager.url, this.settings, () => {
      this.#connections.delete(connection);
      manager.idle = manager.idle.filter((other) => other !== connection);
    });
    this.#connections.add(connection);
    return connection;
  }
}

function isProblem(body: unknown): body is Problem {
  return isRecord(body) && ["code", "detail", "retryable"].every((field) => field in (body as object));
}

/** Paces the tries of one request: each manager once without a pause, and then with growing pauses. */
export class Retries {
  readonly #start = now();
  readonly #deadline: number;
  readonly #managers: number;
  #failures = 0;
  #reached = false;

  constructor(settings: Settings, timeout = settings.sendTimeout) {
    this.#deadline = this.#start + timeout;
    this.#managers = settings.urls.length;
  }

  /** How long the next try may take. It is given up early while there is another manager to try. */
  patience(wait = 0): number {
    const timeout = this.#failures < this.#managers - 1 ? FIRST_TRY_TIMEOUT : ANSWER_TIMEOUT;
    return wait + Math.max(1, Math.min(timeout, this.#deadline - now() - wait));
  }

  /** Waits until the next try is due, or returns false if there is to be none. */
  async pause(problem: Problem): Promise<boolean> {
    this.#reached ||= !problem.unreached;
    const repeats = ++this.#failures - this.#managers;
    if (now() >= this.#deadline) return false;
    if (repeats < 0) return true;
    if (!this.#reached && now() - this.#start >= UNREACHED_TIMEOUT) return false;
    await sleep(Math.min(20 * 2 ** repeats, 500) * (0.5 + Math.random() / 2));
    return true;
  }
}
