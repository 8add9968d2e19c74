// What an app.workflow awaits besides its steps and waits: locks, limiters and the timers of the language.
import assert from "node:assert/strict";
import { once } from "node:events";
import { describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { inBothWorlds, newWorld, range, until } from "./worlds.mjs";

function newLock() {
  let last = Promise.resolve();
  return (action) => (last = last.then(action));
}

describe("a lock that workflows share", { concurrency: true, timeout: 60_000 }, () => {
  it("fails the attempt and names the cause, if a suspension has kept it", async (t) => {
    const locked = newLock();
    const handler = (job) => locked(() => job.step("call", Date.now));
    const reason = /awaited something other than a step or wait for 3 s.* inside the step's function/;
    await assert.rejects(newWorld(t).resultOf(handler, { attempts: 1 }), { reason });
  });

  it("is named also while a distant wait is open", async (t) => {
    const handler = async (job) => {
      const limit = job.sleep("limit", "1h");
      await new Promise(() => {});
      await limit;
    };
    await assert.rejects(newWorld(t).resultOf(handler, { attempts: 1 }), { reason: /awaited something other/ });
  });

  it("works inside the function of a step", async (t) => {
    const locked = newLock();
    const handler = (job) => Promise.all(range(3).map((index) => job.step("call", () => locked(() => index))));
    assert.deepEqual(await newWorld(t).resultOf(handler), [0, 1, 2]);
  });
});

const HOUR = 3_600_000;

inBothWorlds("a timer of the language", (it) => {
  const approval = async (job) => (await job.step("ask", () => 1)) && (await job.wait("approved"));

  /** Returns a `setTimeout` whose timers are cleared when the block is left. */
  function newTimers() {
    const timers = [];
    const start = (action, delay) => timers[timers.push(setTimeout(action, delay)) - 1];
    return { start, after: (delay) => new Promise((resolve) => start(resolve, delay)), clear: () => timers.forEach(clearTimeout) };
  }

  const limits = {
    "a race with a long timer": (job, { after }) => Promise.race([approval(job), after(HOUR)]),
    "a race that begins with the timer": (job, { after }) => Promise.race([after(HOUR), approval(job)]),
    "a race with a short timer": (job) => Promise.race([(async () => job.wait("approved"))(), sleep(300)]),
    "a race from which a step follows": (job) =>
      Promise.race([(async () => job.wait("approved"))(), sleep(300)]).then(() => job.step("escalate", Date.now)),
    "a race beside another wait": (job, { after }) => Promise.all([Promise.race([job.wait("approved"), after(HOUR)]), job.wait("other")]),
    "a timeout without a race": (job, { start }) =>
      new Promise((resolve, reject) => {
        approval(job).then(resolve, reject);
        start(reject, HOUR);
      }),
  };
  for (const [name, limit] of Object.entries(limits)) {
    it(`that a suspension would drop is refused by name: ${name}`, async ({ resultOf }) => {
      const timers = newTimers();
      const result = resultOf((job) => limit(job, timers)).finally(timers.clear);
      await assert.rejects(result, { reason: /'approved' is raced against something that is no step or wait/ });
    });
  }

  const others = {
    "it has lost its race": (job, { after }) => Promise.race([(async () => job.step("quick", Date.now))(), after(HOUR)]),
    "it was started before the calls": (_, { start }) => start(() => {}, HOUR),
    "it was started in a step": (job, { after }) => job.step("leaves a timer", () => void Promise.race([after(HOUR)])),
    "it runs in the background": (job, { start }) => Promise.all([job.sleep("first", 0.1), start(() => {}, HOUR).unref()]),
    "it limits other work beside a wait": (job, { after }) =>
      Promise.all([job.sleep("first", 1), Promise.race([sleep(50), after(30_000)])]),
    "it limits work that nobody awaits": (_, { after }) => void Promise.race([after(HOUR), after(HOUR)]),
  };
  for (const [name, other] of Object.entries(others)) {
    it(`lets the workflow suspend if ${name}`, async ({ resultOf }) => {
      const timers = newTimers();
      const handler = async (job) => {
        await other(job, timers);
        return job.sleep("nap", 0.3).then(() => "done");
      };
      assert.equal(await resultOf(handler, { attempts: 1 }).finally(timers.clear), "done");
    });
  }

  for (const [name, goOn, warning] of [
    ["ends the handler", () => "too late", /still waits for 'approved', although a timer or other I\/O has ended its handler/],
    ["leads to a wait", (job) => job.sleep("nap", 1), /the wait 'nap' was reached after the task began to wait for 'approved'/],
  ]) {
    it(`or other I/O that ${name} after the suspension is named in a warning`, async ({ start, waitsAt, logger }) => {
      const other = new EventTarget();
      const run = await start((job) => Promise.race([approval(job), once(other, "answer")]).then(() => goOn(job)));
      await waitsAt(run, "approved");
      other.dispatchEvent(new Event("answer"));
      await until(() => logger.warnings.some((text) => warning.test(text)));
    });
  }
});
