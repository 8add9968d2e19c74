// What reaches an app.workflow from outside: messages, signals, cancel requests and the results of children. Also restarts and states.
import assert from "node:assert/strict";
import { CancelRequested, GiveUp, WaitTimedOut } from "baton-client";
import { fail, inBothWorlds, range, withCluster } from "./worlds.mjs";

inBothWorlds("the waits of a workflow", (it) => {
  it("each receive takes the next message, or times out", async ({ start, result, waitsAt }) => {
    const run = await start(async (job) => {
      const values = [];
      for (const _ of range(3)) values.push(await job.receive("item"));
      return [values, await job.receive("item", { timeout: 0.01 }).catch((error) => error instanceof WaitTimedOut)];
    });
    await run.message("item", 1);
    await waitsAt(run, "item#2");
    for (const value of [null, 3]) await run.message("item", value);
    assert.deepEqual(await result(run), [[1, null, 3], true]);
  });

  it("waitAny says what has come first, and unread messages are named", async ({ start, result, logger }) => {
    const any = (job, signals) => job.waitAny("any", { signals, messages: ["note"], timeout: 0.01 });
    const run = await start(async (job) => [await any(job, ["yes", "no"]), await any(job, ["yes", "no"]), await any(job, ["maybe"])]);
    await run.message("note", 1);
    await run.signal("no", 2);
    await run.signal("yes", 3);
    await run.message("other");
    const arrivals = (await result(run)).map(Object.values);
    assert.deepEqual(arrivals, [
      ["message", "note", 1],
      ["signal", "no", 2],
      ["timeout", null, null],
    ]);
    assert.match(logger.warnings.join(), /1 unread message: 'other'/);
  });

  it("a cancel is raised at the open wait, and the handler cleans up", async ({ start, result, waitsAt, seen, note, logger }) => {
    const run = await start(async (job) => {
      try {
        await job.receive("address");
      } catch (error) {
        await job.step("refund", note(error instanceof CancelRequested && error.step));
        await job.sleep("nap", 0.1);
        throw error;
      }
    });
    await waitsAt(run, "address");
    await run.requestCancel();
    await assert.rejects(result(run), { code: "task_cancelled" });
    assert.deepEqual([seen, logger.errors], [["address"], []]);
  });

  it("a cancel lets begun steps finish, and reaches all branches", async ({ app, resultOf, seen, note }) => {
    const branch = async (job) => {
      await job.step("begun", ({ attempt }) =>
        app
          .run(job.id)
          .requestCancel()
          .then(() => assert(seen.push("begun") && attempt > 1)),
      );
      await job.step("next", note("next"));
    };
    const handler = (job) => Promise.all([branch(job), job.wait("go")]).catch(() => job.step("tidy", note("tidy")));
    await assert.rejects(resultOf(handler), { code: "task_cancelled" });
    assert.deepEqual(seen, ["begun", "begun", "tidy"]);
  });

  it("a cancel that comes between two steps keeps the second from running", async ({ app, resultOf, seen, note }) => {
    const handler = (job) =>
      app
        .run(job.id)
        .requestCancel()
        .then(() => job.step("a", note("a")));
    await assert.rejects(resultOf(handler), { code: "task_cancelled" });
    assert.deepEqual(seen, []);
  });

  it("a cancel does not hit a refund", async ({ app, resultOf, seen, note }) => {
    const ship = (job) =>
      job.step("ship", () =>
        app
          .run(job.id)
          .requestCancel()
          .then(fail(new GiveUp("no van"))),
      );
    const handler = (job) => ship(job).catch((error) => job.step("refund", note("refund")).then(fail(error)));
    await assert.rejects(resultOf(handler), { reason: "step 'ship': no van" });
    assert.deepEqual(seen, ["refund"]);
  });

  it("a cancel reaches the children", async ({ define, start, result, waitsAt, app, seen }) => {
    const child = define((job) => seen.push(job.id) && job.wait("never"));
    const run = await start((job) => job.gather("all", [child.call()]));
    await waitsAt(run, "all");
    await run.requestCancel();
    await assert.rejects(result(run), { code: "task_cancelled" });
    while (seen.length === 0) await run.info();
    await assert.rejects(result(app.run(seen[0])), { code: "task_cancelled" });
  });

  it("a branch that nobody awaits yet can fail without ending the process", async ({ resultOf }) => {
    const handler = async (job) => {
      const branch = (async () => await job.step("a", fail(new GiveUp("no"))))();
      await job.sleep("nap", 0.1);
      return branch.catch(({ step }) => step);
    };
    assert.equal(await resultOf(handler), "a");
  });

  it("gathers run side by side, and a failed child is reported", async ({ app, queue, resultOf }) => {
    const echo = app.task("echo", { queue }, ({ value }) => value ?? Promise.reject(new GiveUp("empty")));
    const gather = (job, name, values) =>
      job.gather(
        name,
        values.map((value) => echo.call({ value })),
      );
    const failing = (job) => gather(job, "b", [3, null]).catch(({ results, reason }) => [results, reason]);
    const results = await resultOf((job) => Promise.all([gather(job, "a", [1, 2]), failing(job), gather(job, "c", [])]));
    assert.deepEqual(results, [[1, 2], [[3, null], "empty"], []]);
  });

  it("a spawn sends one child, however often it is replayed", async ({ app, queue, resultOf, seen, note }) => {
    const child = app.task("child", { queue }, note("child"));
    await resultOf((job) => job.spawn(child.call()).then((run) => job.sleep(`after ${run.id}`, 0.2)));
    assert.deepEqual(seen, ["child"]);
  });

  it("a restart keeps a cancel request that the handler has not met", async ({ start, result, seen }) => {
    const run = await start((job, { month }) => (month ? job.sleep("nap", "1h").catch(() => seen.push(month)) : job.restart({ month: 2 })));
    await run.requestCancel();
    await assert.rejects(result(run), { code: "task_cancelled" });
    assert.deepEqual(seen, [2]);
  });

  it("a restart keeps messages, unread signals and the state, and changes the keys", async ({ start, result, seen }) => {
    const run = await start(async (job, { round = 0 }) => {
      const values = [await job.receive("item"), await job.wait("read", { timeout: 0 }), round > 0 && (await job.wait("unread"))];
      await job.step("note", ({ key }) => seen.push({ key, values }));
      if (round > 0) return job.input;
      job.setState("first");
      return job.restart({ round: 1 });
    });
    for (const value of [1, 2]) await run.message("item", value);
    for (const name of ["read", "unread"]) await run.signal(name);
    assert.deepEqual([await result(run), await run.state()], [{ round: 1 }, "first"]);
    assert.deepEqual(
      seen.map(({ values }) => values),
      [
        [1, true, false],
        [2, null, true],
      ],
    );
    assert.notEqual(seen[0].key, seen[1].key);
  });

  it("a receive that is never awaited leaves its message to the next run", async ({ start, result }) => {
    const run = await start(async (job, { again }) => {
      const item = job.receive("item", { timeout: 1 });
      await job.step("a", Date.now);
      return again ? item : job.restart({ again: true });
    });
    await run.message("item", 1);
    assert.equal(await result(run), 1);
  });

  it("a replay never publishes an older state", async ({ start, result, waitsAt, seen }) => {
    const run = await start(async (job) => {
      job.setState("old");
      assert.deepEqual(seen, []);
      await job.step("a", Date.now);
      job.setState("new");
      await job.wait("go");
    });
    await waitsAt(run, "go");
    seen.push("broken");
    await run.signal("go");
    await assert.rejects(result(run), { code: "task_failed" });
    assert.equal(await run.state(), "new");
  });

  it("a message that would have started the workflow is read, although it comes at the very end", async ({ define, result, seen }) => {
    const sent = [];
    const flow = define(async (job) => {
      const item = await job.receive("item");
      await job.step("note", () => seen.push(item));
      if (sent.length === 0) sent.push(await flow.message("key", "item", 2, { start: {} }));
    });
    await result(await flow.message("key", "item", 1, { start: {} }));
    assert.deepEqual(seen, [1, 2]);
  });
});

withCluster("a restart", (it) => {
  it("waits for the children", async ({ define, resultOf, seen, note }) => {
    const child = define((job) => job.sleep("nap", 0.2).then(note("child")));
    await resultOf((job, { again }) => (again ? seen.push("again") : job.spawn(child.call()).then(() => job.restart({ again: true }))));
    assert.deepEqual(seen, ["child", "again"]);
  });
});
