// The workflows of scripts/dev bench workflows, for Baton or Temporal. Prints its figures as JSON.
// One process is both sender and worker, because Temporal's eager start needs that.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";

const [part, address] = process.argv.slice(2, 4);
const [seconds, slots] = process.argv.slice(4).map(Number);
const STEPS = 10;
const addOne = async (value) => value + 1;

async function baton() {
  const { App } = await import("baton-client");
  const app = new App({ url: `http://${address}` });
  const count = app.workflow("count", {}, async ({ steps }, job) => {
    let value = 0;
    for (let step = 0; step < steps; step++) value = await job.step(`add-${step}`, () => addOne(value));
    return value;
  });
  const wake = app.workflow("wake", {}, async (_, job) => {
    const sent = await job.wait("go");
    return performance.now() - sent;
  });
  app.work({ concurrency: slots });
  return {
    count: async () => (await count.send({ steps: STEPS })).result({ timeout: 60 }),
    async timeSignal() {
      const run = await wake.send();
      while (["pending", "ready", "claimed"].includes((await run.info()).state)) await sleep(2);
      assert.equal((await run.info()).state, "blocked");
      await run.signal("go", performance.now());
      return run.result({ timeout: 60 });
    },
  };
}

async function temporal(local) {
  const { Client } = await import("@temporalio/client");
  const { DefaultLogger, NativeConnection, Runtime, Worker } = await import("@temporalio/worker");
  Runtime.install({ logger: new DefaultLogger("WARN"), workerHeartbeatInterval: 0 });
  const connection = await NativeConnection.connect({ address });
  const taskQueue = "default";
  const worker = await Worker.create({
    connection,
    taskQueue,
    workflowsPath: fileURLToPath(new URL("temporal_workflows.js", import.meta.url)),
    activities: { addOne },
    // Each poller holds a slot, and eager execution needs a free one.
    maxConcurrentWorkflowTaskExecutions: slots + 100,
    maxConcurrentActivityTaskExecutions: slots + 100,
    maxConcurrentLocalActivityExecutions: slots + 100,
    maxCachedWorkflows: slots + 1000,
    workflowTaskPollerBehavior: { type: "autoscaling" },
    activityTaskPollerBehavior: { type: "autoscaling" },
  });
  worker.run();
  const client = new Client({ connection });
  // Under full load, the default timeout would make Temporal repeat work.
  const options = { taskQueue, args: [{ steps: STEPS, local }], requestEagerStart: true, workflowTaskTimeout: "2m" };
  return { count: () => client.workflow.execute("count", { ...options, workflowId: randomUUID() }) };
}

/** Keeps `atOnce` calls running for `duration` seconds, lets the last ones end, and returns all their results. */
async function repeat(call, atOnce, duration) {
  const results = [];
  const end = performance.now() + 1000 * duration;
  const loop = async () => {
    while (performance.now() < end) results.push(await call());
  };
  await Promise.all(Array.from({ length: atOnce }, loop));
  return results;
}

async function measureSteps({ count }) {
  async function timeWorkflow() {
    const began = performance.now();
    assert.equal(await count(), STEPS);
    return performance.now() - began;
  }
  async function rateWith(atOnce, duration) {
    const began = performance.now();
    const { length } = await repeat(timeWorkflow, atOnce, duration);
    return (1000 * STEPS * length) / (performance.now() - began);
  }
  const few = Math.ceil(slots / 8);
  await timeWorkflow(); // This waits for the worker to start.
  await repeat(timeWorkflow, few, seconds);
  // The lone workflows come first, since a server may still be busy with the remains of a full load.
  const times = await repeat(timeWorkflow, 1, seconds / 2);
  return { times, rate: Math.max(await rateWith(few, seconds / 2), await rateWith(slots, seconds / 2)) };
}

async function measureSignals({ timeSignal }) {
  await repeat(timeSignal, 1, seconds / 4);
  return { times: await repeat(timeSignal, 1, seconds / 2) };
}

const parts = {
  steps: async () => measureSteps(await baton()),
  signal: async () => measureSignals(await baton()),
  activities: async () => measureSteps(await temporal(false)),
  "local-activities": async () => measureSteps(await temporal(true)),
};
process.stdout.write(`figures: ${JSON.stringify(await parts[part]())}\n`, () => process.exit());
