// The steps of an app.workflow: their attempts, keys, errors and timeouts.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { GiveUp, Postpone, Retry, StepFailed } from "baton-client";
import { z } from "zod";
import { fail, inBothWorlds, range } from "./worlds.mjs";

inBothWorlds("the steps of a workflow", (it) => {
  it("a step has its own attempts and one key, and each failure is logged", async ({ start, result, seen, logger }) => {
    const pay = (job) => (step) => assert(seen.push([step.attempt, step.key, job.key("pay")]) % 3 === 0);
    const handler = async (job) => {
      for (const _ of range(2)) await job.step("pay", pay(job), { attempts: 3 });
    };
    const run = await start(handler, { attempts: 1 });
    await result(run);
    const [first, second] = [seen[0][1], seen[3][1]];
    assert.notEqual(first, second);
    assert.deepEqual(
      seen,
      [first, second].flatMap((key) => [1, 2, 3].map((attempt) => [attempt, key, key])),
    );
    assert.equal(logger.errors.length, 4);
    assert.match(logger.errors[0].message, /the step 'pay' of task .* failed in attempt 1 of 3/);
  });

  it("a saga ships no more after its refund, and is dead", async ({ resultOf, seen, note }) => {
    const handler = async (job) => {
      await job.step("charge", note("charge"));
      try {
        await job.step("ship", () => assert(!seen.push("ship"), "no van"));
      } catch (cause) {
        await job.step("refund", note("refund"));
        throw new Error("unshipped", { cause });
      }
    };
    await assert.rejects(resultOf(handler, { attempts: 2 }), { reason: /^step 'ship': AssertionError.*the handler threw Error/ });
    assert.deepEqual(seen, ["charge", "ship", "ship", "refund"]);
  });

  it("the first run and a replay catch the same StepFailed", async ({ resultOf, seen }) => {
    class Declined extends GiveUp {}
    const handler = async (job) => {
      const thrown = Object.assign(new Declined("no funds"), { code: "E51", status: 402, card: "4111" });
      const error = await job.step("pay", fail(thrown)).catch((caught) => caught);
      seen.push([error instanceof StepFailed, error.cause, error.message, { ...error }]);
      await job.sleep("nap", 0.2);
    };
    await resultOf(handler);
    const fields = {
      name: "StepFailed",
      step: "pay",
      attempts: 1,
      errorName: "Declined",
      code: "E51",
      fields: { code: "E51", status: 402 },
    };
    assert.deepEqual(seen, Array(Math.max(seen.length, 2)).fill([true, undefined, "no funds", fields]));
  });

  it("Postpone counts nothing, and Retry replaces the backoff", async ({ resultOf, seen }) => {
    const errors = [new Postpone(0.001), new Retry(0.001)];
    const action = ({ attempt }) => (seen.push(attempt) > 2 ? "done" : Promise.reject(errors.shift()));
    assert.equal(await resultOf((job) => job.step("a", action, { attempts: 2, backoff: "1d" })), "done");
    assert.deepEqual(seen, [1, 1, 2]);
  });

  it("a failure is seen only after the steps beside it are saved", async ({ resultOf, seen }) => {
    const flaky = ({ attempt }) => assert(seen.push(`book ${attempt}`) > 1);
    const all = (job) => Promise.all([job.step("pay", fail(new GiveUp("no"))), job.step("book", flaky)]);
    await resultOf((job) => all(job).catch(() => seen.push("caught")));
    assert.deepEqual(seen, ["book 1", "book 2", "caught"]);
  });

  it("a timeout aborts a step, and nothing goes on until its function has ended", async ({ resultOf, seen, note }) => {
    const slowly = async ({ signal }) => {
      await once(signal, "abort");
      await sleep(100);
      seen.push(signal.reason.name);
    };
    const beside = (job) => job.sleep("nap", 0.06).then(() => job.step("beside", note("beside")));
    const timed = (job) => job.step("slow", slowly, { timeout: 0.001, attempts: 1 }).catch((error) => error.errorName);
    assert.deepEqual(await resultOf((job) => Promise.all([timed(job), beside(job)])), ["TimeoutError", "beside"]);
    assert.deepEqual(seen, ["TimeoutError", "beside"]);
  });

  it("a step that nobody awaits runs, and its failure is logged", async ({ resultOf, logger }) => {
    assert.equal(await resultOf((job) => void job.step("mail", fail(new Error("no stamp")))), null);
    assert.deepEqual(
      logger.errors.map(({ error }) => error.message),
      ["no stamp"],
    );
  });

  it("a step runs with the storages of its caller", async ({ resultOf }) => {
    const tenant = new AsyncLocalStorage();
    assert.equal(await resultOf((job) => tenant.run("ada", () => job.step("who", () => tenant.getStore()))), "ada");
  });

  it("no catch or finally sees a suspension", async ({ resultOf, seen }) => {
    await resultOf((job) => job.sleep("nap", 0.2).finally(() => seen.push("finally")));
    assert.deepEqual(seen, ["finally"]);
  });

  it("other errors of the handler use the task's attempts, even if a step's name always changes", async ({ resultOf, seen, note }) => {
    const handler = (job) => job.step(`mail ${job.attempt > 0 && job.failures}`, note("mail")).then(assert.fail);
    await assert.rejects(resultOf(handler, { attempts: 3 }), { code: "task_failed" });
    assert.equal(seen.length, 3);
  });

  it("a replay gets the same input, although the schema would now refuse it", async ({ resultOf, seen }) => {
    const input = z.object({ at: z.coerce.date().refine(() => seen.length === 0), id: z.number().default(Math.random) });
    await resultOf((job, given) => seen.push(given) && job.sleep("nap", 0.2), { input }, { at: "2030-01-01" });
    assert.deepEqual(seen, Array(2).fill({ at: new Date("2030-01-01"), id: seen[0].id }));
  });

  it("what can never work makes the workflow dead at once, and says why", async ({ resultOf, seen }) => {
    const awaitsAnother = (job, _, first = job.step("a", Date.now)) => job.step("b", async () => await first);
    const branches = (job) => Promise.all(range(2).map((index) => job.step("load", Date.now).then(() => job.step("bill", () => index))));
    for (const [handler, reason] of [
      [(job) => void job.sleep("nap", 1), /without awaiting 'nap'/],
      [(job) => job.step("outer", () => job.sleep("nap", 1)), /'nap' is inside a step/],
      [(job) => job.step("outer", () => job.restart()), /restart\(\) is inside a step/],
      [awaitsAnother, /'b' awaits 'a'/],
      [(job) => job.step("odd", () => new Set()).catch(() => {}), /'odd' is not JSON/],
      [(job) => job.step("a", Date.now, { attempts: 0 }).catch(() => {}), /attempts must be/],
      [(job) => job.step("a", Date.now, { retries: 1 }), /unknown option 'retries'/],
      [(job) => job.waitAny("a", {}), /needs signals, messages or a timeout/],
      [(job) => (seen.push(1) === 1 ? job.sleep("x", 0.2) : job.wait("x")), /saved as a sleep, and is now a wait/],
      [branches, /'bill' is repeated in parallel branches/],
      [(job) => job.step("big", () => "x".repeat(32 << 20)), /'big' does not fit.*job\.restart/],
      [(job) => job.save(1), /has no job\.save/],
    ]) {
      await assert.rejects(resultOf(handler, { attempts: 1 }), { reason });
    }
  });

  it("results that fill several pieces come back the same", async ({ resultOf }) => {
    const texts = ["€".repeat(800_000), "a", "😀".repeat(300_000)];
    const handler = async (job) => {
      const saved = [];
      for (const text of texts) saved.push(await job.step("text", () => text));
      await job.sleep("nap", 0.2);
      return saved.join() === texts.join();
    };
    assert.equal(await resultOf(handler), true);
  });

  it(
    "a mask hides an error's message in the reason, and not from the handler",
    async ({ resultOf, seen }) => {
      const pay = (job) => job.step("pay", fail(new Error("bad sk_1")), { attempts: 1 });
      await assert.rejects(
        resultOf((job) => pay(job).catch((error) => seen.push(error.message) && Promise.reject(error))),
        { reason: "step 'pay': Error: bad ***" },
      );
      assert.deepEqual(seen, ["bad sk_1"]);
    },
    { app: { mask: (text) => text.replaceAll("sk_1", "***") } },
  );
});
