// What is stored of a failed attempt, with and without the options logger and mask.
import assert from "node:assert/strict";
import { test } from "node:test";
import { App, GiveUp, Retry } from "baton-client";
import { newLogger } from "./support.mjs";

const HINT = " (the message is in the application's log)";
const mask = (text) => text.replace(/sk_\w{8}/g, "***");

async function storedOf(handler, options) {
  const logger = newLogger();
  const app = new App({ logger, ...options });
  const testing = app.testing();
  const run = await app.task("pay", { attempts: 1 }, (_, job) => handler(job)).send();
  await testing.drain();
  const { reason, logs, progress, result } = await run.info();
  return { reason, log: logs.join("\n"), progress: progress?.text, result, logger };
}

const storedOfError = (error, options) => storedOf(() => Promise.reject(error), options);

test("a mask gets log lines, progress, the reason and the stacks, and the logger gets the error itself", async () => {
  const error = new GiveUp("bad sk_12345678", { cause: new Error("old sk_12345678") });
  const handler = (job) => {
    job.log("using %s", "sk_12345678");
    job.progress(1, "at sk_12345678");
    throw error;
  };
  const { reason, log, progress, logger } = await storedOf(handler, { mask });
  assert.deepEqual([reason, progress, logger.errors[0].error], ["bad ***", "at ***", error]);
  assert.match(log, /^using \*\*\*\n\w+: bad \*\*\*\n +at .*Caused by: Error: old \*\*\*/s);
});

test("a mask changes neither a result nor the error that a replay throws", async () => {
  const handler = async (job) => {
    const { message } = await job.step("a", () => Promise.reject(new Error("sk_12345678"))).catch((error) => error);
    await job.sleep("nap", 1);
    return message;
  };
  assert.equal((await storedOf(handler, { mask })).result, '"sk_12345678"');
});

test("a text is shortened after it is masked", async () => {
  const handler = (job) => {
    job.progress(1, `${"-".repeat(194)}sk_12345678`);
    throw new Error(`${"-".repeat(65536 - "Error: sk_123".length)}sk_12345678${"-".repeat(100)}`);
  };
  const { reason, log, progress } = await storedOf(handler, { mask });
  assert.doesNotMatch(reason + log + progress, /sk_/);
  assert.deepEqual([reason.length, log.length], [65536, 65536]);
});

for (const [kind, broken] of Object.entries({ throws: assert.fail, "returns nothing": () => {}, "is async": async (text) => text })) {
  test(`a mask that ${kind} stores a fixed text, and is warned of once`, async () => {
    const { reason, log, logger } = await storedOf((job) => job.log("sk_1") ?? assert.fail("sk_1"), { mask: broken });
    assert.match(reason, /the option mask has failed/);
    assert.deepEqual([log, logger.warnings.length], [`${reason}\n${reason}`, 1]);
  });
}

test("a mask that is no function is refused", () => {
  assert.throws(() => new App({ mask: /sk_/ }), { code: "invalid_argument" });
});

test("with a logger and no mask, a reason has only a name and short codes", async () => {
  for (const [error, label] of [
    [Object.assign(new TypeError("sk_1"), { code: "ECONNRESET", status: 502 }), "TypeError, code ECONNRESET, status 502"],
    [Object.assign(new Error("sk_1"), { name: "bad sk_1", code: "key=sk_1", status: ["sk_1"] }), "Error"],
    [new AggregateError([new RangeError("sk_1"), "sk_1"], "sk_1"), "RangeError"],
    [{ message: "sk_1", statusCode: 401 }, "Error, statusCode 401"],
    ["sk_1", "Error"],
    [null, "Error"],
  ]) {
    const { reason, log } = await storedOfError(error);
    assert.equal(reason, label + HINT);
    assert.doesNotMatch(log, /sk_1/);
  }
});

test("with a logger and no mask, the lines of a message do not pass for frames", async () => {
  const message = "the child has failed\n    at logIn (https://ada:sk_1@shop.example/a.js:1:2)\n    at sk_1";
  const logOf = async (change) => (await storedOfError(Object.assign(new Error(message, { cause: new Error(message) }), change))).log;
  for (const change of [{}, { message: `in step 2: ${message}!` }]) {
    assert.match(await logOf(change), /^Error\n +at logOf .*Caused by: Error\n +at logOf/s);
    assert.doesNotMatch(await logOf(change), /sk_1|child/);
  }
  assert.doesNotMatch(await logOf({ message: "hidden" }), /sk_1|child/);
});

test("with a logger and no mask, GiveUp and the package keep their words, but their causes do not", async () => {
  const cause = new Error("sk_1");
  for (const [handler, expected] of [
    [() => Promise.reject(new GiveUp("sold out", { cause })), /^sold out$/],
    [() => Promise.reject(new Retry(1, { cause })), /asked for another attempt/],
    [() => Promise.reject(new Retry("soon", { cause })), /the delay must be/],
    [() => new Map(), /the result is not JSON/],
    [(job) => job.progress(101), /percent must be/],
  ]) {
    const { reason, log } = await storedOf(handler);
    assert.match(reason, expected);
    assert.doesNotMatch(log, /sk_1/);
  }
});

test("the messages are stored without a logger, and with a mask that changes nothing", async () => {
  for (const options of [{ logger: undefined }, { mask: (text) => text }]) {
    const { reason, log } = await storedOfError(new Error("sk_1"), options);
    assert.deepEqual([reason, log.split("\n")[0]], ["Error: sk_1", "Error: sk_1"]);
  }
});
