// Keeps an error that the package has thrown into a handler from ending the process, when it rejects a branch that nobody awaits yet.
// Every replay would end its process too. A listener for "unhandledRejection" would also silence all other rejections.
import { Suspended } from "../values/errors.js";
import { shared } from "../values/shared.js";

type WebEvents = { addEventListener?(type: string, listener: (event: { reason: unknown; preventDefault(): void }) => void): void };

const ignored = new WeakSet<object>();
const harmless = shared("harmless errors", () => new WeakSet<object>());
const installed = shared("suspended", (): { filter?: unknown } => ({}));

export function tolerated<Thrown extends Error>(error: Thrown): Thrown {
  if (process.emit !== installed.filter) {
    const emit = process.emit;
    installed.filter = function (this: unknown, ...event: unknown[]) {
      return isHarmlessEvent(event) || Reflect.apply(emit, this, event);
    };
    process.emit = installed.filter as typeof emit;
    (globalThis as WebEvents).addEventListener?.("unhandledrejection", (event) => isHarmless(event.reason) && event.preventDefault()); // Deno
    if (process.versions.bun) process.off("unhandledRejection", endBunUnlessHarmless).on("unhandledRejection", endBunUnlessHarmless);
  }
  harmless.add(error);
  return error;
}

const isHarmless = (error: unknown) => error instanceof Suspended || harmless.has(Object(error));

/** Bun does not call `process.emit`, so this listener does what Bun would do without one. */
function endBunUnlessHarmless(error: unknown): void {
  if (!isHarmless(error) && process.listenerCount("unhandledRejection") === 1) throw error;
}

function isHarmlessEvent([event, subject, detail]: unknown[]): boolean {
  if (event === "rejectionHandled") return ignored.has(subject as object);
  if (!isHarmless(subject)) return false;
  if (event === "unhandledRejection") ignored.add(Object(detail));
  return event === "unhandledRejection" || detail === "unhandledRejection"; // The latter comes with --unhandled-rejections=strict.
}
