// Steps in an app.task keep the rules of 0.4.0. These are the cases in which those rules went wrong, or meet the calls of app.workflow.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { z } from "zod";
import { fail, newWorld, range } from "./worlds.mjs";

function setUp(t) {
  const world = newWorld(t);
  const resultOf = async (handler, options = {}, input = {}) => {
    const task = world.app.task(`task ${world.testing.sent.length}`, options, (given, job) => handler(job, given));
    return world.result(await task.send(input));
  };
  return { ...world, resultOf };
}

/** Like many limiters, it runs a piece of work in the asynchronous context of the one before. */
function newLimiter() {
  const queue = [];
  const drain = async () => {
    for (await nextTurn(); queue.length > 0; await nextTurn()) queue.shift()();
  };
  return (work) => new Promise((resolve) => queue.push(() => resolve((async () => work())())) === 1 && drain());
}

test("rounds that may share a key behind a limiter are a warning in a task, and refused in a workflow", async (t) => {
  for (const turns of [0, 5]) {
    const [task, workflow] = [setUp(t), newWorld(t)];
    const handler = (seen) => (job) => {
      const limit = newLimiter();
      const pay = async () => {
        await limit(() => seen.push(job.key("pay")));
        for (const _ of range(turns)) await nextTurn();
      };
      return Promise.all(range(3).map(() => job.step("pay", pay)));
    };
    await task.resultOf(handler([]));
    assert.match(task.logger.warnings[0], /rounds of a repeated step/);
    await assert.rejects(workflow.resultOf(handler(workflow.seen)), { reason: /rounds of a repeated step/ });
    assert.equal(new Set(workflow.seen).size, workflow.seen.length);
  }
});

test("a round may ask for its key again while another round waits for its turn", async (t) => {
  const handler = (job) => {
    let queue = Promise.resolve();
    const payTwice = async () => [job.key("pay"), await nextTurn().then(() => job.key("pay"))];
    const pay = () => (queue = queue.then(payTwice));
    return Promise.all(range(3).map(() => job.step("pay", pay)));
  };
  assert.equal(new Set((await setUp(t).resultOf(handler)).flat()).size, 3);
});

test("parallel rounds may each ask for their key again", async (t) => {
  const key = (job) => Promise.resolve(job.key("pay")).then((first) => first === job.key("pay") && first);
  const keys = await setUp(t).resultOf((job) => Promise.all(range(3).map(() => job.step("pay", () => key(job)))));
  assert.equal(new Set(keys).size, 3);
});

test("a schema that refuses the input after a sleep does not kill the task", async (t) => {
  const { resultOf, seen } = setUp(t);
  for (const at of [z.string(), z.coerce.date()]) {
    seen.length = 0;
    const input = z.object({ at: at.refine(() => seen.length === 0) });
    await resultOf((job, given) => seen.push(given) && job.sleep("nap", 1), { input }, { at: "2030-01-01" });
    assert.deepEqual(seen, [seen[0], seen[0]]);
  }
});

test("the failure of a step that nobody awaits is logged", async (t) => {
  const { resultOf, logger } = setUp(t);
  await resultOf((job) => void job.step("mail", fail(new Error("no stamp"))));
  assert.deepEqual(
    logger.errors.map(({ error }) => error.message),
    ["no stamp"],
  );
});

test("a branch that reaches a step after the suspension rejects no promise", async (t) => {
  const { app, testing, seen } = setUp(t);
  const events = new EventEmitter();
  const late = (job) => once(events, "go").then(() => job.step("mail", () => 1));
  await app.task("task", (_, job) => late(job).catch(() => seen.push("rejected")) && job.wait("go")).send();
  await testing.drain();
  events.emit("go");
  await nextTurn();
  assert.deepEqual(seen, []);
});

test("the calls of a workflow are refused, and name app.workflow", async (t) => {
  const { resultOf, logger } = setUp(t);
  for (const handler of [
    (job) => job.step("a", Date.now, { attempts: 2 }),
    (job) => job.receive("a"),
    (job) => job.waitAny("a", { timeout: 1 }),
    (job) => job.race({ a: Date.now }),
    (job) => job.restart(),
    (job) => job.setState(1),
  ]) {
    await assert.rejects(resultOf(handler), { reason: /app\.workflow\(\)/ });
  }
  await assert.rejects(resultOf((job) => job.step("a", ({ key }) => key)));
  assert.match(logger.warnings[0], /only a step in an app\.workflow/);
});
