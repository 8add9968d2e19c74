// A task as its sender sees it: its options, its typed calls, and how a call is written for the REST API.
import { type Duration, invalid } from "../values/errors.js";
import type { Claim, NewTask } from "../values/records.js";
import { backoffOf, checkOptions, isRecord, seconds, secondsLeft, toJson } from "../values/values.js";
import type { MessageOptions } from "./by-key.js";
import type { Run } from "./run.js";

interface Options {
  queue: string;
  /** How many attempts may fail, by an error or at the time limit. A worker that is killed or stopped uses none up. */
  attempts: number;
  maxExpiries: number;
  maxTotalAttempts: number;
  /** The pause after a failure: a growing one such as "10s..1h", or a fixed one. */
  backoff: Duration;
  /** The time limit of one attempt. */
  timeout: Duration;
  totalTimeout: Duration;
  waitTimeout: Duration;
  ttl: Duration;
  delay: Duration;
  at: Date | string;
  /** From 1 to 10. Higher runs first, and the default is 5. */
  priority: number;
  /** An idempotency key: sending it again to the same queue returns the first run. */
  key: string;
  /** Tasks with the same ordering key run one at a time, in order. */
  orderKey: string;
  /** An ordering key that also cancels the key's earlier task, unless that has begun. With `delay`, it debounces. */
  latest: string;
  /** With `latest`: the longest delay, counted from the first task that was replaced. */
  maxDelay: Duration;
  fairKey: string;
  fairWeight: number;
  title: string;
  labels: readonly string[];
  headers: Readonly<Record<string, string>>;
  /** Runs or ids of tasks that must finish first. */
  after: readonly (Run | string)[];
  onFailed: "fail" | "ignore" | "wait";
  parent: { readonly id: string; readonly token: string };
  withCompletion: boolean;
  /** A client of `pg`. The task is written to the outbox in its transaction, and exists only if that commits. */
  tx: Transaction;
}
export type SendOptions = { [Name in keyof Options]?: Options[Name] | undefined };

/** The part of a client of npm's `pg` that is used here. */
export type Transaction = { query(text: string, values: string[]): PromiseLike<unknown> };

export interface ScheduleOptions {
  /** Five fields as in crontab(5), or a shorthand such as "@daily". */
  cron?: string | undefined;
  /** The time zone of `cron`, such as "Europe/Berlin". The default is UTC. */
  zone?: string | undefined;
  /** An interval of at least a second, instead of `cron`. */
  every?: Duration | undefined;
  /** Which of the times that passed over a minute ago get a run. The default is "last". */
  missed?: "last" | "all" | "skip" | undefined;
  /** What happens when a time comes while the last run is unfinished. The default is "skip". */
  overlap?: "skip" | "queue" | "allow" | undefined;
}

/** With `result: false`, what the handler returns is not stored. */
export type TaskOptions = Omit<SendOptions, "tx"> & ScheduleOptions & { result?: boolean };

