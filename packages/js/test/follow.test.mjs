// `run.follow()` under `app.testing()`, with a signal, and while a part of the log is out of reach.
import assert from "node:assert/strict";
import { EventEmitter, getEventListeners, once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { App } from "baton-client";
import { program } from "./support.mjs";

const OUTPUT = { type: "output", text: "grüß\n", attempt: 1 };
const PROGRESS = { type: "progress", percent: 50, text: "half" };

async function all(items, onItem) {
  const list = [];
  for await (const item of items) {
    list.push(item);
    onItem?.();
  }
  return list;
}

for (const strict of [false, true]) {
  test(`under app.testing() with strict ${strict}, a task can be followed during and after the drain`, async () => {
    const [app, follower] = [new App(), new EventEmitter()];
    const testing = app.testing({ strict });
    const talk = app.task("talk", async (_, job) => {
      job.log("grüß");
      job.progress(50, "half");
      await once(follower, "heard");
    });
    const run = await talk.send();
    await assert.rejects(all(run.follow()), { code: "deadline_exceeded", message: /drain/ });
    const [during] = await Promise.all([all(run.follow(), () => follower.emit("heard")), testing.drain()]);
    assert.deepEqual(during, [OUTPUT, PROGRESS]);
    assert.deepEqual(await all(run.follow()), [OUTPUT, PROGRESS]);
  });
}

/** A manager whose task has this status. It answers with the pages of the log in their order, and then not at all. */
async function managerWith(t, status, pages) {
  const paths = [];
  const server = createServer(({ url }, response) => {
    if (url.includes("logs=false")) return response.end(JSON.stringify({ status }));
    const pieces = pages[paths.push(url) - 1];
    if (pieces) response.end(JSON.stringify({ pieces, cursor: "1", more: false }));
    else server.emit("unanswered");
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const url = `127.0.0.1:${server.address().port}`;
  const app = new App({ url });
  t.after(() => app.close());
  return { server, url, paths, run: app.run("1") };
}

test("output that is out of reach is waited for", async (t) => {
  const missing = [{ attempt: 1, unavailableBytes: 7 }];
  const { run, paths } = await managerWith(t, "SUCCESS", [missing, missing, [{ attempt: 1, text: "grüß\n" }]]);
  assert.deepEqual(await all(run.follow()), [OUTPUT]);
  assert.deepEqual(paths, Array(3).fill("/api/v1/tasks/1/logs"));
});

test("a signal ends the loop while a request is open, and keeps no listener", async (t) => {
  const { run, server } = await managerWith(t, "RUNNING", [[], []]);
  const abort = new AbortController();
  server.on("unanswered", () => {
    assert.equal(getEventListeners(abort.signal, "abort").length, 1);
    abort.abort(new Error("the browser has left"));
  });
  await assert.rejects(all(run.follow({ signal: abort.signal })), /the browser has left/);
});

test("a program that leaves the loop early ends by itself", async (t) => {
  const { url, paths } = await managerWith(t, "RUNNING", [[{ text: "a" }]]);
  await program('import { App } from "baton-client"; for await (const _ of new App().run("1").follow()) break;', url);
  assert.equal(paths.length, 1);
});
