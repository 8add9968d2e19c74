// Writes the package's warnings and errors to the application's logger, in the form that this logger prints, and masks what is stored.
import { inspect, stripVTControlCharacters } from "node:util";
import { invalid } from "../values/errors.js";
import { isError } from "../values/values.js";
import { hasWrappedStream, isOriginal, outputOf } from "./console.js";
import { inContext } from "./context.js";
import { stacksOf } from "./stacks.js";

const REASON_SHOWN = 500;
export const ERROR_LENGTH_MAX = 65536;

/** The console, or a logger of pino, winston or NestJS. Any other gets a message, and for an error then the Error. */
export interface Logger {
  warn(message: string): unknown;
  error(message: string, error: Error): unknown;
}

export interface LogOptions {
  /** Gets each failed attempt as an error, and the package's warnings. The default is the console. See also `mask`. */
  logger?: Logger | undefined;
  /** Gets each reason, stack, log line and progress text, and returns what the cluster stores. */
  mask?: ((text: string) => string) | undefined;
  /** If false, the cluster stores only the lines of `job.log()`, and neither a handler's output nor the stacks of its errors. */
  taskLogs?: boolean | undefined;
}

const oneLine = (text: string) => `baton: ${text.replace(/\p{Cc}+/gu, " ")}`;

export class Log {
  readonly taskLogs: boolean;
  readonly #given: Logger | undefined;
  readonly #mask: LogOptions["mask"];
  readonly #warned = new Set<string>();

  constructor({ logger, mask, taskLogs }: LogOptions) {
    if (logger && !(typeof logger.error === "function" && typeof logger.warn === "function")) {
      throw invalid("the option logger must have the methods error and warn");
    }
    if (mask !== undefined && typeof mask !== "function") throw invalid("the option mask must be a function");
    this.#mask = mask;
    this.#given = logger && "createLogger" in logger && "transports" in logger ? Object(logger).child({}) : logger; // winston's default.
    this.taskLogs = taskLogs ?? true;
  }

  readonly warn = (text: string): void => this.#write((logger) => logger.warn(oneLine(text)));

  /** Returns a text as the cluster may store it. Shorten it only afterwards, because a mask would not know half of a secret. */
  mask(text: string): string {
    if (!this.#mask) return text;
    try {
      const masked = inContext(undefined, () => this.#mask?.(text)); // A mask that prints must not get its own output.
      if (typeof masked === "string") return masked;
    } catch {}
    this.#warnOnce("the option mask has thrown an error or returned no string, so a text is not stored");
    return "[baton: the option mask has failed]";
  }

  /** Whether to store what a handler has printed, although a wrapper of the stream has sent it where we cannot read it. */
  storesDiverted(): boolean {
    if (!this.#mask) this.#warnOnce("a wrapper of stdout or stderr may mask what handlers print: to store it, give the option mask");
    return Boolean(this.#mask);
  }

  /**
   * Returns whether the cluster may store the error's messages. A logger cannot be asked what it masks, so without a mask that needs
   * a console which has printed them unchanged. With `ifAsked`, an application that has given no logger gets nothing on its console.
   */
  error(text: string, thrown: unknown, { reason = "", ifAsked = false } = {}): boolean {
    if (ifAsked && !this.#given) return true;
    const trace = stacksOf(thrown).slice(0, ERROR_LENGTH_MAX);
    const isInTrace = trace.includes(reason.slice(REASON_SHOWN, ERROR_LENGTH_MAX)); // A stack may have an older message.
    const brief = stripVTControlCharacters(reason.slice(0, isInTrace ? REASON_SHOWN : ERROR_LENGTH_MAX));
    const message = oneLine(reason ? `${text}: ${brief}` : text);
    const write = () => this.#write((logger) => Reflect.apply(logger.error, logger, argumentsFor(logger, text, message, thrown, trace)));
    const isConsole = (this.#given ?? console) === console;
    if (isConsole && !this.#mask && (!isOriginal("error") || hasWrappedStream())) {
      const output = outputOf(write);
      return output.includes(message) && output.includes(stripVTControlCharacters(trace));
    }
    write();
    return isConsole || Boolean(this.#mask);
  }

  #warnOnce(text: string): void {
    if (this.#warned.size < this.#warned.add(text).size) this.warn(text);
  }

  /** A logger that throws must not end the worker. */
  #write(action: (logger: Logger) => void): void {
    try {
      inContext(undefined, () => action(this.#given ?? console));
    } catch (error) {
      process.emitWarning(`baton: the logger has failed: ${stacksOf(error)}`);
    }
  }
}

function argumentsFor(logger: Logger, text: string, message: string, thrown: unknown, trace: string): unknown[] {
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
