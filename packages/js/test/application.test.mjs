// The package inside an application, without a server: values, logging, hooks, reloads, copies and fake timers.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { test } from "node:test";
import * as first from "baton-client";
import { warnOfLargeIntegers } from "../dist/cjs/values/json.js";
import * as second from "../dist/esm/index.js";
import { manual, newLogger, root } from "./support.mjs";

const { App, GiveUp, Postpone, Retry } = first;

function setUp(options = {}) {
  const logger = newLogger();
  const app = new App({ logger, ...options });
  const testing = app.testing();
  const drained = async (task, ...args) => {
    const run = await task.send(...args);
    await testing.drain();
    return run;
  };
  return { app, logger, testing, drained, resultOf: async (...args) => (await drained(...args)).result(), seen: [] };
}

test("undefined in an array becomes null in an input, a step and a result", async () => {
  const { app, resultOf } = setUp();
  const sendMail = async () => {};
  const mail = app.task("mail", async ({ users }, job) => [
    users,
    await job.step("a", () => [undefined]),
    await Promise.all(users.map(sendMail)),
  ]);
  assert.deepEqual(await resultOf(mail, { users: [1, undefined] }), [[1, null], [null], [null, null]]);
  await assert.rejects(resultOf(app.task("map", () => [new Map()])), { reason: /the result is not JSON/ });
});

test("an Error in the result of a task or a step becomes its name and message, and one in an input is refused", async () => {
  const { app, resultOf } = setUp();
  const settle = () => Promise.allSettled([Promise.reject(Object.assign(new RangeError("550"), { token: "secret" }))]);
  const mail = app.task("mail", async (_, job) => [await job.step("a", settle), await settle()]);
  assert.deepEqual(await resultOf(mail), Array(2).fill([{ status: "rejected", reason: { name: "RangeError", message: "550" } }]));
  await assert.rejects(mail.send({ error: new Error("no") }), { code: "invalid_argument" });
});

test("the reason for a thrown object names its fields, and shows only its code and status", async () => {
  const { app, resultOf } = setUp({ logger: undefined });
  const task = app.task("odd", () => Promise.reject({ status: 500, token: "secret" }));
  await assert.rejects(resultOf(task), { reason: "an object with the fields { status: 500, token }" });
});

test("the README's mask hides a secret in a reason and keeps the meaning of the error", async () => {
  const { app, drained } = setUp({ mask: new Function(`return ${/\{ mask: (.*) \}\);/.exec(manual)[1]}`)() });
  const outcomeOf = async (error) => {
    const { reason, failures } = await (await drained(app.task(error.name, { attempts: 2 }, () => Promise.reject(error)))).info();
    return [reason, failures];
  };
  assert.deepEqual(await outcomeOf(new GiveUp("bad sk_1")), ["bad ***", 1]);
  assert.deepEqual(await outcomeOf(new DOMException("bad sk_1", "DataError")), ["DataError: bad ***", 2]);
  assert.equal((await outcomeOf(new Postpone(1)))[1], 0);
});

test("only an integer beyond 2^53 is warned of", () => {
  const warns = (json) => {
    const warnings = [];
    warnOfLargeIntegers(json, "it", (text) => warnings.push(text));
    return warnings.length > 0;
  };
  for (const json of ["12345678901234567890", '{"a":[-9007199254740993]}', '["\\\\",9007199254740993]']) assert.ok(warns(json), json);
  const harmless = ["9007199254740991", '{"id":"12345678901234567890"}', '["\\" 12345678901234567890"]', "[0.12345678901234567890,1e300]"];
  for (const json of [...harmless, "order 12345678901234567890", undefined]) assert.ok(!warns(json), json);
});

test("a result and a child's result with a large integer are warned of", async () => {
  const { app, logger, resultOf } = setUp();
  const large = app.task("large", () => 2 ** 60);
  await resultOf(large);
  await resultOf(app.task("parent", async (_, job) => (await job.gather("all", [large.call()])).length));
  assert.deepEqual(
    logger.warnings.map((text) => /the result of task (\d+) has an integer beyond/.exec(text)[1]),
    ["1", "3"],
  );
});

test("each failed attempt is an error with the task's name, and postponing and suspending are none", async () => {
  const { app, logger, drained } = setUp();
  const thrown = [new Retry(1), new TypeError("no stock"), "a text"];
  await drained(app.task("ship", { attempts: 3 }, (_, job) => Promise.reject(thrown[job.failures])));
  await drained(app.task("later", () => Promise.reject(new Postpone(1))));
  await drained(app.task("nap", (_, job) => job.sleep("nap", 1)));
  assert.equal(logger.errors.length, 3);
  assert.deepEqual(logger.errors[1], { message: "baton: task 1 (ship) failed: TypeError: no stock", error: thrown[1] });
  assert.match(logger.errors[2].error.message, /a text/);
  assert.deepEqual(logger.warnings, []);
});

