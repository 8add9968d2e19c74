// Runs the same tests of workflows under app.testing(), which replays after each step, and with a real worker, which does not.
import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { App } from "baton-client";
import { devCluster } from "baton-client/testing";
import { newLogger, slow, soon } from "./support.mjs";

export const range = (length) => Array.from({ length }, (_, index) => index);
export const fail = (error) => () => Promise.reject(error);

export async function until(condition) {
  while (!(await condition())) await sleep(10);
}

let queues = 0;

/** Without a URL, it uses app.testing(). `seen` is for the handler's notes, and `note(text)` makes a step's function that adds one. */
export function newWorld(t, url, options = {}) {
  const logger = newLogger();
  const app = new App({ url, logger, ...options.app });
  t.after(() => app.close());
  const [testing, queue, seen] = [url ? undefined : app.testing(), `queue${++queues}`, []];
  let [worker, count] = [undefined, 0];
  const world = {
    ...{ app, logger, testing, queue, seen },
    note: (text) => () => seen.push(text) && text,
    define: (handler, given = {}) =>
      app.workflow(`flow${++count}`, { queue, backoff: 0.001, ...given }, (input, job) => handler(job, input)),
    start: (handler, given, input) => world.define(handler, given).send(input),
    work() {
      if (!testing && !worker) worker = app.work({ concurrency: 4, ...options.worker });
      return testing?.drain();
    },
    async waitsAt(run, name) {
      await world.work();
      if (!testing) await until(async () => (await run.info()).waitsFor?.step === name);
    },
    async result(run) {
      await world.work();
      await testing?.drain(); // A timeout passes in the second drain.
      return run.result(soon);
    },
    resultOf: async (...definition) => world.result(await world.start(...definition)),
    async request(method, path, body) {
      const response = await fetch(`${url}/api/v1${path}`, { method, body: body && JSON.stringify(body) });
      const text = await response.text();
      assert(response.ok, text);
      return text;
    },
  };
  return world;
}

/** `define` gets a function like `it`, whose tests get a world. */
export function withCluster(title, define) {
  describe(`${title}, with a real worker`, { ...slow, concurrency: 4, timeout: 180_000 }, () => {
    let cluster;
    before(async () => {
      cluster = await devCluster();
    });
    after(() => cluster.close());
    define((name, test, options) => it(name, (t) => test({ ...newWorld(t, cluster.url, options), url: cluster.url, t })));
  });
}

export function inBothWorlds(title, define) {
  describe(`${title}, under app.testing()`, { timeout: 60_000 }, () => {
    define((name, test, options) => it(name, (t) => test(newWorld(t, undefined, options))));
  });
  withCluster(title, define);
}
