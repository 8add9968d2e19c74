// Knows which handler the running code belongs to, so that what the code prints can go to the log of that handler's task.
import { AsyncLocalStorage } from "node:async_hooks";

export type Context = { log(...values: unknown[]): void };

const running = new AsyncLocalStorage<Context | undefined>();

export const currentContext = () => running.getStore();
export const inContext = <T>(context: Context | undefined, action: () => T): T => running.run(context, action);

export function warn(text: string): void {
  running.run(undefined, () => console.warn(`baton: ${text.replace(/\p{Cc}+/gu, " ")}`));
}

const copiers = new WeakSet<object>();

/** From now on, what a handler writes to the console also goes to its task's log. */
export function copyConsoleToLogs(): void {
  for (const method of ["debug", "log", "info", "warn", "error"] as const) {
    const print = console[method];
    if (copiers.has(print)) continue;
    console[method] = (...values: unknown[]) => {
      currentContext()?.log(...values);
      running.run(undefined, () => print.apply(console, values)); // A wrapper below may lead to a copier again.
    };
    copiers.add(console[method]);
  }
}
