// Races in an app.workflow: each keeps its winner, or is refused by name.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { GiveUp } from "baton-client";
import { fail, inBothWorlds, range, until, withCluster } from "./worlds.mjs";

inBothWorlds("a race in a workflow", (it) => {
  const races = {
    "Promise.race": (job, slow, fast) => Promise.race([job.step("slow", slow), job.step("fast", fast)]),
    "Promise.any": (job, slow, fast) =>
      Promise.any([job.step("slow", slow), job.step("no", fail(new GiveUp("no"))), job.step("fast", fast)]),
    "job.race": (job, slow, fast) => job.race({ slow, fast }).then(({ name, value }) => name === value && name),
    "async functions": (job, slow, fast) =>
      Promise.race([(async () => await job.step("slow", slow))(), (async () => job.step("fast", fast))()]),
  };
  for (const [name, race] of Object.entries(races)) {
    it(`keeps its winner in every replay: ${name}`, async ({ resultOf, seen }) => {
      const handler = async (job) => {
        seen.push(
          await race(
            job,
            () => sleep(50, "slow"),
            () => "fast",
          ),
        );
        await job.sleep("nap", 0.3);
      };
      await resultOf(handler);
      assert.deepEqual(seen, Array(Math.max(seen.length, 2)).fill("fast"));
    });
  }

  it("lets a loser finish its attempt, and only logs its failure", async ({ resultOf, seen, logger }) => {
    const loser = () => until(() => seen.length > 0).then(() => assert.fail("too late"));
    const handler = async (job) => {
      seen.push((await job.race({ loser, winner: () => 1 })).name);
      await job.sleep("nap", 0.1);
    };
    await resultOf(handler);
    assert.deepEqual(
      logger.errors.map(({ error }) => error.message),
      ["too late"],
    );
  });

  it("is decided by a final failure, and then retries no loser", async ({ resultOf, seen }) => {
    const loser = () => sleep(20).then(() => assert(!seen.push("loser")));
    assert.equal(await resultOf((job) => job.race({ loser, bad: fail(new GiveUp("no")) }).catch(({ step }) => step)), "bad");
    assert.deepEqual(seen, ["loser"]);
  });

  it("between a step and a sleep has the true winner", async ({ resultOf, seen }) => {
    const race = (job, action, pause) => Promise.race([job.step("work", action), job.sleep("limit", pause).then(() => "limit")]);
    const handler = async (job) => {
      seen.push(await race(job, () => until(() => seen.length > 0), 0.02));
      return [seen[0], await race(job, () => "work", "1h")];
    };
    assert.deepEqual(await resultOf(handler), ["limit", "work"]);
  });

  it("between a step and a message that comes during the step is won by the message", async ({ app, resultOf }) => {
    const handler = (job) =>
      Promise.race([
        job.step("work", () =>
          app
            .run(job.id)
            .message("stop", "stop")
            .then(() => sleep(20, "work")),
        ),
        job.receive("stop"),
      ]);
    assert.equal(await resultOf(handler), "stop");
  });

  it("leaves its message to a later receive, if a receive loses", async ({ start, result }) => {
    const run = await start(async (job) => {
      const first = await Promise.race([job.receive("a"), job.receive("b")]);
      await job.step("between", Date.now);
      return [first, await job.receive("a")];
    });
    await run.message("b", "b");
    await run.message("a", "a");
    assert.deepEqual(await result(run), ["b", "a"]);
  });

  it("abandons a wait that has lost against an async function", async ({ start, result, waitsAt }) => {
    const work = async (job) => (await job.step("one", () => 1)) + (await job.step("two", () => 2));
    const run = await start(async (job) => [
      await Promise.race([job.receive("note"), work(job)]),
      await job.wait("go"),
      await job.receive("note"),
    ]);
    await waitsAt(run, "go");
    await run.message("note", "kept");
    await run.signal("go");
    assert.deepEqual(await result(run), [3, true, "kept"]);
  });

  it("abandons the members of a race that has lost as a whole", async ({ start, result, waitsAt, seen }) => {
    const run = await start(async (job) => {
      const offers = job.race({ flaky: () => assert(!seen.push("flaky")) }, { backoff: 1 });
      const notes = Promise.any([job.receive("note"), job.receive("other")]).then(String);
      await Promise.race([offers, notes, job.step("fast", () => sleep(30))]);
      await job.sleep("nap", 1.1);
      await job.wait("go");
      return job.receive("note", { timeout: 1 });
    });
    await waitsAt(run, "go");
    await run.message("note", "kept");
    await run.signal("go");
    assert.deepEqual([await result(run), seen], ["kept", ["flaky"]]);
  });

  it("lets a later step await the race again", async ({ resultOf }) => {
    const handler = async (job) => {
      const race = Promise.race([job.receive("note"), job.step("a", () => 1)]);
      return (await race) + (await job.step("b", () => race));
    };
    assert.equal(await resultOf(handler), 2);
  });

  it("can use a loser again, as a pool does", async ({ resultOf }) => {
    const handler = async (job) => {
      const pool = new Map(range(3).map((index) => [index, job.sleep("nap", 0.3 - index / 10).then(() => index)]));
      const order = [];
      while (pool.size > 0) pool.delete(order[order.push(await Promise.race(pool.values())) - 1]);
      return order;
    };
    assert.deepEqual(await resultOf(handler), [2, 1, 0]);
  });

  it("does not abandon a loser that another branch awaits", async ({ resultOf }) => {
    const handler = (job, _, nap = job.sleep("nap", 0.3)) => Promise.all([Promise.race([nap, job.step("a", () => 1)]), nap.then(() => 2)]);
    assert.deepEqual(await resultOf(handler), [1, 2]);
  });

  it("between async functions survives suspensions, and leaves other races alone", async ({ resultOf }) => {
    const after = async (job, name, pause) => (await job.sleep(name, pause)) ?? name;
    const foreign = () => Promise.race([sleep(30), sleep(50)]);
    const handler = async (job) => {
      await Promise.all([job.step("beside", () => sleep(100)), foreign()]);
      const soon = after(job, "soon", 0.2);
      return Promise.race([after(job, "late", "1h"), soon, soon.then(String)]);
    };
    assert.equal(await resultOf(handler), "soon");
  });

  it("against anything else is refused by name", async ({ app, queue, resultOf }) => {
    const child = app.task("child", { queue }, () => 1);
    const late = (job) => sleep(20).then(() => job.step("late", Date.now));
    const work = async (job) => job.step("slow", () => sleep(300));
    for (const [handler, reason] of [
      [(job) => Promise.race([job.step("slow", () => sleep(300)), sleep(100)]), /'slow' is raced against something that is no step/],
      [(job) => Promise.race([job.wait("go"), sleep(60_000, 0, { ref: false })]), /'go' is raced against/],
      [(job) => Promise.race([job.step("slow", () => sleep(300)), late(job)]), /'slow' is raced against/],
      [(job) => Promise.race([work(job), sleep(100)]).then(() => job.step("next", Date.now)), /'slow' is raced against/],
      [(job) => Promise.race([sleep(1, job).then(work), sleep(100)]).then(() => job.step("next", Date.now)), /'slow' is raced against/],
      [(job) => Promise.race([job.gather("all", [child.call()]), job.step("a", Date.now)]), /'all' has lost a race against 'a'/],
      [
        (job) => Promise.race([(async () => job.receive("m"))(), job.sleep("nap", 0)]).then(() => job.receive("m")),
        /'m#2' asks for a message/,
      ],
    ]) {
      await assert.rejects(resultOf(handler), { reason });
    }
  });
});

withCluster("the journal of a race", (it) => {
  it("says that the loser is abandoned, until it is awaited again", async ({ start, waitsAt, request }) => {
    const run = await start(async (job) => {
      const limit = job.sleep("limit", "1h");
      await Promise.race([limit, job.receive("first")]);
      await job.receive("second");
      await limit;
    });
    const recordsOfLimit = async () => {
      const saves = (await request("GET", `/tasks/${run.id}/checkpoint`)).trim().split("\n").slice(1);
      return saves.flatMap((line) => JSON.parse(line)).filter(({ name }) => name === "limit");
    };
    await waitsAt(run, "limit");
    await run.message("first");
    await waitsAt(run, "second");
    await run.message("second");
    await waitsAt(run, "limit");
    const [begun, abandoned, again, ...rest] = await recordsOfLimit();
    assert.deepEqual([abandoned.is, again.is, again.due, rest], ["abandoned", "begun", begun.due, []]);
  });
});
