// The fingerprint of an error, such as "HttpError 404 in push". Dead tasks are grouped by it, so it has nothing that differs between tasks.
// An error whose class says nothing and that has no code gets none. The cluster then groups by the reason, which tells such errors apart.
import { BatonError, GiveUp, Retry, TimeoutError } from "../values/errors.js";
import { classNameOf, frameLines } from "./stacks.js";

const BYTES_MAX = 200;
const CAUSES_MAX = 5;
const VAGUE = ["Error", "GiveUp", "ChildFailed", "TaskFailed", "WaitTimedOut"];
const STATUSES = [
  "statusCode",
  "status",
  "status_code",
  "response.status",
  "response.statusCode",
  "$metadata.httpStatusCode",
  "responseCode",
];
const CODES = ["sqlstate", "errcode", "code", "sqlState", "errno", "exitCode", "status"];
const NUMBER = /^-?[1-9]\d{0,4}$/;
/** A number, an SQLSTATE, or words with at most one short number. An id or a key has more digits. */
const CODE = /^(-?[1-9]\d{0,4}|[\dA-Z]{5}|[A-Za-z][A-Za-z_.-]{0,47}(\d{1,5}[A-Za-z_.-]{0,32})?)$/;
const NAME = /^[\p{L}_$#][\p{L}\p{N}_$]{0,79}$/u;
const LIBRARY = /^(node:|native|<anonymous>|index \d)|node_modules/;

const fixed = new WeakMap<object, string | undefined>();

/** For an error that stands for another one, such as the saved error of a step. */
export function withFingerprint<E extends Error>(error: E, fingerprint: string | undefined): E {
  fixed.set(error, fingerprint);
  return error;
}

export const cutFingerprint = (text: string) => text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(BYTES_MAX)).read);

/** It never throws. */
export function fingerprintOf(thrown: unknown): string | undefined {
  try {
    const chain = [thrown];
    const wraps = (error: unknown) => (error instanceof GiveUp || error instanceof Retry) && error.cause && !fixed.has(error);
    while (chain.length < CAUSES_MAX && wraps(chain[0])) chain.unshift((chain[0] as Error).cause);
    const [error] = chain;
    if (typeof error !== "object" || error === null || error instanceof TimeoutError) return undefined;
    if (fixed.has(error)) return fixed.get(error);
    const [given, code] = [classNameOf(error), codeOf(error)];
    const name = NAME.test(given) ? given : "Error";
    if (!code && VAGUE.includes(name)) return undefined;
    const inside = chain.map(functionOf).find(Boolean); // A cause need not have a stack.
    return [name, code, inside && `in ${inside}`].filter(Boolean).join(" ");
  } catch {
    return undefined;
  }
}

/** A library that wraps another one, as fetch() does, leaves the code in the cause. */
function codeOf(thrown: object): string | undefined {
  // The code of these only repeats their names.
  if (thrown instanceof BatonError) return thrown.causeCode ?? (thrown.name === "BatonError" ? thrown.code : undefined);
  if (Object.prototype.toString.call(thrown) === "[object DOMException]") return undefined;
  for (let [error, depth]: [unknown, number] = [thrown, 0]; error && depth < CAUSES_MAX; error = valueAt(error, "cause"), depth++) {
    const first = (paths: string[], form: RegExp) =>
      paths.map((path) => valueAt(error, path)).find((value) => ["string", "number"].includes(typeof value) && form.test(String(value)));
    const code = first(STATUSES, NUMBER) ?? first(CODES, CODE);
    if (code) return String(code);
  }
  return undefined;
}

function valueAt(error: unknown, path: string): unknown {
  try {
    return path.split(".").reduce((value, name) => Object(value)[name], error);
  } catch {
    return undefined; // A getter has thrown.
  }
}

/** A function without a name counts as the one that has called it. */
function functionOf(error: unknown): string | undefined {
  const frames = frameLines(error).map(parseFrame);
  const outside = frames.filter(({ file }) => !(ownFolder && file.startsWith(ownFolder)));
  const own = outside.filter(({ file }) => !LIBRARY.test(file));
  return (own.length > 0 ? own : outside).find(({ name }) => NAME.test(name))?.name;
}

/** Leaves out the class before a method's name, which differs between releases of Node.js. */
function parseFrame(line: string): { name: string; file: string } {
  const [, name = "", file = ""] = /^ {4}at (?:async )?(?:new )?(?:(.*?)(?: \[as .*?\])? \()?(.*)$/.exec(line) ?? [];
  return { name: name.slice(name.lastIndexOf(".") + 1), file };
}

/** The package is not always below node_modules. In a bundle, it has no folder. */
const ownFolder = /^(.*[/\\])running[/\\]fingerprints\.js/.exec(parseFrame(frameLines(new Error())[0] ?? "").file)?.[1];

/** For the task's log, where this package's frames would be most of a stack. */
export const withoutOwnFrames = (stacks: string) =>
  stacks
    .split("\n")
    .filter((line) => !(ownFolder && parseFrame(line).file.startsWith(ownFolder)))
    .join("\n");
