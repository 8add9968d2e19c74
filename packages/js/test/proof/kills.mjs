// Stands between the attempts of an app and its stand-in. It numbers their requests, and can kill the worker at one of them.
import { AsyncLocalStorage } from "node:async_hooks";
import { createRequire } from "node:module";
import { setImmediate as nextTurn } from "node:timers/promises";
import { ClaimLost } from "baton-client";

const { Handlers } = createRequire(import.meta.url)("../../dist/cjs/handlers.js");
const REQUESTS = ["workflow", "checkpointFrom", "send", "info", "maxTasks"];

export const never = () => new Promise(() => {});
const current = new AsyncLocalStorage();
const networks = new WeakMap();

const run = Handlers.prototype.run;
Handlers.prototype.run = function (attempt) {
  const network = attempt.claim.taskType === "flow" && networks.get(this.log.warn);
  return network ? network.run(attempt, () => run.call(this, attempt)) : run.call(this, attempt);
};

/** The attempt whose code is running. After a kill it has `killed`, and nothing that it does counts. */
export const currentLife = () => current.getStore();

/** Only tasks of the type "flow" go through it. */
export class Network {
  requests = 0;
  /** The saved records. They are read here once more, so that a mistake in the package's reader cannot hide one in its writer. */
  records = [];
  #pieces = [];
  #options;

  /**
   * `kill` is `{ at, applied }`: the number of the request, and whether the cluster still gets it.
   * `before(number)` is awaited before each request, and `turns()` is how many turns of the event loop a way takes.
   */
  constructor(testing, options) {
    this.#options = options;
    networks.set(testing.warn, this);
    for (const name of REQUESTS) {
      const method = testing[name].bind(testing);
      testing[name] = (...values) => (currentLife() ? this.#request(currentLife(), () => method(...values)) : method(...values));
    }
  }

  async run(attempt, handle) {
    const { host } = attempt;
    const life = { killed: false };
    const death = new Promise((resolve) => {
      life.kill = () => {
        life.killed = true;
        attempt.lose(new ClaimLost("the worker was killed"));
        resolve({ op: "release" });
      };
    });
    const saved = attempt.saved.bind(attempt);
    let saves = Promise.resolve();
    const apply = (update) =>
      new Promise((resolve) => {
        attempt.saved = (...answer) => resolve(answer);
        this.#note(update);
        host.update(attempt, update);
      });
    const update = (_, update) => {
      if (update.op === "checkpoint") saves = saves.then(async () => saved(...(await this.#request(life, () => apply(update)))));
    };
    attempt.host = { ...host, replaysEachStep: this.#options.replaysEachStep, update };
    // Nobody waits for the answer to an ending, so a kill after it is the same as none.
    const end = (ending) => new Promise((resolve) => this.#request(life, () => resolve(this.#note(ending)) ?? never()));
    return Promise.race([death, current.run(life, handle).then(end)]);
  }

  #note(operation) {
    if (operation.keep === undefined) return operation;
    this.#pieces = [...this.#pieces.slice(0, operation.keep), operation.checkpoint];
    this.records = JSON.parse(`[${this.#pieces.join("").split("\n").slice(1, -1)}]`).flat();
    return operation;
  }

  async #request(life, apply) {
    const { kill, before, turns } = this.#options;
    const travel = async () => {
      for (let left = turns(); left > 0; left--) await nextTurn();
      if (life.killed) await never();
    };
    await travel();
    const number = this.requests++;
    await current.exit(() => before(number));
    if (number === kill?.at && !kill.applied) life.kill();
    if (life.killed) await never();
    const answer = await apply();
    if (number === kill?.at) life.kill();
    await travel();
    return answer;
  }
}
