// What needs no server: values, errors, types, schemas, hooks and app.testing().
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { test } from "node:test";
import { App, currentJob, GiveUp, Postpone, ResultExpired, Retry, TaskCancelled, TaskFailed, verifyWebhook } from "baton-client";
import { Webhook } from "standardwebhooks";
import { z } from "zod";
import { settingsOf } from "../dist/cjs/transport/settings.js";
import { seconds } from "../dist/cjs/values/values.js";
import { manual, node, root, slow } from "./support.mjs";

const refusal = (message) => ({ code: "invalid_argument", retryable: false, message });

function setUp() {
  const app = new App();
  const testing = app.testing();
  const resultOf = async (task, ...args) => {
    const run = await task.send(...args);
    await testing.drain();
    return run.result();
  };
  return { app, testing, resultOf, echo: app.task("echo", ({ value }) => value) };
}

test("import and require give the same classes", async () => {
  const imported = await import("baton-client");
  const required = createRequire(import.meta.url)("baton-client");
  for (const name of ["App", ...Object.keys(required)]) assert.equal(imported[name], required[name], name);
});

test("the declarations accept good arguments and the README, and refuse bad arguments", slow, async (t) => {
  await node(["node_modules/typescript/bin/tsc", "--noCheck"]);
  const folder = mkdtempSync(`${root}/dist/types-`);
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(`${folder}/manual.mts`, manual);
  const flags = "--noEmit --strict --exactOptionalPropertyTypes --skipLibCheck --module node16 --lib es2022 --types node".split(" ");
  // Many users have TypeScript 5. Both packages have a command tsc, so package.json also names the one it means by its path.
  for (const compiler of [["node_modules/typescript/bin/tsc", "--ignoreConfig"], ["node_modules/typescript-5/bin/tsc"]]) {
    const compiled = node([...compiler, ...flags, "test/types.cts", `${folder}/manual.mts`]);
    await compiled.catch((error) => assert.fail(`${compiler[0]}: ${error.stdout}`));
  }
});

