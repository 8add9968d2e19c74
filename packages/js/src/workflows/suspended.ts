// Keeps a Suspended from ending the process when it rejects a promise that the handler does not await, or not yet.
// A listener for "unhandledRejection" would also silence all other rejections, and test runners would still see this one.
import { Suspended } from "../values/errors.js";
import { shared } from "../values/shared.js";

const ignored = new WeakSet<object>();
const installed = shared("suspended", (): { filter?: unknown } => ({}));

export function newSuspended(): Suspended {
  if (process.emit !== installed.filter) {
    const emit = process.emit;
    installed.filter = function (this: unknown, ...event: unknown[]) {
      return isAboutSuspended(event) || Reflect.apply(emit, this, event);
    };
    process.emit = installed.filter as typeof emit;
  }
  return new Suspended();
}

function isAboutSuspended([event, subject, detail]: unknown[]): boolean {
  if (event === "rejectionHandled") return ignored.has(subject as object);
  if (!(subject instanceof Suspended)) return false;
  if (event === "unhandledRejection") ignored.add(Object(detail));
  return event === "unhandledRejection" || detail === "unhandledRejection"; // The latter comes with --unhandled-rejections=strict.
}
