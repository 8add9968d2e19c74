// What a task keeps between its attempts: either a checkpoint of its own, or the steps of a workflow.
import type { Attempt } from "../running/attempt.js";
import { invalid } from "../values/errors.js";
import { hasSteps } from "../values/records.js";
import { fromStored, toStoredJson } from "../values/values.js";
import type { Client } from "./children.js";
import { EXCLUSIVE, Workflow } from "./workflow.js";

export class TaskState {
  readonly #attempt: Attempt;
  readonly #client: Client;
  #workflow: Workflow | undefined;
  #checkpoint: unknown;
  #hasOwnCheckpoint: boolean;

  constructor(attempt: Attempt, client: Client) {
    const { claim } = attempt;
    this.#attempt = attempt;
    this.#client = client;
    this.#hasOwnCheckpoint = Boolean(claim.checkpoint ?? claim.checkpointBase64) && !hasSteps(claim);
    this.#checkpoint = this.#hasOwnCheckpoint ? fromStored(claim.checkpoint, claim.checkpointBase64) : null;
  }

  /** It is undefined until `asWorkflow()` is called, so a plain task does not pay for a workflow. */
  get workflow(): Workflow | undefined {
    return this.#workflow;
  }

  asWorkflow(): Workflow {
    this.#workflow ??= new Workflow(this.#attempt, this.#client, this.#hasOwnCheckpoint);
    return this.#workflow;
  }

  get checkpoint(): unknown {
    this.#refuseSteps();
    return this.#checkpoint;
  }

  async save(value: unknown): Promise<void> {
    this.#refuseSteps();
    const checkpoint = toStoredJson(value, "the checkpoint");
    this.#hasOwnCheckpoint = true;
    await this.#attempt.store({ checkpoint });
    this.#checkpoint = JSON.parse(checkpoint);
  }

  #refuseSteps(): void {
    if (this.#workflow || hasSteps(this.#attempt.claim)) throw invalid(EXCLUSIVE);
  }
}
