// Drains the workers of this process at SIGTERM and SIGINT. All copies of the package share one listener.
import { shared } from "../values/shared.js";
import { setTimeout } from "../values/timers.js";
import { now } from "../values/values.js";

const SIGNALS = ["SIGTERM", "SIGINT"] as const;

/** Drains a worker, or with `again` ends its drain. */
type Stop = (signal: string, again: boolean) => Promise<void>;

const { stops, listener } = shared("signals", () => ({ stops: new Set<Stop>(), listener: onSignal }));
let signalledAt: number | undefined;

/** Returns the function that ends the listening. */
export function stopAtSignals(stop: Stop): () => void {
  if (stops.add(stop).size === 1) for (const signal of SIGNALS) process.prependListener(signal, listener);
  return () => {
    stops.delete(stop);
    if (stops.size === 0) for (const signal of SIGNALS) process.off(signal, listener);
  };
}

/** The package signal-exit (versions 3 and 4) listens too, but ends the process only if nobody else does. */
function passiveListeners(): number {
  const emitters = [Reflect.get(process, "__signal_exit_emitter__"), Reflect.get(globalThis, Symbol.for("signal-exit emitter"))];
  return emitters.reduce((sum, emitter) => sum + (emitter?.count ?? 0), 0);
}

// Listening for a signal keeps it from ending the process. So unless the application listens too, the process is ended
// here if something still holds it a second after the drain.
async function onSignal(signal: NodeJS.Signals): Promise<void> {
  const alone = process.listenerCount(signal) <= 1 + passiveListeners();
  signalledAt ??= now();
  const again = signal === "SIGINT" && now() > signalledAt + 0.25; // Under `npm start`, one Ctrl-C arrives twice.
  await Promise.allSettled([...stops].map((stop) => stop(signal, again)));
  signalledAt = undefined;
  if (alone) setTimeout(() => process.exit(), 1000).unref();
}
