// The calls of an `app.workflow`: checks what a handler passes in, and hands it to the engine.
import { AsyncResource } from "node:async_hooks";
import type { Attempt } from "../running/attempt.js";
import { endingOfError } from "../running/endings.js";
import type { Run, WaitOptions } from "../sending/run.js";
import { type Call, overLimitFor, type Schema } from "../sending/task.js";
import { BatonError, type Duration, GiveUp, invalid, type Postpone } from "../values/errors.js";
import type { Kind } from "../values/journal.js";
import { describe, type Ending } from "../values/records.js";
import { backoffOf, checkName, checkOptions, digestOf, isRecord, seconds, secondsLeft, toJson } from "../values/values.js";
import type { Work } from "./calls.js";
import { Engine, unlessOutage } from "./engine.js";
import { Inbox } from "./inbox.js";
import { checkInput, decodeInput, encodeInput, replayInput } from "./inputs.js";
import type { Names } from "./names.js";
import { type Client, checkAction, type Outcome, postponed, type Rules, type Step, type StepOptions, warnOfLateStep } from "./rules.js";
import { timeAfter } from "./step-runs.js";
import { Store } from "./store.js";
import { tolerated } from "./unhandled.js";

const DEPLOYMENT_PAUSE = 30;
const ATTEMPTS_MAX = 1000;

export type WaitAnyOptions = WaitOptions & { signals?: readonly string[] | undefined; messages?: readonly string[] | undefined };

/** Another version of the worker or of the cluster may soon be able to run the task. */
export function mismatched(attempt: Attempt, why: string): Postpone {
  attempt.logging.warn(`${describe(attempt.claim)} is postponed by ${DEPLOYMENT_PAUSE} s, because ${why}`);
  return postponed(attempt, DEPLOYMENT_PAUSE, why);
}

const never = () => new Promise<never>(() => {});

export class Workflow implements Rules {
  readonly names: Names;
  readonly #attempt: Attempt;
  readonly #client: Client;
  readonly #store: Store;
  readonly #engine: Engine;

  /** Throws Postpone if this worker cannot run the task now. */
  static async load(attempt: Attempt, client: Client): Promise<Workflow> {
    const { taskId, token, uid, checkpoint, checkpointBase64 } = attempt.claim;
    if (!uid) throw mismatched(attempt, "app.workflow needs feature level 8: upgrade the daemons, and then raise the cluster's level");
    if (checkpoint || checkpointBase64) {
      throw mismatched(
        attempt,
        "it was begun by an app.task: keep that handler until its tasks have ended, and give the app.workflow a new name",
      );
    }
    try {
      const read = () => client.workflow(taskId, token);
      const inbox = new Inbox(await read(), read);
      return new Workflow(attempt, client, await Store.load(attempt, client, inbox.view), inbox);
    } catch (error) {
      throw error instanceof BatonError && error.code === "unsupported_version"
        ? mismatched(attempt, error.message)
        : unlessOutage(attempt, error);
    }
  }

  private constructor(attempt: Attempt, client: Client, store: Store, inbox: Inbox) {
    this.#attempt = attempt;
    this.#client = client;
    this.#store = store;
    this.#engine = new Engine(attempt, client, store, inbox);
    this.names = this.#engine.calls.names;
  }

  /** The input that the last restart has given. */
  get restartedWith(): object | undefined {
    return structuredClone(this.#store.header.arguments);
  }

  get runNumber(): number {
    return this.#store.header.run;
  }

  /** The task's count of news, as far as the handler's ending has taken them into account. */
  get news(): number {
    return this.#engine.inbox.view.news;
  }

  async parse(schema: Schema, input: unknown): Promise<unknown> {
    const { header, history } = this.#store;
    if (header.input !== undefined) return decodeInput(header.input);
    if (history.entries.size > 0) return replayInput(schema, input, undefined, this.#client.warn);
    const output = await checkInput(schema, input);
    const encoded = encodeInput(input, output);
    if (encoded !== undefined) this.#store.keepInput(encoded);
    return output;
  }

  run(handler: () => unknown): Promise<Outcome> {
    return this.#engine.run(handler);
  }

  endingOf(error: unknown): Ending {
    return this.#engine.death ?? endingOfError(error, this.#attempt, () => "");
  }

  keyName(name: string, hasContext: boolean): string {
    try {
      return this.names.keyName(name, hasContext, (error) => {
        throw error;
      });
    } catch (error) {
      if (error instanceof GiveUp) this.#engine.refuse(error);
      throw error;
    }
  }

  step(name: string, action: (step: Step) => unknown, options: StepOptions = {}): Promise<unknown> {
    return this.#call(name, () => {
      checkAction(name, action);
      checkOptions(options, ["attempts", "backoff", "timeout"]);
      const { view } = this.#engine.inbox;
      const { attempts = view.attempts, backoff, timeout } = options;
      if (!Number.isInteger(attempts) || attempts < 1 || attempts > ATTEMPTS_MAX)
        throw invalid("attempts must be a whole number from 1 to 1,000");
      const { backoffMin, backoffMax } = backoff === undefined ? view : backoffOf(backoff);
      if (backoffMin > backoffMax) throw invalid("the shortest backoff is longer than the longest");
      const limit = timeout === undefined ? undefined : seconds(timeout, "timeout") || undefined;
      const caller = new AsyncResource("BatonStep");
      return { kind: "step", attempts, backoffMin, backoffMax, timeout: limit, caller, action };
    });
  }

