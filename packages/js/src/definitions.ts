// Tells two definitions of one name, which are a mistake, from a module that is loaded again.
import { invalid } from "./values/errors.js";
import { isReload, type Origin, originOfCaller } from "./values/origins.js";

export class Definitions {
  readonly #known = new Map<string, { queue: string; origin: Origin }>();
  /** What a bundle has defined twice, as it does under `next dev`. Such an app can send, but must not guess which handler is meant. */
  #ambiguous: string | undefined;
  #works = false;

  add(what: string, queue: string): void {
    const [old, origin] = [this.#known.get(what), originOfCaller()];
    if (old && !(old.queue === queue && isReload(old.origin, origin))) {
      if (!origin.isBundled || this.#works) throw invalid(`this app already has ${what}`);
      this.#ambiguous = what;
    }
    this.#known.set(what, { queue, origin });
  }

  check(): void {
    if (this.#ambiguous) throw invalid(`this app already has ${this.#ambiguous}, which a bundle has defined again, so it cannot work`);
  }

  beforeWork(): void {
    this.check();
    this.#works = true;
  }
}
