// Describes what a handler has thrown: in full, or without the messages that may hold a secret.
import { inspect } from "node:util";
import { BatonError, GiveUp, Retry } from "../values/errors.js";
import { isRecord } from "../values/values.js";

const CAUSES_MAX = 32;
const FRAMES_MAX = 500;
const FRAME = /^ {4}at .*(:\d+:\d+\)?|\((<anonymous>|index \d+)\))$/gm;
const TELLING_FIELDS = ["name", "code", "status", "statusCode"];

/** The package has written the messages of these errors, or the application has chosen one as the task's reason. */
export const isPublic = (error: unknown) => error instanceof BatonError || error instanceof GiveUp || error instanceof Retry;

/** An error's name, and its code and status, each only if it is a number or a short identifier. */
export function labelOf(thrown: unknown): string {
  const error = Object(thrown);
  const isShort = (value: unknown) => value && (typeof value === "number" || (typeof value === "string" && /^\w{1,40}$/.test(value)));
  const codes = TELLING_FIELDS.filter((field) => field !== "name" && isShort(error[field])).map((field) => `, ${field} ${error[field]}`);
  return (isShort(error.name) ? error.name : "Error") + codes.join("");
}

/** A stack begins with a message, whose lines may look like frames. If that message differs from the error's, no line is trusted. */
export function frameLines(thrown: unknown): string[] {
  const { stack, message = "" } = Object(thrown);
  const isInMessage = (line: string) => String(message).includes(line);
  const isKnown = typeof stack === "string" && isInMessage(/^.*?: (.*)/.exec(stack)?.[1] ?? "");
  const frames = (isKnown && stack.match(FRAME)?.slice(-FRAMES_MAX)) || [];
  return frames.filter((frame) => !isInMessage(frame));
}

export const framesOf = (thrown: unknown) => [isPublic(thrown) ? String(thrown) : labelOf(thrown), ...frameLines(thrown)].join("\n");

/** A class that sets no `name` has that of a base class. One that sets it keeps it even if a minifier renames the class. */
export function classNameOf(error: unknown): string {
  const { name = "Error", constructor: kind } = Object(error);
  for (let base = kind; base?.name; base = Object.getPrototypeOf(base)) if (base.name === name) return kind.name;
  return String(name);
}

/** Leaves out an error's other fields, since those of an HTTP client hold the request with its secrets. */
function stackOf(thrown: unknown): string {
  const text = [Object(thrown).stack, Object(thrown).message].find((field) => typeof field === "string");
  const brief = (value: unknown) => inspect(value, { depth: -1, customInspect: false });
  if (text !== undefined || !isRecord(thrown)) return text ?? brief(thrown);
  const fields = Object.keys(Object(thrown)).map((key) => (TELLING_FIELDS.includes(key) ? `${key}: ${brief(Object(thrown)[key])}` : key));
  return `an object with the fields { ${fields.join(", ")} }`;
}

/** Describes an error and its causes. It never throws. */
export function stacksOf(thrown: unknown, describe = stackOf): string {
  const found = new Set([thrown]);
  const stacks: string[] = [];
  try {
    for (const error of found) {
      const { cause, errors } = Object(error);
      stacks.push(describe(error));
      for (const inner of [cause, errors].flat()) if (inner && found.size < CAUSES_MAX) found.add(inner);
    }
  } catch {
    stacks.push("a value that cannot be read");
  }
  return stacks.join("\nCaused by: ");
}
