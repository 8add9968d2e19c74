// Steps, waits and gathers under app.testing().
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { App, ChildFailed, GiveUp, OutcomeUnknown } from "baton-client";

const range = (length) => Array.from({ length }, (_, index) => index);

function setUp() {
  const app = new App();
  const testing = app.testing();
  const drained = async (handler, options = {}) => {
    const run = await app.task(`task ${testing.sent.length}`, options, (_, job) => handler(job)).send();
    await testing.drain();
    return run;
  };
  const resultOf = async (...args) => (await drained(...args)).result();
  return { app, testing, drained, resultOf, seen: [], echo: app.task("echo", ({ value }) => value) };
}

test("the first run and a replay get the same value", async () => {
  const { resultOf, seen } = setUp();
  let runs = 0;
  await resultOf(async (job) => {
    const dates = await job.step("read", () => [new Date(runs++)]);
    seen.push([dates.pop(), await job.step("nothing", () => {})]);
    await job.sleep("nap", "7d");
    await job.sleep("nap", 0);
  });
  assert.deepEqual(seen, Array(3).fill(["1970-01-01T00:00:00.000Z", null]));
});

test("steps are found by name and not by position", async () => {
  const { drained, testing } = setUp();
  let names = ["a", "gone", "a#2"];
  const run = await drained(async (job) => {
    const values = await Promise.all(names.map((name) => job.step(name, () => `${name} of ${names.length}`)));
    await job.wait("constructor"); // Every object has a property of this name.
    return values;
  });
  names = ["new", "a#2", "a", "a"];
  await run.signal("constructor");
  await testing.drain();
  assert.deepEqual(await run.result(), ["new of 4", "a#2 of 3", "a of 3", "a of 4"]);
});

test("each step has its attempts and its key", async () => {
  const { resultOf, seen } = setUp();
  const handler = async (job) => {
    for (const _ of range(3)) await job.step("pay", () => assert.equal(seen.push(job.key("pay")) % 2, 0));
  };
  for (const _ of range(2)) await resultOf(handler, { attempts: 2 });
  assert.deepEqual([seen.length, new Set(seen).size], [12, 6]);
});

test("a timeout stays one, and the first signal answers all later waits", async () => {
  const { drained, testing } = setUp();
  const run = await drained(async (job) => [await job.wait("go", { timeout: "3d" }), await job.wait("go"), await job.wait("go")]);
  for (const delay of [3 * 86400, undefined, undefined]) {
    assert.equal((await run.info()).waitsFor.delay, delay);
    await testing.drain();
  }
  await assert.rejects(run.signal("go", null), { code: "invalid_argument" });
  await assert.rejects(run.signal("go\n"), { code: "invalid_argument" });
  await assert.rejects(run.signal("go", "x".repeat(1023)), { code: "too_large" });
  await run.signal("go", false);
  await run.signal("go");
  await testing.drain();
  assert.deepEqual(await run.result(), [null, false, false]);
  await assert.rejects(run.signal("late"), { code: "conflict" });
});

test("a handler cannot swallow a suspension, and a hook sees no error", async () => {
  const { app, drained, echo, seen } = setUp();
  app.aroundRun((_, next) => next().then(() => seen.push("returned")));
  const reactions = [
    () => 1,
    () => assert.fail(),
    (job) => job.step("more", () => seen.push("ran")),
    (job) => job.save(1),
    (job) => job.spawn(echo.call()),
    async (job) => {
      for (;;) await job.sleep("nap", 1).catch(() => {});
    },
  ];
  for (const react of reactions) {
    const { waitsFor, failures, logs } = await (await drained((job) => job.wait("go").catch(() => react(job)))).info();
    assert.deepEqual([waitsFor, failures, logs], [{ signal: "go" }, 0, []]);
  }
  assert.deepEqual(seen, Array(6).fill("returned"));
});

test("a wait and a failure let parallel steps finish", async () => {
  const { resultOf, seen } = setUp();
  const action = async () => {
    const count = seen.push("ran");
    for (const _ of range(5)) await nextTurn();
    return count;
  };
  assert.deepEqual(await resultOf((job) => Promise.all([job.step("a", action), job.gather("b", []), job.step("c", action)])), [1, [], 2]);
  assert.deepEqual(await resultOf((job) => Promise.all([job.sleep("a", 1).then(() => 0), job.step("b", action)])), [0, 3]);
  assert.deepEqual(await resultOf((job) => Promise.all([job.step("a", () => assert(job.attempt > 1)), job.step("b", action)])), [null, 4]);
});

