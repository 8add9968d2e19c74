// Tells two definitions of one name, which are a mistake, from a module that is loaded again, as by `next dev` or a test runner.
import { invalid } from "./values/errors.js";
import type { Warn } from "./values/json.js";

/** The frames of libraries and of the module's loader, which differ between a first and a second load. */
const FOREIGN_FRAME = /node:|node_modules|webpack|turbopack/;

type Definition = { source: string; place: string; isRecent: boolean };

export class Definitions {
  readonly #known = new Map<string, Definition>();

  /** A module defines its tasks without awaiting anything in between, so a definition that comes later is taken for a reload. */
  add(what: string, handler: unknown, warn: Warn): void {
    const definition = { source: handler ? String(handler) : "", place: placeOfCaller(), isRecent: true };
    const old = this.#known.get(what);
    const differs = old && old.source !== definition.source;
    const isSecond = old?.isRecent && (differs || old.place !== definition.place);
    if (isSecond || (differs && !handler)) throw invalid(`this app already has ${what}`);
    if (differs) warn(`${what} is defined again, and replaces the earlier one; unless its module was reloaded, rename it`);
    this.#known.set(what, definition);
    void Promise.resolve().then(() => {
      definition.isRecent = false;
    });
  }
}

/** The application's frames that lead to this call. */
function placeOfCaller(): string {
  const frames = String(new Error().stack).split("\n").slice(1);
  const own = frames.slice(frames.findIndex((frame) => !FOREIGN_FRAME.test(frame)));
  const loader = own.findIndex((frame) => FOREIGN_FRAME.test(frame));
  return own.slice(0, loader < 0 ? undefined : loader).join();
}
