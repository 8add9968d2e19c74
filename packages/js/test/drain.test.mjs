// How `drain()` of `app.testing()` treats the time of an `app.workflow`.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { App, Postpone } from "baton-client";
import { newLogger } from "./support.mjs";

for (const strict of [false, true]) {
  describe(`with strict ${strict}`, () => {
    async function drained(handler) {
      const app = new App({ logger: newLogger() });
      const testing = app.testing({ strict });
      const run = await app.workflow("flow", (_, job) => handler(job)).send();
      await testing.drain();
      return { run, drain: () => testing.drain().then(() => run.result()) };
    }

    it("one drain skips sleeps and backoffs", async () => {
      const { run } = await drained(async (job) => {
        await job.sleep("nap", "30d");
        return job.step("flaky", ({ attempt }) => (attempt < 3 ? assert.fail() : attempt), { backoff: "1h" });
      });
      assert.equal(await run.result(), 3);
    });

    for (const [name, wait] of Object.entries({
      "a wait": (job) => job.wait("go", { timeout: "3d" }),
      "a receive": (job) => job.receive("go", { timeout: "3d" }).catch(() => null),
      "a race with a sleep": (job) => Promise.race([job.receive("go"), job.sleep("nap", "3d").then(() => null)]),
    })) {
      it(`a drain stops at ${name}, and the next lets it time out unless something has come`, async () => {
        const [first, second] = [await drained(wait), await drained(wait)];
        assert.equal(await first.run.status(), "SCHEDULED");
        await Promise.all([second.run.signal("go", 7), second.run.message("go", 7)]);
        assert.deepEqual([await first.drain(), await second.drain()], [null, 7]);
      });
    }

    it("the time between two drains lets nothing time out", async () => {
      const { run, drain } = await drained((job) => job.receive("go", { timeout: "200ms" }));
      await sleep(250);
      await run.message("go", 7);
      assert.equal(await drain(), 7);
    });

    it("a wait that has lost a race does not stop a later sleep", async () => {
      const { run } = await drained(async (job) => {
        await Promise.race([job.receive("never"), job.step("quick", () => 1)]);
        await job.sleep("nap", "1d");
      });
      assert.equal(await run.status(), "SUCCESS");
    });

    it("a restart waits for the children", async () => {
      const app = new App({ logger: newLogger() });
      const testing = app.testing({ strict });
      const order = [];
      const child = app.workflow("child", (_, job) => job.sleep("nap", "1d").then(() => order.push("child")));
      const parent = app.workflow("parent", async ({ again }, job) => {
        if (again) return order.push("parent");
        await job.spawn(child.call());
        return job.restart({ again: true });
      });
      await parent.send();
      await testing.drain();
      assert.deepEqual(order, ["child", "parent"]);
    });

    it("a postponed step waits for the next drain", async () => {
      let calls = 0;
      const { drain } = await drained((job) => job.step("busy", () => (++calls === 1 ? Promise.reject(new Postpone("1m")) : calls)));
      assert.deepEqual([calls, await drain()], [1, 2]);
    });
  });
}
