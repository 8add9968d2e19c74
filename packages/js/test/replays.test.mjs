// Random workflows, each with a kill at every request. BATON_SEED=7 runs one of them, and BATON_SEED=100..200 a range.
import assert from "node:assert/strict";
import { test } from "node:test";
import { generate } from "./proof/programs.mjs";
import { trial } from "./proof/trial.mjs";

const [first, last = first] = process.env.BATON_SEED?.split("..").map(Number) ?? (process.env.BATON_SLOW ? [1, 100] : [8, 19]);
const happened = new Set();
process.on("warning", ({ name }) => name === "TimeoutNegativeWarning" && happened.add(name));

for (let seed = first; seed <= last; seed++) {
  test(`with the seed ${seed}, every replay sees the same, no message is lost, and no finished step runs again`, async (t) => {
    const attempt = async (kill) => {
      const { requests, words } = await trial(seed, kill).catch((error) => {
        t.diagnostic(JSON.stringify(generate(seed)));
        throw Object.assign(error, { message: `with the kill ${JSON.stringify(kill)}: ${error.message}` });
      });
      for (const word of words) happened.add(word);
      return requests;
    };
    const requests = await attempt(undefined);
    for (let at = 0; at < requests; at++) for (const applied of [false, true]) await attempt({ at, applied });
  });
}

if (!process.env.BATON_SEED) {
  test("the random workflows have met every kind of outcome and ending, and set no timer in the past", () => {
    const expected = "SUCCESS FAILED CANCELLED StepFailed WaitTimedOut CancelRequested ChildFailed Interrupted message signal race restart";
    assert.deepEqual(happened, new Set(expected.split(" ")));
  });

  test("a replay that sees something else is noticed", async () => {
    let sights = 0;
    await assert.rejects(
      trial(5, undefined, (sight) => ({ ...sight, count: sights++ })),
      /a replay has seen/,
    );
  });
}
