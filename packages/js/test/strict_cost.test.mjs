// The work of `app.testing({ strict: true })`, counted in calls of functions.
import assert from "node:assert/strict";
import { Session } from "node:inspector";
import { it } from "node:test";
import { promisify } from "node:util";

const session = new Session();
session.connect();
const post = promisify(session.post.bind(session));
await post("Profiler.enable");
await post("Profiler.startPreciseCoverage", { callCount: true });
const { App } = await import("baton-client"); // Only code that is loaded from now on is sure to be counted.

/** Sends, drains and reads tasks, and counts the calls that this takes. */
async function callsFor(shape, count) {
  const [app, runs] = [new App(), []];
  const leaf = app.task("leaf", () => {});
  const parents = {
    children: async (_, job) => void runs.push(...(await leaf.sendMany(Array(count).fill({}), { parent: job, withCompletion: true }))),
    gather: (_, job) => job.gather("all", Array(count).fill(leaf.call({}))),
  };
  const testing = app.testing({ strict: true });
  await post("Profiler.takePreciseCoverage");
  if (parents[shape]) runs.push(await app.task("parent", parents[shape]).send());
  for (let number = 0; number < count && !parents[shape]; number++) {
    const options = { after: runs.slice(-1), key: String(number), orderKey: "one", delay: count - number };
    runs.push(await leaf.send({}, { [shape]: options[shape] }));
  }
  await testing.drain();
  for (const run of runs) assert.equal(await run.status(), "SUCCESS");
  testing.close();
  const { result } = await post("Profiler.takePreciseCoverage");
  return result.flatMap((script) => script.functions).reduce((sum, { ranges }) => sum + ranges[0].count, 0);
}

for (const shape of ["delay", "after", "key", "orderKey", "children", "gather"]) {
  it(`with ${shape}, ten times the tasks take the strict stand-in less than twenty times the work`, async () => {
    const [few, many] = [await callsFor(shape, 30), await callsFor(shape, 300)];
    assert.ok(many < 20 * few, `${few} calls, and then ${many}`);
  });
}
