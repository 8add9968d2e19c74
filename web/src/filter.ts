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
  ["group:", "group"],
  ["age>", "olderThan"],
  ["age<", "newerThan"],
  ["order:", "orderKey"],
  ["fair:", "fairKey"],
  ["parent:", "parent"],
]);

/** The statuses of the REST API, and the three names that courses use. */
const STATUSES = `pending scheduled dispatched running migrating recovering success failed cancelled
  created assigned completed`.split(/\s+/);

// An optional key or field with its sign, then a value in quotes or up to the next space.
const TERM = /(?=\S)([a-z]+[:<>]|[^\s"=]+=)?(?:"((?:[^"\\]|\\.)*)"|(\S*))/gis;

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

/** A term in the server's form, with "FIELD=" as the parameter of a field, or undefined if it is invalid. */
function pairOf([, typedKey = "", quoted, plain = ""]: RegExpMatchArray): Pair | undefined {
  const key = typedKey.toLowerCase();
  const value = quoted?.replace(/\\(.)/gs, "$1") ?? plain;
  if (!value || plain.startsWith('"')) return undefined;
  if (key.endsWith("=")) return [typedKey, quoted === undefined ? value.replace(/^['“‘„](.+)['”’“]$/s, "$1") : value];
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
  const fields = new Map<string, string>();
  for (const found of text.matchAll(TERM)) {
    const [parameter, value] = pairOf(found) ?? [];
    if (!parameter || !value) return { query, wrong: found[0] };
    if (parameter.endsWith("=")) {
      const field = parameter.slice(0, -1);
      if (fields.has(field)) return { query, wrong: found[0] };
      query.where = JSON.stringify(Object.fromEntries(fields.set(field, value)));
      continue;
    }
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

const isBare = (found: RegExpMatchArray) => !found[1] && found[2] === undefined && pairOf(found)?.[0] === "name";

/** The word that may mean a function: the filter's only one without a key or quotes, if it names no type. */
export function bareWord(text: string): string | undefined {
  const [first, second] = [...text.matchAll(TERM)].filter(isBare);
  const { query } = parseFilter(text);
  return first && !second && !query.type ? first[0] : undefined;
}

/** The filter with this term in the place of its bare word. */
export const replaceWord = (text: string, replacement: string) =>
  [...text.matchAll(TERM)].map((found) => (isBare(found) ? replacement : found[0])).join(" ");

/** The names that contain the word in any letter case, each once. Those that begin with it come first. */
export function functionsLike(word: string, names: string[]): string[] {
  const place = (name: string) => name.toLowerCase().indexOf(word.toLowerCase());
  const distinct = new Map(names.map((name) => [name.toLowerCase(), name]));
  return [...distinct.values()]
    .filter((name) => place(name) >= 0)
    .sort((a, b) => place(a) - place(b) || a.length - b.length);
}

/** The name that the word is, or else the only one that it begins. */
export function functionMeant(word: string, names: string[]): string | undefined {
  const [first, second] = functionsLike(word, names).filter((name) =>
    name.toLowerCase().startsWith(word.toLowerCase()),
  );
  return !second || first?.length === word.length ? first : undefined;
}
