// The schedules that an app defines, and how they get into the cluster. Each is named APP/TASK, and records the app's name.
import { inspect } from "node:util";
import { ANSWER_TIMEOUT, type Cluster } from "../transport/cluster.js";
import { BatonError, invalid } from "../values/errors.js";
import { sleep } from "../values/timers.js";
import { seconds, segment, toJson } from "../values/values.js";
import { type Call, encode, type ScheduleOptions } from "./task.js";

const NOT_FOR_RUNS = ["key", "after", "parent", "at", "title", "latest"] as const;
const POLICIES = { missed: ["last", "all", "skip"], overlap: ["skip", "queue", "allow"] };
const PAUSE_MS = 2000;
const PAUSE_AFTER_REFUSAL_MAX_MS = 60_000;

export type ScheduleChange = "created" | "changed" | "unchanged" | "removed";
type Warn = (text: string) => void;
type Answer = Partial<Record<"created" | "changed" | "differs" | "paused" | "overdue", boolean> & Record<"warning" | "problem", string>>;
type Page = { schedules: { name: string; app?: string }[]; next?: string };

export class Schedules {
  readonly #app: string | undefined;
  readonly #bodies = new Map<string, string>();

  constructor(app: string | undefined) {
    this.#app = app;
  }

  /**
   * Checks a task's schedule, and returns the function that sets it, or removes that of an earlier definition, and tells whether
   * it is new. Only the cluster judges the cron expression and the zone.
   */
  prepare(call: Call, timing: ScheduleOptions): () => boolean | undefined {
    const app = this.#app;
    const name = `${app}/${call.name}`;
    if (!Object.values(timing).some(isGiven)) return () => void this.#bodies.delete(name);
    if (!app) throw invalid(`the task ${call.name} has a schedule, so its app needs a name of its own, as in new App({ name: "shop" })`);
    if (String(app).includes("/") || !/^[\w.:/+-]{1,160}$/.test(name)) {
      throw invalid(`${inspect(name)} cannot name a schedule: use up to 160 of A-Z a-z 0-9 - _ . : / +, and no / in the app's name`);
    }
    checkRuns(name, call);
    const body = toJson({ ...encode(call), ...encodeTiming(name, timing), headers: call.options.headers, app }, `the schedule ${name}`);
    return () => this.#bodies.size < this.#bodies.set(name, body).size;
  }

  /**
   * Tries until all exist or the cluster is closed, and reports each failure. It changes and removes nothing, because a worker may be
   * older than the schedules.
   */
  async createMissing(cluster: Cluster, warn: Warn): Promise<void> {
    const created = new Set<string>();
    let pause = PAUSE_MS;
    const isMissing = () => [...this.#bodies.keys()].some((name) => !created.has(name));
    while (isMissing()) {
      pause = Math.min(2 * pause, PAUSE_AFTER_REFUSAL_MAX_MS);
      for (const [name, body] of this.#bodies) {
        if (created.has(name)) continue;
        try {
          const request = { method: "PUT", path: `${pathOf(name)}?ifMissing=true`, body } as const;
          report(name, await cluster.ask<Answer>(request, { timeout: ANSWER_TIMEOUT }), warn);
          created.add(name);
        } catch (error) {
          if (cluster.closed) return;
          const { retryable, message } = error as BatonError;
          if (retryable) {
            warn(`the schedule ${name} cannot be created yet: ${message}`);
            pause = PAUSE_MS;
            break;
          }
          warn(`the schedule ${name} cannot be created: ${message}; its task does not run by the clock`);
        }
      }
      if (isMissing()) await sleep(pause, undefined, { ref: false });
    }
  }

  /** Yields each schedule's name with what became of it. Nothing is removed unless all that the app defines have been set. */
  async *sync(cluster: Cluster, prune: boolean, warn: Warn): AsyncGenerator<[string, ScheduleChange]> {
    if (!this.#app) throw invalid('to sync its schedules, an app needs a name, as in new App({ name: "shop" })');
    for (const [name, body] of this.#bodies) {
      const { created, changed, warning } = await change(cluster, "PUT", name, body);
      if (warning) warn(`the schedule ${name}: ${warning}`);
      yield [name, created ? "created" : changed ? "changed" : "unchanged"];
    }
    if (!prune) return;
    const listed = await namesOf(cluster, this.#app);
    const hidden = [...this.#bodies.keys()].find((name) => !listed.has(name));
    if (hidden) throw new BatonError("denied", `pruning needs the right look, and this user cannot see the schedule ${hidden}`);
    for (const name of listed) {
      if (this.#bodies.has(name)) continue;
      await change(cluster, "DELETE", name);
      yield [name, "removed"];
    }
  }
}

const isGiven = <T>(value: T): value is NonNullable<T> => value !== undefined && value !== null;
const pathOf = (name: string) => `/schedules/${segment(name)}`;

/** Says so if the schedule in the cluster does not do what the code declares. */
function report(name: string, { created, warning, differs, paused, overdue, problem }: Answer, warn: Warn): void {
  if (created && warning) warn(`the schedule ${name}: ${warning}`);
  if (differs) warn(`the schedule ${name} has another definition in the cluster; \`baton-client sync\` sets this one`);
  if (paused) warn(`the schedule ${name} is paused; \`baton schedule resume\` ends the pause`);
  else if (overdue) warn(`the schedule ${name} is overdue: ${problem ?? "the reason is unknown"}`);
}

function checkRuns(name: string, { options, schema }: Call): void {
  const refused = NOT_FOR_RUNS.find((option) => isGiven(options[option]));
  if (refused) throw invalid(`the runs of the schedule ${name} cannot have the option ${refused}`);
  const checked = schema?.["~standard"].validate({});
  if (checked instanceof Promise)
    checked.catch(() => {}); // An asynchronous schema is left to the worker.
  else if (checked?.issues) throw invalid(`the schedule ${name} runs its task with the input {}, which its schema refuses`);
}

function encodeTiming(name: string, timing: ScheduleOptions): object {
  const every = isGiven(timing.every) ? seconds(timing.every, "every") : undefined;
  if (isGiven(timing.cron) === isGiven(every) || (isGiven(timing.zone) && isGiven(every))) {
    throw invalid(`the schedule ${name} needs either cron, which may have a zone, or every`);
  }
  if (isGiven(every) && every < 1) throw invalid(`the schedule ${name} cannot run more often than every second`);
  for (const option of ["missed", "overlap"] as const) {
    const [value, choices] = [timing[option], POLICIES[option]];
    if (isGiven(value) && !choices.includes(value)) {
      throw invalid(`the option ${option} must be one of ${choices.join(", ")}, not ${inspect(value)}`);
    }
  }
  return { ...timing, every };
}

async function change(cluster: Cluster, method: "PUT" | "DELETE", name: string, body?: string): Promise<Answer> {
  try {
    return await cluster.ask<Answer>({ method, path: pathOf(name), body });
  } catch (error) {
    const { code, message, retryable, causeCode } = error as BatonError;
    if (method === "DELETE" && code === "not_found") return {}; // An earlier try or another process has removed it.
    throw new BatonError(code, `the schedule ${name}: ${message}`, retryable, causeCode);
  }
}

async function namesOf(cluster: Cluster, app: string): Promise<Set<string>> {
  const names = new Set<string>();
  for (let cursor = ""; ;) {
    const page = await cluster.ask<Page>({ method: "GET", path: `/schedules?app=${segment(app)}${cursor}` });
    for (const schedule of page.schedules) if (schedule.app === app) names.add(schedule.name);
    if (!page.next) return names;
    cursor = `&cursor=${segment(page.next)}`;
  }
}
