// Keeps the winner of a race between a call and something that is not saved, such as the timer of a library like p-timeout.
//
// A call is late if a timer or other I/O has led to it while another call was awaited. A replay would deliver the saved outcome of
// that other call at once, and the timer would lose. So a replay holds back the outcomes that the handler had not seen before the late call.
import type { Late } from "../values/journal.js";
import type { History } from "./history.js";

const MARGIN_MS = 1000;

export class LateCalls {
  /** The marks that the first records of this attempt's late calls get. */
  readonly marks = new Map<string | undefined, Late>();
  /** The saved late calls that this attempt may still have to make. The earliest is last. */
  readonly #expected: (Late & { name: string })[];
  readonly #began = performance.now();
  #deliveredAt = this.#began;
  #seen = 0;
  #isQuiet = false;
  /** What the handler had seen when it last was quiet and awaited a call. */
  #seenInWait: number | undefined;
  /** The same for a race that something else has decided. More I/O may follow before its next call. */
  #seenInRace: number | undefined;

  constructor(history: History) {
    this.#expected = [...history.entries].flatMap(([name, { late }]) => (late ? [{ ...late, name }] : [])).sort((a, b) => b.seen - a.seen);
  }

  delivered(position: number): void {
    this.#seen = Math.max(this.#seen, position + 1);
    this.#deliveredAt = performance.now();
    this.#seenInWait = undefined;
    this.#isQuiet = false;
  }

  becameQuiet(awaitsCall: boolean): void {
    this.#isQuiet = true;
    this.#seenInWait = awaitsCall ? this.#seen : undefined;
  }

  raceDecided(): void {
    this.#seenInRace ??= this.#seenInWait;
  }

  called(name: string): void {
    const seen = this.#isQuiet ? (this.#seenInRace ?? this.#seenInWait) : undefined;
    if (seen !== undefined) this.marks.set(name, { seen, ms: Math.ceil(performance.now() - this.#began) });
    this.#seenInRace = undefined;
  }

  /** Returns the late call that must be made before this outcome is delivered. If it is overdue, the code has probably changed. */
  missingBefore(position: number, isCalled: (name: string) => boolean): { name: string; isOverdue: boolean } | undefined {
    for (let late = this.#expected.at(-1); late && late.seen <= position; late = this.#expected.at(-1)) {
      if (!isCalled(late.name)) return { name: late.name, isOverdue: performance.now() > this.#deliveredAt + late.ms + MARGIN_MS };
      this.#expected.pop();
    }
    return undefined;
  }

  giveUp(): void {
    this.#expected.length = 0;
  }
}