test("a failure is reported in the scope that the hooks have given its handler", async () => {
  const [tenant, seen] = [new AsyncLocalStorage(), []];
  const note = () => seen.push(tenant.getStore());
  const { app, drained } = setUp({ logger: { warn: note, error: note } });
  app.aroundRun((job, next) => tenant.run(job.name, next));
  app.onLastFailure(note);
  for (const name of ["ada", "grace"]) await drained(app.task(name, { attempts: 1 }, () => assert.fail("no")));
  assert.deepEqual(seen, ["ada", "ada", "grace", "grace"]);
});

test("a logger that throws changes no outcome, and one without methods is refused", async (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => {});
  const { app, resultOf } = setUp({ logger: { warn: assert.fail, error: () => assert.fail("the disk is full") } });
  await assert.rejects(resultOf(app.task("no", () => Promise.reject(new GiveUp("never")))), { reason: "never" });
  assert.match(mock.calls[0].arguments[0], /the logger has failed.*the disk is full/);
  assert.throws(() => new App({ logger: console.log }), { code: "invalid_argument" });
});

test("an error that cannot be read is a failure like any other", async () => {
  const { app, logger, resultOf } = setUp();
  const error = Object.defineProperty(new GiveUp("never"), "cause", { get: assert.fail });
  await assert.rejects(resultOf(app.task("odd", () => Promise.reject(error))), { reason: "never" });
  assert.equal(logger.errors.length, 1);
});

test("onLastFailure is called once, with the job and the error, when no attempt follows", async () => {
  const { app, logger, drained, seen } = setUp();
  app.onLastFailure(() => Promise.reject(new Error("the hook is broken")));
  app.onLastFailure(async (job, error) => seen.push([job.name, job.attempt, job.input, error.message, first.currentJob() === job]));
  const fail = () => assert.fail("no");
  await drained(app.task("thrice", { attempts: 3 }, fail), { order: 7 });
  await drained(app.task("default", fail));
  await drained(app.task("total", { maxTotalAttempts: 2 }, fail));
  await drained(app.task("final", () => Promise.reject(new GiveUp("never"))));
  await drained(app.task("recovers", { attempts: 2 }, (_, job) => job.failures || fail()));
  await drained(app.task("steps", { attempts: 2 }, (_, job) => job.step("a", () => job.failures || fail()).then(fail)));
  assert.deepEqual(seen, [
    ["thrice", 3, { order: 7 }, "no", true],
    ["default", 5, {}, "no", true],
    ["total", 2, {}, "no", true],
    ["final", 1, {}, "never", true],
    ["steps", 3, {}, "no", true],
  ]);
  assert.equal(logger.errors.filter(({ error }) => error.message === "the hook is broken").length, seen.length);
});

test("a hook around a run sees the input and the result", async () => {
  const { app, drained, seen } = setUp();
  app.aroundRun(async (job, next) => seen.push(job.input, await next()));
  await drained(
    app.task("double", ({ value }) => 2 * value),
    { value: 4 },
  );
  assert.deepEqual(seen, [{ value: 4 }, 8]);
});

test("what a task enters into an AsyncLocalStorage reaches neither the next task nor the test", async () => {
  const { app, testing, seen } = setUp();
  const tenant = new AsyncLocalStorage();
  const task = app.task("enter", ({ name }) => {
    seen.push(tenant.getStore());
    tenant.enterWith(name);
  });
  await task.sendMany([{ name: "ada" }, { name: "grace" }]);
  await testing.drain();
  assert.deepEqual([...seen, tenant.getStore()], [undefined, undefined, undefined]);
});

/** Returns a function that writes a module and loads it anew. The module finds the app in a global. */
function loader(t, app) {
  const folder = mkdtempSync(`${root}dist/reload-`);
  const require = createRequire(import.meta.url);
  globalThis.app = app;
  t.after(() => rmSync(folder, { recursive: true }));
  let version = 0;
  return async (name, source) => {
    const file = `${folder}/${name}`;
    writeFileSync(file, source);
    delete require.cache[file];
    return name.endsWith(".cjs") ? require(file) : import(`${file}?version=${++version}`);
  };
}

