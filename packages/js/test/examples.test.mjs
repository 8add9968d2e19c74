// The patterns in examples/workflows/js.
import assert from "node:assert/strict";
import { once } from "node:events";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { it } from "node:test";
import { pathToFileURL } from "node:url";
import { onEachStage } from "./stages.mjs";
import { root } from "./support.mjs";

const FOLDER = `${root}/../../examples/workflows/js`;
const fail = () => assert.fail("the service is down");

/** Each case gets the example's exports, the services, their `calls`, and the means to let tasks run. */
const CASES = {
  async child({ fulfil, resultOf }) {
    assert.deepEqual(await resultOf(await fulfil.send({ order: 7 })), { receipt: "paid", parcel: "parcel 1" });
  },

  async mutex({ save, resultOf, calls }) {
    for (const run of await save.sendMany([1, 2, 3].map((amount) => ({ account: "ada", amount })))) await resultOf(run);
    const amounts = calls.map(([, , amount]) => amount);
    const debits = amounts.filter((amount) => amount < 0);
    assert.deepEqual([debits.length, amounts], [3, debits.flatMap((amount) => [amount, -amount])]);
  },

  async polling({ download, resultOf, exporter, calls }) {
    exporter.urlIfReady = () => (calls.length > 3 ? "the URL" : null);
    assert.equal(await resultOf(await download.send({ every: "10ms" })), "the URL");
    assert.deepEqual(namesOf(calls), ["start", "urlIfReady", "urlIfReady", "urlIfReady"]);
  },

  async batch({ digest, resultOf }) {
    assert.deepEqual(await resultOf(await digest.send({ pages: 3000 })), { pages: 3000, characters: 3000 * 400 });
  },

  async streaming({ answer, outputOf, resultOf }) {
    const run = await answer.send({ prompt: "why" });
    assert.equal(await resultOf(run), "You have asked: why");
    let output = "";
    for await (const text of outputOf(run)) output += text;
    assert.equal(output, "You\nhave\nasked:\nwhy\n");
  },

  async saga({ fulfil, resultOf, warehouse, calls }) {
    warehouse.ship = fail;
    await assert.rejects(resultOf(await fulfil.send({ order: 7 })), { name: "TaskFailed", reason: /'ship'/ });
    assert.deepEqual(namesOf(calls), ["charge", "ship", "ship", "ship", "refundIfPaid"]);
  },

  async cancel({ trial, ended, servers, calls }) {
    const run = await trial.send({ customer: "ada" });
    servers.rent = () => run.requestCancel();
    assert.equal(await (await ended(run)).status(), "CANCELLED");
    assert.deepEqual(namesOf(calls), ["rent", "release"]);
  },

  async subscription({ subscription, resultOf, bank, calls }) {
    const run = await subscription.send({ customer: "ada", period: "20ms" });
    bank.charge = () => calls.length === 3 && run.signal("quit");
    assert.deepEqual([await resultOf(run), await run.state()], [3, { month: 3 }]);
    assert.equal(new Set(calls.map(([, , key]) => key)).size, 3);
  },

  async "signal-by-key"({ submit, approve, resultOf }) {
    const run = await submit(7);
    assert.deepEqual([await approve(7, "Ada"), await approve(7, "Bob")], [true, false]);
    assert.equal(await resultOf(run), "approved by Ada");
  },

  async "signal-with-start"({ add, checkOut, resultOf }) {
    const first = await add("ada", "tea");
    await add("ada", "milk");
    await checkOut("ada");
    assert.deepEqual(await resultOf(first), ["tea", "milk"]);
    await add("ada", "cake");
    assert.deepEqual(await resultOf(await checkOut("ada")), ["cake"]);
  },

  async state({ delivery, stageOf, until, ended }) {
    const run = await delivery.send({ order: 7 });
    assert.equal(await stageOf(run), "ordered");
    await until(() => stageOf(run), "on its way");
    await run.signal("delivered");
    assert.equal(await stageOf(await ended(run)), "delivered");
  },

  async "step-retries"({ collect, resultOf, bank, calls }) {
    bank.charge = (_order, _key, { signal }) =>
      calls.length === 1 ? once(signal, "abort").then(fail) : calls.length < 4 ? fail() : "paid";
    assert.equal(await resultOf(await collect.send({ order: 7, timeout: "100ms" })), "paid");
    assert.deepEqual([calls.length, new Set(calls.map(([, , key]) => key)).size], [4, 1]);
    bank.charge = fail;
    assert.equal(await resultOf(await collect.send({ order: 8 })), "AssertionError after 4 attempts");
  },

  async agent({ agent, resultOf, model, tools, isReal }) {
    const rounds = isReal ? 200 : 25; // The stand-in reads all steps again after each one.
    model.next = (history) => (history.length > 2 * rounds ? { answer: history.at(-1).length } : { tool: "search" });
    tools.call = () => "x".repeat(50_000);
    assert.equal(await resultOf(await agent.send({ question: "why" })), 50_000);
  },

  async messages({ review, resultOf }) {
    const run = await review.send({ needed: 3 });
    for (const name of ["Ada", "Bob", "Ada", "Cem"]) await run.message("approval", name);
    assert.deepEqual(await resultOf(run), { approved: true, by: ["Ada", "Bob", "Cem"] });
    assert.deepEqual(await resultOf(await review.send({ needed: 1, patience: "20ms" })), { approved: false, by: [] });
  },

  async race({ expense, resultOf }) {
    const [approved, rejected, forgotten] = await expense.sendMany([{}, {}, { patience: "20ms" }]);
    await approved.signal("approved");
    await rejected.signal("rejected", "too dear");
    await rejected.signal("approved");
    assert.equal(await resultOf(approved), "paid");
    assert.equal(await resultOf(rejected), "rejected: too dear");
    assert.equal(await resultOf(forgotten), "nobody has decided");
  },
};