test("steps that end during a save share the next", async (t) => {
  const saved = await setUp().resultOf(async (job) => {
    const { mock } = t.mock.method(job, "store");
    await Promise.all(range(50).map((value) => job.step("part", () => value)));
    return mock.calls.map((call) => JSON.parse(call.arguments[0].checkpoint).steps.length);
  });
  assert.deepEqual(saved, [1, 50]);
});

test("what can never work fails at once and says why", async () => {
  const { app, drained, echo, seen } = setUp();
  const broken = app.task("broken", () => assert.fail("no paper"));
  for (const [handler, reason] of [
    [(job) => Promise.race([job.wait("yes"), job.wait("no")]).catch(() => {}), /'yes' and 'no' at once/],
    [(job) => void job.sleep("nap", 1), /without awaiting 'nap'/],
    [(job) => (seen.push(1) === 1 ? job.sleep("x", 1) : job.wait("x")), /saved as a sleep, and is now a wait/],
    [(job) => job.step("outer", () => job.sleep("nap", 1)), /'nap' is inside a step/],
    [(job) => job.step("odd", () => new Set()), /'odd' is not JSON/],
    [(job) => Promise.all(range(3).map(() => job.step("big", () => "ü".repeat(200_000)))), /'big#3' does not fit/],
    [(job) => job.gather("all", Array(2).fill(echo.call({ value: "x".repeat(600_000) }))), /'all' does not fit/],
    [(job) => job.gather("all", Array(1001).fill(echo.call({ value: job.token }))), /'all' has changed/],
    [(job) => job.gather("all", [echo.call(), echo.call({}, { orderKey: "k" })]), /ordering key/],
    [(job) => job.gather("all", [broken.call()]), /1 of 1 children of 'all' failed.*no paper/],
    [(job) => job.save(1).then(() => job.step("a", Date.now)), /not both/],
  ]) {
    const run = await drained(handler, { orderKey: "k" });
    await assert.rejects(run.result(), { reason });
    assert.equal((await run.info()).failures, 1);
  }
});

test("steps exclude a checkpoint and a conditional child", async () => {
  const { resultOf, echo } = setUp();
  for (const [action, reason] of [
    [(job) => job.save(1), /not both/],
    [(job) => job.checkpoint, /not both/],
    [(job) => job.spawn(echo.call(), { withCompletion: true }), /cannot spawn/],
  ]) {
    const result = resultOf((job) => job.step("a", () => action(job)));
    await assert.rejects(result, { reason });
  }
});

test("a gather goes on after a failed child, and reports it", async () => {
  const { app, resultOf, echo, testing } = setUp();
  const broken = app.task("broken", () => Promise.reject(new GiveUp("no paper")));
  const quiet = app.task("quiet", { result: false }, () => 1);
  const calls = [broken.call(), quiet.call(), ...range(1000).map((value) => echo.call({ value }))];
  const result = await resultOf(async (job) => {
    const error = await job.gather("all", calls).catch((caught) => caught);
    await job.sleep("nap", 1);
    return [error instanceof ChildFailed, error.failures, error.results];
  });
  assert.deepEqual(result, [true, [{ index: 0, id: "2", reason: "no paper" }], [null, null, ...range(1000)]]);
  assert.equal(testing.sent.length, 1003);
});

test("children whose send is in doubt are discarded, whatever the handler catches", async () => {
  const { app, resultOf, seen, testing } = setUp();
  app.aroundSend(async (_, next) => {
    await next();
    if (testing.sent.length === 2) throw new OutcomeUnknown("the task", "no answer");
  });
  const child = app.task("child", () => seen.push("ran"));
  assert.deepEqual(await resultOf((job) => job.gather("all", [child.call()]).catch(() => "swallowed")), [1]);
});

test("a replaced run has the result of the latest", async () => {
  const { app, echo, testing } = setUp();
  const runs = await app.sendMany([..."aaba"].map((latest, value) => echo.call({ value }, { latest, delay: 5, maxDelay: "1m" })));
  await testing.drain();
  assert.deepEqual(await Promise.all(runs.map((run) => run.result())), [3, 3, 2, 3]);
  await assert.rejects(echo.send({}, { latest: "a", orderKey: "b" }), { code: "invalid_argument" });
});
