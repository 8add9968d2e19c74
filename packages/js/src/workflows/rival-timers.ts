// Finds the timers of the language with which a handler limits its calls. A suspension would drop them, so they could never win.
//
// A race does not tell whether a member is a timer or an async function that waits, so timers are noticed when they are started.
// Libraries start timers too. Only two kinds count: one that is started together with a race, and a long one that follows a call.
import { createHook } from "node:async_hooks";

/** Node has no public way to ask a timer for its duration, or whether it has ended. */
export type Timer = NodeJS.Timeout & { _idleTimeout: number; _repeat: unknown; _destroyed: boolean };

const LONG_MS = 60_000;

export const isLong = (timer: Timer) => timer._idleTimeout > LONG_MS;

/** Bun and Deno do not have this hook. The function is called for each timer of the process. */
export function watchTimers(started: (timer: Timer) => void): void {
  if (process.versions.bun || process.versions.deno) return;
  const init = (_id: number, type: string, _trigger: number, resource: object) => type === "Timeout" && started(resource as Timer);
  const options = { init, trackPromises: false };
  createHook(options).enable();
}

export class RivalTimers {
  readonly #hasOpenCall: () => boolean;
  readonly #rivals = new Set<Timer>();
  /** The timers that were started since the last `await`. */
  readonly #recent: Timer[] = [];

  constructor(hasOpenCall: () => boolean) {
    this.#hasOpenCall = hasOpenCall;
  }

  /** Those that can still fire. One that is not referenced runs in the background, as those of pools and loggers do. */
  get running(): Timer[] {
    return [...this.#rivals].filter((timer) => !timer._destroyed && timer.hasRef());
  }

  started(timer: Timer): void {
    if (timer._repeat) return;
    if (this.#recent.push(timer) === 1) void Promise.resolve().then(() => this.#recent.splice(0));
    if (isLong(timer) && this.#hasOpenCall()) this.#rivals.add(timer);
  }

  /** Returns a function for the end of the race, after which its timers limit nothing. */
  raced(): () => void {
    const timers = this.#recent.splice(0);
    for (const timer of timers) if (this.#hasOpenCall()) this.#rivals.add(timer);
    return () => {
      for (const timer of timers) this.#rivals.delete(timer);
    };
  }
}
