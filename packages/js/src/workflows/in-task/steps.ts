// The steps of an `app.task` as its checkpoint holds them. Each step is encoded once, and a save only joins the pieces.
import { BatonError, type Raised as RaisedByStep } from "../../values/errors.js";
import { type Claim, hasSteps } from "../../values/records.js";
import { STORED_BYTES_MAX } from "../../values/values.js";
import type { Gather as Children } from "../children.js";
import type { Names } from "../names.js";
import { checkKind, encodeResult, outgrown } from "../rules.js";

export type Raised = RaisedByStep & { classes: string[] };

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

export type Gather = Step & Children;

export class Steps {
  /** The steps of earlier attempts, by name. */
  readonly earlier = new Map<string, Step>();
  /** It rises with each change. */
  version = 0;
  readonly #encoded = new Map<string, string>();
  #lastEarlier: string | undefined;
  readonly #toRetry = new Set<string>();
  #hasRecovered = false;
  readonly #names: Names;
  /** The output of the handler's schema. */
  readonly input: string | undefined;
  #size: number;

  constructor(claim: Claim, names: Names, newInput: string | undefined) {
    type Saved = { batonSteps: number; steps: Step[]; input?: string };
    const { batonSteps, steps, input }: Saved = hasSteps(claim)
      ? JSON.parse(claim.checkpoint as string)
      : { batonSteps: 1, steps: [], input: newInput };
    this.#names = names;
    this.input = input;
    this.#size = Buffer.byteLength(this.#frame([])) - 1; // Each step is counted with a comma, and the last has none.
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
    const unique = this.#names.take(name, kind);
    if (!this.earlier.has(unique)) {
      const piece = this.#encoded.get(unique) ?? "";
      this.#encoded.delete(unique);
      this.#encoded.set(unique, piece); // This keeps the steps in the order of their start.
    }
    const step = this.earlier.get(unique) ?? { name: unique, kind, at: Date.now() };
    checkKind(unique, step.kind, kind);
    return step;
  }

  /** Returns the step as a later attempt will read it. Throws GiveUp, and changes nothing, if it cannot be stored. */
  put(step: Step): Step {
    const piece = encodeResult(step.name, step);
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
    return this.#hasRecovered || this.#lastEarlier === undefined || this.#names.usesOf(this.#lastEarlier) > 0;
  }

  hasUnreachedRepeat(unique: string): boolean {
    const name = unique.replace(/#\d+$/, "");
    return this.earlier.has(`${name}#${this.#names.usesOf(name) + 1}`);
  }

  /** The fields of an operation that saves the steps. */
  toFields(): { checkpoint: string; sequence: number } {
    return { checkpoint: this.#frame([...this.#encoded.values()].filter(Boolean)), sequence: this.version };
  }

  #frame(pieces: string[]): string {
    return `{"batonSteps":1,"steps":[${pieces.join(",")}]${this.input === undefined ? "" : `,"input":${JSON.stringify(this.input)}`}}`;
  }

  #store(name: string, piece: string): void {
    const replaced = this.#encoded.get(name);
    const size = this.#size + Buffer.byteLength(piece) + (replaced ? -Buffer.byteLength(replaced) : ",".length);
    if (size > STORED_BYTES_MAX) throw outgrown(name, size, STORED_BYTES_MAX);
    this.#encoded.set(name, piece);
    this.#size = size;
  }
}