test("durations and URLs work as people type them", () => {
  assert.deepEqual([2, "1.5", "250ms", " 1h 30m", "7d"].map(seconds), [2, 1.5, 0.25, 5400, 604800]);
  for (const bad of [-1, NaN, "", "5 months", "1h30", null]) assert.throws(() => seconds(bad, "ttl"), refusal(/^ttl/));
  const { urls } = settingsOf({ url: " localhost:1, http://[::1]:2/api/v1/ HTTPS://localhost/baton/," });
  assert.deepEqual(urls, ["http://localhost:1/api/v1", "http://[::1]:2/api/v1", "https://localhost/baton/api/v1"]);
  assert.throws(() => new App({ url: "amqp://localhost" }), refusal(/not a manager's URL/));
  assert.throws(() => new App({ url: "http://localhost", tlsDir: "certs" }), refusal(/not encrypted/));
});

test("a value that JSON would lose is refused before anything is sent", async () => {
  const { echo, testing } = setUp();
  const cycle = [];
  cycle.push(cycle);
  for (const value of [NaN, 1n, new Set(), new Map(), () => 1, Symbol(), [new Map()], Promise.resolve(), cycle]) {
    await assert.rejects(echo.sendMany([{ value: 1 }, { value }]), refusal(/input of echo is not JSON/));
  }
  await assert.rejects(echo.send([7]), refusal(/must be an object/));
  await assert.rejects(echo.send({}, { priority: NaN }), refusal(/priority/));
  assert.deepEqual(testing.sent, []);
});

test("a function names its task, and a duplicate name or an unknown option is refused", () => {
  const { app } = setUp();
  assert.equal(app.task(function tidy() {}).name, "tidy");
  assert.throws(() => app.declare("tidy"), refusal(/already has/));
  assert.throws(() => app.declare("other", { retries: 3 }), refusal(/unknown option 'retries'/));
});

test("a result passes through JSON, and is never invented", async () => {
  const { app, echo, resultOf } = setUp();
  for (const value of [null, 0, "", "7", false, { a: ["🦆\ud83e"] }]) assert.deepEqual(await resultOf(echo, { value }), value);
  assert.equal(await resultOf(echo), null);
  assert.equal(await resultOf(echo, { value: new Date(0) }), "1970-01-01T00:00:00.000Z");
  await assert.rejects(resultOf(app.task("quiet", { result: false }, () => 1)), ResultExpired);
  await assert.rejects(resultOf(app.task("large", () => "ü".repeat(600_000))), { reason: /1200002 bytes/ });
});

test("whatever a handler throws becomes a reason, and only GiveUp ends the retries", async () => {
  const cases = [
    [new TypeError("no"), "TypeError: no", 3],
    [null, "null", 3],
    [new Retry("soon"), /the delay must be/, 3],
    [new GiveUp("never"), "never", 1],
  ];
  for (const [thrown, reason, attempts] of cases) {
    const { app, testing } = setUp();
    const run = await app.task("fail", { attempts: 3 }, () => Promise.reject(thrown)).send();
    await testing.drain();
    await assert.rejects(run.result(), { code: "task_failed", reason });
    assert.equal((await run.info()).attempts, attempts);
  }
});

test("a schema refuses a bad send, and its output reaches the handler", async () => {
  const { app, resultOf } = setUp();
  const year = app.task("year", { input: z.object({ day: z.coerce.date() }) }, ({ day }) => day.getUTCFullYear());
  assert.equal(await resultOf(year, { day: new Date(0) }), 1970);
  await assert.rejects(year.send({ day: "never" }), refusal(/input\.day: /));
});

test("drain keeps checkpoints, leaves a postponed task, and drops the children of that attempt", async () => {
  const { app, echo, testing } = setUp();
  const twice = app.task("twice", async (_, job) => {
    await job.spawn(echo.call({ value: job.checkpoint }), { withCompletion: true });
    if (job.checkpoint) return job.attempt;
    await currentJob().save("saved");
    throw new Postpone("1h");
  });
  const run = await twice.send();
  await testing.drain();
  await assert.rejects(run.result(), { code: "deadline_exceeded" });
  await testing.drain();
  assert.equal(await run.result(), 1);
  await assert.rejects(app.run(testing.sent[1].id).result(), TaskCancelled);
  assert.equal(await app.run(testing.sent[2].id).result(), "saved");
});

test("app.testing() knows keys, dependencies and events", async () => {
  const { app, echo, testing, resultOf } = setUp();
  const first = await echo.send({ value: 1 }, { key: "k" });
  const { outcomes } = await echo.sendMany([{ value: 1 }, { value: 2 }], { key: "k" }).catch((error) => error);
  assert.deepEqual([outcomes[0].id, outcomes[0].duplicate, outcomes[1].code], [first.id, true, "conflict"]);
  await (await app.find("default", "k")).cancel();
  await assert.rejects(resultOf(echo, {}, { after: [first] }), TaskFailed);
  await app.topic("news").publish({ a: 1 });
  assert.deepEqual(testing.published, [{ topic: "news", offset: 1, deleted: false, payload: { a: 1 } }]);
});

test("hooks nest, pass headers on, and cannot drop a task in silence", async () => {
  const { app, echo, resultOf } = setUp();
  const seen = [];
  app.aroundSend(([call], next) => {
    call.headers.tenant = "ada";
    return next();
  });
  for (const name of ["outer", "inner"]) {
    app.aroundRun(async (job, next) => seen.push(`${name} ${job.headers.tenant} ${await next()}`));
  }
  assert.equal(await resultOf(echo, { value: 7 }), 7);
  assert.deepEqual(seen, ["inner ada 7", "outer ada 7"]);
  app.aroundSend(() => {});
  await assert.rejects(echo.send(), refusal(/without calling next/));
});

test("the log has the stacks of an error and its causes, and none of their fields", async () => {
  const { app, testing } = setUp();
  const config = { password: "hunter2" };
  const inner = Object.assign(new Error("inner"), { config });
  const outer = new Error("outer", { cause: new AggregateError([inner, config], "several") });
  inner.cause = outer;
  const run = await app.task("leak", { attempts: 1 }, () => Promise.reject(outer)).send();
  await testing.drain();
  const shown = JSON.stringify(await run.info());
  assert.match(shown, /outer.*several.*inner.*local\.test/);
  assert.doesNotMatch(shown, /hunter2/);
});

test("the order of fields does not matter under a key", async () => {
  const { echo } = setUp();
  await echo.send({ a: [{ x: 1, y: null }], b: 2 }, { key: "k" });
  assert.ok((await echo.send({ b: 2, a: [{ y: null, x: 1 }] }, { key: "k" })).duplicate);
});

test("at and delay replace each other", () => {
  const { echo } = setUp();
  const [at, delay] = [{ at: new Date(0) }, { delay: 5 }];
  assert.deepEqual(echo.options(delay).call({}, at).options, at);
  assert.deepEqual(echo.options(at).call({}, delay).options, delay);
});

test("a run that is recorded with tx has no id until it is found", async () => {
  const { app, testing, echo } = setUp();
  const tx = {};
  const [run, other] = await echo.sendMany([{ value: 1 }, { value: 2 }], { tx });
  assert.equal(run.id, undefined);
  assert.equal(testing.sent[0].options.tx, tx);
  await assert.rejects(echo.send({}, { after: [run] }), refusal(/no id until it is found/));
  await other.cancel();
  await testing.drain();
  assert.deepEqual([await run.result(), await other.status()], [1, "CANCELLED"]);
  assert.equal(run.id, (await app.find(run.queue, run.key)).id);
});

test("what the outbox cannot carry is refused", async () => {
  const { app, testing, echo, resultOf } = setUp();
  const tx = {};
  await assert.rejects(echo.send({}, { tx, headers: { a: "\0" } }), refusal(/NUL/));
  await assert.rejects(app.sendMany([echo.call(), echo.call({}, { tx })]), refusal(/the same tx/));
  assert.throws(() => app.declare("other", { tx }), refusal(/not of a definition/));
  await assert.rejects(resultOf(app.task("parent", (_, job) => job.spawn(echo.call(), { tx }))), /a child cannot be sent with tx/);
  assert.equal(testing.sent.length, 1);
});

test("a schedule that cannot work is refused at its definition", () => {
  for (const [options, reason, name = "shop"] of [
    [{ cron: "@daily" }, /either cron/],
    [{ zone: "UTC" }, /either cron/],
    [{ every: undefined, missed: "all" }, /either cron/],
    [{ every: 0 }, /every second/],
    [{ overlap: "no" }, /skip, queue, allow/],
    [{ key: "k" }, /option key/],
    [{ input: z.object({ user: z.number() }) }, /its schema refuses/],
    [{}, /needs a name/, ""],
    [{}, /cannot name/, "a/b"],
  ]) {
    assert.throws(() => new App({ name }).declare("report", { every: 5, ...options }), refusal(reason));
  }
});

test("scheduledFor comes from the name of the run", async () => {
  const { app, resultOf } = setUp();
  const report = app.task("report", (_, job) => String(job.scheduledFor?.toISOString() ?? job.scheduledFor));
  assert.equal(await resultOf(report, {}, { title: "a@2027-01-04T01:30:00.250Z" }), "2027-01-04T01:30:00.250Z");
  for (const title of ["a@2027-13-04T01:30:00Z", "orders@2027", undefined]) assert.equal(await resultOf(report, {}, { title }), "null");
});

test("verifyWebhook takes the bodies and headers of node:http and of the Fetch API", () => {
  const [key, time] = [`whsec_${Buffer.alloc(32, 7).toString("base64")}`, Math.floor(Date.now() / 1000)];
  const signature = new Webhook(key).sign("msg_1", new Date(1000 * time), "Zoë");
  const headers = { "webhook-id": "msg_1", "webhook-timestamp": String(time), "webhook-signature": [signature] };
  assert.equal(verifyWebhook(Buffer.from("Zoë"), headers, Buffer.from(key)), "msg_1");
  assert.equal(verifyWebhook(new TextEncoder().encode("Zoë").buffer, new Headers(headers), key), "msg_1");
  assert.throws(() => verifyWebhook("Zoë", new Headers(), key), { code: "unauthenticated" });
});
