// Signals and messages for the task that has an idempotency key, and starting that task with a message.
import { BatonError, invalid, TimeoutError } from "../values/errors.js";
import { sleep } from "../values/timers.js";
import { checkOptions, now } from "../values/values.js";
import { newMessage, Run, type TaskAccess } from "./run.js";

const PAUSE_MS_MAX = 500;

/** `Start` is the type of the task's input. */
export type MessageOptions<Start> = {
  /** The input with which the workflow is started if none with this key is running. */
  start?: Start | undefined;
};

/** `sendWithKey` sends the task to `queue`. */
export function byKey(currentBroker: () => TaskAccess, queue: string, sendWithKey: (input: object, key: string) => Promise<Run>) {
  const runOf = async (key: string) => {
    const broker = currentBroker();
    const id = await broker.find(queue, checkKey(key));
    if (id) return new Run(broker, id);
    throw new BatonError("not_found", `the queue ${queue} has no task with the key ${JSON.stringify(key)}`);
  };

  /** A workflow that is too far gone for the message refuses it and loses its key, so the next round starts another. */
  const messageOrStart = async (key: string, name: string, value: unknown, input: object) => {
    const broker = currentBroker();
    const message = { ...newMessage(name, value), starts: true };
    const deadline = now() + broker.sendTimeout;
    let id = await broker.find(queue, checkKey(key));
    for (let round = 0; ; round++) {
      try {
        if (id) return await broker.message(id, message).then(() => new Run(broker, id as string));
      } catch (error) {
        if (!hasCode(error, "not_found") && !hasCode(error, "conflict")) throw error;
      }
      if (round > 1 && now() >= deadline) throw new TimeoutError(`no workflow with the key ${JSON.stringify(key)} has taken the message`);
      if (round > 1) await sleep(Math.min(2 ** round, PAUSE_MS_MAX));
      try {
        id = (await sendWithKey(input, key)).id;
      } catch (error) {
        if (!hasCode(error, "conflict")) throw error;
        id = await broker.find(queue, key); // Another sender has started it with another input.
      }
    }
  };

  return {
    signal: async (key: string, name: string, value?: unknown) => (await runOf(key)).signal(name, value),
    async message(key: string, name: string, value?: unknown, options: MessageOptions<object> = {}): Promise<Run> {
      checkOptions(options, ["start"]);
      if (options.start !== undefined) return messageOrStart(key, name, value, options.start);
      const run = await runOf(key);
      await run.message(name, value);
      return run;
    },
  };
}

const hasCode = (error: unknown, code: string) => error instanceof BatonError && error.code === code;

function checkKey(key: string): string {
  if (typeof key === "string" && key) return key;
  throw invalid("the first argument must be the task's key, as a string that is not empty");
}
