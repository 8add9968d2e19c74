// The requests that the page makes. Each has a deadline, and fails with a Refusal when the server said no.
import { parseExactly } from "../parts/json";
import type {
  Action,
  Agent,
  AgentOrder,
  Answers,
  Audit,
  Caller,
  Center,
  ErrorGroup,
  EventPage,
  Exchange,
  Explanation,
  Info,
  LogPage,
  Outcome,
  Past,
  Problem,
  Queue,
  Schedule,
  Settings,
  Span,
  Task,
  TaskPage,
  Topic,
  TopicEvent,
  TypeList,
} from "./types";

const DEADLINE_MS = 15_000;
// The header Date has whole seconds, and an answer takes time.
const CLOCK_NOISE_MS = 5000;
const EVENT_REQUESTS_MAX = 3;
export const LIMIT_MAX = 1000;

export type Query = Record<string, string | number | undefined>;

export class Refusal extends Error {
  constructor(
    readonly status: number,
    readonly problem: Problem,
  ) {
    super(problem.detail);
  }
}

export const isRefusal = (error: unknown, code: string) => error instanceof Refusal && error.problem.code === code;

/** The user lacks the right, or the manager or the cluster is too old. */
export function noneIfRefused(error: unknown): never[] {
  const status = error instanceof Refusal ? error.status : 0;
  if (status === 403 || status === 404 || isRefusal(error, "unsupported_version")) return [];
  throw error;
}

/** The manager lacks the route, or the center the feature. */
export const isTooOld = (error: unknown) =>
  isRefusal(error, "unsupported_version") || (error instanceof Refusal && error.status === 404);

export function nullIfTooOld(error: unknown): null {
  if (isTooOld(error)) return null;
  throw error;
}

/** Builds "?a=1&b=2" from the values that are set, or "" if none is. */
export function queryText(query: Query): string {
  const pairs = Object.entries(query).flatMap(([name, value]) => (value ? `${name}=${encodeURIComponent(value)}` : []));
  return pairs.length > 0 ? `?${pairs.join("&")}` : "";
}

export function apiUrl(path: string, query: Query = {}): string {
  return new URL(`api/v1${path}${queryText(query)}`, document.baseURI).href;
}

/** By how much the browser's clock is wrong, if it is. */
export let serverAheadMs = 0;

async function request(url: string, options: RequestInit = {}): Promise<Response> {
  const response = await fetch(url, { ...options, cache: "no-store", signal: AbortSignal.timeout(DEADLINE_MS) });
  const ahead = Date.parse(response.headers.get("Date") ?? "") - Date.now();
  serverAheadMs = Math.abs(ahead) > CLOCK_NOISE_MS ? ahead : 0;
  if (response.ok) return response;
  // A response that is not a problem document comes from a proxy.
  if (!response.headers.get("Content-Type")?.includes("problem+json")) throw new Error(`HTTP ${response.status}`);
  throw new Refusal(response.status, await response.json());
}

async function get<T>(path: string, query?: Query): Promise<T> {
  return (await request(apiUrl(path, query))).json();
}

/** A text is JSON already. */
async function send<T>(method: string, path: string, json: object | string): Promise<T> {
  const headers = { "Content-Type": "application/json" };
  const body = typeof json === "string" ? json : JSON.stringify(json);
  return (await request(apiUrl(path), { method, headers, body })).json();
}

const post = <T>(path: string, body: object = {}) => send<T>("POST", path, body);

const task = (id: string) => `/tasks/${encodeURIComponent(id)}`;
const queue = (name: string) => `/queues/${encodeURIComponent(name)}`;

/** A browser resolves these three, so the request would be one about another path. */
function segment(name: string, hint?: string): string {
  if (!["", ".", ".."].includes(name)) return encodeURIComponent(name);
  throw new Refusal(400, { code: "invalid_argument", detail: `no URL can name "${name}"`, hint });
}
const inTopic = (name: string) => segment(name, "Use baton topic");
const topic = (name: string) => `/topics/${encodeURIComponent(name)}`;
const subscription = (name: string, queue: string) => `${topic(name)}/subscriptions/${inTopic(queue)}`;
const schedule = (name: string) => `/schedules/${segment(name, "Use baton schedule")}`;

