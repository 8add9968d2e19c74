// The fingerprint that a failure sends, by which dead tasks are grouped.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { runInThisContext } from "node:vm";
import { App, BatonError, GiveUp, Retry } from "baton-client";
import { newLogger } from "./support.mjs";
import { inBothWorlds, withCluster } from "./worlds.mjs";

class HttpError extends Error {}
class Declined extends GiveUp {}

function push(kind, fields, ...given) {
  throw Object.assign(new kind(...given), fields);
}

function caught(action) {
  try {
    return action();
  } catch (error) {
    return error;
  }
}

async function died(handler, options) {
  const app = new App(options);
  const testing = app.testing();
  const run = await app.task("task", { attempts: 1 }, handler).send();
  await testing.drain();
  assert.equal(await run.status(), "FAILED");
  return run.info();
}

test("a fingerprint has the class, the code and the function", async () => {
  const notCodes = [0, true, 4711007, "sk_12345678", "a3f9c2d1", "10.0.0.7", "/tmp/x", "a b", "x".repeat(99), ["E"]];
  for (const [label, ...error] of [
    ["RangeError", RangeError, {}, "customer 4711\n    at secret (/app/x.js:1:1)"],
    ["HttpError 404", HttpError, { status: 404 }],
    ["HttpError 503", HttpError, { status: "fail", statusCode: 503 }],
    ["AxiosError 429", Error, { name: "AxiosError", code: "ERR_BAD_REQUEST", response: { status: 429 } }],
    ["Error 42P01", Error, { code: "42P01" }],
    ["Error 2067", Error, { code: "ERR_SQLITE_ERROR", errcode: 2067 }],
    ["Error 550", Error, { code: "EENVELOPE", responseCode: 550 }],
    ["Error ECONNRESET", Error, { code: "ECONNRESET", errno: -104 }],
    ["TypeError ECONNREFUSED", TypeError, { cause: { code: "ECONNREFUSED" } }, "fetch failed"],
    ["TimeoutError", DOMException, {}, "late", "TimeoutError"],
    ["BatonError retry_later", BatonError, {}, "retry_later", "full"],
    ["Declined", Declined, {}, "card 4242"],
    ["Retry", Retry, {}, 0],
    ["Error 410", GiveUp, { cause: { status: 410 } }],
    ...notCodes.map((code) => ["HttpError", HttpError, { code }]),
  ]) {
    assert.equal((await died(() => push(...error))).fingerprint, `${label} in push`);
  }
});

test("a logged stack has none of the package's frames", async () => {
  const log = (await died(() => push(RangeError, {}))).logs.join("\n");
  assert.match(log, /at push/);
  assert.doesNotMatch(log, /running[/\\]\w+\.js/);
});

test("an error that only its message describes has none, and a strange one still fails its task", async () => {
  const hostile = new Proxy({}, { get: assert.fail, getPrototypeOf: assert.fail, has: assert.fail });
  for (const error of [new Error("no user"), new GiveUp("no user"), new GiveUp("no", { cause: hostile }), "text", null, hostile]) {
    assert.equal((await died(() => Promise.reject(error))).fingerprint, undefined);
  }
  const strange = Object.defineProperty(
    caught(() => push(HttpError, { code: "E_STRANGE" })),
    "response",
    { get: assert.fail },
  );
  assert.equal((await died(() => Promise.reject(strange))).fingerprint, "HttpError E_STRANGE in push");
});

test("GiveUp and Retry have the fingerprint and the stack of their cause, also where messages are withheld", async () => {
  const cause = caught(() => push(HttpError, { status: 404 }));
  for (const error of [new GiveUp("no device", { cause }), new Retry(0, { cause })]) {
    for (const options of [{}, { logger: newLogger() }]) {
      const { fingerprint, logs } = await died(() => Promise.reject(error), options);
      assert.equal(fingerprint, "HttpError 404 in push");
      assert.match(logs.join("\n"), /Caused by: .*\n +at push /);
    }
  }
});

test("the function is the innermost named one of the application, or else of a library", async () => {
  const filename = "/app/node_modules/bank/index.js";
  const connect = runInThisContext("(async function connect() { await 0; throw new RangeError(); })", { filename });
  const shop = {
    async pay() {
      await Promise.all([1].map(async () => await connect()));
    },
  };
  assert.equal((await died(() => shop.pay())).fingerprint, "RangeError in pay");
  const error = await new Promise((resolve) => connect().catch(resolve));
  assert.equal((await died(() => Promise.reject(error))).fingerprint, "RangeError in connect");
});

test("a fingerprint is masked, and then cut to 200 bytes", async () => {
  const mask = (text) => text.replace("secret", "ü".repeat(200));
  assert.equal((await died(() => push(Error, { code: "secret" }), { mask })).fingerprint, `Error ${"ü".repeat(97)}`);
});

test("a task that dies of a replayed error has the fingerprint of the original", async () => {
  const { fingerprint } = await died(async (_, job) => {
    const error = await job.step("push", () => push(HttpError, { response: { status: 404 } })).catch((thrown) => thrown);
    await job.sleep("nap", 1);
    throw error;
  });
  assert.equal(fingerprint, "HttpError 404 in push");
});

inBothWorlds("fingerprints of workflows", (it) => {
  it("a workflow that dies of a step has the fingerprint and the stack of its error", async ({ start, result }) => {
    const run = await start(async (job) => {
      const cause = await job.step("push", () => push(HttpError, { response: { status: 404 } }), { attempts: 2 }).catch((error) => error);
      await job.step("undo", () => 1);
      throw new RangeError("undone", { cause });
    });
    await assert.rejects(result(run), /the handler threw RangeError/);
    const { fingerprint, logs } = await run.info();
    assert.equal(fingerprint, "HttpError 404 in push");
    assert.match(logs.join("\n"), /at push /);
  });

  it("the timeout of a step has none", async ({ start, result }) => {
    const run = await start((job) => job.step("hang", ({ signal }) => once(signal, "abort"), { attempts: 1, timeout: 0.001 }));
    await assert.rejects(result(run), { code: "task_failed" });
    assert.equal((await run.info()).fingerprint, undefined);
  });
});

withCluster("the figures of a workflow", (it) => {
  it("count each failed attempt of a step once", async ({ start, result, request, queue }) => {
    const run = await start(async (job) => {
      await Promise.all(["a", "b", "c"].map((name) => job.step(name, ({ attempt }) => attempt > 1 || push(HttpError))));
      await job.step("last", () => push(HttpError), { attempts: 2 });
    });
    await assert.rejects(result(run), { code: "task_failed" });
    assert.equal(JSON.parse(await request("GET", `/types?queue=${queue}`)).types[0].total.failed, 5);
  });
});