/** The part of Standard Schema that is used here. Zod, Valibot and ArkType have it. */
export interface Schema<Input = unknown, Output = Input> {
  readonly "~standard": {
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
    readonly validate: (value: unknown) => Validated<Output> | Promise<Validated<Output>>;
  };
}
type Issue = { readonly message: string; readonly path?: readonly (PropertyKey | { key: PropertyKey })[] | undefined };
type Validated<Output> = { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

/** A call of a task that has not been sent yet. */
export interface Call<Result = unknown> {
  readonly name: string;
  readonly input: object;
  readonly options: SendOptions;
  readonly schema?: Schema | undefined;
  /** Never set. It carries the type of the result. */
  readonly "~result"?: Result;
}

/** A call on its way, as a hook sees it. A hook may change the headers. */
export type Outgoing = Call & { readonly queue: string; readonly headers: Record<string, string> };

/** The input may be left out if it has no required field. */
type Arguments<Input> = Record<never, never> extends Input ? [input?: Input, options?: SendOptions] : [input: Input, options?: SendOptions];

export interface Task<Input, Result> {
  readonly name: string;
  /** Returns once the task is on disk, or with the option `tx`, once its row is written in that transaction. */
  send(...args: Arguments<Input>): Promise<Run<Result>>;
  /** Sends any number of tasks in their order. Throws SendManyError if some are refused. */
  sendMany(inputs: Iterable<Input>, options?: SendOptions): Promise<Run<Result>[]>;
  /** Prepares a call for `app.sendMany`, `job.spawn` or `job.gather`. */
  call(...args: Arguments<Input>): Call<Result>;
  /** Like `run.signal()`, for the run that was sent with this `key`. Throws the code `not_found` if there is none. */
  signal(key: string, name: string, value?: unknown): Promise<boolean>;
  /** Like `run.message()`, for the run that was sent with this `key`. With `start`, it first starts a run unless one is going on. */
  message(key: string, name: string, value?: unknown, options?: MessageOptions<Input>): Promise<Run<Result>>;
  /** The same task with other default options. */
  options(options: SendOptions): Task<Input, Result>;
}

const LIMITS = ["maxExpiries", "maxTotalAttempts"];
const UNCHANGED = ["queue", "priority", "orderKey", "latest", "fairKey", "fairWeight", "labels", "onFailed", "withCompletion"];
const DURATIONS = ["totalTimeout", "waitTimeout", "ttl", "maxDelay"];
const CONVERTED: { [Name in keyof Options]?: (value: Options[Name]) => object } = {
  attempts: (maxAttempts) => ({ maxAttempts }),
  backoff: backoffOf,
  timeout: (timeout) => ({ executionTimeout: seconds(timeout, "timeout") }),
  delay: (delay) => ({ delay: secondsLeft(delay, "delay") }),
  at: (at) => ({ runAt: (at as Date).toJSON?.() ?? String(at) }),
  key: (requestId) => ({ requestId }),
  title: (taskName) => ({ taskName }),
  headers: () => ({}), // They are added after the hooks have run.
  after: (runs) => ({ after: [runs].flat().map(idOf) }),
  parent: (job) => ({ parent: String(job.id), parentToken: job.token }),
};
const OPTION_NAMES = [...LIMITS, ...UNCHANGED, ...DURATIONS, ...Object.keys(CONVERTED), "tx"];

/** An option that is undefined leaves the default in place, headers add up, and `at` and `delay` replace each other. */
export function mergeOptions(defaults: SendOptions, options?: SendOptions): SendOptions {
  if (options === undefined) return defaults;
  checkOptions(options, OPTION_NAMES);
  const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined));
  if (options.headers) {
    if (!isRecord(options.headers)) throw invalid("headers must be a plain object of strings");
    given.headers = { ...defaults.headers, ...options.headers };
  }
  const { at: _at, delay: _delay, ...untimed } = defaults;
  return { ...("at" in given || "delay" in given ? untimed : defaults), ...given };
}

/** Parents that fill their queue must not keep their own children out of it. Only a cluster that gives claims a uid knows the option. */
export function overLimitFor(parent: Claim, { queue = "default" }: SendOptions): { overLimit?: true } {
  return parent.uid && queue === parent.queue ? { overLimit: true } : {};
}

export function encode({ name, input, options }: Call): NewTask {
  const task: NewTask & Record<string, unknown> = { queue: "default", taskType: name, payload: toJson(input, `the input of ${name}`) };
  if (!task.payload.startsWith("{")) throw invalid(`the input of ${name} must be an object, such as { user: 7 }`);
  if (options.key) task.payload = JSON.stringify(JSON.parse(task.payload, sortFields)); // Baton compares the payloads of a key as bytes.
  for (const [option, value] of Object.entries(options)) {
    if (value === null || option === "tx") continue;
    if (typeof value !== "string" && option !== "parent") toJson(value, option);
    const convert = CONVERTED[option as keyof Options];
    if (convert) Object.assign(task, convert(value as never));
    else task[option] = DURATIONS.includes(option) ? seconds(value as Duration, option) : value;
  }
  return task;
}

function idOf(run: Run | string): string {
  const id = typeof run === "string" ? run : run?.id;
  if (id !== undefined) return id;
  throw invalid("the option after needs ids, and a run that was sent with tx has no id until it is found by its key");
}

function sortFields(_: string, value: object): object {
  return isRecord(value) ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value;
}

export async function validate(schema: Schema, input: unknown, refuse: (reason: string) => Error): Promise<unknown> {
  const result = await schema["~standard"].validate(input);
  if (!result.issues) return result.value;
  const describe = ({ path = [], message }: Issue) =>
    `${["input", ...path].map((step) => String(typeof step === "object" ? step.key : step)).join(".")}: ${message}`;
  throw refuse(result.issues.map(describe).join("; "));
}