export const api = {
  whoAmI: () => get<Caller>("/whoami"),
  logIn: (secret: string) =>
    request(apiUrl("/login"), { method: "POST", headers: { Authorization: `Bearer ${secret}` } }),
  logOut: () => request(apiUrl("/logout"), { method: "POST" }),

  info: () => get<Info>("/info"),
  status: () => get<Answers["/status"]>("/status"),
  past: (queue: string | undefined, span: Span) => get<Past>("/past", { queue, span }),
  center: () => get<Center>("/center"),
  centers: async (evenWithoutLeader?: "true") =>
    (await get<Answers["/centers"]>("/centers", { evenWithoutLeader })).centers,
  audit: () => get<Audit>("/audit"),
  managers: async () => (await get<Answers["/managers"]>("/managers")).managers,
  shards: async () => (await get<Answers["/shards"]>("/shards")).shards,
  workers: (query: Query) => get<Answers["/workers"]>("/workers", query),
  orderAgent: (name: string, order: AgentOrder) => post<Agent>(`/workers/${encodeURIComponent(name)}/${order}`),

  queues: (query: Query) => get<Answers["/queues"]>("/queues", query),
  queue: (name: string) => get<Queue & { settings: Settings }>(queue(name)),
  setSettings: (name: string, changes: Settings) => send<Queue>("PATCH", queue(name), changes),
  setPaused: (name: string, paused: boolean) => post<Queue>(`${queue(name)}/${paused ? "pause" : "resume"}`),
  setStrategy: (name: string, strategy: string) => send<Queue>("PATCH", queue(name), { strategy }),
  purge: async (name: string, dryRun: boolean) =>
    (await post<{ tasks: number }>(`${queue(name)}/purge`, { dryRun })).tasks,

  topics: async () => (await get<Answers["/topics"]>("/topics")).topics,
  topic: (name: string) => get<Topic>(topic(name)),
  createTopic: (fields: object) => post<Topic>("/topics", fields),
  setTopic: (name: string, changes: Settings) => send<Topic>("PATCH", topic(name), changes),
  removeTopic: (name: string) => request(apiUrl(topic(name)), { method: "DELETE" }),
  publish: (name: string, event: object) => post<{ offset: number }>(`${topic(name)}/events`, event),
  readTopic: (name: string, query: Query) => get<Answers["/topics/{topic}/events"]>(`${topic(name)}/events`, query),
  entity: (name: string, id: string) => get<TopicEvent>(`${topic(name)}/entities/${inTopic(id)}`),
  subscribe: (name: string, queue: string, how: object) => send<Topic>("PUT", subscription(name, queue), how),
  unsubscribe: (name: string, queue: string) => request(apiUrl(subscription(name, queue)), { method: "DELETE" }),
  seek: (name: string, queue: string, how: object) =>
    post<{ oldTasks: { dead: number; held: number } }>(`${subscription(name, queue)}/seek`, how),

  schedule: (name: string) => get<Schedule & { runs: Task[] }>(schedule(name)),
  setSchedulePaused: (name: string, paused: boolean) => post(`${schedule(name)}/${paused ? "pause" : "resume"}`),
  runSchedule: (name: string) => post<{ taskId: string }>(`${schedule(name)}/run`),
  removeSchedule: (name: string) => request(apiUrl(schedule(name)), { method: "DELETE" }),

  exchanges: async () => (await get<Answers["/exchanges"]>("/exchanges")).exchanges,
  exchange: (name: string) => get<Exchange>(`/exchanges/${encodeURIComponent(name)}`),

  types: (query: Query) => get<TypeList>("/types", query),
  calls: async (ids: string[]) => (await get<Answers["/calls"]>("/calls", { tasks: ids.join() })).calls,
  tasks: (query: Query) => get<TaskPage>("/tasks", query),

  create: (fields: object) => post<{ taskId: string }>("/tasks", fields),
  task: async (id: string) => parseExactly(await (await request(apiUrl(task(id)))).text()) as Task,
  signal: (id: string, name: string, json: string) => send("POST", `${task(id)}/signals/${segment(name)}`, json),
  message: (id: string, name: string, json: string, messageId: string) =>
    send("POST", `${task(id)}/messages/${segment(name)}${queryText({ id: messageId })}`, json),
  workflow: async (id: string) =>
    parseExactly(await (await request(apiUrl(`${task(id)}/workflow`))).text()) as Answers["/tasks/{id}/workflow"],
  requestCancel: (id: string) => post(`${task(id)}/request-cancel`),
  explain: (id: string) => get<Explanation>(`${task(id)}/explain`),
  history: (id: string) => get<Answers["/tasks/{id}/history"]>(`${task(id)}/history`, { limit: LIMIT_MAX }),
  retry: (id: string, repeatSteps?: boolean, force?: boolean) =>
    post<{ newTaskId: string }>(`${task(id)}/retry`, { repeatSteps, force }),
  forceRedrive: (id: string) => post(`${task(id)}/redrive`, { force: true }),
  migrate: (id: string, how: { to?: string; token?: string; now?: boolean }) => post<Task>(`${task(id)}/migrate`, how),
  logs: (id: string, cursor?: string) => get<LogPage>(`${task(id)}/logs`, { cursor }),

  errorGroups: (query: Query) => get<Answers["/dead/groups"]>("/dead/groups", query),
};

