// `app.tasks()`, with a mock for the paging and with a cluster for what it finds.
import assert from "node:assert/strict";
import { test } from "node:test";
import { App, PartialSearch } from "baton-client";
import { appWithMock } from "./mock-manager.mjs";
import { withCluster } from "./worlds.mjs";

const BACK_TO = "2027-01-04T01:30:00.000Z";
const where = { a: 1 };

/** Each page is a string of ids with one digit. */
function withPages(t, pages, partial = false) {
  return appWithMock(t, (_, { cursor = 0 }) => {
    const tasks = [...pages[cursor]].map((taskId) => ({ taskId, taskType: "mail", queue: "q", state: "dead", status: "FAILED" }));
    const next = Number(cursor) + 1 < pages.length ? `${Number(cursor) + 1}` : undefined;
    return { tasks, next, search: { searched: next ? 10 : 99, percent: next ? 10 : 100, backTo: BACK_TO, partial } };
  });
}

async function idsOf(search) {
  const ids = [];
  for await (const { id } of search) ids.push(id);
  return ids;
}

test("a search follows empty pages, and tells its progress", async (t) => {
  const search = (await withPages(t, ["1", "", "23"])).app.tasks({ where });
  for (const _ of ["once", "again"]) assert.deepEqual(await idsOf(search), ["1", "2", "3"]);
  assert.deepEqual({ ...search }, { searched: 99, percent: 100, backTo: new Date(BACK_TO), partial: false });
});

test("a search asks only as far as it is read", async (t) => {
  const { app, asked } = await withPages(t, ["1", "23", "4"]);
  for await (const { run, info, ...task } of app.tasks({ where })) {
    assert.deepEqual([task, run.id, info.taskId], [{ id: "1", function: "mail", queue: "q", state: "dead", status: "FAILED" }, "1", "1"]);
    break;
  }
  assert.deepEqual(await idsOf(app.tasks({ limit: 2 })), ["1", "2"]);
  assert.equal(asked.map(({ fields }) => fields.limit).join(), "200,2,1");
});

test("a partial search throws at its end, unless that is allowed", async (t) => {
  const { app } = await withPages(t, ["1", "2"], true);
  await assert.rejects(idsOf(app.tasks({ where })), PartialSearch);
  for (const search of [app.tasks({ where, allowPartial: true }), app.tasks({ where, limit: 2 })]) {
    assert.deepEqual([await idsOf(search), search.partial], [["1", "2"], true]);
  }
});

test("filters are converted as an input is", async (t) => {
  const { app, asked } = await withPages(t, [""]);
  const fields = { order: { id: 2n ** 70n, due: { at: new Date(BACK_TO) } }, n: 1.5, ok: true, note: null };
  const filters = {
    function: app.declare("a b"),
    queue: "q",
    state: ["dead", "done"],
    parent: app.run("5"),
    newerThan: "1h",
    olderThan: 60,
  };
  await idsOf(app.tasks({ where: fields, ...filters }));
  const { where: sent, ...query } = asked[0].fields;
  assert.deepEqual(JSON.parse(sent), { "order.id": `${2n ** 70n}`, "order.due.at": BACK_TO, n: "1.5", ok: "true", note: "null" });
  const ages = { newerThan: "3600.000", olderThan: "60.000" };
  assert.deepEqual(query, { limit: "200", type: "a b", queue: "q", state: "dead,done", parent: "5", ...ages });
});

test("a filter that would find something else is refused", () => {
  const circle = {};
  circle.self = circle;
  const conditions = [{ a: undefined }, { a: [1] }, { a: {} }, { a: NaN }, "a=1", circle].map((each) => ({ where: each }));
  for (const filters of [...conditions, { limit: -1 }, { state: [] }, { function: "" }, { newerThan: "soon" }, { type: "mail" }]) {
    assert.throws(() => new App().tasks(filters), { code: "invalid_argument" });
  }
});

test("the stand-in refuses a search", async () => {
  const app = new App();
  app.testing();
  await assert.rejects(idsOf(app.tasks()), /devCluster/);
});

withCluster("searches", (it) => {
  it("a search finds waiting and finished tasks", async ({ app, queue, result }) => {
    const echo = app.task("echo", { queue }, ({ order }) => order.customer);
    const order = { customer: 7, at: new Date(), note: 'a "b", c=ü+', coupon: null };
    const [first] = await echo.sendMany([{ order }, { order: { ...order, customer: 8 } }]);
    const later = await echo.send({ order }, { delay: "1h", headers: { tenant: "acme" } });
    await result(first);
    const search = app.tasks({ where: { order }, queue });
    assert.deepEqual((await idsOf(search)).sort(), [first.id, later.id].sort());
    assert(search.searched >= 3 && search.percent === 100 && search.backTo);
    assert.deepEqual(await idsOf(app.tasks({ where: { tenant: "acme" }, newerThan: "1h" })), [later.id]);
    assert.deepEqual(await idsOf(app.tasks({ function: "echo", status: "SCHEDULED" })), [later.id]);
    const { value } = await app
      .tasks({ where: { customer: 7n }, function: echo, state: "done" })
      [Symbol.asyncIterator]()
      .next();
    assert.equal(await value.run.result(), 7);
  });
});
