// Makes one call of the package for each line of its input, and prints the value or the error. driver.py has the same calls.
import { BatonError, verifyWebhook } from "baton-client";
import { createInterface } from "node:readline";
import { app, tasks, topic } from "./shop.mjs";

const { echo } = tasks;
const idsOf = (runs) => runs.map((run) => run.id);
const camelCase = (options) =>
  Object.fromEntries(Object.entries(options).map(([name, value]) => [name.replace(/_(.)/g, (_, letter) => letter.toUpperCase()), value]));

function describe(outcome) {
  if (!(outcome instanceof BatonError)) return { id: outcome.id, duplicate: outcome.duplicate };
  const { name, code, retryable, message, reason, outcomes } = outcome;
  return { type: name, code, retryable, message, reason, outcomes: outcomes?.map(describe) };
}

async function roundTrip(value) {
  const run = await echo.send({ value });
  return [run.id, await run.result({ timeout: 50 })];
}

const calls = {
  send: (task, input, options) => tasks[task].send(input, camelCase(options)).then(describe),
  send_many: (task, inputs) => tasks[task].sendMany(inputs).then(idsOf),
  send_calls: (options) => app.sendMany(options.map((own) => echo.call({ value: 0 }, camelCase(own)))).then(idsOf),
  declare: (name) => Boolean(app.declare(name, {})),
  result: (id, timeout) => app.run(id).result({ timeout }),
  wait: (id, timeout) => app.run(id).wait({ timeout }),
  status: (id) => app.run(id).status(),
  statuses_at_once: (id, count) => Promise.all(Array.from({ length: count }, () => app.run(id).status())),
  cancel: (id) => app.run(id).cancel(),
  signal: (id, name, value) => app.run(id).signal(name, value),
  find: async (queue, key) => (await app.find(queue, key))?.id,
  verify_webhook: verifyWebhook,
  publish: (subject, payload) => topic.publish(payload, { subject }),
  round_trips_at_once: (count) => Promise.all(Array.from({ length: count }, (_, value) => roundTrip(value))),
  /** Prints each item as an answer of its own, and returns null at the end. */
  async follow(id, timeout) {
    for await (const value of app.run(id).follow({ timeout: timeout ?? undefined })) console.log(JSON.stringify({ value }));
  },
  async send_each(count) {
    const runs = [];
    while (runs.length < count) runs.push(await echo.send({ value: runs.length }));
    return idsOf(runs);
  },
  /** The bad value comes behind more good ones than a request takes. */
  async send_no_json(kind) {
    const cycle = [];
    cycle.push(cycle);
    await echo.sendMany([...Array(1100).fill({ value: 1 }), { value: { nan: NaN, set: new Set([1]), cycle, foreign: 1n }[kind] }]);
  },
  async create_topic(match) {
    await topic.create();
    await topic.subscribe(`${process.env.SHOP_QUEUE}.events`, { match, start: "first" });
  },
  async read(count) {
    const events = [];
    for await (const event of topic.read()) {
      if (events.push([event.offset, event.subject, event.payload]) === count) break;
    }
    return events;
  },
  send_traced(options) {
    const send = async (span) => [span.spanContext().traceId, (await tasks.traced.send({}, options)).id];
    return globalThis.trace.getTracer("shop").startActiveSpan("request", send);
  },
};

async function main() {
  for await (const line of createInterface({ input: process.stdin })) {
    const [name, ...values] = JSON.parse(line);
    try {
      console.log(JSON.stringify({ value: (await calls[name](...values)) ?? null }));
    } catch (error) {
      if (!(error instanceof BatonError)) throw error;
      console.log(JSON.stringify({ error: describe(error) }));
    }
  }
  await app.close();
}

main();
