// What a task keeps between its attempts: the journal of an `app.workflow`, or else either steps or a checkpoint of its own.
import type { Attempt } from "../running/attempt.js";
import type { Schema } from "../sending/task.js";
import { invalid } from "../values/errors.js";
import { readJournal } from "../values/journal.js";
import { hasSteps } from "../values/records.js";
import { fromStored, toStoredJson } from "../values/values.js";
import { EXCLUSIVE, onlyInWorkflow, TaskSteps } from "./in-task/task-steps.js";
import { checkInput, encodeInput, replayInput } from "./inputs.js";
import type { Client, Outcome, Rules } from "./rules.js";
import { mismatched, Workflow } from "./workflow.js";

export class TaskState {
  readonly isWorkflow: boolean;
  readonly #attempt: Attempt;
  readonly #client: Client;
  #workflow: Workflow | undefined;
  #steps: TaskSteps | undefined;
  #runNumber = 0;
  #input: string | undefined;
  #checkpoint: unknown;
  #hasOwnCheckpoint: boolean;

  constructor(attempt: Attempt, client: Client, isWorkflow: boolean) {
    const { claim } = attempt;
    this.isWorkflow = isWorkflow;
    this.#attempt = attempt;
    this.#client = client;
    this.#hasOwnCheckpoint = Boolean(claim.checkpoint ?? claim.checkpointBase64) && !hasSteps(claim);
    this.#checkpoint = this.#hasOwnCheckpoint ? fromStored(claim.checkpoint, claim.checkpointBase64) : null;
  }

  /** In an `app.task` it is undefined until the first step, so a plain task does not pay for steps. */
  get rules(): Rules | undefined {
    return this.#workflow ?? this.#steps;
  }

  get runNumber(): number {
    return this.#workflow?.runNumber ?? this.#runNumber;
  }

  /** Reads the number and returns the input of the last restart, unless the workflow is loaded. */
  async readRestart(): Promise<object | undefined> {
    if (!this.isWorkflow || this.#workflow) return undefined;
    try {
      // The notice of a dead task has the first piece, and no token.
      const { taskId, token, checkpoint = "" } = this.#attempt.claim;
      const { header } = readJournal([token ? await this.#client.checkpointFrom(taskId, 0, token) : Buffer.from(checkpoint)]);
      this.#runNumber = header?.run ?? 0;
      return header?.arguments;
    } catch {
      return undefined; // The steps may be lost, or be those of an app.task.
    }
  }

  /** Call it before the handler. It throws Postpone if the task's checkpoint was saved under the other rules. */
  async load(): Promise<Workflow> {
    if (!this.isWorkflow) throw mismatched(this.#attempt, "it was begun by an app.workflow, and this worker defines it with app.task");
    this.#workflow = await Workflow.load(this.#attempt, this.#client);
    return this.#workflow;
  }

  withSteps(): Rules {
    return this.isWorkflow ? this.asWorkflow("a step") : this.#taskSteps();
  }

  asWorkflow(what: string): Workflow {
    if (this.#workflow) return this.#workflow;
    throw this.isWorkflow ? invalid(`${what} can be used only in the workflow's handler`) : onlyInWorkflow(what);
  }

  /** A schema can refuse an input only until the first step is saved. */
  async parse(schema: Schema, input: unknown): Promise<unknown> {
    if (this.#workflow) return this.#workflow.parse(schema, input);
    if (hasSteps(this.#attempt.claim)) return replayInput(schema, input, this.#taskSteps().savedInput, this.#client.warn);
    const output = await checkInput(schema, input);
    this.#input = encodeInput(input, output);
    return output;
  }

  async run(handler: () => Promise<unknown>): Promise<Outcome> {
    if (this.#workflow) return this.#workflow.run(handler);
    const outcome = await this.#attempt.call(async () => {
      if (hasSteps(this.#attempt.claim)) await this.#taskSteps().resume();
      return await handler();
    });
    const ending = this.#steps && (await this.#steps.finish("error" in outcome ? outcome : undefined));
    return ending ? { ending } : outcome;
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

  #taskSteps(): TaskSteps {
    this.#steps ??= new TaskSteps(this.#attempt, this.#client, this.#hasOwnCheckpoint, this.#input);
    return this.#steps;
  }

  #refuseSteps(): void {
    if (this.isWorkflow) throw invalid("an app.workflow has no job.save() or job.checkpoint: use a step, or job.setState()");
    if (this.#steps || hasSteps(this.#attempt.claim)) throw invalid(EXCLUSIVE);
  }
}
