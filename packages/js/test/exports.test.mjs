// What users import. A name may be added here, and none may go. types.cts does the same for the types.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { test } from "node:test";
import { node, root } from "./support.mjs";

const require = createRequire(import.meta.url);
const manifest = require("baton-client/package.json");
const ERRORS = "BatonError ChildFailed ClaimLost OutcomeUnknown ResultExpired SendManyError TaskCancelled TaskFailed TimeoutError";
const EXPORTS = {
  ".": `App Run currentJob verifyWebhook GiveUp Postpone Retry Suspended StepFailed WaitTimedOut CancelRequested PartialSearch ${ERRORS}`,
  "./testing": "devCluster",
};

for (const [entry, names] of Object.entries(EXPORTS)) {
  const specifier = `baton-client${entry.slice(1)}`;
  test(`${specifier} has its names for import, require and bundlers`, async () => {
    const expected = names.split(" ").sort();
    const [imported, required] = [await import(specifier), require(specifier)];
    assert.deepEqual(Object.keys(required).sort(), expected);
    assert.deepEqual(Object.keys(await import(`../${manifest.exports[entry].module}`)), expected);
    for (const name of expected) assert.equal(imported[name], required[name], name);
  });
}

test("the command baton-client runs", async () => {
  const command = manifest.bin["baton-client"];
  assert.match(readFileSync(`${root}/${command}`, "utf8"), /^#!\/usr\/bin\/env node\n/);
  assert.match((await node([command, "--help"])).stdout, /^usage: baton-client sync/);
});
