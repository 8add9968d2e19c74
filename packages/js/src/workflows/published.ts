// The state that a workflow publishes. A replay sets the older states again, which must not be saved.
import type { JournalRecord } from "../values/journal.js";
import { toStoredJson } from "../values/values.js";
import type { History } from "./history.js";

export class PublishedState {
  readonly #history: History;
  /** How many states the handler had set when the saved one was set. */
  #replayed: number;
  #count = 0;
  #json: string | undefined;

  constructor(history: History) {
    this.#history = history;
    this.#replayed = history.state?.count ?? 0;
  }

  get value(): unknown {
    return this.#json === undefined ? this.#history.state?.value : JSON.parse(this.#json);
  }

  /** A replay skips the calls inside of steps, so they are not counted. */
  set(value: unknown, isInStep: boolean): void {
    const json = toStoredJson(value, "the state");
    if (isInStep || ++this.#count > this.#replayed) this.#json = json;
  }

  /** The handler has seen a new outcome, so its next state is new even if changed code sets fewer states. */
  endReplay(): void {
    this.#replayed = 0;
  }

  /** Returns what the next save has to write. */
  take(): JournalRecord[] {
    const json = this.#json;
    const isNew = json !== undefined && json !== JSON.stringify(this.#history.state?.value);
    this.#json = undefined;
    return isNew ? [{ is: "state", value: JSON.parse(json), count: this.#count }] : [];
  }
}