type Search = [filter: Query, wanted: number, requests: number, cursor?: string];

/** Up to `wanted` rows. The server may answer with short pages; at most `requests` of them are joined. */
async function find<Row>(list: "tasks" | "schedules", ...[filter, wanted, requests, cursor]: Search) {
  const rows: Row[] = [];
  let next = cursor;
  for (let left = requests; left > 0 && rows.length < wanted; left--) {
    const limit = Math.min(wanted - rows.length, LIMIT_MAX);
    const page = await get<Record<typeof list, Row[]> & { next?: string }>(`/${list}`, {
      ...filter,
      limit,
      cursor: next,
    });
    rows.push(...page[list]);
    next = page.next;
    if (!next) break;
  }
  return { rows, next };
}

export const findTasks = (...search: Search): Promise<TaskPage> =>
  find<Task>("tasks", ...search).then(({ rows, next }) => ({ tasks: rows, next }));
export const findSchedules = (...search: Search) =>
  find<Schedule>("schedules", ...search).then(({ rows, next }) => ({ schedules: rows, next }));

/** Up to `wanted` events that end at the cursor. The server's pages may be short or empty, so several are joined. */
export async function findEvents(filter: Query, wanted: number, cursor: string): Promise<EventPage> {
  const found: EventPage = { events: [], before: cursor };
  for (let left = EVENT_REQUESTS_MAX; left > 0 && found.before && found.events.length < wanted; left--) {
    const limit = wanted - found.events.length;
    const page = await get<EventPage>("/events/past", { ...filter, limit, before: found.before, details: "true" });
    found.events.unshift(...page.events);
    found.before = page.before;
  }
  return found;
}

/** The outcome for each task, as the answers come. */
export async function* actOnTasks(action: Action, ids: string[], dryRun: boolean): AsyncGenerator<Outcome> {
  for (let first = 0; first < ids.length; first += LIMIT_MAX) {
    const taskIds = ids.slice(first, first + LIMIT_MAX);
    yield* (await post<{ tasks: Outcome[] }>("/actions", { action, taskIds, dryRun })).tasks;
  }
}

interface DeadOutcome {
  matched: number;
  changed: number;
  overtaken?: number;
  next?: string;
}

/** Yields the counts of each request needed to process a group. */
export async function* actOnDead(action: "redrive" | "discard", { queue, group }: ErrorGroup, dryRun: boolean) {
  let cursor: string | undefined;
  do {
    const body = { queue, group, dryRun, cursor };
    const part = await post<DeadOutcome>(`/dead/${action}`, body);
    yield part;
    cursor = part.next;
  } while (cursor);
}

export const tailUrl = (name: string, query: Query) => apiUrl(`${topic(name)}/events`, query);

export const contentUrl = (id: string, part: "payload" | "result" | "headers" | "checkpoint", query?: Query) =>
  apiUrl(`${task(id)}/${part}`, query);

/** A payload, a result, headers or a checkpoint; null when it is not kept. */
export async function readContent(url: string): Promise<Uint8Array<ArrayBuffer> | null> {
  try {
    return new Uint8Array(await (await request(url)).arrayBuffer());
  } catch (error) {
    if (error instanceof Refusal && error.status === 404) return null;
    throw error;
  }
}
