// Decides whether a send that is refused for want of memory postpones its handler's task.
//
// Postponing frees the slot, which can end the shortage, but it runs the handler again. So it is allowed only if the task may have
// another attempt, and if that would not repeat a task that this attempt has sent.
import { BatonError } from "../values/errors.js";
import type { Claim } from "../values/records.js";

/** Counts the sends of one attempt that are under way or may have been accepted. */
export class HandlerSends {
  readonly #mayRepeat: boolean;
  readonly #byStep = new Map<string | undefined, number>();

  constructor({ attempt, failures, maxAttempts = Infinity, maxTotalAttempts = Infinity }: Claim) {
    this.#mayRepeat = failures + 1 < maxAttempts && attempt < maxTotalAttempts;
  }

  count(step: string | undefined, change: number): void {
    this.#byStep.set(step, Math.max((this.#byStep.get(step) ?? 0) + change, 0));
  }

  forget(savedStep: string): void {
    this.#byStep.delete(savedStep);
  }

  /** `refused` is the number of counted sends of which nothing has been accepted. */
  mayPostpone(refused = 0): boolean {
    return this.#mayRepeat && [...this.#byStep.values()].reduce((sum, count) => sum + count, 0) <= refused;
  }

  postponesForMemory(error: unknown): boolean {
    return error instanceof BatonError && error.causeCode === "memory_full" && this.mayPostpone();
  }
}