  race(actions: Readonly<Record<string, (step: Step) => unknown>>, options?: StepOptions): Promise<unknown> {
    if (!isRecord(actions) || Object.keys(actions).length === 0) {
      return Promise.reject(invalid('job.race() needs named functions, such as { "near": () => ask(near), "far": () => ask(far) }'));
    }
    const steps = Object.entries(actions).map(([name, action]) => this.step(name, action, options).then((value) => ({ name, value })));
    return Promise.race(steps);
  }

  sleep(name: string, duration: Duration): Promise<unknown> {
    return this.#call(name, () => ({ kind: "sleep", signals: [], messages: [], due: this.#dueAfter(duration, "the duration") }));
  }

  wait(name: string, options: WaitOptions): Promise<unknown> {
    return this.#wait(name, "wait", options, { signals: [name] });
  }

  receive(name: string, options: WaitOptions): Promise<unknown> {
    return this.#wait(name, "receive", options, { messages: [name] });
  }

  waitAny(name: string, options: WaitAnyOptions): Promise<unknown> {
    return this.#wait(name, "any", options);
  }

  gather(name: string, calls: readonly Call[]): Promise<unknown> {
    return this.#call(name, () => ({ kind: "gather", calls: [...calls] }));
  }

  /** Outside of a step, it is a step of its own, so that a replay sends nothing. */
  spawn(child: Call): Promise<Run> {
    const { name, input, options } = child;
    if (options.withCompletion) return Promise.reject(invalid("a workflow cannot spawn withCompletion: spawn the child as its last step"));
    const scope = this.names.current;
    if (!scope && !this.#attempt.runsHooks) {
      return this.step(`spawn ${name}`, async () => (await this.spawn(child)).id).then((id) => this.#client.run(id as string));
    }
    const uid = scope && { uid: digestOf([this.#engine.keyOf(scope.name), String(scope.children++), name, JSON.stringify(input)]) };
    return this.#client
      .send([{ ...child, options: { ...options, ...uid, ...(scope && overLimitFor(this.#attempt.claim, options)) } }])
      .then(([run]) => run as Run);
  }

  restart(input: object): Promise<never> {
    try {
      if (this.names.current) throw invalid("job.restart() is inside a step, which a replay skips: move it out of the step's function");
      const json = toJson(input, "the input of job.restart()");
      if (!json.startsWith("{")) throw invalid("the input of job.restart() must be an object, such as { user: 7 }");
      this.#engine.endHandler({ restart: JSON.parse(json) });
    } catch (error) {
      return this.#refuse(new GiveUp((error as Error).message));
    }
    return never();
  }

  setState(value: unknown): void {
    this.#engine.state.set(value, this.names.current !== undefined);
  }

  #dueAfter(duration: Duration, what: string): number {
    return timeAfter(this.#engine.inbox.clock, secondsLeft(duration, what)).due;
  }

  #wait(name: string, kind: Exclude<Kind, "step" | "gather">, options: WaitAnyOptions, fixed?: WaitAnyOptions): Promise<unknown> {
    return this.#call(name, () => {
      checkOptions(options, fixed ? ["timeout"] : ["signals", "messages", "timeout"]);
      const { signals = [], messages = [], timeout } = { ...options, ...fixed };
      if (!Array.isArray(signals) || !Array.isArray(messages)) throw invalid("signals and messages must be lists of names");
      if (signals.length + messages.length === 0 && timeout === undefined) throw invalid(`'${name}' needs signals, messages or a timeout`);
      const due = timeout === undefined ? undefined : this.#dueAfter(timeout, "timeout");
      return { kind, signals: signals.map(checkName), messages: messages.map(checkName), due };
    });
  }

  /** A mistake in a call is not saved, so the handler must not see it. It makes the workflow dead, until the code is corrected. */
  #call(name: string, describeWork: () => Work): Promise<unknown> {
    const engine = this.#engine;
    if (this.#attempt.runsHooks) return Promise.reject(invalid(`a hook cannot call '${name}', because the attempt has ended`));
    try {
      const work = describeWork();
      if (engine.suspendedAt) warnOfLateStep(this.#attempt, name, engine.suspendedAt.name, work.kind === "step" ? "step" : "wait");
      if (this.names.current || !(engine.isOver || engine.suspendedAt)) return engine.calls.add(name, work);
    } catch (error) {
      return this.#refuse(error instanceof GiveUp ? error : new GiveUp(`the call '${name}' is invalid: ${(error as Error).message}`));
    }
    return never();
  }

  /** Inside a step the call must throw, because the attempt waits for the step's function. */
  #refuse(error: GiveUp): Promise<never> {
    this.#engine.refuse(error);
    return this.names.current ? Promise.reject(tolerated(error)) : never();
  }
}
