// The application of the cases. shop.py has the same tasks. Handlers note what they do in a journal.
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { App, GiveUp, Postpone, Retry } from "baton-client";

const { SHOP_QUEUE: queue, SHOP_FOLDER: folder, SHOP_SEND_TIMEOUT, SHOP_NEWER, SHOP_TOPIC, SHOP_HOOKS, SHOP_PARTS, SHOP_MONTHLY } = process.env;
export const app = new App({ sendTimeout: Number(SHOP_SEND_TIMEOUT ?? 60) });
export const tasks = {};

function define(name, handler, options = {}) {
  tasks[name] = app.task(name, { queue, ...options }, handler);
}

function note(job, what = "start", more = {}) {
  appendFileSync(`${folder}/journal`, `${JSON.stringify({ what, id: job.id, token: job.token, pid: process.pid, ...more })}\n`);
}

function startsOf(job) {
  return readFileSync(`${folder}/journal`, "utf8").split(`"start","id":"${job.id}"`).length - 1;
}

function echo({ value }, job) {
  note(job);
  return value;
}

define("echo", echo);
define("echo_async", async (input, job) => echo(input, job));
define("quiet", (_, job) => echo({ value: "not kept" }, job), { result: false });
define("large_result", () => "ü".repeat(1_000_000));
define("result_that_is_no_json", () => [NaN]);

define("stumble", async ({ how, times }, job) => {
  note(job);
  if (startsOf(job) > times) return { attempt: job.attempt, failures: job.failures };
  throw { raise: new Error("out of stock"), retry: new Retry(0.01), postpone: new Postpone("10ms"), "give up": new GiveUp("no such user") }[how];
});

async function gated({ value }, job) {
  note(job);
  job.progress(40, "waiting");
  job.log(`job ✓ ${value}`);
  await sleep(1); // The handlers of a worker interleave here.
  console.log("printed ✓", value);
  console.warn("warned ✓ %d", value);
  while (!job.signal.aborted && !existsSync(`${folder}/gate`)) await sleep(20);
  if (job.lost) await job.save("too late").catch((error) => note(job, "lost", { saving: error.code }));
  return value;
}

define("gated", gated);

define("chatter", ({ lines }) => {
  for (let number = 0; number < lines; number++) console.log("🦆", number);
});

define("block", ({ seconds }, job) => {
  note(job);
  const began = performance.now();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000 * seconds);
  return (performance.now() - began) / 1000;
});

define("resume", async (_, job) => {
  await job.spawn(tasks.echo.call({ value: job.attempt }), { withCompletion: true });
  if (job.checkpoint) return job.checkpoint;
  await job.save({ page: 7 });
  throw new Error("paper jam");
});

function effect(job, step, value) {
  note(job, "step", { step, key: job.key("charge") });
  return value;
}

define("fulfil", async ({ order }, job) => {
  const charge = await job.step("charge", () => effect(job, "charge", order));
  await job.sleep("cooling-off", "50ms");
  if (await job.wait("approved", { timeout: "3d" })) {
    const labels = await job.gather("labels", [0, 1].map((value) => tasks.echo.call({ value })));
    return job.step("ship", () => effect(job, "ship", [charge, labels]));
  }
});

define("listen", ({ name, timeout }, job) => job.wait(name, { timeout }));

define("tolerate", ({ skip = 0 }, job) => {
  const calls = [tasks.echo.call({ value: 1 }), tasks.quiet.call({}, { orderKey: "child" }), tasks.stumble.call({ how: "give up", times: 1 })];
  return job.gather("all", calls.slice(skip)).catch(({ reason, results }) => ({ reason, results }));
});

define("crowd", async ({ spawned, count }, job) => {
  await job.step("spawn", async () => {
    for (let value = 0; value < spawned; value++) await job.spawn(tasks.gated.call({ value }));
  });
  return job.gather("all", Array.from({ length: count }, (_, value) => tasks.echo.call({ value })));
});

define("insist", (_, job) => job.gather("all", [tasks.echo.call({ value: 1 }), tasks.stumble.call({ how: "give up", times: 1 })]));

define("linger", async (_, job) => {
  const value = await job.step("charge", () => effect(job, "charge", 1));
  return job.step("gated", () => gated({ value }, job));
});

define("forward", async ({ how }, job) => {
  const [call, send] = [tasks.echo.call({ value: how }), () => tasks.echo.send({ value: how })];
  if (how === "send") await send();
  else if (how === "list") await app.sendMany([call, call]);
  else if (how === "spawn") await job.spawn(call);
  else if (how === "gather") await job.gather("all", [call]);
  else if (how === "group") await Promise.any([send()]);
  else {
    try {
      await job.step("send", async () => (await send()).id);
    } catch {
      return job.step("do without", () => "not sent");
    }
  }
  return "sent";
});

define("send_around_gate", async ({ before }, job) => {
  await app.sendMany(Array.from({ length: before }, (_, value) => tasks.echo.call({ value })));
  await tasks.echo.send({ value: await gated({ value: "after" }, job) });
});

if (SHOP_PARTS) {
  define("part", ({ value }) => value, { queue: `${queue}.parts` });
  define("fan_out", ({ count }, job) => job.gather("parts", Array.from({ length: count }, (_, value) => tasks.part.call({ value }))));
}

define("traced", () => {
  const span = globalThis.trace.getActiveSpan();
  const links = span.links.map((link) => link.context.traceId);
  return { trace: span.spanContext().traceId, has_parent: Boolean(span.parentSpanContext), links };
});

if (SHOP_NEWER) define("newer", () => "served");
else tasks.newer = app.declare("newer", { queue });

export const topic = SHOP_TOPIC ? app.topic(SHOP_TOPIC) : undefined;
topic?.on({ queue: `${queue}.events` }, (event, job) => note(job, "start", { event: [event.offset, event.subject, event.payload] }));

if (SHOP_MONTHLY) {
  tasks.monthly = app.workflow("monthly", { queue }, ({ month }, job) => {
    if (month === 1) return job.restart({ month: 2 });
    note(job, "waits", { key: job.key("charge"), month });
    return job.receive("never");
  });
  app.onLastFailure((job) => note(job, "told", { key: job.key("charge"), month: job.input.month }));
}

if (SHOP_HOOKS) {
  app.aroundSend((calls, next) => {
    for (const call of calls) call.headers.tenant = "ada";
    return next();
  });
  app.aroundRun(async (job, next) => {
    note(job, "before", { tenant: job.headers.tenant, starts: startsOf(job) });
    const result = await next();
    note(job, "after", { starts: startsOf(job) });
    return result;
  });
}
