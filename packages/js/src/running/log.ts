// Writes the package's warnings and errors to the application's logger, in the form that this logger prints.
import { inspect, stripVTControlCharacters } from "node:util";
import { invalid } from "../values/errors.js";
import { isError, isRecord } from "../values/values.js";
import { hasWrappedStream, isOriginal, outputOf } from "./console.js";
import { inContext } from "./context.js";
import { entriesOfWinston, maskLike, tapPino } from "./masking.js";

const CAUSES_MAX = 32;
const REASON_SHOWN = 500;
const TELLING_FIELD = /^(name|code|status|statusCode)$/;
export const ERROR_LENGTH_MAX = 65536;

/** The console, or a logger of pino, winston or NestJS. Any other gets a message, and for an error then the Error. */
export interface Logger {
  warn(message: string): unknown;
  error(message: string, error: Error): unknown;
}

export interface LogOptions {
  /** Gets each failed attempt as an error, and the package's warnings. The default is the console. */
  logger?: Logger | undefined;
  /** If false, the cluster stores only the lines of `job.log()`, and neither a handler's output nor the stacks of its errors. */
  taskLogs?: boolean | undefined;
}

const oneLine = (text: string) => `baton: ${text.replace(/\p{Cc}+/gu, " ")}`;

export class Log {
  readonly taskLogs: boolean;
  readonly #given: Logger | undefined;

  constructor({ logger, taskLogs }: LogOptions) {
    if (logger && !(typeof logger.error === "function" && typeof logger.warn === "function")) {
      throw invalid("the option logger must have the methods error and warn");
    }
    this.#given = logger && "createLogger" in logger && "transports" in logger ? Object(logger).child({}) : logger; // winston's default.
    this.taskLogs = taskLogs ?? true;
  }

  readonly warn = (text: string): void => inContext(undefined, () => this.#write((logger) => logger.warn(oneLine(text))));

  /** False only for the runtime's own console on its own streams. */
  get #mayMask(): boolean {
    return (this.#given ?? console) !== console || !isOriginal("error") || hasWrappedStream();
  }

  /**
   * Returns the reason and the stacks as the cluster may store them, after the application's levels and masking.
   * With `ifAsked`, an application that has given no logger gets nothing on its console.
   */
  error(text: string, thrown: unknown, { reason = "", ifAsked = false } = {}): { reason: string; trace: string } {
    const trace = stacksOf(thrown);
    const unmasked = { reason, trace: this.taskLogs ? trace : "" };
    if (ifAsked && !this.#given) return unmasked;
    const entries: string[] = [];
    const write = (logger: Logger) => {
      const values = argumentsFor(logger, text, reason, thrown, trace);
      // Many formats mask only the message, so they also get the stack as one.
      const infos = "transports" in logger ? [{ ...Object(values[0]) }, { message: `${text}: ${reason}\n${trace}` }] : [];
      Reflect.apply(logger.error, tapPino(logger, entries), values);
      entries.push(...infos.flatMap((info) => entriesOfWinston(logger, info)));
    };
    const output = outputOf(() => this.#write(write));
    if (output && this.#mayMask) entries.push(output);
    if (entries.length > 0) return { reason: maskLike(entries, reason), trace: maskLike(entries, unmasked.trace) };
    return (this.#given ?? console) === console && isOriginal("error") ? unmasked : { reason, trace: "" };
  }

  /** A logger that throws must not end the worker. */
  #write(action: (logger: Logger) => void): void {
    try {
      action(this.#given ?? console);
    } catch (error) {
      process.emitWarning(`baton: the logger has failed: ${stacksOf(error)}`);
    }
  }
}

function argumentsFor(logger: Logger, text: string, reason: string, thrown: unknown, trace: string): unknown[] {
  const brief = trace.includes(reason.slice(REASON_SHOWN)) ? reason.slice(0, REASON_SHOWN) : reason; // A stack may have an older message.
  const message = oneLine(reason ? `${text}: ${stripVTControlCharacters(brief)}` : text);
  const error = isError(thrown) ? thrown : Object.assign(new Error(trace), { stack: trace });
  // The console and pino would print all fields of the error itself. Sentry's integrations for them need an Error.
  const copy = (stack?: string) => Object.assign(new Error(error.message, { cause: error.cause }), { name: error.name, stack });
  if (logger === console) {
    return [message.replaceAll("%", "%%"), Object.defineProperty(copy(error.stack), inspect.custom, { value: () => `\n${trace}` })];
  }
  if ("transports" in logger) return [{ message, stack: trace }]; // winston
  // pino and bunyan. Only pino has `bindings`, and in its message the reason would bypass `redact` and the serializer of `err`.
  if ("child" in logger) return [{ err: copy("errors" in error ? trace : error.stack) }, "bindings" in logger ? oneLine(text) : message];
  return [message, "verbose" in logger ? trace : error]; // NestJS has `verbose`, and takes a stack as text.
}

function outlineOf(thrown: unknown): string {
  const brief = (value: unknown) => inspect(value, { depth: -1, customInspect: false });
  if (!isRecord(thrown)) return brief(thrown);
  const fields = Object.keys(Object(thrown)).map((key) => (TELLING_FIELD.test(key) ? `${key}: ${brief(Object(thrown)[key])}` : key));
  return `an object with the fields { ${fields.join(", ")} }`;
}

/** Leaves out an error's other fields, since those of an HTTP client hold the request with its secrets. */
export function stacksOf(thrown: unknown): string {
  const found = new Set([thrown]);
  const stacks: string[] = [];
  try {
    for (const error of found) {
      const { stack, message, cause, errors } = Object(error);
      stacks.push([stack, message].find((text) => typeof text === "string") ?? outlineOf(error));
      for (const inner of [cause, errors].flat()) if (inner && found.size < CAUSES_MAX) found.add(inner);
    }
  } catch {
    stacks.push("a value that cannot be read");
  }
  return stacks.join("\nCaused by: ").slice(0, ERROR_LENGTH_MAX);
}
