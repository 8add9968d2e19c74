// What an app.workflow awaits besides its steps and waits: locks, limiters and the timers of the language.
import assert from "node:assert/strict";
import { once } from "node:events";
import { describe, it } from "node:test";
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

  const races = {
    "against an async function": (job, { after }) => Promise.race([approval(job), after(HOUR)]),
    "with a deadline from before the first step": async (job, { after }) => {
      const deadline = after(HOUR);
      await job.step("first", Date.now);
      return Promise.race([deadline, approval(job)]);
    },
    "beside another wait": (job, { after }) => Promise.all([Promise.race([job.wait("approved"), after(HOUR)]), job.wait("other")]),
  };
  for (const [name, race] of Object.entries(races)) {
    it(`that a suspension would drop is refused by name in a race ${name}`, async ({ resultOf }) => {
      const timers = newTimers();
      const result = resultOf((job) => race(job, timers)).finally(timers.clear);
      await assert.rejects(result, { reason: /a timer of 3600 s .* no effect while the task is suspended at 'approved'/ });
    });
  }

  const nap = async (job) => job.sleep("first", 0.3);
  const others = {
    "it is in no race": [true, (job, { start }) => Promise.all([nap(job), start(() => {}, HOUR)])],
    "the race has only calls": [true, (job, { start }) => start(() => {}, HOUR) && Promise.race([job.wait("go"), job.sleep("first", 0.3)])],
    "it has lost an earlier race": [true, (job, { after }) => Promise.race([1, after(HOUR)]).then(() => Promise.race([nap(job)]))],
    "it was cleared": [false, (job, { start }) => clearTimeout(start(() => {}, HOUR)) ?? Promise.race([nap(job)])],
    "it was started in a step": [false, (job, { after }) => job.step("leaves a timer", () => void Promise.race([after(HOUR)]))],
    "it runs in the background": [false, (job, { start }) => start(() => {}, HOUR).unref() && Promise.race([nap(job)])],
    "it is short": [false, (job, { start }) => start(() => {}, 50_000) && Promise.race([nap(job)])],
  };
  for (const [name, [warns, other]] of Object.entries(others)) {
    it(`lets the workflow suspend, ${warns ? "with" : "without"} a warning, if ${name}`, async ({ resultOf, logger }) => {
      const timers = newTimers();
      const handler = async (job) => {
        await other(job, timers);
        await job.sleep("nap", 0.3);
      };
      await resultOf(handler, { attempts: 1 }).finally(timers.clear);
      assert.equal(/may miss a time limit, because a timer of 3600 s/.test(logger.warnings.join()), warns);
    });
  }

  for (const [name, goOn, warning] of [
    ["ends the handler", () => "too late", /still waits for 'approved', although its handler has ended/],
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

inBothWorlds("a replay that takes another branch", (it) => {
  it("is named in a warning", async ({ resultOf, seen, note, logger }) => {
    const handler = async (job) => {
      const name = seen.length > 0 ? "ship" : "apologise";
      await job.step(name, note(name));
      await job.sleep("nap", 0.5);
    };
    await resultOf(handler);
    assert.match(logger.warnings.join(), /ends without having replayed 'apologise'/);
  });
});
