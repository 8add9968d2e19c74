// Checks and converts what users pass in: durations, names, JSON values and objects of options.
import { createHash } from "node:crypto";
import { performance } from "node:perf_hooks";
import { inspect, types } from "node:util";
import { BatonError, type Duration, invalid } from "./errors.js";

const UNITS: [names: RegExp, seconds: number][] = [
  [/^(ms|msec|milliseconds?)$/, 0.001],
  [/^(s|secs?|seconds?)$/, 1],
  [/^(m|mins?|minutes?)$/, 60],
  [/^(h|hrs?|hours?)$/, 3600],
  [/^(d|days?)$/, 86400],
  [/^(w|weeks?)$/, 7 * 86400],
  [/^(y|years?)$/, 365 * 86400],
];
const BARE_NUMBER = /^-?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/;
const NUMBER_WITH_UNIT = /(\d+(?:\.\d*)?|\.\d+)\s*([a-z]+)\s*/gy;
export const STORED_BYTES_MAX = 1 << 20;

/** Seconds on a clock that is never set. All times in this package are seconds. */
export const now = () => performance.now() / 1000;

export function seconds(duration: Duration, what: string): number {
  const total = typeof duration === "number" ? duration : parseDuration(String(duration).trim(), what);
  if (total >= 0 && total < Infinity) return total;
  throw invalid(`${what} must be seconds or a text such as "5m", not ${inspect(duration)}`);
}

/** Reads the grammar of docs/reference/values.md. Returns NaN for any other text. */
function parseDuration(text: string, what: string): number {
  if (/M(?![A-Za-z])/.test(text)) {
    throw invalid(`${what} is ${inspect(text)}, which could mean months: write m for minutes, or d for days`);
  }
  if (BARE_NUMBER.test(text.toLowerCase())) return Number(text);
  let total = 0;
  const rest = text.toLowerCase().replace(NUMBER_WITH_UNIT, (_, count: string, unit: string) => {
    total += Number(count) * (UNITS.find(([names]) => names.test(unit))?.[1] ?? NaN);
    return "";
  });
  return text && !rest ? total : NaN;
}

/** Like `seconds`, for a duration that may be computed from a time that has passed. */
export const secondsLeft = (duration: Duration, what: string) =>
  typeof duration === "number" && duration < 0 ? 0 : seconds(duration, what);

/** Reads a growing pause such as "10s..1h", or a fixed one. */
export function backoffOf(backoff: Duration): { backoffMin: number; backoffMax: number } {
  const [min = "", max = min] = String(backoff).split(/\.\.(.*)/);
  return { backoffMin: seconds(min, "backoff"), backoffMax: seconds(max, "backoff") };
}

/** Like JSON.stringify, but refuses what that would silently turn into `null` or `{}`, other than undefined. */
export function toJson(value: unknown, what: string, replacer = refuseLoss): string {
  try {
    return JSON.stringify(value ?? null, replacer);
  } catch (error) {
    throw invalid(`${what} is not JSON: ${(error as Error).message}`);
  }
}

function refuseLoss(key: string, value: unknown): unknown {
  if (value === null || typeof value === "string" || typeof value === "boolean" || Number.isFinite(value)) return value;
  if (Array.isArray(value) || isRecord(value) || value === undefined) return value;
  throw new Error(`${key ? inspect(key) : "it"} is ${inspect(value, { depth: -1 })}`);
}

/** A result is written after the work is done, so an error in it, as from `Promise.allSettled`, must not fail the task. */
export const keepErrors: typeof refuseLoss = (key, value) =>
  isError(value) && !isRecord(value) ? { name: value.name, message: value.message } : refuseLoss(key, value);

export const isError = (value: unknown): value is Error => value instanceof Error || types.isNativeError(value);
export const isRecord = (value: unknown) => Object.prototype.toString.call(value) === "[object Object]";

/** Encodes a result, a checkpoint or a signal's value. */
export function toStoredJson(value: unknown, what: string, limit = STORED_BYTES_MAX): string {
  const json = toJson(value, what, keepErrors);
  const bytes = Buffer.byteLength(json);
  if (bytes <= limit) return json;
  throw new BatonError("too_large", `${what} is too large: it has ${bytes} bytes, and the limit is ${limit}`);
}

/** Decodes what any program may have stored: JSON as its value, other text as a string, and the rest as bytes. */
export function fromStored(text: string | undefined, base64?: string): unknown {
  if (text === undefined) return base64 === undefined ? undefined : Buffer.from(base64, "base64");
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** Without a compiler, a misspelt option would otherwise be ignored. */
export function checkOptions(options: object, known: readonly string[]): void {
  if (!isRecord(options)) throw invalid(`expected an object with some of the options ${known.join(", ")}`);
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown) throw invalid(`unknown option ${inspect(unknown)}; the options are ${known.join(", ")}`);
}

export const digestOf = (texts: string[]) => createHash("sha256").update(texts.join("\0")).digest("hex").slice(0, 32);

/** Steps follow the cluster's rule for signals, because a wait has its signal's name. */
export function checkName(name: string): string {
  const printable = typeof name === "string" && /^[ -~\x80-\ud7ff\ue000-\u{10ffff}]+$/u.test(name);
  if (printable && Buffer.byteLength(name) <= 200 && name !== "." && name !== "..") return name;
  const rule = "use 1 to 200 bytes of text without control characters, other than . and ..";
  throw invalid(`${inspect(name)} cannot name a step, key or signal: ${rule}`);
}

/** Makes a name one segment of a URL's path, or one value of its query. */
export function segment(name: string): string {
  if (typeof name === "string" && /^\P{Surrogate}+$/u.test(name)) return encodeURIComponent(name);
  throw invalid(`a name, key or id must be a string of one or more whole characters, not ${inspect(name)}`);
}
