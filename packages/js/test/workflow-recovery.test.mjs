// An app.workflow whose worker is killed or stopped, whose step hangs, that is redriven, or that meets the wrong handler.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { App, GiveUp } from "baton-client";
import { newLogger, program, soon } from "./support.mjs";
import { fail, newWorld, range, until, withCluster } from "./worlds.mjs";

withCluster("the recovery of a workflow", (it) => {
  const workerOf = ({ t, url, queue }, method, handler) => {
    const source = `import { App } from "baton-client";
      const app = new App();
      app.${method}("flow", { queue: "${queue}" }, (_, job) => (${handler})(job));
      app.work({ lease: 3 });`;
    const running = program(source, url);
    running.catch(() => {});
    t.after(() => running.child.kill("SIGKILL"));
    return running;
  };
  const redrive = ({ request }, run, body = {}) => request("POST", `/tasks/${run.id}/redrive`, body);

  /** A world whose answers pass through `edit`, which gets the path and the answer, and returns a status and a body. */
  async function behindProxy({ t, url }, edit) {
    const proxy = createServer(async (request, response) => {
      const { method, headers, url: path } = request;
      const sent = {
        method,
        body: (await text(request)) || undefined,
        headers: { "baton-saved-steps": headers["baton-saved-steps"] ?? "" },
      };
      const answer = await fetch(url + path, sent).catch(() => new Response("", { status: 503 }));
      const [status, body] = edit(path, answer.status, await answer.text());
      response.writeHead(status, { "Content-Type": "application/json" }).end(body);
    });
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    const world = newWorld(t, `http://127.0.0.1:${proxy.address().port}`);
    t.after(() => {
      proxy.close();
      proxy.closeAllConnections();
    });
    return world;
  }

  it("below feature level 8 it is postponed, and says why", async (direct) => {
    const { start, work, logger, seen, note } = await behindProxy(direct, (_, status, body) => [
      status,
      body.replaceAll('"uid":', '"UID":'),
    ]);
    const run = await start(note("ran"));
    work();
    await until(async () => (await run.info()).state === "delayed");
    assert.match(logger.warnings[0], /postponed by 30 s, because app.workflow needs feature level 8/);
    assert.deepEqual(seen, []);
  });

  it("a lost piece makes it dead, and only a forced redrive starts over with the same keys", async (direct) => {
    const lost = [
      500,
      JSON.stringify({ type: "about:blank", status: 500, code: "data_loss", detail: "the piece is lost", retryable: false }),
    ];
    const { start, result, seen } = await behindProxy(direct, (path, ...answer) => (path.includes("/checkpoint?") ? lost : answer));
    const run = await start(async (job) => (await job.step("pay", ({ key }) => seen.push(key))) === 1 && job.sleep("nap", 0.5));
    for (const force of [false, true]) {
      await assert.rejects(result(run), { reason: /saved steps is lost/ });
      await redrive(direct, run, { force });
    }
    await result(run);
    assert.deepEqual(seen, [seen[0], seen[0]]);
  });

  it("a crash in a step is a failed attempt of that step", async (world) => {
    const { app, queue, result, seen } = world;
    const flow = app.workflow("flow", { queue, attempts: 1 }, (_, job) => {
      const step = (name, attempts) => job.step(name, ({ attempt }) => seen.push([name, attempt]), { attempts });
      return Promise.all([step("again", 2), step("once", 1)]).catch(({ step, errorName }) => [step, errorName]);
    });
    const run = await flow.send();
    const crash = (job) => Promise.all(["again", "once"].map((name) => job.step(name, () => process.kill(process.pid, "SIGKILL"))));
    await assert.rejects(workerOf(world, "workflow", crash), { signal: "SIGKILL" });
    assert.deepEqual([await result(run), seen], [["once", "Interrupted"], [["again", 2]]]);
  });

  for (const method of ["workflow", "task"]) {
    it(`at SIGTERM an app.${method} ${method === "task" ? "goes on" : "is handed over between two steps"}`, async (world) => {
      const { app, queue, result, request } = world;
      const row = async (job, stopsAt = 1) => {
        const stop = () => new Promise((resolve) => process.once("SIGTERM", resolve).kill(process.pid));
        const pids = [];
        for (let index = 0; index < 5; index++) {
          const action = async () => {
            if (index === stopsAt) await stop();
            return process.pid;
          };
          pids.push(await job.step("pid", action));
        }
        return pids;
      };
      await request("PATCH", `/queues/${queue}`, { onUncertain: "hold" });
      const run = await app[method]("flow", { queue, maxTotalAttempts: 1, ttl: "1h" }, (_, job) => row(job, -1)).send();
      const running = workerOf(world, method, row);
      await once(running.child, "exit");
      assert.equal((await run.info()).expiresIn, undefined);
      const { pid } = running.child;
      assert.deepEqual(await result(run), [pid, pid, ...Array(3).fill(method === "task" ? pid : process.pid)]);
    });
  }

  it("the hook of a workflow that the cluster has made dead gets the keys and the input of its last restart", async (world) => {
    const { app, start, waitsAt, request, seen } = world;
    const told = new Promise((resolve) => app.onLastFailure((job) => resolve([job.key("pay"), job.input])));
    const run = await start((job, { round }) => {
      if (!round) return job.restart({ round: 1 });
      seen.push(job.key("pay"));
      return job.wait("never");
    });
    await waitsAt(run, "never");
    await request("POST", `/tasks/${run.id}/kill`, {});
    assert.deepEqual(await told, [seen[0], { round: 1 }]);
  });

  it(
    "a function that ignores its timeout ends the attempt, and uses none of the task's",
    async ({ resultOf, logger }) => {
      const action = ({ attempt }) => (attempt === 1 ? new Promise(() => {}) : attempt);
      assert.equal(await resultOf((job) => job.step("hangs", action, { timeout: 0.05, attempts: 2 }), { attempts: 1 }), 2);
      assert.match(logger.warnings.join(), /'hangs' .* ignores its timeout/);
    },
    { worker: { grace: 0.1 } },
  );

  it("a queue that holds uncertain tasks holds one whose step has timed out", async ({ start, work, result, request, queue, seen }) => {
    await request("PATCH", `/queues/${queue}`, { onUncertain: "hold" });
    const action = ({ attempt, signal }) => (seen.push(attempt) === 1 ? once(signal, "abort") : "paid");
    const run = await start((job) => job.step("pay", action, { timeout: 0.05 }));
    work();
    await until(async () => (await run.info()).state === "held");
    assert.deepEqual(seen, [1]);
    await request("POST", `/tasks/${run.id}/resume`, {});
    assert.equal(await result(run), "paid");
  });

  it("a queue that holds uncertain tasks holds one whose worker has crashed in a step", async (world) => {
    const { app, work, result, request, queue, seen } = world;
    await request("PATCH", `/queues/${queue}`, { onUncertain: "hold" });
    const run = await app.workflow("flow", { queue }, (_, job) => job.step("pay", ({ attempt }) => seen.push(attempt))).send();
    const crash = (job) => job.step("pay", () => process.kill(process.pid, "SIGKILL"));
    await assert.rejects(workerOf(world, "workflow", crash), { signal: "SIGKILL" });
    work();
    await until(async () => (await run.info()).state === "held");
    assert.deepEqual(seen, []);
    await request("POST", `/tasks/${run.id}/resume`, {});
    assert.deepEqual([await result(run), seen], [1, [2]]);
  });

  it("one redrive gives all failed steps fresh attempts and the same keys", async (world) => {
    const { start, result, seen } = world;
    const action = ({ key, attempt }) => assert(seen.push(`${key} ${attempt}`) > 3);
    const run = await start((job) => Promise.all(range(3).map(() => job.step("mail", action))), { attempts: 1 });
    await assert.rejects(result(run), { reason: /^step 'mail'/ });
    await redrive(world, run);
    await result(run);
    assert.deepEqual(seen.slice(3), seen.slice(0, 3));
  });

  it("a redrive repeats no step after a refund, unless it is forced", async (world) => {
    const { start, result, seen, note } = world;
    const flaky = (job, name) => job.step(name, () => assert(seen.push(name) > 3));
    const refund = (job) => (error) => job.step("refund", note("refund")).then(fail(error));
    const run = await start((job) => Promise.all([flaky(job, "pack"), flaky(job, "ship")]).catch(refund(job)), { attempts: 1 });
    await assert.rejects(result(run), { code: "task_failed" });
    await redrive(world, run);
    await assert.rejects(result(run), { reason: /'refund' began after its failure.*baton dead redrive --force/ });
    assert.deepEqual(seen, ["pack", "ship", "refund"]);
    await redrive(world, run, { force: true });
    await result(run);
    assert.deepEqual(seen.slice(3), ["pack", "ship"]);
  });

  it("a redrive waits again after a timeout, and reads failed children again", async (world) => {
    const { app, queue, start, result, waitsAt, seen } = world;
    const child = app.task("child", { queue }, ({ value }, job) => value ?? (seen.push(job.id) > 1 || Promise.reject(new GiveUp("no"))));
    const run = await start(async (job) => [
      await job.gather("all", [child.call({ value: 1 }), child.call()]),
      await job.receive("item", { timeout: seen.length > 2 ? "1h" : 0.01 }),
    ]);
    await assert.rejects(result(run), { reason: /1 of 2 children of 'all' failed/ });
    await redrive(world, app.run(seen[0]));
    await app.run(seen[0]).wait(soon);
    await redrive(world, run);
    await assert.rejects(result(run), { reason: /no message has come for 'item'/ });
    seen.push("patient");
    await redrive(world, run);
    await waitsAt(run, "item");
    await run.message("item", 2);
    assert.deepEqual(await result(run), [[1, true], 2]);
  });

  for (const [first, second] of [
    ["task", "workflow"],
    ["workflow", "task"],
  ]) {
    it(`what an app.${first} has begun is postponed by an app.${second}`, async ({ t, url, app, queue, work, logger, seen }) => {
      const old = new App({ url, logger: newLogger() });
      t.after(() => old.close());
      const run = await old[first]("flow", { queue }, (_, job) => job.wait("go")).send();
      const worker = old.work();
      await until(async () => (await run.info()).waitsFor);
      await worker.stop();
      app[second]("flow", { queue }, () => seen.push("ran"));
      await run.signal("go");
      work();
      await until(async () => logger.warnings.length > 0 && (await run.info()).state === "delayed");
      assert.match(logger.warnings[0], new RegExp(`postponed by 30 s, because it was begun by an app.${first}`));
      assert.deepEqual(seen, []);
    });
  }

  for (const method of ["workflow", "task"]) {
    it(`parents of an app.${method} that fill a limited queue do not block their children`, async ({ app, queue, request, result }) => {
      await request("PATCH", `/queues/${queue}`, { maxTasks: 5 });
      const child = app.task("child", { queue }, () => 1);
      const parent = app[method]("parent", { queue, attempts: 1 }, (_, job) => job.gather("all", Array(3).fill(child.call())));
      const runs = await parent.sendMany(Array(5).fill({}));
      assert.deepEqual(await Promise.all(runs.map(result)), Array(5).fill([1, 1, 1]));
    });
  }

  it("an agent's loop of 200 rounds with 50 kB each is saved and replayed", async ({ resultOf }) => {
    const handler = async (job) => {
      let length = 0;
      for (const round of range(200)) length += (await job.step("think", () => String(round % 10).repeat(50_000))).length;
      await job.sleep("nap", 0.5);
      return length;
    };
    assert.equal(await resultOf(handler), 10_000_000);
  });
});
