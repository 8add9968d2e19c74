// Runs the same tests of workflows on the stand-in of `app.testing()`, and with BATON_SLOW on a real cluster.
import assert from "node:assert/strict";
import { after, before, describe } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { devCluster } from "baton-client/testing";
import { slow } from "./support.mjs";

const DRAINS_MAX = 10;
const PATIENCE_MS = 120_000;

/** Calls `define(stage)` for each stage. `stage.url` is set once the tests run, and only for the cluster. */
export function onEachStage(define) {
  for (const name of ["the stand-in", "the strict stand-in", "a cluster"]) {
    const isReal = name === "a cluster";
    describe(name, isReal ? slow : {}, () => {
      const isStrict = name !== "the stand-in";
      const stage = { isReal, isStrict, open: (t, app) => (isReal ? withWorker(t, app) : withDrains(t, app, isStrict)) };
      let cluster;
      before(async () => {
        if (isReal) cluster = await devCluster();
        stage.url = cluster?.url;
      });
      after(() => cluster?.close());
      define(stage);
    });
  }
}

/** `until(look, expected)` lets the tasks run until `look()` returns that, and `ended(run)` until the run has ended. */
function driver(advance) {
  const until = async (look, expected) => {
    for (let round = 0; !isDeepStrictEqual(await look(), expected); round++) {
      if (!(await advance(round))) assert.deepEqual(await look(), expected);
    }
  };
  const ended = async (run) => {
    await until(async () => ["SUCCESS", "FAILED", "CANCELLED"].includes(await run.status()) || (await run.info()), true);
    return run;
  };
  return { until, ended, resultOf: async (run) => (await ended(run)).result() };
}

function withDrains(t, app, strict) {
  const testing = app.testing({ strict });
  t.after(() => testing.close());
  return driver(async (round) => round < DRAINS_MAX && testing.drain().then(() => true));
}

/** The worker starts when a test first waits for something. */
function withWorker(t, app) {
  let deadline;
  t.after(() => app.close());
  return driver(async (round) => {
    if (deadline === undefined) app.work({ concurrency: 16 });
    if (round === 0) deadline = Date.now() + PATIENCE_MS;
    return Date.now() < deadline && sleep(10, true);
  });
}
