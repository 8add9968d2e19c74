// What a worker tells the cluster about itself, and what it leaves out for a cluster of release 0.4.0.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { hostname } from "node:os";
import { test } from "node:test";
import { appWithMock } from "./mock-manager.mjs";
import { newLogger } from "./support.mjs";
import { range, until, withCluster } from "./worlds.mjs";

const { version } = createRequire(import.meta.url)("baton-client/package.json");
const NO_ROUTE = { code: "not_found", detail: "no such route", retryable: false };

function push() {
  throw new RangeError("too far");
}

/** The manager hands out `claims`, and answers announcements with what `announced` returns. */
async function setUp(t, claims = [], announced = () => {}) {
  const logger = newLogger();
  let endPoll;
  const pollEnded = new Promise((resolve) => (endPoll = resolve));
  const answer = async (route, fields) => {
    if (route === "/operations") return { results: fields.operations.map(() => ({})) };
    if (route !== "/claims") return route === "/workers/announce" ? announced() : NO_ROUTE;
    if (fields.max === 0) endPoll();
    if (claims.length === 0) await pollEnded;
    return { claims: claims.splice(0).map((claim) => ({ taskId: "1", token: "1", attempt: 1, failures: 0, lease: 30, ...claim })) };
  };
  const { app, asked } = await appWithMock(t, answer, { logger });
  const announcements = () => asked.filter(({ route }) => route === "/workers/announce").map(({ fields }) => fields);
  const served = () =>
    Object.fromEntries(
      announcements()
        .at(-1)
        ?.serves.map((each) => [each.queue, each.anyType || each.types]) ?? [],
    );
  return { app, asked, logger, announcements, served };
}

test("a worker announces itself with the functions of each queue, and says when it leaves", async (t) => {
  const { app, announcements, served } = await setUp(t, [{ queue: "a", taskType: "push" }]);
  app.task("mail", { queue: "a" }, () => {});
  app.task("push", { queue: "b" }, () => {});
  app.declare("resize", { queue: "a" });
  app.topic("orders").on({ queue: "c" }, () => {});
  const worker = app.work({ name: "w", concurrency: 3, queues: ["a", "b", "c", "other"] });
  await until(() => served().a?.length === 2); // A task of `push` has come from that queue.
  app.task("late", { queue: "b" }, () => {});
  await until(() => served().b.length === 2);
  assert.deepEqual(served(), { a: ["mail", "push"], b: ["late", "push"], c: true, other: ["late", "mail", "push"] });
  await worker.stop();
  const { serves, ...profile } = announcements()[0];
  const software = `baton-client ${version} (Node.js ${process.versions.node})`;
  assert.deepEqual([profile, serves[0].types], [{ worker: "w", host: hostname(), software, concurrency: 3 }, ["mail"]]);
  await until(() => announcements().at(-1).leaving);
});

test("a list beyond the limits becomes any type", async (t) => {
  const { app, served } = await setUp(t);
  app.task("mail", { queue: "a" }, () => {});
  for (const number of range(1024)) app.task(`${number}`, { queue: "many" }, () => {});
  for (const number of range(250)) app.task(`${number}`.padStart(200, "x"), { queue: "long" }, () => {});
  app.task("push", { queue: "b" }, () => {});
  app.work();
  await until(() => served().a);
  assert.deepEqual(served(), { a: ["mail"], many: true, long: true, b: ["push"] });
});

for (const isOld of [true, false]) {
  test(`a manager that ${isOld ? "refuses" : "ignores"} announcements does not hinder the work`, async (t) => {
    const claim = { queue: "default", taskType: "push", attemptLimit: isOld ? undefined : 1 };
    const { app, asked, logger, announcements } = await setUp(t, [claim], () => (isOld ? NO_ROUTE : new Promise(() => {})));
    app.task(push);
    const worker = app.work();
    const failure = () => asked.flatMap(({ fields }) => fields.operations ?? []).find(({ op }) => op === "fail");
    await until(() => failure() && announcements().length > 0);
    await worker.stop();
    assert.deepEqual([failure().fingerprint, logger.warnings], [isOld ? undefined : "RangeError in push", []]);
    if (isOld) assert.equal(announcements().length, 1);
  });
}

withCluster("announcements", (it) => {
  it("the cluster knows a worker until it stops", async ({ app, queue, request }) => {
    app.task(push, { queue });
    const worker = app.work();
    const profile = async () => JSON.parse(await request("GET", "/workers")).workers.find((each) => each.name === worker.name && each.host);
    await until(profile);
    assert.deepEqual((await profile()).serves, [{ queue, types: ["push"], anyType: false }]);
    await worker.stop();
    assert.equal(await profile(), undefined);
  });
});
