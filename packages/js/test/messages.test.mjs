// The sender's side of a workflow: messages, signals, cancel requests and the state, also by the task's key.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { it } from "node:test";
import { App, OutcomeUnknown } from "baton-client";
import { onEachStage } from "./stages.mjs";
import { newLogger } from "./support.mjs";

const range = (length) => Array.from({ length }, (_, index) => index);

onEachStage((stage) => {
  function setUp(t, handler) {
    const app = new App({ url: stage.url, logger: newLogger() });
    const flow = app.workflow("flow", { queue: randomUUID() }, (input, job) => handler(job, input));
    return { app, flow, ...stage.open(t, app) };
  }

  it("messages of one name arrive in their order, and each once", async (t) => {
    const values = [1, 1, null, { text: "ü" }, true];
    const { flow, resultOf } = setUp(t, async (job) => {
      const seen = [];
      for (const _ of values) seen.push(await job.receive("a/b c"));
      return [await job.receive("other"), seen];
    });
    const run = await flow.send();
    await run.message("other", "first");
    for (const value of values.slice(0, -1)) await run.message("a/b c", value);
    await run.message("a/b c");
    assert.deepEqual(await resultOf(run), ["first", values]);
    await assert.rejects(run.message("late"), { code: "conflict" });
  });

  it("a message that is too large, is not JSON or has a bad name is refused", async (t) => {
    const run = await setUp(t, () => {}).flow.send();
    await run.message("fits", "x".repeat(4094));
    await assert.rejects(run.message("large", "x".repeat(4095)), { code: "too_large" });
    await assert.rejects(run.message("map", new Map()), { code: "invalid_argument" });
    await assert.rejects(run.message(".."), { code: "invalid_argument" });
  });

  it("a full inbox answers retry_later", async (t) => {
    const { app, flow } = setUp(t, () => {});
    const run = await flow.send();
    await Promise.all(range(256).map((number) => run.message("m", number)));
    const impatient = stage.isReal ? new App({ url: stage.url, sendTimeout: 1 }) : app;
    t.after(() => impatient.close());
    await assert.rejects(impatient.run(run.id).message("m"), { code: "retry_later", retryable: true });
    await run.message("another name");
  });

  it("a dead workflow takes messages", async (t) => {
    const { flow, ended } = setUp(t, (job) => job.step("fail", () => assert.fail(), { attempts: 1 }));
    const run = await ended(await flow.send());
    assert.equal(await run.status(), "FAILED");
    await run.message("for later");
  });

  it("a signal's sender learns that its value was ignored", async (t) => {
    const { flow, resultOf } = setUp(t, (job) => job.wait("go"));
    const run = await flow.send({}, { key: "k" });
    assert.deepEqual([await run.signal("go", 1), await run.signal("go", 1), await run.signal("go", 2)], [true, true, false]);
    assert.deepEqual([await flow.signal("k", "go", 3), await flow.signal("k", "other")], [false, true]);
    assert.equal(await resultOf(run), 1);
  });

  it("a key that no task has is not found", async (t) => {
    const { flow } = setUp(t, () => {});
    await assert.rejects(flow.signal("k", "go"), { code: "not_found" });
    await assert.rejects(flow.message("k", "m"), { code: "not_found" });
    await assert.rejects(flow.message("", "m", 1, { start: {} }), { code: "invalid_argument" });
    await assert.rejects(flow.message("k", "m", 1, { strat: {} }), { code: "invalid_argument" });
  });

  it("a message that is refused starts no workflow", async (t) => {
    const { flow } = setUp(t, () => {});
    await assert.rejects(flow.message("k", "m", new Set(), { start: {} }), { code: "invalid_argument" });
    await assert.rejects(flow.message("k", "m"), { code: "not_found" });
  });

  it("senders with different inputs start one workflow, which gets all their messages", async (t) => {
    const { flow, resultOf } = setUp(t, async (job) => {
      const seen = [];
      while (seen.length < 8) seen.push(await job.receive("m"));
      return seen.sort();
    });
    const runs = await Promise.all(range(8).map((number) => flow.message("k", "m", number, { start: { number } })));
    assert.equal(new Set(runs.map(({ id }) => id)).size, 1);
    assert.deepEqual(await resultOf(runs[0]), range(8));
  });

  it("a message starts another workflow if the first has ended, is cancelled or was asked to cancel", async (t) => {
    const { flow, resultOf } = setUp(t, (job) => job.receive("m"));
    for (const end of ["cancel", "requestCancel", "result"]) {
      const first = await flow.send({}, { key: end });
      if (end === "result") await first.message("m", 1).then(() => resultOf(first));
      else await first[end]();
      const second = await flow.message(end, "m", 2, { start: {} });
      assert.notEqual(second.id, first.id);
      assert.equal(await resultOf(second), 2);
    }
  });

  it("a message that comes just before the workflow's completion is not lost", async (t) => {
    const seen = [];
    const { app, flow, until } = setUp(t, async (job) => {
      const value = await job.receive("m");
      await job.step("note", () => seen.push(value));
      return value;
    });
    let late;
    app.aroundRun(async (_, next) => {
      if ((await next()) !== 1) return;
      late ??= flow.message("k", "m", 2, { start: {} });
      await late;
    });
    await flow.message("k", "m", 1, { start: {} });
    await until(() => seen, [1, 2]);
  });

  it("of many messages to workflows that keep ending, each is received once", async (t) => {
    const seen = [];
    const { flow, until } = setUp(t, async (job) => {
      const value = await job.receive("m");
      await job.step("note", () => seen.push(value));
    });
    const send = async (sender) => {
      for (const round of range(10)) await flow.message("k", "m", 10 * sender + round, { start: {} });
    };
    await flow.message("k", "m", 40, { start: {} });
    await Promise.all([...range(4).map(send), until(() => seen.length > 0, true)]);
    await until(() => [...seen].sort((a, b) => a - b), range(41));
  });

  it("a cancel request reaches a waiting workflow and its child, and can be repeated", async (t) => {
    const cleaned = [];
    const { flow, until, ended } = setUp(t, async (job, { isChild }) => {
      try {
        if (!isChild) await job.spawn(flow.call({ isChild: true }));
        await job.step("begin", () => cleaned.push("begun"));
        await job.receive("never");
      } finally {
        await job.step("clean", () => cleaned.push(isChild ? "child" : "parent"));
      }
    });
    const run = await flow.send();
    await until(() => cleaned.length, 2);
    await run.requestCancel();
    assert.equal(await (await ended(run)).status(), "CANCELLED");
    await until(() => cleaned.slice(2).sort(), ["child", "parent"]);
    await run.requestCancel();
  });

  it("a cancel request after a success is a conflict", async (t) => {
    const { flow, ended } = setUp(t, () => {});
    await assert.rejects((await ended(await flow.send())).requestCancel(), { code: "conflict" });
  });

  it("the state is found behind megabytes of steps, and is null if there is none", async (t) => {
    const { app, flow, ended } = setUp(t, async (job, { state }) => {
      if (state) job.setState("older");
      await job.step("small", () => 1);
      if (state) job.setState(state);
      for (const _ of range(4)) await job.step("large", () => `"state"${"ü".repeat(300_000)}`);
    });
    const plain = app.task("plain", (_, job) => job.save({ is: "state", value: 1 }));
    const runs = [await flow.send({ state: { stage: "ü" } }), await flow.send(), await plain.send()];
    assert.equal(await runs[0].state(), null);
    for (const run of runs) await ended(run);
    assert.deepEqual(await Promise.all(runs.map((run) => run.state())), [{ stage: "ü" }, null, null]);
  });
});

