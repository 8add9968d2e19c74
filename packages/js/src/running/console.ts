// Copies what a handler prints to its task's log. An application may have replaced a method of the console, to drop a level or to
// mask secrets, or the method `write` of a stream. Then only what comes out of those replacements is copied.
import { stripVTControlCharacters } from "node:util";
import { shared } from "../values/shared.js";
import { currentContext, inContext } from "./context.js";

type Method = "debug" | "log" | "info" | "warn" | "error";

/** Each copier, and whether the function below it is the runtime's own. */
const copiers = shared("copiers", () => new WeakMap<object, boolean>());

/** Bun's streams have a `write` of their own from the start. So do those in pm2's cluster mode, which send the text on unchanged. */
const isWrapped = (stream: NodeJS.WriteStream) =>
  Object.hasOwn(stream, "write") && !process.versions.bun && !/type *: *['"]log:(out|err)['"]/.test(String(stream.write));
/** What a stream holds back while its reader is slow. */
const bufferOf = (stream: object): { chunk: string | Uint8Array }[] => Reflect.get(stream, "writableBuffer") ?? [];
/** Jest wraps the streams only to buffer them. */
export const hasWrappedStream = () => (isWrapped(process.stdout) || isWrapped(process.stderr)) && !process.env.JEST_WORKER_ID;

/** `#printFunc` and `callConsole` belong to Deno's console. A function that an application has bound looks native, but has another name. */
export function isOriginal(method: Method): boolean {
  const print = console[method];
  if (Reflect.get(print, "mock")) return true; // A test that silences the console does not mean to mask.
  const isNative = /\{\s*\[native code\]\s*\}$|this\.#printFunc/.test(String(print));
  return copiers.get(print) ?? (isNative && /^(\w+|bound callConsole)$/.test(print.name));
}

/** Calls `print`, and returns what that writes to the standard output and error before it returns, without the last newline. */
export function outputOf(print: () => void): string {
  let output = "";
  const restorers = [process.stdout, process.stderr].map((stream) => {
    const name = isWrapped(stream) ? "_write" : "write"; // A stream calls `_write` with what the wrapper has passed on.
    const own = Object.getOwnPropertyDescriptor(stream, name);
    const [write, buffered] = [stream[name], bufferOf(stream).length];
    stream[name] = (chunk: string | Uint8Array, ...rest: unknown[]) => {
      output += Buffer.from(chunk).toString();
      return Reflect.apply(write, stream, [chunk, ...rest]);
    };
    return () => {
      if (name === "_write") for (const { chunk } of bufferOf(stream).slice(buffered)) output += Buffer.from(chunk).toString();
      return own ? Object.defineProperty(stream, name, own) : Reflect.deleteProperty(stream, name);
    };
  });
  try {
    inContext(undefined, print); // A wrapper below may lead to a copier again.
  } finally {
    for (const restore of restorers) restore();
  }
  return stripVTControlCharacters(output).replace(/\n$/, "");
}

/** From now on, what a handler writes to the console also goes to its task's log. */
export function copyConsoleToLogs(): void {
  for (const method of ["debug", "log", "info", "warn", "error"] as const) {
    const print = console[method];
    if (copiers.has(print)) continue;
    const original = isOriginal(method);
    console[method] = (...values: unknown[]) => {
      const context = currentContext();
      if (!context?.logging.taskLogs) return print.apply(console, values);
      if (original && !hasWrappedStream()) {
        context.log(...values);
        return inContext(undefined, () => print.apply(console, values));
      }
      const output = outputOf(() => print.apply(console, values));
      if (output) context.log(output);
      else if (original && context.logging.storesDiverted()) context.log(...values);
    };
    copiers.set(console[method], original);
  }
}