for (const file of ["tasks.cjs", "tasks.mjs"]) {
  test(`${file} replaces its tasks, subscribers and hooks when it is loaded again`, async (t) => {
    const { app, resultOf, seen } = setUp();
    const load = loader(t, Object.assign(app, { seen }));
    app.aroundRun((_, next) => seen.push("of another module") && next());
    const source = (word) => `app.declare("elsewhere");
      app.topic("news").on({ queue: "news" }, () => {});
      for (const place of [1, 2]) app.aroundRun((_, next) => app.seen.push("${word} " + place) && next());
      app.greet = app.task("greet", () => "${word}");`;
    await load(file, source("hello"));
    const old = app.greet;
    await load(file, source("bye"));
    assert.deepEqual([await resultOf(old), seen], ["bye", ["of another module", "bye 1", "bye 2"]]);
    const refusal = { message: /already has a task named 'greet'/ };
    await assert.rejects(load(`other-${file}`, 'app.task("greet", () => "bye");'), refusal);
    await assert.rejects(load(file, 'app.task("greet", { queue: "other" }, () => "bye");'), refusal);
    await assert.rejects(load(file, 'for (const word of [1, 2]) app.task("greet", () => word);'), refusal);
  });
}

test("a reload that removes the timing of a task drops its schedule", async (t) => {
  const server = createServer((_, response) => response.end("{}"));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const app = new App({ name: "shop", url: `127.0.0.1:${server.address().port}` });
  t.after(() => app.close().then(() => server.close()));
  const load = loader(t, app);
  await load("tasks.cjs", 'app.task("tidy", { every: 60 }, () => {});');
  await load("tasks.cjs", 'app.task("tidy", () => {});');
  assert.deepEqual(await app.syncSchedules(), {});
});

test("a second task of one name is refused after an await too, even from the same line", async () => {
  const { app } = setUp();
  const define = (queue, answer) => app.task("send", { queue }, () => answer);
  define("mail", "mail");
  for (const queue of ["sms", "mail"]) {
    await null;
    assert.throws(() => define(queue, "sms"), { message: /already has a task named 'send'/ });
  }
});

test("a task that a bundle defines again can be sent, but no worker starts", async () => {
  const { app, testing } = setUp();
  const __webpack_require__ = (queue) => app.task("send", { queue }, () => {});
  __webpack_require__("mail");
  await __webpack_require__("letters").send();
  assert.equal(testing.sent[0].queue, "letters");
  testing.close();
  assert.throws(() => app.work(), { message: /already has a task named 'send'/ });
  assert.throws(() => app.testing(), { message: /already has a task named 'send'/ });
});

test("two tasks of one name in one module are refused, even behind the same wrapper", () => {
  const { app } = setUp();
  const define = (name, action) => app.task(name, (input) => action(input));
  define("a", () => 1);
  assert.throws(() => define("a", () => 2), { message: /already has a task named 'a'/ });
  assert.throws(() => [() => 1, () => 2].map((handler) => app.task("b", handler)), { message: /already has/ });
  app.topic("news").on({ queue: "news" }, () => 1);
  assert.throws(() => app.topic("news").on({ queue: "news" }, () => 2), { message: /already has a handler of topic news/ });
});

test("the errors of another copy of the package mean the same", async () => {
  assert.notEqual(second.GiveUp, GiveUp);
  const { app, drained, resultOf } = setUp();
  const outcomeOf = async (error) => {
    const { status, attempts, failures } = await (await drained(app.task(error.name, () => Promise.reject(error)))).info();
    return [status === "FAILED", attempts, failures];
  };
  assert.deepEqual(await outcomeOf(new second.GiveUp("no")), [true, 1, 1]);
  assert.deepEqual(await outcomeOf(new second.Postpone(1)), [false, 1, 0]);
  await assert.rejects(resultOf(app.task("again", () => Promise.reject(new second.Retry("soon")))), { reason: /the delay must be/ });
  for (const [name, kind] of Object.entries(second)) {
    if (kind.prototype instanceof Error || name === "Run")
      assert.ok(Object.create(kind.prototype) instanceof Reflect.get(first, name), name);
  }
  class SoldOut extends GiveUp {}
  assert.deepEqual(
    [new SoldOut(), new GiveUp(), null].map((error) => [error instanceof SoldOut, error instanceof second.GiveUp, error instanceof Retry]),
    [
      [true, true, false],
      [false, true, false],
      [false, false, false],
    ],
  );
});

test("another copy of the package knows the current job, and sends from its handler", async () => {
  const { app, resultOf } = setUp();
  const library = new second.App();
  const { sent } = library.testing();
  const task = app.task("outer", async (_, job) => {
    await library.declare("inner").send();
    return second.currentJob() === job;
  });
  assert.deepEqual([await resultOf(task), sent.length], [true, 1]);
});