/** An app whose manager answers as `answer` says: with bytes, with JSON, or for undefined by hanging up. */
async function scripted(t, answer, options) {
  const requests = [];
  const server = createServer((request, response) => {
    const value = answer(request.url, requests.push(request));
    if (value === undefined) request.socket.destroy();
    else response.writeHead(value.code ? 503 : 200).end(Buffer.isBuffer(value) ? value : JSON.stringify(value));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const app = new App({ url: `127.0.0.1:${server.address().port}`, ...options });
  t.after(() => app.close().then(() => server.close()));
  return { app, requests };
}

it("an uncertain message is repeated with its id at the same task, also through a full inbox", async (t) => {
  const unknown = { code: "internal", detail: "", retryable: false, outcomeUnknown: true };
  const answers = [{ tasks: [{ taskId: "7" }] }, undefined, { code: "retry_later", detail: "", retryable: true }, unknown, {}];
  const { app, requests } = await scripted(t, () => answers.shift());
  assert.equal((await app.declare("flow").message("k", "m", 1, { start: {} })).id, "7");
  assert.match(requests[1].url, /tasks\/7\/messages\/m\?id=[\w-]{36}&starts=true$/);
  assert.deepEqual([requests.length, new Set(requests.map(({ url }) => url)).size], [5, 2]);
  assert.ok(requests.every(({ headers }) => headers["baton-saved-steps"] === "2"));
});

it("the tries of a signal have one key, and another signal has another", async (t) => {
  const { app, requests } = await scripted(t, (_, count) => (count === 2 ? undefined : { status: "RUNNING" }));
  await app.run("7").info();
  await app.run("7").signal("renew");
  await app.run("7").signal("renew");
  const [, first, again, other] = requests.map(({ headers }) => headers["idempotency-key"]);
  assert.ok(first && other && first === again && first !== other);
});

it("a message whose answer never comes has an unknown outcome", async (t) => {
  const { app } = await scripted(t, (_, count) => (count === 1 ? { status: "RUNNING" } : undefined), { sendTimeout: 0 });
  await app.run("7").info();
  await assert.rejects(app.run("7").message("m"), OutcomeUnknown);
});

it("the state is read again if a restart replaces the steps meanwhile", async (t) => {
  const journal = Buffer.from('{"batonSteps":2,"run":1}\n[{"is":"state","value":"new"}]\n');
  const { app } = await scripted(t, (url, count) => {
    if (url.endsWith("/workflow")) return { pieces: [count === 1 ? 100_000 : journal.length] };
    return journal.subarray(Number(url.split("=")[1]));
  });
  assert.equal(await app.run("7").state(), "new");
});
