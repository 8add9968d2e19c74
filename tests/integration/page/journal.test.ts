// Reading the journal of an `app.workflow` by offset, without a browser.
import assert from "node:assert/strict";
import { it } from "node:test";
import { Journal } from "../../../web/src/workflows/journal.ts";

const header = (run = 0) => `{"batonSteps":2,"run":${run}}\n`;
const line = (...records: unknown[]) => `${JSON.stringify(records)}\n`;
const record = (name: string, is: string, fields: object = {}) => ({ name, is, kind: "step", at: 1, ...fields });
const rows = (count: number, at = 1) =>
  Array.from({ length: count }, (_, n) => line(record(`é#${n}`, "done", { at }))).join("");

let bytesRead = 0;

/** The pieces have 999 bytes, so they cut lines and characters. */
function read(text: string, journal = new Journal()): Promise<Journal> {
  const bytes = new TextEncoder().encode(text);
  return journal.readOn(async (offset) => {
    const piece = bytes.slice(offset, offset - (offset % 999) + 999);
    bytesRead += piece.length;
    return piece;
  }, bytes.length);
}

it("a refresh reads little more than what is new", async () => {
  const text = header() + rows(10_000);
  const journal = await read(text);
  bytesRead = 0;
  const longer = text + line(record("last", "begun", { attempt: 1 }));
  assert.equal(await read(longer, journal), journal);
  assert.ok(bytesRead < 2000, `${bytesRead} bytes`);
  assert.deepEqual([journal.steps.length, journal.steps.at(-1)?.status], [10_001, "running"]);
  assert.equal(Buffer.concat(journal.parts).toString(), longer);
});

it("a save that is not complete is ignored, and may be overwritten", async () => {
  const text = header() + rows(1);
  const journal = await read(text + line(record("lost", "done")).slice(0, -1));
  assert.equal(journal.steps.length, 1);
  const { steps } = await read(text + line(record("kept", "done")), journal);
  assert.equal(steps.at(-1)?.name, "kept");
});

it("a restart is noticed, whether the new run is shorter, as long or longer", async () => {
  for (const count of [0, 100, 200]) {
    const { restarts, steps } = await read(header(1) + rows(count, 2), await read(header() + rows(100)));
    assert.deepEqual([restarts, steps.filter(({ at }) => at === 2).length, steps.length], [1, count, count]);
  }
});

it("a step keeps its last error, and a redrive takes back its failure", async () => {
  let text = header();
  const after = async (is: string, fields: object = {}) => {
    text += line(record("ship", is, fields));
    const { status, attempts, error, lastError, until } = (await read(text)).steps[0] ?? assert.fail();
    return [status, attempts, error, lastError, until].filter(Boolean).join();
  };
  assert.equal(await after("begun", { attempt: 1 }), "running,1");
  assert.equal(await after("retry", { error: "busy", until: 9 }), "retrying,1,busy,9");
  assert.equal(await after("begun", { attempt: 2 }), "running,2,busy");
  assert.equal(await after("failed", { error: "gone" }), "failed,2,gone");
  assert.equal(await after("fatal", { later: [] }), "failed,2,gone");
  assert.equal(await after("reset"), "redriven,2,gone");
  assert.equal(await after("begun", { attempt: 1 }), "running,1,gone");
});

it("a gather has the results of its rounds, and those that a redrive has mended", async () => {
  const text =
    header() +
    line(record("all", "begun", { kind: "gather", total: 3 })) +
    line(record("all", "round", { value: [1, null], failed: [{ index: 1, id: "7", reason: "no paper" }] })) +
    line(record("all", "round", { value: [3] }), record("all", "failed"));
  assert.equal((await read(text)).steps[0]?.failed?.length, 1);
  const mended = record("all", "round", { value: [], failed: [], mended: [[1, 2]] });
  const [gather] = (await read(text + line(record("all", "reset"), mended, record("all", "done")))).steps;
  assert.deepEqual([gather?.value, gather?.failed, gather?.total], [[1, 2, 3], [], 3]);
});

it("other formats are told apart, and wrong or unknown records are ignored", async () => {
  for (const text of ["row 7", "null\n", '{"batonSteps":3}\n', `${header()}[broken\n`])
    assert.ok((await read(text)).foreign, text);
  const wrong = [null, 7, { name: {} }, record("a", "newer"), record("b", "done", { at: 1e300 })];
  const odd = record("c", "begun", { kind: "any", until: "soon", signals: [{}, "paid"], messages: 7 });
  const { steps } = await read(`${header()}{}\n${line(...wrong, odd)}`);
  assert.deepEqual(
    steps.map(({ name, until, signals, messages }) => [name, until, signals, messages]),
    [["c", undefined, ["paid"], []]],
  );
});
