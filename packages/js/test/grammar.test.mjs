// The cases of the grammar for durations, times and sizes, which flags, REST and the Python package run too.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { App } from "baton-client";
import { root } from "./support.mjs";

const { durations, times, sizes } = JSON.parse(readFileSync(`${root}/../../tests/support/typed_values.json`, "utf8"));

/** `send` sends a task, and returns it as a scripted manager has received it. */
async function setUp(t) {
  const bodies = [];
  const server = createServer(async (request, response) => {
    bodies.push(await json(request));
    response.end(JSON.stringify({ tasks: [{ taskId: "1" }] }));
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const app = new App({ url: `127.0.0.1:${server.address().port}` });
  t.after(() => app.close());
  const task = app.declare("task");
  return { app, bodies, send: (options) => task.send({}, options).then(() => bodies.pop()[0]) };
}

test("each duration of the table has its value, or is refused", async (t) => {
  const { send } = await setUp(t);
  assert.ok(durations.length > 0);
  for (const { text, value, js = value } of [...durations, { text: "1constructor" }]) {
    if (js === undefined) {
      await assert.rejects(send({ delay: text }), { code: "invalid_argument", message: /^delay / }, text);
    } else {
      const { delay } = await send({ delay: text });
      assert.equal(Math.max(Math.round(1000 * delay), delay > 0 ? 1 : 0), js, text); // The manager rounds like this.
    }
  }
  await assert.rejects(send({ delay: "1M" }), { message: /could mean months/ });
});

test("each time and size of the table reaches the manager as it was written", async (t) => {
  const { app, bodies, send } = await setUp(t);
  assert.ok(times.length > 0 && sizes.length > 0);
  for (const { text } of times) assert.equal((await send({ at: text })).runAt, text);
  for (const { text } of sizes) {
    await app.topic("news").create({ keepBytes: text });
    assert.equal(bodies.pop().keepBytes, text);
  }
});

test("a negative delay means now, and a negative limit is refused", async (t) => {
  const { send } = await setUp(t);
  assert.equal((await send({ delay: -0.5 })).delay, 0);
  for (const option of ["ttl", "timeout", "maxDelay"]) await assert.rejects(send({ [option]: -1 }), { code: "invalid_argument" });
});