const namesOf = (calls) => calls.map(([name]) => name);

/** Imports a fresh copy inside the package, where the name `baton-client` is known. A case replaces a service's method by assigning to it. */
async function load(t, name, url) {
  const copy = mkdtempSync(`${root}/dist/examples-`);
  t.after(() => rmSync(copy, { recursive: true }));
  for (const file of [`${name}.mjs`, "services.mjs"]) cpSync(`${FOLDER}/${file}`, `${copy}/${file}`);
  for (const method of ["log", "error"]) t.mock.method(console, method, () => {});
  if (url) process.env.BATON_URL = url;
  const [example, services] = await Promise.all([name, "services"].map((file) => import(pathToFileURL(`${copy}/${file}.mjs`))));
  delete process.env.BATON_URL;
  const calls = [];
  for (const service of Object.values(services)) {
    for (let [method, action] of Object.entries(service)) {
      const recorded = (...values) => calls.push([method, ...values]) && action(...values);
      Object.defineProperty(service, method, { get: () => recorded, set: (replacement) => (action = replacement) });
    }
  }
  return { ...example, ...services, calls };
}

it("there are 15 examples, and each has a test, a row in the README and at most 30 lines", () => {
  const files = readdirSync(FOLDER).filter((file) => file.endsWith(".mjs") && file !== "services.mjs");
  assert.deepEqual([files.length, new Set(files)], [15, new Set(Object.keys(CASES).map((name) => `${name}.mjs`))]);
  for (const file of files) {
    assert.ok(readFileSync(`${FOLDER}/${file}`, "utf8").trimEnd().split("\n").length <= 30, file);
    assert.ok(readFileSync(`${FOLDER}/../README.md`, "utf8").includes(`](js/${file})`), file);
  }
});

onEachStage((stage) => {
  for (const [name, check] of Object.entries(CASES)) {
    if (name === "mutex" && !stage.isStrict) continue; // Only `strict` makes the stand-in keep to ordering keys.
    it(`the example ${name} works`, async (t) => {
      const example = await load(t, name, stage.url);
      await check({ ...example, ...stage.open(t, example.app), isReal: stage.isReal });
    });
  }
});
