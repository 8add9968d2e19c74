// Tasks that become dead without a worker's report are logged, and reach onLastFailure.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { after, before, describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { App, GiveUp, TaskFailed } from "baton-client";
import { devCluster } from "baton-client/testing";
import { newLogger, program, slow, soon } from "./support.mjs";

const giveUp = () => Promise.reject(new GiveUp("no"));

/** `told(count)` waits until the hook has been called so often. */
function setUp(t, url) {
  const [logger, events, seen] = [newLogger(), new EventEmitter(), []];
  const app = new App({ url, logger });
  t.after(() => app.close());
  app.onLastFailure((job, error) => seen.push({ job, error }) && events.emit("told"));
  const told = async (count) => {
    while (seen.length < count) await once(events, "told");
    return seen;
  };
  return { app, logger, events, seen, told };
}

describe("a worker of a real cluster", { concurrency: 4, timeout: 120_000 }, () => {
  let cluster;
  before(async () => {
    cluster = await devCluster();
  });
  after(() => cluster.close());

  it("tells of a task whose only attempt was killed", slow, async (t) => {
    const { app, logger, told } = setUp(t, cluster.url);
    const task = app.task("fatal", { queue: "fatal", maxTotalAttempts: 1 }, assert.fail);
    const run = await task.send({ order: 7 }, { headers: { tenant: "acme" } });
    const source = `import { App } from "baton-client"; const app = new App();
      app.task("fatal", { queue: "fatal" }, (_, job) => process.stdout.write(job.uid, () => process.kill(process.pid, "SIGKILL")));
      app.work({ lease: 3 });`;
    const { signal, stdout: uid } = await program(source, cluster.url).catch((error) => error);
    assert.equal(signal, "SIGKILL");
    app.work();
    const [{ job, error }] = await told(1);
    const { reason } = await run.info();
    assert.deepEqual(
      [job.id, job.uid, job.name, job.input, job.headers, job.attempt],
      [run.id, uid, "fatal", { order: 7 }, { tenant: "acme" }, 1],
    );
    assert.ok(error instanceof TaskFailed && error.reason === reason);
    assert.deepEqual(logger.errors, [{ message: `baton: task ${run.id} (fatal) is dead: ${reason}`, error }]);
  });

  it("tells of a last attempt that its queue holds only when an operator kills the task", async (t) => {
    const { app, seen, told } = setUp(t, cluster.url);
    const ask = (method, path, body) => fetch(`${cluster.url}/api/v1${path}`, { method, body: JSON.stringify(body) });
    await ask("PATCH", "/queues/holding", { onUncertain: "hold" });
    const run = await app.task("book", { queue: "holding", attempts: 1, timeout: 0.5 }, (_, job) => once(job.signal, "abort")).send();
    app.work();
    while ((await run.info()).state !== "held") await nextTurn();
    assert.equal(seen.length, 0);
    await ask("POST", `/tasks/${run.id}/kill`, { reason: "it has not booked" });
    assert.equal((await told(1))[0].error.reason, "it has not booked");
  });

  it("tells of a total timeout that passes during a backoff", async (t) => {
    const { app, logger, told } = setUp(t, cluster.url);
    const task = app.task("late", { queue: "late", totalTimeout: 3, backoff: "1h" }, () => assert.fail("no"));
    app.work();
    await task.send();
    const [{ job, error }] = await told(1);
    assert.deepEqual([job.attempt, error.code, logger.errors.length], [1, "task_failed", 2]);
  });

  it("tells of an ordinary last failure and of the task that depended on it, once each, and lets the hook send", async (t) => {
    const { app, logger, seen } = setUp(t, cluster.url);
    const [first, second, tidy] = [giveUp, assert.fail, () => 1].map((handler, index) =>
      app.task(`t${index}`, { queue: "chain" }, handler),
    );
    const sent = new Promise((resolve) => app.onLastFailure((job) => job.name === "t1" && resolve(job.spawn(tidy.call()))));
    await second.send({}, { after: [await first.send()] });
    const worker = app.work();
    assert.equal(await (await sent).result(soon), 1);
    await worker.stop();
    assert.deepEqual(
      seen.map(({ job, error }) => `${job.name} ${job.attempt} ${error.name}`),
      ["t0 1 GiveUp", "t1 0 TaskFailed"],
    );
    assert.equal(logger.errors.length, 2);
  });

  it("shares many deaths with another worker, although all slots are busy", async (t) => {
    const { app, logger, events, told } = setUp(t, cluster.url);
    const busy = app.task("busy", { queue: "many" }, () => events.emit("busy") && once(events, "go"));
    for (const _ of [1, 2]) {
      app.work();
      await Promise.all([once(events, "busy"), busy.send()]);
    }
    const runs = await app.task("doomed", { queue: "many", totalTimeout: 0.1 }, assert.fail).sendMany(Array(50).fill({}));
    const seen = await told(runs.length);
    events.emit("go");
    await app.close();
    assert.deepEqual(seen.map(({ job }) => job.id).sort(), runs.map(({ id }) => id).sort());
    assert.equal(logger.errors.length, runs.length);
  });
});

