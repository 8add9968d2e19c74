// The package against scripted answers: those of a proxy, however they are cut into packets, and those of managers in trouble.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { createServer } from "node:net";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { App, OutcomeUnknown } from "baton-client";
import { slow } from "./support.mjs";

async function appThatGets(t, answer) {
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => socket.destroy());
    socket.once("data", async () => {
      for (const byte of Buffer.from(answer)) await nextTurn(socket.write(Buffer.of(byte)));
      socket.end();
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const app = new App({ url: `127.0.0.1:${server.address().port}`, sendTimeout: 0 });
  t.after(() => app.close().then(() => server.close()));
  return app;
}

for (const [name, answer] of Object.entries({
  "a length": 'HTTP/1.1 200 OK\r\ncontent-LENGTH:10\r\n\r\n{"a":"ü"}',
  "chunks and a trailer": 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1;x\r\n{\r\nA\r\n"a": "ü"}\r\n0\r\nB: c\r\n\r\n',
  "early hints and no length": 'HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\n\r\n{"a":"ü"}',
})) {
  test(`an answer with ${name} is read`, async (t) => {
    assert.deepEqual(await (await appThatGets(t, answer)).run("1").info(), { a: "ü" });
  });
}

for (const [name, answer] of Object.entries({
  "a proxy's page": "HTTP/1.1 502 Bad Gateway\r\n\r\n<html>",
  "half an answer": 'HTTP/1.1 200 OK\r\nContent-Length: 99\r\n\r\n{"tasks":[{"taskId":"1"}]}',
  "half an answer without a length": 'HTTP/1.1 200 OK\r\n\r\n{"tasks":[',
})) {
  test(`${name} leaves the outcome of a send unknown`, async (t) => {
    await assert.rejects((await appThatGets(t, answer)).declare("task").send(), OutcomeUnknown);
  });
}

test("another service's JSON shows that the address is wrong", async (t) => {
  const app = await appThatGets(t, "HTTP/1.1 200 OK\r\n\r\n{}");
  await assert.rejects(app.declare("task").send(), { code: "unavailable", causeCode: "wrong_address", retryable: false });
});

/** Managers that answer each request with what `answer(body, index)` returns, or not at all. */
async function appWith(t, count, answer, options) {
  const url = [];
  for (let index = 0; index < count; index++) {
    const server = createHttpServer(async (request, response) => {
      if (request.url.endsWith("/dead/notices")) return response.end('{"notices":[]}');
      if (request.url.endsWith("/workers/announce")) return response.writeHead(204).end();
      const value = await answer(await json(request).catch(() => {}), index);
      if (value) response.end(JSON.stringify(value));
    });
    await once(server.listen(0, "127.0.0.1").unref(), "listening");
    url.push(`127.0.0.1:${server.address().port}`);
  }
  const app = new App({ url, ...options });
  t.after(() => app.close());
  return app;
}

test("a wait ends at its deadline while its request is still queued", slow, async (t) => {
  const run = (await appWith(t, 1, () => {})).run("1");
  for (let count = 0; count < 300; count++) run.result().catch(() => {});
  await assert.rejects(run.result({ timeout: 0.1 }), { code: "deadline_exceeded", message: /too many requests/ });
});

test("an app that spreads moves to another manager, unless that is draining or is not the listed one", async (t) => {
  const managers = [];
  for (const name of ["given", "draining", "foreign", "other"]) {
    const answer = { managers, manager: name === "foreign" ? "stranger" : name, tasks: [{ taskId: name }] };
    const server = createHttpServer((_, response) => response.end(JSON.stringify(answer)));
    await once(server.listen(0, "127.0.0.1").unref(), "listening");
    managers.push({ name, up: true, page: `127.0.0.1:${server.address().port}`, drain: name === "draining" ? name : undefined });
  }
  async function managerUsed(spread) {
    const app = new App({ url: managers[0].page, spread });
    t.after(() => app.close());
    return (await app.declare("task").send()).id;
  }
  const used = new Set();
  for (let count = 0; count < 40; count++) used.add(await managerUsed(true));
  assert.deepEqual(used, new Set(["given", "other"]));
  assert.equal(await managerUsed(undefined), "given");
});

const FULL = { error: { code: "retry_later", detail: "full", retryable: true } };

test("a sender leaves a manager without a center only for one that has it", { ...slow, timeout: 40_000 }, async (t) => {
  const answers = (info) => (list, index) => (Array.isArray(list) ? { tasks: [{ taskId: `${index}` }], centerAway: true } : info);
  const stays = (await appWith(t, 2, answers({ centerAwayFor: 9 }))).declare("task");
  assert.equal((await stays.send()).id, (await stays.send()).id);
  const moves = (await appWith(t, 2, answers({}))).declare("task");
  for (const ids = new Set(); ids.size < 2;) ids.add((await moves.send()).id);
});

test("a list that advances outlasts sendTimeout", slow, async (t) => {
  const takeOne = (list) => ({ tasks: list.map((_, index) => (index ? FULL : { taskId: "1" })) });
  const app = await appWith(t, 1, takeOne, { sendTimeout: 3 });
  assert.equal((await app.declare("task").sendMany(Array(300).fill({}))).length, 300);
});

test("a log that finds no room does not hold up the completion", { ...slow, timeout: 40_000 }, async (t) => {
  const claims = [{ taskId: "1", token: "1", taskType: "task", lease: 30 }];
  const stored = new EventEmitter();
  const app = await appWith(t, 2, ({ operations = [] }) => {
    if (operations[0]?.op === "log") return { results: operations.map(() => FULL) };
    for (const { op } of operations) stored.emit(op);
    return { results: operations.map(() => ({})), claims: claims.splice(0) };
  });
  app.task("task", (_, job) => job.log("a line"));
  const { mock } = t.mock.method(console, "warn", () => {});
  const worker = app.work();
  await once(stored, "complete");
  await worker.stop();
  assert.ok(mock.calls.some((call) => /no manager has room/.test(call.arguments[0])));
});

/** Runs a handler on a worker whose manager hands out one claim. Returns the worker's operations, up to the claim's ending. */
async function operationsOf(t, handler, answerToSends) {
  const claims = [{ taskId: "1", token: "1", queue: "default", taskType: "task", lease: 30 }];
  const reported = [];
  const manager = new EventEmitter();
  const app = await appWith(
    t,
    1,
    ({ operations = [] }) => {
      reported.push(...operations);
      if (operations.some(({ op }) => ["complete", "fail", "release"].includes(op))) manager.emit("ending");
      return { results: operations.map(() => ({})), claims: claims.splice(0), ...answerToSends };
    },
    { sendTimeout: 0 },
  );
  app.task("task", (_, job) => handler(job, app));
  const worker = app.work();
  await once(manager, "ending");
  await worker.stop();
  return reported.filter(({ op }) => op !== "heartbeat" && op !== "check");
}

test("steps that end during a save share the next", async (t) => {
  const operations = await operationsOf(t, (job) => Promise.all(Array.from({ length: 50 }, (_, value) => job.step("part", () => value))));
  const saved = operations.filter(({ op }) => op === "checkpoint").map(({ checkpoint }) => JSON.parse(checkpoint).steps.length);
  assert.deepEqual(saved, [1, 50]);
});

const DISK = "manager a takes no new tasks, its disk is nearly full";
const LIMIT = "queue default has a limit (max_tasks), and is full";
/** Each row has a refusal, the `causeCode` of its error, and how it ends an attempt that gathers. */
const REFUSALS = [
  [{ code: "denied", detail: "no room", cause: "disk_full" }, "disk_full", "release"],
  [{ code: "retry_later", detail: "no room", cause: "queue_has_limit" }, "queue_has_limit", "fail"],
  [{ code: "denied", detail: DISK }, "disk_full", "release"],
  [{ code: "retry_later", detail: LIMIT }, "queue_has_limit", "fail"],
  [{ code: "denied", detail: DISK, cause: "newer" }, "newer", "fail"],
  [{ code: "retry_later", detail: LIMIT, cause: "newer" }, "newer", "release"],
  [{ code: "denied", detail: "no right" }, undefined, "fail"],
  [{ code: "invalid_argument", detail: "'nearly full' is not a queue's name" }, undefined, "fail"],
  [{ code: "retry_later", detail: "no room", cause: "queue_has_limit", outcomeUnknown: true }, "queue_has_limit", "fail"],
];

for (const [refusal, causeCode, op] of REFUSALS) {
  test(`a gather whose child gets ${JSON.stringify(refusal)} ends with ${op}`, async (t) => {
    const error = { ...refusal, retryable: refusal.code === "retry_later" };
    const gather = (job, app) => job.gather("all", [app.declare("child").call()]);
    t.mock.method(console, "warn", () => {});
    assert.equal((await operationsOf(t, gather, { tasks: [{ error }] })).at(-1).op, op);
  });

  test(`${JSON.stringify(refusal)} has the causeCode ${causeCode}, for a request and for an item of a list`, async (t) => {
    const error = { ...refusal, retryable: refusal.code === "retry_later" };
    const whole = await appThatGets(t, `HTTP/1.1 403 Forbidden\r\n\r\n${JSON.stringify(error)}`);
    const task = (await appWith(t, 1, () => ({ tasks: [{ error }] }), { sendTimeout: 0 })).declare("task");
    for (const request of [
      () => whole.run("1").cancel(),
      () => whole.topic("a").publish(1),
      () => task.send(),
      () => task.sendMany([{}]),
    ]) {
      await assert.rejects(request, (thrown) => thrown.causeCode === causeCode && !("cause" in thrown));
    }
  });
}
