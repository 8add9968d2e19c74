// Translates the task list's filter language (docs/page.md) into a query for GET /tasks.
import { STATES } from "./api/types";

export interface Filter {
  query: Record<string, string>;
  /** The first term that was not understood. */
  wrong?: string;
}

const PARAMETERS = new Map([
  ["queue:", "queue"],
  ["state:", "state"],
  ["status:", "status"],
  ["type:", "type"],
  ["name:", "name"],
  ["reason:", "reason"],
  ["like:", "reasonLike"],
  ["age>", "olderThan"],
  ["age<", "newerThan"],
  ["attempts>", "minAttempts"],
  ["order:", "orderKey"],
  ["fair:", "fairKey"],
  ["parent:", "parent"],
]);

// An optional key with its sign, then a value in quotes or up to the next space.
const TERM = /(?=\S)([a-z]+[:<>])?(?:"((?:[^"\\]|\\.)*)"|(\S*))/gis;

/** The smallest id has 14 digits, so a short number is looked for in names. */
export const isTaskId = (text: string) => /^\d{14,20}$/.test(text);

/** Converts a value to the server's form. Returns "" if it is invalid. */
function checked(key: string, value: string): string {
  switch (key) {
    case "state:":
      return value
        .toLowerCase()
        .split(",")
        .every((word) => STATES.some((state) => state === word))
        ? value.toLowerCase()
        : "";
    case "status:":
      return value.toUpperCase();
    case "attempts>":
      return /^\d+$/.test(value) ? String(Number(value) + 1) : "";
    default:
      return value;
  }
}

export function parseFilter(text: string): Filter {
  const query: Filter["query"] = {};
  for (const [whole, typedKey = "name:", quoted, plain = ""] of text.matchAll(TERM)) {
    const key = typedKey.toLowerCase();
    const parameter = PARAMETERS.get(key);
    const value = checked(key, quoted?.replace(/\\(.)/gs, "$1") ?? plain);
    if (!parameter || !value || plain.startsWith('"')) return { query, wrong: whole };
    if (parameter in query && parameter !== "name") return { query, wrong: whole };
    query[parameter] = parameter in query ? `${query[parameter]} ${value}` : value;
  }
  return { query };
}

/** `key:value`, in quotes where it needs them; nothing for no value. */
export function term(key: string, value: string): string {
  if (!value) return "";
  return /[\s"]/.test(value) ? `${key}:"${value.replace(/["\\]/g, "\\$&")}"` : `${key}:${value}`;
}

/** The filter with another value for one key. */
export function withTerm(text: string, key: string, value: string): string {
  const others = [...text.matchAll(TERM)].filter((found) => found[1]?.toLowerCase() !== `${key}:`);
  return [...others.map(([whole]) => whole), term(key, value)].join(" ").trim();
}
