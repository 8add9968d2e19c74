// How a journal is cut into pieces, and what that costs.
import assert from "node:assert/strict";
import { test } from "node:test";
import { cutIntoPieces, lastState, lineOf, readJournal } from "../dist/esm/values/journal.js";
import { range } from "./worlds.mjs";

const HEADER = lineOf({ batonSteps: 2, run: 0 });
const done = (value) => lineOf([{ name: "step", is: "done", value, at: 1798750000000 }]);

function append(lines, stored = readJournal([])) {
  let [{ pieces, loose }, written, countMax] = [stored, 0, 0];
  for (const line of lines) {
    for (const { keep, piece } of cutIntoPieces({ pieces, loose }, line)) {
      assert(keep <= pieces.length && piece.length <= 1 << 20);
      [pieces, loose] = [[...pieces.slice(0, keep), piece], Buffer.alloc(0)];
      written += piece.length;
      countMax = Math.max(countMax, pieces.length);
    }
  }
  return { pieces, written, countMax };
}

test("10,000 small steps write at most 20 times what 1,000 do", () => {
  const [few, many] = [1000, 10_000].map((count) => append(range(2 * count).map(done)).written);
  assert(many <= 20 * few, `${few} and ${many} bytes`);
});

test("32 MiB fit into 64 pieces", () => {
  assert(append(range(650).map((index) => done("x".repeat(index % 2 ? 100_000 : index)))).countMax <= 64);
});

test("each piece has whole characters", () => {
  const lines = [HEADER, done("😀€".repeat(400_000)), done(1)];
  assert.equal(append(lines).pieces.join(""), lines.join(""));
});

test("a line that was cut short is ignored and overwritten", () => {
  const torn = readJournal(append([HEADER, done(1), done("x".repeat(3 << 20))]).pieces.slice(0, 2));
  assert.equal(torn.records.length, 1);
  assert.equal(append([done(2)], torn).pieces.join(""), HEADER + done(1) + done(2));
});

test("the last state is found, unless its line is cut", () => {
  const text = HEADER + lineOf([{ is: "state", value: 1 }]) + lineOf([{ is: "state", value: 2 }]) + done({ is: "state" });
  assert.deepEqual(lastState(Buffer.from(text)), { value: 2 });
  assert.equal(lastState(Buffer.from(text.slice(text.lastIndexOf('[{"is"') + 1))), undefined);
});
