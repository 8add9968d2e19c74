// When a send that is refused for want of memory postpones its handler's task. The server is a mock.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { App } from "baton-client";
import "./support.mjs";

const FULL = { code: "retry_later", detail: "short of memory", retryable: true, cause: "memory_full" };
const LOST = { code: "unavailable", detail: "no answer", outcomeUnknown: true };
const DENIED = { code: "denied", detail: "no" };

/** A task's input lists the problems that its tries meet. The try after those is accepted. */
async function newMail(t, options) {
  const left = new Map();
  const sizes = [];
  const server = createServer(async (request, response) => {
    const list = await json(request);
    sizes.push(list.length);
    const tasks = list.map(({ payload }) => {
      if (!left.has(payload)) left.set(payload, JSON.parse(payload).problems);
      const error = left.get(payload).shift();
      return error ? { error } : { taskId: "1" };
    });
    response.end(JSON.stringify({ tasks }));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const app = new App({ url: `127.0.0.1:${server.address().port}`, ...options });
  t.after(() => app.close());
  const task = app.declare("mail");
  return {
    sizes,
    send: async (problems, options) => (await task.send({ problems }, options)).id,
    sendList: async (lists) => (await app.sendMany(lists.map((problems, index) => task.call({ problems, index })))).length,
  };
}

async function run(handler, options = {}) {
  const app = new App();
  const testing = app.testing();
  const sent = await app.task("handler", options, (_, job) => handler(job)).send();
  await testing.drain();
  return sent;
}

async function statusOf(handler, options) {
  const { status, waitsFor } = await (await run(handler, options)).info();
  return waitsFor?.delay === 60 ? "postponed" : status;
}

for (const [options, status] of [
  [{}, "postponed"],
  [{ attempts: 2 }, "postponed"],
  [{ maxTotalAttempts: 2 }, "postponed"],
  [{ attempts: 1 }, "SUCCESS"],
  [{ maxTotalAttempts: 1 }, "SUCCESS"],
]) {
  test(`a send waits only in the last attempt: ${JSON.stringify(options)}`, async (t) => {
    const mail = await newMail(t);
    assert.equal(await statusOf(() => mail.send([FULL]), options), status);
  });
}

for (const [name, status, before] of [
  ["accepted", "SUCCESS", (mail) => mail.send([])],
  ["in doubt", "SUCCESS", (mail) => mail.send([LOST, DENIED])],
  ["in a failed step", "SUCCESS", (mail, job) => job.step("send", () => mail.send([]).then(assert.fail))],
  ["refused", "postponed", (mail) => mail.send([DENIED])],
  ["in a saved step", "postponed", (mail, job) => job.step("send", () => mail.send([]))],
  ["discarded", "postponed", (mail, job) => mail.send([], { parent: job, withCompletion: true })],
]) {
  test(`a send waits only if postponing would repeat an earlier one: ${name}`, async (t) => {
    const mail = await newMail(t);
    const handler = async (job) => {
      await before(mail, job).catch(() => {});
      await mail.send([FULL]);
    };
    assert.equal(await statusOf(handler), status);
  });
}

for (const [name, status, lists] of [
  ["nothing is stored", "postponed", [[FULL], [FULL]]],
  ["a part is stored", "SUCCESS", [[], [FULL]]],
  ["a part is in doubt", "SUCCESS", [[LOST, FULL]]],
  ["an earlier request is stored", "SUCCESS", [...Array(1024).fill([]), [FULL]]],
]) {
  test(`a list waits only once part of it may be stored: ${name}`, async (t) => {
    const mail = await newMail(t);
    assert.equal(await statusOf(() => mail.sendList(lists)), status);
  });
}

test("a list that has given up sends no further request", async (t) => {
  const mail = await newMail(t);
  assert.equal(await statusOf(() => mail.sendList([...Array(1024).fill([FULL]), []])), "postponed");
  assert.deepEqual(mail.sizes, [1024]);
});

test("a send waits while another is under way", async (t) => {
  const mail = await newMail(t);
  assert.equal(await statusOf(() => Promise.all([mail.send([FULL]), mail.send([])])), "SUCCESS");
});

test("handlers that share a request decide each for itself", async (t) => {
  const mail = await newMail(t);
  const statuses = [statusOf(() => mail.send([FULL])), statusOf(() => mail.send([FULL, FULL]), { attempts: 1 })];
  assert.deepEqual(await Promise.all(statuses), ["postponed", "SUCCESS"]);
  assert.deepEqual(mail.sizes, [2, 1, 1]);
});

test("a handler may catch the refusal", async (t) => {
  const mail = await newMail(t);
  assert.equal(await (await run(() => mail.send([FULL]).catch((error) => error.causeCode))).result(), "memory_full");
});

test("a refusal fails the attempt if another task was accepted since", async (t) => {
  const mail = await newMail(t);
  assert.equal(await statusOf((job) => job.failures || mail.send([FULL]).finally(() => mail.send([]))), "SUCCESS");
});

test("a refusal that cannot postpone is a step's error like any other", async (t) => {
  const mail = await newMail(t, { sendTimeout: 0 });
  const sent = await run((job) => job.step("send", () => mail.send([FULL])).catch((error) => error.causeCode), { attempts: 1 });
  assert.equal((await sent.info()).status, "SUCCESS");
  assert.equal(await sent.result(), "memory_full");
});
