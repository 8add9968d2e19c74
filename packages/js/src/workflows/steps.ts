// The steps of a workflow as its checkpoint holds them. Each step is encoded once, and a save only joins the pieces.
import { BatonError, type ChildFailure, GiveUp } from "../values/errors.js";
import { type Claim, hasSteps } from "../values/records.js";
import { keepErrors, STORED_BYTES_MAX, toJson } from "../values/values.js";

export type Raised = { name: string; message: string; classes: string[]; fields: Record<string, unknown> };

export interface Step {
  name: string;
  kind: "step" | "sleep" | "wait" | "gather";
  at: number;
  end?: number;
  value?: unknown;
  until?: number;
  signal?: string;
  error?: string;
  raised?: Raised;
  retry?: boolean;
}

export interface Gather extends Step {
  value: unknown[];
  total: number;
  reread?: boolean;
  digest?: string;
  children?: string[];
  failed?: ChildFailure[];
}

const frame = (pieces: string[]) => `{"batonSteps":1,"steps":[${pieces.join(",")}]}`;

export function outgrown(name: string, size: number): GiveUp {
  const need = `the steps need at least ${size} bytes, and the limit is ${STORED_BYTES_MAX}`;
  return new GiveUp(`the step '${name}' does not fit into the checkpoint: ${need}`);
}

export class Steps {
  /** The steps of earlier attempts, by name. */
  readonly earlier = new Map<string, Step>();
  /** It rises with each change. */
  version = 0;
  readonly #encoded = new Map<string, string>();
  #lastEarlier: string | undefined;
  readonly #toRetry = new Set<string>();
  #hasRecovered = false;
  readonly #uses = new Map<string, number>();
  #size = frame([]).length - 1; // Each step is counted with a comma, and the last has none.

  constructor(claim: Claim) {
    if (!hasSteps(claim)) return;
    const { batonSteps, steps } = JSON.parse(claim.checkpoint as string) as { batonSteps: number; steps: Step[] };
    if (batonSteps !== 1) throw new BatonError("unsupported_version", "the task's steps were saved by a newer version of this package");
    for (const step of steps) {
      if (step.retry) {
        this.#toRetry.add(step.name);
      } else {
        this.earlier.set(step.name, step);
        this.#lastEarlier = step.name;
      }
      this.#store(step.name, JSON.stringify(step));
    }
  }

  /** Numbers a repeated name, and returns the saved step of that name or a new one. */
  begin(name: string, kind: Step["kind"]): Step {
    let unique = name;
    while (this.#uses.has(unique)) {
      const number = (this.#uses.get(name) as number) + 1;
      this.#uses.set(name, number);
      unique = `${name}#${number}`;
    }
    this.#uses.set(unique, 1);
    if (!this.earlier.has(unique)) {
      const piece = this.#encoded.get(unique) ?? "";
      this.#encoded.delete(unique);
      this.#encoded.set(unique, piece); // This keeps the steps in the order of their start.
    }
    const step = this.earlier.get(unique) ?? { name: unique, kind, at: Date.now() };
    if (step.kind !== kind) throw new GiveUp(`'${unique}' was saved as a ${step.kind}, and is now a ${kind}: give it another name`);
    return step;
  }

  /** Returns the step as a later attempt will read it. Throws GiveUp, and changes nothing, if it cannot be stored. */
  put(step: Step): Step {
    let piece: string;
    try {
      piece = toJson(step, `the result of the step '${step.name}'`, keepErrors);
    } catch (error) {
      throw new GiveUp((error as Error).message);
    }
    this.#store(step.name, piece);
    this.#hasRecovered ||= this.#toRetry.has(step.name) && !step.error;
    this.version++;
    return JSON.parse(piece);
  }

  amend(name: string, fields: Partial<Gather>): void {
    this.put({ ...JSON.parse(this.#encoded.get(name) as string), ...fields });
  }

  /** Tells whether a failed step has now succeeded, or the replay has reached the last step of the earlier attempts. */
  hasAdvanced(): boolean {
    return this.#hasRecovered || this.#lastEarlier === undefined || this.#uses.has(this.#lastEarlier);
  }

  hasUnreachedRepeat(unique: string): boolean {
    const name = unique.replace(/#\d+$/, "");
    return this.earlier.has(`${name}#${(this.#uses.get(name) ?? 0) + 1}`);
  }

  /** The fields of an operation that saves the steps. */
  toFields(): { checkpoint: string; sequence: number } {
    return { checkpoint: frame([...this.#encoded.values()].filter(Boolean)), sequence: this.version };
  }

  #store(name: string, piece: string): void {
    const replaced = this.#encoded.get(name);
    const size = this.#size + Buffer.byteLength(piece) + (replaced ? -Buffer.byteLength(replaced) : ",".length);
    if (size > STORED_BYTES_MAX) throw outgrown(name, size);
    this.#encoded.set(name, piece);
    this.#size = size;
  }
}
