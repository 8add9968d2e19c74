// A worker inside an application, against `baton dev`: its log, hooks, stops, health check and surroundings.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { EventEmitter, on, once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { after, before, describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createServer as createTlsServer } from "node:tls";
import { App, GiveUp } from "baton-client";
import { devCluster } from "baton-client/testing";
import { newLogger, node, program, root, slow, soon } from "./support.mjs";

const PRELUDE = 'import { App } from "baton-client";';

async function until(condition) {
  while (!(await condition())) await sleep(20);
}

async function listening(t, server) {
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  return server.address().port;
}

function newFolder(t) {
  const folder = mkdtempSync(`${root}/dist/worker-`); // Within the package, its own name can be imported.
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

describe("a worker", { concurrency: 4, timeout: 180_000 }, () => {
  let cluster;
  before(async () => {
    cluster = await devCluster();
  });
  after(() => cluster.close());

  function setUp(t, options = {}) {
    const logger = newLogger();
    const app = new App({ url: cluster.url, logger, ...options });
    t.after(() => app.close());
    return { app, logger, seen: [], events: new EventEmitter() };
  }

  function started(t, running) {
    running.catch(() => {});
    t.after(() => running.child.kill("SIGKILL"));
    return running;
  }

  const post = async (path, body) => (await fetch(`${cluster.url}/api/v1${path}`, { method: "POST", body })).json();
  const setQueue = (name, settings) => fetch(`${cluster.url}/api/v1/queues/${name}`, { method: "PATCH", body: JSON.stringify(settings) });

  function passOn(client, edit = (data) => data) {
    const manager = connect(new URL(cluster.url).port, "127.0.0.1");
    client.on("error", () => {}).on("close", () => manager.destroy());
    client.pipe(manager);
    manager.on("error", () => client.destroy()).on("data", (data) => client.write(edit(data)));
  }

  /** The address of a manager whose claims lack what daemons up to 0.4.0 do not know. */
  async function oldManager(t) {
    const hide = (data) => String(data).replace(/"(uid|attemptLimit|maxGrace)":/g, (member) => member.toUpperCase());
    const server = createServer((client) => passOn(client, hide));
    return `127.0.0.1:${await listening(t, server)}`;
  }

  /** Runs a task that prints and throws secrets in a process of its own. Returns what the process and the cluster have logged. */
  async function logsOf(queue, setup, options = "{}") {
    const source = `${PRELUDE} ${setup}
      const app = new App(${options});
      const task = app.task("charge", { queue: "${queue}", attempts: 1 }, function charge(_, job) {
        console.debug("details");
        console.log("token", "hunter2");
        job.log("on purpose");
        throw Object.assign(new Error("declined", { cause: new Error("bad token hunter2") }), { config: "a field" });
      });
      app.work();
      const run = await task.send();
      await run.wait().catch(() => {});
      await app.close();
      process.stdout.write("\\n" + JSON.stringify((await new App().run(run.id).info()).logs));`;
    const { stdout, stderr } = await program(source, cluster.url);
    return { stderr, stored: JSON.parse(stdout.split("\n").at(-1)).join("\n") };
  }

  it("prints a failure with name and stack but without the error's fields, and stores output and stack", async () => {
    const { stderr, stored } = await logsOf("plain", "");
    assert.match(stderr, /^baton: task \d+ \(charge\) failed: Error: declined.*at .*charge.*Caused by: Error: bad token/s);
    assert.match(stored, /^details\ntoken hunter2\non purpose\nError: declined\n +at .*charge/);
    assert.doesNotMatch(stderr + stored, /a field/);
  });

  it("stores only what has passed the levels and masking of a replaced console", async () => {
    const setup = `import { format } from "node:util";
      console.debug = () => {};
      for (const method of ["log", "error"]) {
        const print = console[method];
        console[method] = ((...values) => print(format(...values).replaceAll("hunter2", "***"))).bind(console);
      }`;
    const { stored } = await logsOf("masked", setup);
    assert.match(stored, /^token \*\*\*\non purpose\nError\n +at .*charge.*Caused by: Error\n/s);
    assert.doesNotMatch(stored, /hunter2|details/);
  });

  const diverts =
    "process.stdout.write = ((write) => (text) => text[0] !== '\\n' || write(text))(process.stdout.write.bind(process.stdout));";
  for (const [index, [kind, setup, options]] of [
    ["a stream's wrapper buffers them", "process.stderr.write = process.stderr.write.bind(process.stderr); process.stderr.cork();"],
    ["the stream is that of pm2's cluster mode", "process.stderr.write = (data) => process.emit('sent', { type: 'log:err', data });"],
    ["a test has silenced the console's errors", "console.error = Object.assign(() => {}, { mock: { calls: [] } });"],
    ["a wrapper of the console passes them on", "const { error } = console; console.error = (...values) => error(...values);"],
    [
      "a stream's wrapper diverts them, and the app has a mask",
      `${diverts} process.stderr.write = () => true;`,
      "{ mask: (text) => text }",
    ],
  ].entries()) {
    it(`stores output and messages if ${kind}`, async () => {
      assert.match((await logsOf(`passed${index}`, setup, options)).stored, /token hunter2.*Error: declined\n +at .*charge/s);
    });
  }

  it("stores no output that a stream's wrapper diverts, and warns of that once", async () => {
    const { stored, stderr } = await logsOf("diverted", diverts);
    assert.match(stored, /^on purpose\n/);
    assert.equal(stderr.match(/give the option mask/g).length, 1);
  });

  it("stores no message that a stream's wrapper diverts", async () => {
    assert.match(
      (await logsOf("unseen", "process.stderr.write = () => true;")).stored,
      /on purpose\nError\n +at .*charge.*Caused by: Error\n/s,
    );
  });

  it("stores only what has passed the masking of a wrapped stream", async () => {
    const setup = `for (const stream of [process.stdout, process.stderr]) {
        const write = stream.write.bind(stream);
        // The last line is the test's own report of what the cluster has stored.
        stream.write = (text, ...rest) => write(text.startsWith("\\n[") ? text : text.replaceAll("hunter2", "***"), ...rest);
      }`;
    const { stored } = await logsOf("wrapped", setup);
    assert.match(stored, /^details\ntoken \*\*\*\non purpose\nError\n +at .*charge.*Caused by: Error\n/s);
    assert.doesNotMatch(stored, /hunter2/);
  });

  for (const [kind, setup] of Object.entries({
    "a replaced console": "const print = console.error; console.error = (...values) => print(mask(format(...values)));",
    "a wrapped stream": "const write = process.stderr.write.bind(process.stderr); process.stderr.write = (text) => write(mask(text));",
    nothing: "",
  })) {
    it(`withholds a message only if it is masked, here by ${kind}, and replays a step's error unchanged`, async () => {
      const source = `${PRELUDE} import { format } from "node:util";
        const mask = (text) => text.replaceAll("hunter2", "***");
        ${setup}
        const app = new App();
        const task = app.task("pay", { queue: "${kind.replaceAll(" ", ".")}", attempts: 1 }, async (_, job) => {
          const error = await job.step("card", () => Promise.reject(new RangeError("bad token hunter2"))).catch((error) => error);
          await job.sleep("nap", 0.01);
          throw error;
        });
        app.work();
        const run = await task.send();
        await run.wait().catch(() => console.log(run.id));
        await app.close();`;
      const id = (await program(source, cluster.url)).stdout.trim();
      const get = async (path) => (await fetch(`${cluster.url}/api/v1/tasks/${id}${path}`)).json();
      const [{ reason }, { steps }] = [await get(""), await get("/checkpoint")];
      assert.equal(reason, `step 'card': RangeError${setup ? " (the message is in the application's log)" : ": bad token hunter2"}`);
      assert.equal(steps[0].raised.message, "bad token hunter2");
    });
  }

  for (const [kind, crash] of Object.entries({
    exception: "setImmediate(() => { throw new RangeError('no stock'); })",
    rejection: "Promise.reject(new RangeError('no stock'))",
  })) {
    it(`logs the running task at an uncaught ${kind}, which still ends the process`, async () => {
      const source = `${PRELUDE} import { writeSync } from "node:fs";
        const app = new App({ logger: { warn() {}, error: (message, error) => writeSync(1, message + " / " + error + "\\n") } });
        const task = app.task("crash", { queue: "crash.${kind}", maxTotalAttempts: 1 }, () => new Promise(() => ${crash}));
        app.work();
        await task.send();`;
      const stdout = /^baton: an uncaught exception while running task \d+ \(crash\) \/ RangeError: no stock\n$/;
      await assert.rejects(program(source, cluster.url), { code: 1, stdout, stderr: /RangeError: no stock/ });
    });
  }

  for (const [cause, [options, handler]] of Object.entries({
    "an error": [{ attempts: 1 }, () => Promise.reject(new Error("no"))],
    GiveUp: [{}, () => Promise.reject(new GiveUp("no"))],
    "a time limit": [{ attempts: 1, timeout: 1 }, (_, job) => once(job.signal, "abort")],
    "a grace period": [{ attempts: 1, timeout: 1 }, () => new Promise(() => {})],
  })) {
    it(`calls onLastFailure again if the worker is killed in the hook after ${cause}`, slow, async (t) => {
      const { app, seen } = setUp(t);
      const queue = `killed.${cause.replaceAll(" ", ".")}`;
      const run = await app.task("doomed", { queue, ...options }, handler).send();
      // The hook's requests give an ending that was sent too early the time to arrive.
      const source = `import { once } from "node:events"; import { App, GiveUp } from "baton-client";
        const app = new App();
        app.task("doomed", { queue: "${queue}" }, ${handler});
        app.onLastFailure(async (job) => {
          for (let looks = 0; looks < 10; looks++) await app.run(job.id).info();
          process.kill(process.pid, "SIGKILL");
        });
        app.work({ lease: 3, grace: 0.5 });`;
      await assert.rejects(program(source, cluster.url), { signal: "SIGKILL" });
      app.onLastFailure((job) => seen.push(job.attempt));
      app.work({ grace: 0.5 });
      await assert.rejects(run.wait(soon), { code: "task_failed" });
      assert.deepEqual(seen, [2]);
    });
  }

  it("stores no message of an error that the application's logger got", async () => {
    assert.doesNotMatch((await logsOf("silent", "", "{ logger: { warn() {}, error() {} } }")).stored, /declined|bad token/);
  });

  it("masks output and stacks with a mask that itself prints", async () => {
    const { stored } = await logsOf("option", "", '{ mask: (text) => console.info("masking") ?? text.replaceAll("hunter2", "***") }');
    assert.match(stored, /^details\ntoken \*\*\*\non purpose\nError: declined.*bad token \*\*\*/s);
  });

  it("stores only job.log() with taskLogs: false, even beside another app's worker", async () => {
    const setup = `const other = new App();
      other.task("other", { queue: "other" }, () => {});
      await other.work().stop();`;
    const { stderr, stored } = await logsOf("unlogged", setup, "{ taskLogs: false }");
    assert.equal(stored, "on purpose");
    assert.match(stderr, /declined/);
  });

  it("logs the task of a killed process once, with its name and the cause", slow, async (t) => {
    const { app, logger } = setUp(t);
    const task = app.task("fatal", { queue: "fatal", backoff: 0.01 }, (_, job) => job.failures || assert.fail("no"));
    const run = await task.send();
    const source = `${PRELUDE} const app = new App();
      app.task("fatal", { queue: "fatal" }, () => process.kill(process.pid, "SIGKILL"));
      app.work({ lease: 3 });`;
    await assert.rejects(program(source, cluster.url), { signal: "SIGKILL" });
    app.work();
    await run.wait(soon);
    assert.equal(logger.errors.length, 2);
    assert.match(logger.errors[0].message, /\(fatal\) runs again after an interrupted attempt/);
    assert.match(logger.errors[0].error.message, /crashed, was killed/);
  });

  it("reports a result that is refused on its way as a last failure", async (t) => {
    const server = createServer((client) => {
      passOn(client);
      client.prependListener("data", (data) => {
        if (!data.includes('"op":"complete"')) return;
        client.end("HTTP/1.1 413 Too Large\r\n\r\n<html>");
        data.fill(" ");
      });
    });
    const { app, logger, seen } = setUp(t, { url: `127.0.0.1:${await listening(t, server)}` });
    app.onLastFailure((job, error) => seen.push(job.input, /HTTP 413/.test(error.message)));
    const task = app.task("refused", { queue: "refused" }, () => 1);
    const worker = app.work();
    await assert.rejects((await task.send({ order: 7 })).wait(soon), { code: "task_failed" });
    await worker.stop();
    assert.deepEqual([seen, logger.errors.length], [[{ order: 7 }, true], 1]);
  });

  it("warns of a large integer in an input, a signal and an event", async (t) => {
    const { app, logger } = setUp(t);
    app.task("large", { queue: "large" }, (_, job) => job.wait("go").then(() => {}));
    const json = '{"id":12345678901234567890}';
    const { taskId } = await post("/tasks", JSON.stringify({ queue: "large", taskType: "large", payload: json }));
    await post(`/tasks/${taskId}/signals/go`, json);
    app.work();
    await app.run(taskId).wait(soon);
    await app.topic("large").create();
    await post("/topics/large/events", JSON.stringify({ payload: json }));
    for await (const event of app.topic("large").read()) assert.equal(event.offset, 1);
    const subjects = logger.warnings.map((text) => /^baton: (.*) of .* has an integer beyond 2\^53/.exec(text)[1]);
    assert.deepEqual(subjects, ["the input", "the signal 'go'", "event 1"]);
  });

  it("gives a task one uid, and a gathered child that of its parent, step, index and work", async (t) => {
    const { app, seen } = setUp(t);
    const child = app.task("child", { queue: "uid" }, (_, job) => job.uid);
    const parent = app.task("parent", { queue: "uid" }, async (_, job) => {
      seen.push(job.uid);
      await job.gather("mails", []);
      return job.gather("mails", [child.call(), child.call(), child.call()]);
    });
    await setQueue("uid", { maxTasks: 4 }); // The children are sent in two rounds.
    app.work();
    const uids = await (await parent.send()).result(soon);
    assert.deepEqual(seen, Array(3).fill(seen[0]));
    const uidAt = (index) => createHash("sha256").update(`${seen[0]}\0mails#2\0${index}\0child\0{}`).digest("hex").slice(0, 32);
    assert.deepEqual(uids, [0, 1, 2].map(uidAt));
  });

  it("copes with older daemons: job.uid says why it fails, gathers work, and the queue tells the last failure", async (t) => {
    const { app, seen } = setUp(t, { url: await oldManager(t) });
    await setQueue("old", { maxAttempts: 2 });
    app.onLastFailure((job, error) => seen.push([job.attempt, error.code]));
    const child = app.task("child", { queue: "old", backoff: 0.01 }, (_, job) => job.uid);
    const parent = app.task("parent", { queue: "old" }, (_, job) => job.gather("all", [child.call()]).catch(({ reason }) => reason));
    app.work();
    assert.match(await (await parent.send()).result(soon), /job\.uid needs feature level 8/);
    assert.deepEqual(seen, [[2, "unsupported_version"]]);
  });

  it("awaits its start hooks before the first task and its stop hooks after the last, which may close the app", async (t) => {
    const { app, logger, seen } = setUp(t);
    const run = await app.task("hooked", { queue: "hooked" }, () => seen.push("task")).send();
    app.onWorkerStart(async () => seen.push(await run.status()));
    app.onWorkerStop(() => assert.fail("the hook is broken"));
    app.onWorkerStop(() => app.close().then(() => seen.push("stop")));
    const worker = app.work();
    await run.wait(soon);
    await worker.stop();
    assert.deepEqual(seen, ["PENDING", "task", "stop"]);
    assert.equal(logger.errors[0].error.message, "the hook is broken");
  });

  it("shares the start and stop hooks with the app's other workers", async (t) => {
    const { app, seen } = setUp(t);
    const task = app.task("shared", { queue: "shared" }, () => seen.push("task"));
    app.onWorkerStart(() => seen.push("start"));
    app.onWorkerStop(() => app.close().then(() => seen.push("stop")));
    const [early, late] = [app.work({ queues: ["idle"] }), app.work()];
    await early.stop();
    assert.deepEqual(seen, ["start"]);
    await (await task.send()).wait(soon);
    await late.stop();
    assert.deepEqual(seen, ["start", "task", "stop"]);
  });

  it("ends the process at a signal although a stop hook hangs", async (t) => {
    const source = `${PRELUDE} const app = new App();
      const task = app.task("hang", { queue: "hang" }, () => process.kill(process.pid, "SIGTERM"));
      app.onWorkerStop(() => new Promise(() => setInterval(() => {}, 1000)));
      app.work({ grace: 0.1 });
      await task.send();`;
    assert.match((await started(t, program(source, cluster.url))).stderr, /onWorkerStop has not ended/);
  });

  for (const [stop, options] of Object.entries({ "the time limit": { timeout: 1 }, "a drain": {} })) {
    it(`keeps a GiveUp when ${stop} ends during a slow onLastFailure`, async (t) => {
      const { app, events } = setUp(t);
      const queue = stop.replaceAll(" ", ".");
      const task = app.task("declined", { queue, ...options }, () => Promise.reject(new GiveUp("declined")));
      app.onLastFailure(() => events.emit("hook") && once(events, "never"));
      const worker = app.work({ grace: 0.1 });
      const [run] = await Promise.all([task.send(), once(events, "hook")]);
      if (!options.timeout) await worker.stop({ drain: 0 });
      await until(async () => (await run.info()).state !== "claimed");
      const { state, reason } = await run.info();
      assert.deepEqual([state, reason], ["dead", "declined"]);
    });
  }

  it("does not start if a start hook throws, and lets the process end", async () => {
    const source = `${PRELUDE} const app = new App();
      app.task("never", { queue: "never" }, () => {});
      app.onWorkerStart(async () => { throw new Error("no database"); });
      await app.work().done.catch((error) => console.log(error.message));`;
    assert.equal((await program(source, cluster.url)).stdout, "no database\n");
  });

  it("starts no task in the storage that another has entered", async () => {
    const send = `${PRELUDE} const run = await new App().declare("reader", { queue: "tenants" }).send();
      while ((await run.info()).state !== "claimed");
      console.log(run.id);`;
    // The reader's claim arrives while the event loop is busy, so the writer's look at job.lost takes it in.
    const source = `${PRELUDE} const app = new App();
      const tenant = new (await import("node:async_hooks")).AsyncLocalStorage();
      const { execFileSync } = await import("node:child_process");
      app.task("reader", { queue: "tenants" }, () => tenant.getStore());
      const writer = app.task("writer", { queue: "tenants" }, (_, job) => {
        tenant.enterWith("ada");
        const id = execFileSync(process.execPath, ["--input-type=module"], { input: ${JSON.stringify(send)} });
        return job.lost || String(id).trim();
      });
      app.work({ concurrency: 2 });
      console.log(await app.run(await (await writer.send()).result()).result());
      await app.close();`;
    assert.equal((await program(source, cluster.url)).stdout, "null\n");
  });

  it("keeps the claim past the time limit until finally has run, and ignores the return value", slow, async (t) => {
    const { app, logger, seen } = setUp(t);
    app.onLastFailure((job, error) => seen.push(`last ${job.attempt} ${error.name}`));
    const task = app.task("tidy", { queue: "tidy", timeout: 1, attempts: 2, backoff: 0.01 }, async (_, job) => {
      seen.push(`start ${job.attempt}`);
      await once(job.signal, "abort");
      await sleep(2500); // Without a grace period, the cluster would have ended the claim by now.
      job.log("tidied");
      seen.push(`finally ${job.attempt}`);
      return "too late";
    });
    app.work({ concurrency: 2, grace: 30 });
    const run = await task.send();
    await assert.rejects(run.result(soon), { reason: "timeout after 1 s" });
    assert.deepEqual(seen, ["start 1", "finally 1", "start 2", "finally 2", "last 2 TimeoutError"]);
    assert.deepEqual(
      logger.errors.map(({ message }) => message),
      Array(2).fill(`baton: task ${run.id} (tidy) failed at its time limit: timeout after 1 s`),
    );
    assert.match((await run.info()).logs.join(), /tidied/);
  });

  for (const daemons of ["new", "old"]) {
    it(`fails a handler that ignores its time limit, and reports that once, with ${daemons} daemons`, slow, async (t) => {
      const { app, logger, seen, events } = setUp(t, daemons === "old" ? { url: await oldManager(t) } : {});
      app.onLastFailure((_, error) => seen.push(error.name));
      const task = app.task("deaf", { queue: `deaf.${daemons}`, timeout: 1, attempts: 1 }, () => once(events, "go"));
      const worker = app.work({ grace: daemons === "old" ? 600 : 0.2 });
      const run = await task.send();
      await assert.rejects(run.result(soon), { reason: "timeout after 1 s" });
      events.emit("go");
      await worker.stop();
      assert.deepEqual([seen, logger.errors.length, (await run.info()).failures], [["TimeoutError"], 1, 1]);
    });
  }

  it("saves nothing of the steps that a drain stops, starts no other, and holds the claim until all have ended", async (t) => {
    const { app, logger, seen, events } = setUp(t);
    const task = app.task("steps", { queue: "steps" }, async (_, job) => {
      const stoppable = (name, atStop) =>
        job.step(name, async () => {
          if (seen.length > 0) return "whole";
          events.emit(name);
          await once(job.signal, "abort");
          return atStop();
        });
      const slowly = async () => {
        await until(() => seen.length > 0);
        for (let looks = 0; looks < 10; looks++) seen[1] = (await run.info()).state;
        return "partial";
      };
      const slow = stoppable("slow", slowly);
      const thrower = await stoppable("thrower", () => job.signal.throwIfAborted()).catch(() => "caught");
      const next = await job.step("next", () => "ran").catch(() => seen.push("refused"));
      return job.lost || [await slow, thrower, next];
    });
    const run = await task.send();
    const worker = app.work({ grace: 30 });
    await once(events, "thrower");
    await worker.stop({ drain: 0 });
    assert.deepEqual(seen, ["refused", "claimed"]);
    app.work();
    assert.deepEqual(await run.result(soon), ["whole", "whole", "ran"]);
    assert.deepEqual([(await run.info()).failures, logger.errors], [0, []]);
  });

  it("answers a health check with 200 only while it reaches the cluster and takes tasks", async (t) => {
    let reachable = false;
    const relay = createServer((client) => (reachable ? passOn(client) : client.destroy()));
    const { app, events } = setUp(t, { url: `127.0.0.1:${await listening(t, relay)}` });
    const task = app.task("health", { queue: "health" }, () => events.emit("started") && once(events, "go"));
    const taken = createServer();
    const health = `127.0.0.1:${await listening(t, taken)}`;
    assert.throws(() => app.work({ health: "8081" }), { code: "invalid_argument" });
    await assert.rejects(app.work({ health }).done, { code: "EADDRINUSE" });
    await once(taken.close(), "close");
    const worker = app.work({ health });
    const answers = (expected) =>
      until(async () => {
        const response = await fetch(`http://${health}/`).catch(() => undefined);
        return `${response?.status} ${await response?.text()}` === `${expected}\n`;
      });
    await answers("503 the worker does not reach the cluster");
    reachable = true;
    await answers("200 ok");
    await Promise.all([once(events, "started"), task.send()]);
    const stopped = worker.stop();
    await answers("503 the worker is stopping");
    events.emit("go");
    await stopped;
  });

  it("drains the workers of two copies at one signal, ends the process, and stores a printed line once", async (t) => {
    const source = `import * as first from "baton-client";
      import * as second from "./dist/esm/index.js";
      for (const [index, { App }] of [first, second].entries()) {
        const app = new App();
        app.task("print", { queue: "copy" + index }, () => console.log("printed"));
        app.onWorkerStop(() => console.log("stopped"));
        app.work();
      }
      setInterval(() => {}, 1000);`;
    const worker = started(t, program(source, cluster.url));
    for (const queue of ["copy0", "copy1"]) {
      const run = await setUp(t).app.declare("print", { queue }).send();
      await run.wait(soon);
      assert.deepEqual((await run.info()).logs, ["printed"]);
    }
    worker.child.kill();
    assert.equal((await worker).stdout, "printed\nprinted\nstopped\nstopped\n");
  });

  it("sends, works and waits under fake timers", async () => {
    const source = `${PRELUDE} import { createRequire } from "node:module";
      const require = createRequire(process.cwd() + "/");
      for (const holder of [globalThis, require("node:timers"), require("node:timers/promises")]) {
        for (const name of ["setTimeout", "setInterval", "setImmediate", "queueMicrotask"]) holder[name] = () => new Promise(() => {});
      }
      const app = new App();
      const task = app.task("fake", { queue: "fake" }, (_, job) => job.sleep("nap", 0.1).then(() => job.step("one", () => 1)));
      app.work();
      console.log(await (await task.send()).result({ timeout: 30 }));
      await app.close();`;
    assert.equal((await program(source, cluster.url)).stdout, "1\n");
  });

  it("sends and works without the functions and signals that Windows lacks", async () => {
    const source = `for (const name of Object.keys(process)) if (/^([gs]ete?[ug]id|[gs]etgroups|initgroups|execve)$/.test(name)) delete process[name];
      process.on("newListener", (name) => {
        if (/^SIG(?!INT|TERM)/.test(name)) throw new Error(name);
      });
      const app = new (await import("baton-client")).App();
      const task = app.task("portable", { queue: "portable" }, () => "done");
      app.work();
      console.log(await (await task.send()).result({ timeout: 30 }));
      await app.close();`;
    assert.equal((await program(source, cluster.url)).stdout, "done\n");
  });

  const lacksSystemCa = !process.allowedNodeEnvironmentFlags.has("--use-system-ca") && "this Node.js has no --use-system-ca";
  for (const [way, flags, variable, skip] of [
    ["NODE_EXTRA_CA_CERTS", [], "NODE_EXTRA_CA_CERTS", false],
    ["--use-openssl-ca", ["--use-openssl-ca"], "SSL_CERT_FILE", false],
    ["--use-system-ca", ["--use-system-ca"], "SSL_CERT_FILE", lacksSystemCa],
  ]) {
    it(`trusts the authorities of ${way}`, { skip }, async (t) => {
      const folder = newFolder(t);
      const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /CN=test";
      execFileSync("openssl", [...request.split(" "), "-addext", "subjectAltName=IP:127.0.0.1"], { cwd: folder, stdio: "pipe" });
      const server = createTlsServer({ key: readFileSync(`${folder}/key`), cert: readFileSync(`${folder}/cert`) }, passOn);
      const source = `${PRELUDE} const app = new App();
        const task = app.task("tls", { queue: "tls${way}" }, () => "trusted");
        app.work();
        console.log(await (await task.send()).result({ timeout: 30 }));
        await app.close();`;
      const variables = { BATON_URL: `https://127.0.0.1:${await listening(t, server)}`, [variable]: `${folder}/cert` };
      assert.equal((await node([...flags, "--input-type=module", "--eval", source], variables)).stdout, "trusted\n");
    });
  }

  it("stops gracefully and runs the edited code under node --watch", slow, async (t) => {
    const file = `${newFolder(t)}/worker.mjs`;
    const write = (word) => {
      const source = `${PRELUDE} const app = new App();
        app.task("watched", { queue: "watched" }, () => "${word}");
        app.onWorkerStop(() => console.log("stopped"));
        app.work();`;
      writeFileSync(file, source);
    };
    write("old");
    const watcher = spawn(process.execPath, ["--watch", file], { env: { BATON_URL: cluster.url }, detached: true });
    t.after(() => process.kill(-watcher.pid, "SIGKILL"));
    const task = setUp(t).app.declare("watched", { queue: "watched" });
    assert.equal(await (await task.send()).result(soon), "old");
    write("new");
    for await (const [text] of on(watcher.stdout, "data")) if (text.includes("stopped")) break;
    assert.equal(await (await task.send()).result(soon), "new");
  });
});
