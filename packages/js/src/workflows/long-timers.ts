// Finds the long timers of the language that a handler has started outside of steps. A suspension drops what would follow from them.
// A short timer needs no search: it fires while the worker is still there, which then warns if the handler goes on.
import { createHook } from "node:async_hooks";

/** Node has no public way to ask a timer for its duration, or whether it has ended. */
export type Timer = NodeJS.Timeout & { _idleTimeout: number; _repeat: unknown; _destroyed: boolean };

const LONG_MS = 60_000;

/** The function is called for each long timer of the process that fires once. Bun and Deno do not have this hook. */
export function watchLongTimers(started: (timer: Timer) => void): void {
  if (process.versions.bun || process.versions.deno) return;
  const init = (_id: number, type: string, _trigger: number, resource: object) => {
    const timer = resource as Timer;
    if (type === "Timeout" && timer._idleTimeout > LONG_MS && !timer._repeat) started(timer);
  };
  const options = { init, trackPromises: false };
  createHook(options).enable();
}

/** Returns the duration of one that can still fire. A timer that is not referenced runs in the background, as those of pools do. */
export function secondsOfRunning(timers: Timer[]): number | undefined {
  const running = timers.find((timer) => !timer._destroyed && timer.hasRef());
  return running && Math.round(running._idleTimeout / 1000);
}
