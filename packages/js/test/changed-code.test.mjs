// Workflows whose code changes while they wait, also between `app.task` and `app.workflow`.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { it } from "node:test";
import { App } from "baton-client";
import { devCluster } from "baton-client/testing";
import { onEachStage } from "./stages.mjs";
import { newLogger, slow, soon } from "./support.mjs";

onEachStage((stage) => {
  /** Runs `before` until it waits at `pause()`, and then `after` to its end. `step(name)` returns the name and which code has run it. */
  async function deploy(t, before, after) {
    const app = new App({ url: stage.url, logger: newLogger() });
    const { until, resultOf } = stage.open(t, app);
    const ran = [];
    let code = before;
    const flow = app.workflow("flow", { queue: randomUUID() }, (_, job) => {
      const version = code === before ? "old" : "new";
      const act = (name) => () => ran[ran.push(`${version} ${name}`) - 1];
      const pause = () => {
        job.setState("paused");
        return job.wait("deployed");
      };
      return code({ job, act, pause, step: (name) => job.step(name, act(name)) });
    });
    const run = await flow.send();
    await until(async () => [await run.state(), await run.status()], ["paused", "SCHEDULED"]);
    code = after;
    await run.signal("deployed");
    return { result: await resultOf(run), ran };
  }

  const inTurn =
    (...names) =>
    async ({ step, pause }) => {
      const values = [];
      for (const name of names) values.push(await (name === "|" ? pause() : step(name)));
      return values.filter((value) => value !== true);
    };

  for (const [change, names, expected] of [
    ["added", "x a y b | c", ["new x", "old a", "new y", "old b", "new c"]],
    ["removed", "b | c", ["old b", "new c"]],
    ["reordered", "b a | c", ["old b", "old a", "new c"]],
    ["moved behind the wait", "b | c a", ["old b", "new c", "old a"]],
    ["renamed", "x b | c", ["new x", "old b", "new c"]],
    ["repeated", "a a b | c", ["old a", "new a", "old b", "new c"]],
    ["left without their wait", "a b c", ["old a", "old b", "new c"]],
  ]) {
    it(`steps can be ${change}`, async (t) => {
      const { result, ran } = await deploy(t, inTurn("a", "b", "|", "c"), inTurn(...names.split(" ")));
      assert.deepEqual(result, expected);
      assert.deepEqual(ran, ["old a", "old b", ...expected.filter((value) => value.startsWith("new"))]);
    });
  }

  it("a race of saved steps is won by the one that was saved first, and a new rival does not run", async (t) => {
    for (const race of [
      ({ step }) => Promise.race(["new", "b", "a"].map(step)),
      async ({ job, act }) => (await job.race({ new: act("new"), b: act("b"), a: act("a") })).value,
    ]) {
      assert.deepEqual(await deploy(t, inTurn("a", "b", "|"), race), { result: "old a", ran: ["old a", "old b"] });
    }
  });

  it("a saved failure stays one, although the step's new function would succeed", async (t) => {
    const code =
      (action) =>
      async ({ job, pause }) => {
        const outcome = await job.step("a", action, { attempts: 1 }).catch((error) => error.errorName);
        await pause();
        return outcome;
      };
    const [failing, mended] = [code(() => null.field), code(() => "mended")];
    assert.equal((await deploy(t, failing, mended)).result, "TypeError");
  });

  it("a failure that new code no longer asks for holds nothing up", async (t) => {
    const before = async (tools) => {
      await tools.job.step("gone", assert.fail, { attempts: 1 }).catch(() => {});
      return inTurn("a", "|", "b")(tools);
    };
    assert.deepEqual((await deploy(t, before, inTurn("a", "|", "b"))).result, ["old a", "new b"]);
  });
});

for (const [written, other] of [
  ["task", "workflow"],
  ["workflow", "task"],
]) {
  it(`the steps of an app.${written} are not run by an app.${other}, and go on after the rollback`, {
    ...slow,
    timeout: 120_000,
  }, async (t) => {
    const cluster = await devCluster();
    const [apps, ran] = [[], []];
    t.after(() => Promise.all(apps.map((app) => app.close())).then(cluster.close));
    const release = (kind) => {
      const logger = newLogger();
      const app = apps[apps.push(new App({ url: cluster.url, logger })) - 1];
      const flow = app[kind]("flow", async (_, job) => {
        await job.step("before", () => ran.push(`${kind} before`));
        await job.wait("go");
        await job.step("after", () => ran.push(`${kind} after`));
      });
      return { flow, logger, worker: app.work() };
    };

    const first = release(written);
    const run = await first.flow.send();
    while ((await run.status()) !== "SCHEDULED" || ran.length === 0);
    await first.worker.stop();
    await run.signal("go");

    const second = release(other);
    await once(second.logger, "warning");
    await second.worker.stop();
    assert.match(second.logger.warnings[0], /app\.(workflow|task)/);
    const { status, failures } = await run.info();
    assert.deepEqual([status, failures, ran.length], ["SCHEDULED", 0, 1]);

    release(written);
    assert.ok((await fetch(`${cluster.url}/api/v1/tasks/${run.id}/run-now`, { method: "POST" })).ok);
    await run.wait(soon);
    assert.deepEqual(ran, [`${written} before`, `${written} after`]);
  });
}
