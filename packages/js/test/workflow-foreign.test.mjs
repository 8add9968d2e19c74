// What an app.workflow awaits besides its steps and waits: locks, limiters and the timers of the language.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newWorld, range } from "./worlds.mjs";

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
