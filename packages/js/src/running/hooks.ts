// A list of an app's hooks.
import { isReload, type Origin, originOfCaller } from "../values/origins.js";

export class Hooks<Hook> {
  #entries: { hook: Hook; origin: Origin }[] = [];

  get all(): Hook[] {
    return this.#entries.map(({ hook }) => hook);
  }

  /** Drops the hooks that an earlier load of the calling module has added. */
  add(hook: Hook): void {
    const origin = originOfCaller();
    this.#entries = [...this.#entries.filter((entry) => !isReload(entry.origin, origin)), { hook, origin }];
  }
}
