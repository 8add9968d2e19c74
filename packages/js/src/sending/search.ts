// Finds tasks by their input and by other filters, page by page.
import { inspect } from "node:util";
import { type Duration, invalid, PartialSearch } from "../values/errors.js";
import type { Status, TaskInfo } from "../values/records.js";
import { checkOptions, isRecord, seconds, segment, toJson } from "../values/values.js";
import type { Broker } from "./broker.js";
import { Run } from "./run.js";
import type { Task } from "./task.js";

const PAGE_MAX = 200;
const OPTIONS = ["where", "function", "queue", "state", "status", "parent", "newerThan", "olderThan", "limit", "allowPartial"];

export interface SearchOptions<Result = unknown> {
  /** Fields of the input at any depth, or headers, with the values that they must have. */
  where?: object | undefined;
  /** A task, or its name. */
  function?: Pick<Task<never, Result>, "name" | "send"> | string | undefined;
  queue?: string | undefined;
  /** One or more words such as "dead". It excludes `status`. */
  state?: string | readonly string[] | undefined;
  status?: Status | readonly Status[] | undefined;
  parent?: Run | string | undefined;
  newerThan?: Duration | undefined;
  olderThan?: Duration | undefined;
  limit?: number | undefined;
  /** Ends the loop without PartialSearch, even if some payloads were out of reach. */
  allowPartial?: boolean | undefined;
}

/** A task as it was when it was found. `info` is the task as the REST API lists it, and `run` is its handle. */
export type FoundTask<Result = unknown> = {
  id: string;
  function: string;
  queue: string;
  state: string;
  status: Status;
  run: Run<Result>;
  info: TaskInfo;
};

type Progress = { searched: number; percent: number; backTo?: string; partial: boolean };
type Page = { tasks: (TaskInfo & { taskType?: string; queue?: string })[]; next?: string; search?: Progress };

/** Each `for await` over it searches anew, and leaving the loop ends the search. The fields tell how far one with `where` has come. */
export class Search<Result = unknown> implements AsyncIterable<FoundTask<Result>> {
  /** The number of payloads that were read. */
  searched = 0;
  percent = 0;
  /** It has read the kept payloads that were stored since then. */
  backTo: Date | null = null;
  /** Some payloads were out of reach. */
  partial = false;
  readonly #broker: Broker;
  readonly #query: string;
  readonly #limit: number;
  readonly #allowsPartial: boolean;

  /** @internal */
  constructor(broker: Broker, options: SearchOptions<Result>) {
    checkOptions(options, OPTIONS);
    const { where, function: task, queue, state, status, parent, newerThan, olderThan, limit = Infinity } = options;
    if (!(limit >= 0 && Math.floor(limit) === limit)) throw invalid(`limit must be a whole number from 0 up, not ${inspect(limit)}`);
    if (parent instanceof Run && !parent.id) throw invalid("parent needs an id, and a run that was sent with tx has none at first");
    const ageOf = (age: Duration | undefined, what: string) => (age === undefined ? age : seconds(age, what).toFixed(3));
    const filters = {
      where: where === undefined ? where : conditionsOf(where),
      type: typeof task === "object" ? task.name : task,
      queue,
      state: state?.toString(),
      status: status?.toString(),
      parent: parent instanceof Run ? parent.id : parent,
      newerThan: ageOf(newerThan, "newerThan"),
      olderThan: ageOf(olderThan, "olderThan"),
    };
    this.#query = Object.entries(filters)
      .map(([name, text]) => (text === undefined ? "" : `&${name}=${segment(text)}`))
      .join("");
    this.#broker = broker;
    this.#limit = limit;
    this.#allowsPartial = options.allowPartial === true;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<FoundTask<Result>, void, undefined> {
    let [left, cursor]: [number, string | undefined] = [this.#limit, undefined];
    this.#note();
    while (left > 0) {
      const path: string = `/tasks?limit=${Math.min(left, PAGE_MAX)}${this.#query}${cursor ? `&cursor=${segment(cursor)}` : ""}`;
      const page = await this.#broker.cluster.ask<Page>({ method: "GET", path });
      this.#note(page.search);
      for (const info of page.tasks.slice(0, left)) {
        const { taskId: id, taskType = "", queue = "", state, status } = info;
        left--;
        yield { id, function: taskType, queue, state, status, run: new Run(this.#broker, id), info };
      }
      cursor = page.next;
      if (!cursor) break;
    }
    if (this.partial && !this.#allowsPartial && left > 0) throw new PartialSearch();
  }

  #note({ searched = 0, percent = 0, backTo, partial = false }: Partial<Progress> = {}): void {
    Object.assign(this, { searched, percent, backTo: backTo ? new Date(backTo) : null, partial });
  }
}

/** Returns a JSON object of paths and texts. The values are converted as an input is, so they equal those of the payloads. */
function conditionsOf(where: object): string | undefined {
  if (!isRecord(where)) throw invalid("where must be an object, such as { customer: 4711 }");
  const conditions = Object.entries(where).flatMap(([name, value]) => flatten(name, value));
  return conditions.length > 0 ? JSON.stringify(Object.fromEntries(conditions)) : undefined;
}

function flatten(path: string, given: unknown): [string, string][] {
  const value = typeof Object(given).toJSON === "function" ? Object(given).toJSON() : given;
  const fields = isRecord(value) && path.length <= 200 ? Object.entries(value) : []; // The length ends a circular reference.
  if (fields.length > 0) return fields.flatMap(([name, field]) => flatten(`${path}.${name}`, field));
  if (typeof value === "string" || typeof value === "bigint") return [[path, String(value)]];
  // Leaving out a condition whose value is undefined would find the tasks of everybody.
  if (value === null || typeof value === "number" || typeof value === "boolean")
    return [[path, toJson(value, `${inspect(path)} in where`)]];
  throw invalid(`where needs a single value for ${inspect(path)}, not ${inspect(value, { depth: 0 })}`);
}
