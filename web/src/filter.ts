// Translates the task list's filter language (docs/reference/page.md) into a query for GET /tasks.
import { STATES } from "./api/types.ts";

export interface Filter {
  query: Record<string, string>;
  /** The first term that was not understood. */
  wrong?: string;
}

const PARAMETERS = new Map([
  ["queue:", "queue"],
  ["type:", "type"],
  ["worker:", "worker"],
  ["priority:", "priority"],
  ["name:", "name"],
  ["reason:", "reason"],
  ["like:", "reasonLike"],
  ["age>", "olderThan"],
  ["age<", "newerThan"],
  ["order:", "orderKey"],
  ["fair:", "fairKey"],
  ["parent:", "parent"],
]);

/** The statuses of the REST API, and the three names that courses use. */
const STATUSES = `pending scheduled dispatched running migrating recovering success failed cancelled
  created assigned completed`.split(/\s+/);

// An optional key with its sign, then a value in quotes or up to the next space.
const TERM = /(?=\S)([a-z]+[:<>])?(?:"((?:[^"\\]|\\.)*)"|(\S*))/gis;

/** The smallest id has 14 digits, so a short number is looked for in names. */
export const isTaskId = (text: string) => /^\d{14,20}$/.test(text);

type Pair = [parameter: string, value: string];

/** States and statuses are understood under either key, and without one. Only `pending` means two things. */
function stateOf(key: string, value: string): Pair | undefined {
  const given = value.toLowerCase();
  if (given === "retrying") return ["retrying", "true"];
  const allIn = (known: readonly string[]) => given.split(",").every((word) => known.includes(word));
  if (allIn(STATUSES) && !(key === "state:" && allIn(STATES))) return ["status", given.toUpperCase()];
  return allIn(STATES) ? ["state", given] : undefined;
}

/** A term in the server's form, or undefined if it is invalid. */
function pairOf([, typedKey = "", quoted, plain = ""]: RegExpMatchArray): Pair | undefined {
  const key = typedKey.toLowerCase();
  const value = quoted?.replace(/\\(.)/gs, "$1") ?? plain;
  if (!value || plain.startsWith('"')) return undefined;
  switch (key) {
    case "":
      return stateOf(key, plain) ?? ["name", value];
    case "state:":
    case "status:":
      return stateOf(key, value);
    case "attempts>":
      return /^\d+$/.test(value) ? ["minAttempts", String(Number(value) + 1)] : undefined;
    case "priority:":
      if (!/^([1-9]|10)$/.test(value)) return undefined;
  }
  const parameter = PARAMETERS.get(key);
  return parameter ? [parameter, value] : undefined;
}

const isOfState = (parameter = "") => ["state", "status", "retrying"].includes(parameter);

export function parseFilter(text: string): Filter {
  const query: Filter["query"] = {};
  for (const found of text.matchAll(TERM)) {
    const [parameter, value] = pairOf(found) ?? [];
    if (!parameter || !value) return { query, wrong: found[0] };
    const repeated = isOfState(parameter) ? Object.keys(query).some(isOfState) : parameter in query;
    if (repeated && parameter !== "name") return { query, wrong: found[0] };
    query[parameter] = repeated ? `${query[parameter]} ${value}` : value;
  }
  return { query };
}

/** `key:value`, in quotes where it needs them; nothing for no value. */
export function term(key: string, value: string): string {
  if (!value) return "";
  return /[\s"]/.test(value) ? `${key}:"${value.replace(/["\\]/g, "\\$&")}"` : `${key}:${value}`;
}

/** The filter with this state in the place of any state or status. */
export function withState(text: string, state: string): string {
  const others = [...text.matchAll(TERM)].filter((found) => !isOfState(pairOf(found)?.[0]));
  return [...others.map(([whole]) => whole), term("state", state)].join(" ").trim();
}
