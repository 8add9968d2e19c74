// The package against `baton dev`: the README, the ends of processes, and a blocked event loop.
import assert from "node:assert/strict";
import { EventEmitter, on, once } from "node:events";
import { connect, createServer } from "node:net";
import { after, before, describe, it } from "node:test";
import { App, Postpone, Retry } from "baton-client";
import { devCluster } from "baton-client/testing";
import { buildSync, transformSync } from "esbuild";
import { z } from "zod";
import { manual, program, readmeCode, root, slow, soon } from "./support.mjs";

const PRELUDE = `import { App } from "baton-client";
  const app = new App();
  const block = (seconds) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000 * seconds);`;

describe("with devCluster()", { concurrency: 4, timeout: 180_000 }, () => {
  let cluster;
  before(async () => {
    cluster = await devCluster();
  });
  after(() => cluster.close());

  function newApp(t, url = cluster.url) {
    const app = new App({ url });
    t.after(() => app.close());
    return app;
  }

  function started(t, running) {
    running.catch(() => {}); // A test that cares how the process ends awaits it.
    t.after(() => running.child.kill("SIGKILL"));
    return running;
  }

  /** Another address of the manager. It records the requests, and passes none on while it `hangs`. */
  async function newRelay(t, bytesMax = Infinity) {
    const relay = { seen: "", hangs: false };
    const server = createServer((client) => {
      const manager = connect(new URL(cluster.url).port, "127.0.0.1");
      client.on("data", (data) => {
        relay.seen += data;
        if (/Content-Length: (\d+)/.exec(data)?.[1] > bytesMax) client.end("HTTP/1.1 413 Too Large\r\n\r\n<html>");
        if (!relay.hangs && client.writable) manager.write(data);
      });
      client.on("error", () => {}).on("close", () => manager.destroy());
      manager.on("error", () => client.destroy()).pipe(client);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.after(() => server.close());
    return Object.assign(relay, { url: `127.0.0.1:${server.address().port}` });
  }

  it("the README reaches a result in ten lines, and the process ends after close()", async () => {
    assert.ok(readmeCode("js").split("\n").length <= 10);
    assert.equal((await program(readmeCode("js"), cluster.url)).stdout, "Hello, Ada!\n");
  });

  it("the rest of the README runs, and idle connections let the process end", async () => {
    const source = transformSync(manual, { loader: "ts" }).code;
    assert.match((await program(source, cluster.url)).stdout, /^\d+ welcome mail delayed SCHEDULED\n1 \{ eur: 3 \}\n/);
  });

  it("a program can sync its schedules", async () => {
    const [app, emptied] = [1, 2].map(() => new App({ url: cluster.url, name: "synced" }));
    app.declare("tidy", { queue: "synced", every: "300d" });
    assert.deepEqual(await app.syncSchedules(), { "synced/tidy": "created" });
    assert.deepEqual(await emptied.syncSchedules({ prune: true }), { "synced/tidy": "removed" });
  });

  it("concurrent sends share a request, which close() awaits while it ends waits", async (t) => {
    const relay = await newRelay(t);
    const app = newApp(t, relay.url);
    const task = app.declare("joined", { queue: "joined" });
    const waiting = assert.rejects((await task.send()).result(), { code: "closed" });
    const sends = Array.from({ length: 100 }, () => task.send());
    await Promise.all([app.close(), waiting]);
    assert.equal(new Set((await Promise.all(sends)).map((run) => run.id)).size, 100);
    assert.equal(relay.seen.match(/POST /g).length, 2);
    await assert.rejects(task.send(), { code: "closed" });
  });

  it("a handler's send is marked, and shares no request with one from outside", async (t) => {
    const relay = await newRelay(t);
    const app = newApp(t, relay.url);
    const next = app.declare("next", { queue: "marked.next" });
    const events = new EventEmitter();
    const outside = once(events, "sending").then(() => next.send({ from: "outside" }));
    const first = app.task("first", { queue: "marked" }, async () => {
      events.emit("sending");
      await next.send({ from: "handler" });
    });
    app.work();
    await (await first.send()).wait(soon);
    await outside;
    const requestFrom = (where) => relay.seen.split("POST ").find((request) => request.includes(where));
    assert.match(requestFrom("handler"), /Baton-From-Handler: 1/);
    assert.doesNotMatch(requestFrom("outside"), /Baton-From-Handler/);
  });

  it("the error for a port that is not HTTP names the likely cause", slow, async (t) => {
    const { managers } = await (await fetch(`${cluster.url}/api/v1/managers`)).json();
    const app = new App({ url: managers[0].address, sendTimeout: 2 });
    t.after(() => app.close());
    await assert.rejects(app.declare("lost", { queue: "lost" }).send(), /not its HTTP port/);
  });

  it("a negative delay and a time that has passed mean now", async (t) => {
    const app = newApp(t);
    const thrown = [new Postpone(-5), new Retry(-5)];
    const late = app.task("late", { queue: "overdue", backoff: "2w" }, ({ throws }, job) => {
      if (throws && thrown.length > 0) throw thrown.shift();
      return job.failures;
    });
    app.work();
    const past = [new Date(Date.now() - 5000), new Date(0)];
    const runs = await app.sendMany([late.call({ throws: true }, { delay: -5 }), ...past.map((at) => late.call({}, { at }))]);
    assert.deepEqual(await Promise.all(runs.map((run) => run.result(soon))), [1, 0, 0]);
  });

  it("a worker fails for good what its schema refuses", async (t) => {
    const app = newApp(t);
    app.task("strict", { queue: "strict", input: z.object({ user: z.number() }) }, () => {});
    await app.work(); // An async function must be able to return a worker.
    const run = await newApp(t).declare("strict", { queue: "strict" }).send({ user: "7" });
    await assert.rejects(run.result(soon), { reason: /^input\.user: / });
    assert.equal((await run.info()).attempts, 1);
  });

  it("a loop that never awaits learns of a cancel, and SIGTERM ends a process that a timer holds", slow, async (t) => {
    const source = `${PRELUDE}
      app.task("spin", { queue: "spin" }, (_, job) => {
        console.log("spinning");
        while (!job.lost) block(0.01);
        console.log(job.signal.reason.code);
      });
      setInterval(() => {}, 1000);
      app.work();`;
    const worker = started(t, program(source, cluster.url));
    const printed = once(worker.child.stdout, "data");
    const run = await newApp(t).declare("spin", { queue: "spin" }).send();
    await printed;
    await run.cancel();
    worker.child.kill();
    assert.equal((await worker).stdout, "spinning\nclaim_superseded\n");
  });

  for (const format of ["esm", "cjs"]) {
    it(`a blocked ${format} bundle keeps its claim while its manager hangs`, slow, async (t) => {
      const contents = `${PRELUDE}
        app.task("block", { queue: "${format}" }, ({ seconds }) => {
          if (seconds) console.log("blocking");
          block(seconds);
        });
        app.work({ concurrency: 4, lease: 3 });`;
      const options = { bundle: true, platform: "node", format, minify: true, keepNames: true, write: false };
      const [{ text }] = buildSync({ stdin: { contents, resolveDir: root }, ...options }).outputFiles;
      const relays = [await newRelay(t), await newRelay(t)];
      const task = newApp(t).declare("block", { queue: format, maxExpiries: 1 });
      const runs = await task.sendMany([{ seconds: 0 }, { seconds: 9 }, { seconds: 0 }]);
      const urls = relays.map(({ url }) => url).join();
      await once(started(t, program(text, urls, format === "esm" ? "module" : "commonjs")).child.stdout, "data");
      await runs[0].wait({ timeout: 5 });
      relays.find(({ seen }) => seen).hangs = true;
      await Promise.all(runs.map((run) => run.wait(soon)));
      assert.ok(relays.every(({ seen }) => seen));
    });
  }

  it("a send is not repeated because the event loop was blocked", slow, async (t) => {
    const relay = await newRelay(t);
    const source = `${PRELUDE}
      const sending = app.declare("late", { queue: "late" }).send();
      setImmediate(() => block(13));
      await sending;`;
    await program(source, relay.url);
    assert.equal(relay.seen.match(/POST /g).length, 1);
    assert.doesNotMatch(relay.seen, /repeat/);
  });

  it("a handler that never returns loses its slot after its time limit", slow, async (t) => {
    const app = newApp(t);
    const task = app.task("hang", { queue: "hang", attempts: 1 }, ({ hang }) => (hang ? new Promise(() => {}) : "free"));
    const [hung, next] = await task.sendMany([{ hang: true }, {}], { timeout: 1 });
    app.work();
    await assert.rejects(hung.result(soon), { reason: /timeout/ });
    assert.equal(await next.result(soon), "free");
  });

  it("a flood of log lines is cut with a note", slow, async (t) => {
    const app = newApp(t);
    const task = app.task("flood", { queue: "flood" }, (_, job) => {
      job.log(`${"🦆".repeat(40)}\n`.repeat(300_000));
      job.log("too much");
    });
    app.work();
    const run = await task.send();
    await run.wait(soon);
    assert.match((await run.info()).logs.at(-1), /dropped \d+ bytes/);
  });

  it("thousands of callers can wait for their results at once", slow, async (t) => {
    const app = newApp(t);
    const echo = app.task("echo", { queue: "crowd" }, ({ value }) => value);
    app.work({ concurrency: 1024 });
    const values = [...Array(3000).keys()];
    assert.deepEqual(await Promise.all(values.map(async (value) => (await echo.send({ value })).result(soon))), values);
  });

  it("tasks that wait behind a blocking handler neither time out nor start twice", slow, async (t) => {
    const runs = await newApp(t).declare("compute", { queue: "compute", timeout: 4, attempts: 1 }).sendMany(Array(6).fill({}));
    const source = `${PRELUDE}
      let starts = 0;
      app.task("compute", { queue: "compute" }, () => block(1.1) && ++starts);
      app.work({ concurrency: 8 });`;
    started(t, program(source, cluster.url));
    assert.deepEqual((await Promise.all(runs.map((run) => run.result(soon)))).sort(), [1, 2, 3, 4, 5, 6]);
  });

  it("a worker that is blocked for good says so, and leaves the queue to others", slow, async (t) => {
    const app = newApp(t);
    const task = app.task("stuck", { queue: "stuck", maxTotalAttempts: 1 }, (_, job) => job.attempt);
    const [, ...others] = await task.sendMany(Array(9).fill({}));
    const source = `${PRELUDE}
      app.task("stuck", { queue: "stuck" }, () => block(Infinity));
      app.work({ concurrency: 4 });`;
    const { stderr } = started(t, program(source, cluster.url)).child;
    for await (const [text] of on(stderr, "data", { signal: AbortSignal.timeout(40_000) })) if (/loop is blocked/.test(text)) break;
    app.work();
    for (const run of others) assert.equal(await run.result(soon), 1);
  });

  it("a further Ctrl-C ends the drain and the process, also beside signal-exit", slow, async (t) => {
    const source = `${PRELUDE}
      import { onExit } from "signal-exit";
      onExit(() => {});
      app.task("long", { queue: "long" }, () => new Promise(() => setInterval(() => console.log("working"), 100)));
      app.work({ drain: "1h" });`;
    const run = await newApp(t).declare("long", { queue: "long" }).send();
    const worker = started(t, program(source, cluster.url));
    await once(worker.child.stdout, "data");
    worker.child.kill("SIGINT");
    await once(worker.child.stderr, "data");
    for (let lines = 0; lines < 5; lines++) await once(worker.child.stdout, "data");
    worker.child.kill("SIGINT");
    await worker;
    assert.equal((await run.info()).state, "ready");
  });

  it("a proxy's 413 refuses a send, and fails only the task whose result is too large", slow, async (t) => {
    const app = newApp(t, (await newRelay(t, 5000)).url);
    const task = app.task("pad", { queue: "pad" }, ({ length }) => "x".repeat(length));
    await assert.rejects(task.send({ text: "x".repeat(6000) }), { code: "too_large", retryable: false });
    const [large, ...small] = await task.sendMany([{ length: 6000 }, { length: 3000 }, { length: 3000 }]);
    app.work({ concurrency: 3 });
    await assert.rejects(large.result(soon), { reason: /HTTP 413/ });
    for (const run of small) assert.equal((await run.result(soon)).length, 3000);
  });

  it("a queue that is defined too late and an unknown type are warned of", async (t) => {
    const app = newApp(t);
    const run = await app.declare("newer", { queue: "early" }).send();
    const known = await app.task("early", { queue: "early" }, () => {}).send();
    const worker = app.work();
    const { mock } = t.mock.method(console, "warn", () => {});
    app.task("tardy", { queue: "tardy" }, () => {});
    assert.match(mock.calls[0].arguments[0], /does not serve queue tardy/);
    mock.restore();
    await known.wait(soon);
    await worker.stop();
    assert.match((await run.info()).logs.join(), /unknown type 'newer'/);
  });

  it("a time limit uses up an attempt, and a stopped worker only counts against maxTotalAttempts", slow, async (t) => {
    const app = newApp(t);
    const starts = new EventEmitter();
    const task = app.task("slow", { queue: "slow", attempts: 2, timeout: 3, backoff: 0.1 }, (_, job) => {
      starts.emit(job.id);
      return once(job.signal, "abort");
    });
    const [run, single] = await app.sendMany([task.call(), task.call({}, { maxTotalAttempts: 1 })]);
    const worker = app.work({ concurrency: 2 });
    await Promise.all([once(starts, run.id), once(starts, single.id)]);
    await worker.stop({ drain: 0 });
    app.work();
    await assert.rejects(run.wait(soon), { reason: "timeout after 3 s" });
    await assert.rejects(single.wait(soon), { code: "task_failed" });
    assert.deepEqual([(await run.info()).attempts, (await single.info()).attempts], [3, 1]);
  });

  it("a cluster that cannot start says why", async () => {
    await assert.rejects(devCluster({ chaos: "nonsense" }), { code: "unavailable", message: /nonsense/ });
  });
});
