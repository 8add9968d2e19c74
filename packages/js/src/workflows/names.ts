// The names of one attempt's steps and waits. It numbers repeated names, knows the step that the running code is in,
// and throws GiveUp where a replay could mix up the rounds of a name.
import { AsyncLocalStorage } from "node:async_hooks";
import { GiveUp } from "../values/errors.js";
import { checkName } from "../values/values.js";

/** A step's function. `suffix` is what was appended to its name: "", "#2" and so on. `keys` has the batch in which each key was made. */
type Scope = { names: Names; name: string; base: string; suffix: string; keys: Map<string, Batch>; children: number };
/** Calls without an `await` between them. It is `alone` if no step was running at its start. */
type Batch = { alone: boolean };

const inStep = new AsyncLocalStorage<Scope>();

export class Names {
  readonly #isBesideStep: () => boolean;
  readonly #uses = new Map<string, number>();
  readonly #running = new Set<Scope>();
  /** The batch that has used each name last. */
  readonly #batches = new Map<string, Batch>();
  #batch: Batch | undefined;
  /** The keys that were made outside of steps since the last step of their name began. */
  readonly #outsideKeys = new Set<string>();

  constructor(isBesideStep: () => boolean) {
    this.#isBesideStep = isBesideStep;
  }

  /** The step whose function has called the running code. */
  get current(): Scope | undefined {
    const scope = inStep.getStore();
    return scope?.names === this ? scope : undefined;
  }

  usesOf(name: string): number {
    return this.#uses.get(name) ?? 0;
  }

  /** Returns the name, with a number if it was used before. */
  take(name: string, kind: string): string {
    if (this.current) throw new GiveUp(`the ${kind} '${name}' is inside a step, which a replay skips: move it out of the step's function`);
    let unique = checkName(name);
    while (this.#uses.has(unique)) {
      const number = this.usesOf(name) + 1;
      this.#uses.set(name, number);
      unique = `${name}#${number}`;
    }
    this.#uses.set(unique, 1);
    if (kind !== "step") return unique;
    const batch = this.#currentBatch();
    const previous = this.#batches.get(name) ?? batch;
    if (previous !== batch && !(previous.alone && batch.alone)) {
      throw new GiveUp(`the step '${name}' is repeated in parallel branches, so a replay could swap results: put an id into the name`);
    }
    this.#batches.set(name, batch);
    if (this.#outsideKeys.delete(name) && unique !== name) throw ambiguousKey(name);
    return unique;
  }

  /** Calls the function of the step that was given the unique `name` for `base`. */
  async run(base: string, name: string, action: () => unknown): Promise<unknown> {
    const scope = { names: this, name, base, suffix: name.slice(base.length), keys: new Map(), children: 0 };
    this.#running.add(scope);
    try {
      return await inStep.run(scope, action);
    } finally {
      this.#running.delete(scope);
    }
  }

  /**
   * Returns the name of a key, with the number of the current step. A limiter or a pool may run the work of one round in the context
   * of another. That shows when a context is used after its step has ended, or asks again while another round has not asked at all.
   * Correct code can look the same, so the caller's `doubt` decides what follows.
   */
  keyName(name: string, hasContext: boolean, doubt: (error: GiveUp) => void): string {
    const { current } = this;
    const runs = (test: (other: Scope) => boolean) => [...this.#running].some(test);
    checkName(name);
    if (!current) {
      this.#outsideKeys.add(name);
      if (!hasContext && runs(({ suffix }) => suffix !== "")) throw ambiguousKey(name);
      return name;
    }
    const batch = this.#currentBatch();
    const asksAgain = (current.keys.get(name) ?? batch) !== batch;
    current.keys.set(name, batch);
    const isLate = !this.#running.has(current) && runs(({ suffix }) => suffix !== current.suffix);
    if (isLate || (asksAgain && runs(({ base, keys }) => base === current.base && keys.size === 0))) doubt(ambiguousKey(name));
    return name + current.suffix;
  }

  #currentBatch(): Batch {
    if (!this.#batch) {
      this.#batch = { alone: !this.#isBesideStep() };
      void Promise.resolve().then(() => {
        this.#batch = undefined;
      });
    }
    return this.#batch;
  }
}

function ambiguousKey(name: string): GiveUp {
  return new GiveUp(`job.key('${name}') cannot tell the rounds of a repeated step apart: call it once, directly in the step's function`);
}