describe("a worker of a scripted manager", { concurrency: 4, timeout: 120_000 }, () => {
  const notice = (taskId, taskType = "ship") => ({
    taskId,
    taskType,
    queue: "default",
    attempt: 0,
    failures: 0,
    payload: "{}",
    reason: "why",
  });

  /** The manager has no tasks, and gives these answers in turn. Null stands for the 404 of a daemon without the route. */
  async function scripted(t, answers) {
    const [asked, polls] = [[], []];
    const server = createServer(async (request, response) => {
      const body = await json(request);
      if (request.url.endsWith("/workers/announce")) return response.writeHead(204).end();
      if (request.url.endsWith("/claims")) {
        polls.push(response);
        if (!body.wait) for (const poll of polls.splice(0)) poll.end('{"claims":[]}');
        return;
      }
      asked.push(body);
      const answer = answers.shift();
      if (answer === null) response.writeHead(404).end('{"code":"not_found","detail":"no such route","retryable":false}');
      else response.end(JSON.stringify({ notices: answer ? [answer] : [] }));
      server.emit("asked");
    });
    await once(server.listen(0, "127.0.0.1").unref(), "listening");
    const url = `127.0.0.1:${server.address().port}`;
    const tools = setUp(t, url);
    tools.app.task("ship", assert.fail);
    const confirmed = async (count) => {
      while (asked.length < count) await once(server, "asked");
      return asked.slice(0, count).map(({ done }) => done);
    };
    return { ...tools, url, asked, confirmed };
  }

  it("says nothing of a daemon without the route, and repeats a confirmation that has failed", async (t) => {
    const { app, logger, confirmed } = await scripted(t, [null, notice("1"), null]);
    app.work();
    assert.deepEqual(await confirmed(4), [undefined, undefined, "1", "1"]);
    assert.deepEqual([logger.errors.length, logger.warnings], [1, []]);
  });

  it("asks for its own types, and confirms a notice whose hook has thrown", async (t) => {
    const { app, logger, asked, confirmed } = await scripted(t, [notice("1")]);
    app.declare("elsewhere");
    app.onLastFailure((job) => job.save(1));
    app.work();
    assert.deepEqual(await confirmed(2), [undefined, "1"]);
    assert.deepEqual(asked[0].types, ["ship"]);
    assert.deepEqual(
      logger.errors.map(({ error }) => error.name),
      ["TaskFailed", "ClaimLost"],
    );
  });

  it("asks for all types only in the queue of a subscription", async (t) => {
    const { app, asked, confirmed } = await scripted(t, []);
    app.topic("orders").on({ queue: "billing" }, () => {});
    app.work();
    await confirmed(2);
    assert.deepEqual(asked.slice(0, 2), [{ queues: ["default"], types: ["ship"] }, { queues: ["billing"] }]);
  });

  it("finishes and confirms its notice when it stops, and asks for no other", async (t) => {
    const { app, asked } = await scripted(t, [notice("1")]);
    app.onLastFailure(() => worker.stop() && nextTurn());
    const worker = app.work();
    await worker.done;
    assert.deepEqual(asked.slice(1), [{ queues: ["default"], types: ["ship"], done: "1", max: 0 }]);
  });

  it("lets the process end after the drain although a hook hangs", async (t) => {
    const { url, asked } = await scripted(t, [notice("1")]);
    const source = `import { App } from "baton-client"; const app = new App();
      app.task("ship", () => {});
      app.onLastFailure(() => new Promise(() => worker.stop({ drain: 0.5 })));
      const worker = app.work();
      await worker.done;
      console.log("stopped");`;
    assert.deepEqual([(await program(source, url)).stdout, asked.length], ["stopped\n", 1]);
  });

  it("confirms a notice whose hook has run into its limit", async (t) => {
    const { url, asked } = await scripted(t, [notice("1")]);
    const source = `import timers from "node:timers";
      const { setTimeout } = timers;
      timers.setTimeout = (action, ms, ...rest) => setTimeout(action, ms === 60_000 ? 1 : ms, ...rest);
      const app = new (await import("baton-client")).App();
      app.task("ship", () => {});
      app.onLastFailure(() => new Promise(() => app.close()));
      app.work();`;
    assert.match((await program(source, url)).stderr, /onLastFailure for task 1 \(ship\) have not ended in 60 s/);
    assert.equal(asked[1].done, "1");
  });
});

for (const strict of [false, true]) {
  it(`with strict ${strict}, the stand-in tells once of a failed dependency or child, and runs what the hook sends`, async (t) => {
    const { app, seen } = setUp(t);
    const testing = app.testing({ strict });
    const [first, second, tidy] = [app.task("first", giveUp), app.task("second", assert.fail), app.task("tidy", () => 1)];
    app.onLastFailure((job) => job.name === "second" && tidy.send());
    await second.send({ order: 7 }, { after: [await first.send()] });
    await testing.drain();
    assert.equal(await app.run(testing.sent[2].id).result(), 1);
    assert.deepEqual(
      [seen[1].job.input, seen[1].job.attempt, seen[1].error.reason],
      [{ order: 7 }, 0, "it was to run after task 1, which failed"],
    );
    await app.task("parent", async (_, job) => void (await job.spawn(first.call()))).send();
    await testing.drain();
    assert.deepEqual(
      seen.map(({ job }) => job.name),
      ["first", "second", "first", ...(strict ? ["parent"] : [])],
    );
  });
}
