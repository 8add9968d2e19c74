// Steps, signals, replaced tasks and rates on the page. The tests play the worker, over REST.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import type { Settings } from "../../../web/src/api/types.ts";
import { stepsIn } from "../../../web/src/workflows/checkpoint.ts";
import { assertAccessible, assertFits } from "./checks.ts";
import { type Claim, until } from "./cluster.ts";
import { cluster, open, press, region, row, sees, stateIs, suite, test } from "./suite.ts";

const START = Date.UTC(2025, 0, 1);
const LARGE = "12345678901234567891";

const step = (name: string, fields: object = {}) => ({ name, kind: "step", at: START, end: START + 1000, ...fields });
const saved = (...steps: unknown[]) => JSON.stringify({ batonSteps: 1, steps }).replace(`"${LARGE}"`, LARGE);
const fact = (page: Page, name: string) => page.locator(".facts > div", { hasText: name });

async function claimNew(queue: string): Promise<Claim> {
  await cluster.create(queue);
  return cluster.claim(queue);
}

suite("workflows on the page", () => {
  test("a checkpoint of another format has no steps", async () => {
    const read = (text: string) => stepsIn(new TextEncoder().encode(text));
    assert.equal(read(saved(step("a", { kind: "newer", more: 1 })))?.length, 1);
    const faults = [{ name: {} }, { at: "now" }, { end: 1e300 }, { total: [] }, { error: {} }, { failed: [null] }];
    const others = ["row 7", "null", '{"batonSteps":2,"steps":[]}', saved(null)];
    for (const text of [...others, ...faults.map((fault) => saved(step("a", fault)))])
      assert.equal(read(text), undefined, text);
  });

  test("a workflow shows its steps and its wait, and takes each signal once", async (page) => {
    const claim = await claimNew("orders");
    const signal = "ok/<img>?";
    const charge = step("charge", { value: { receipt: LARGE } });
    const wait = step(signal, { kind: "wait", at: START + 1000, end: undefined });
    const reserve = step("reserve", { error: "OSError: <b>503" });
    await cluster.report(claim, "release", { signal, checkpoint: saved(reserve, charge, wait) });
    await open(page, "overview");
    await sees(page, "1 awaiting a signal or children");
    await sees(page, "Nothing needs attention.");
    assert.doesNotMatch(await page.locator(".figures").innerText(), /blocked/);

    await open(page, `tasks/${claim.taskId}`);
    await sees(row(page, "charge"), `{"receipt":${LARGE}}`);
    await sees(row(page, "reserve"), "OSError: <b>503");
    await sees(row(page, signal), "waiting");
    await sees(fact(page, "Waits for the signal"), signal);
    const offered = page.locator(".title .buttons button");
    assert.deepEqual(await offered.allInnerTexts(), ["Cancel", "Mark dead", "Send a signal…"]);

    const dialog = page.getByRole("dialog");
    await press(page, "Send a signal…");
    await dialog.getByLabel("Value").fill("yes");
    await press(dialog, "Send");
    await sees(dialog, "not valid JSON");
    await dialog.getByLabel("Value").fill(`\ufeff ${LARGE}\r\n`);
    await press(dialog, "Send");
    await sees(region(page, "Signals"), LARGE);
    await sees(region(page, "History"), /suspended.*signal received.*woken by a signal/s);
    await press(page, "Send a signal…");
    await dialog.getByLabel("Name").fill(signal);
    await sees(dialog, "This name was sent already.");
    await press(dialog, "Send");
    await sees(dialog, "Nothing was sent");
    await assertAccessible(page, "the form");
    await press(dialog, "Go back");

    const next = await cluster.claim("orders");
    const checkpoint = saved(charge, { ...wait, end: START + 4000, value: "granted" });
    await cluster.report(next, "checkpoint", { step: true, checkpoint });
    await cluster.report(next, "complete");
    await stateIs(page.locator("h1"), "done");
    await sees(row(page, signal), '"granted"');
    assert.match(`${await row(page, signal).locator(".span").getAttribute("style")}`, /from: 0.25.*length: 0.75/);
    assert.deepEqual(await offered.allInnerTexts(), ["Retry as a new task"]);
  });

  test("2,000 steps and a gather of 10,000 are fetched once, and fit a narrow screen", async (page) => {
    const claim = await claimNew("long");
    const [child] = await cluster.create("labels", 1, {
      parent: claim.taskId,
      parentToken: claim.token,
      awaited: true,
    });
    const steps = Array.from({ length: 1999 }, (_, n) => step(`row#${n + 1}`, { value: "<img>".repeat(40) }));
    const failed = [{ index: 3, id: child, reason: "no paper" }];
    const gather = step("print", { kind: "gather", end: undefined, total: 10_000, value: Array(9999).fill(7), failed });
    await cluster.report(claim, "release", { children: true, checkpoint: saved(...steps, gather) });
    let fetches = 0;
    page.on("request", (request) => {
      if (request.url().endsWith("/checkpoint")) fetches++;
    });
    await open(page, `tasks/${claim.taskId}`);
    await sees(region(page, "Children"), child);
    await sees(row(page, "print"), "9,999 of 10,000 collected · 1 failed");
    await row(page, "print").getByRole("button").click();
    await sees(page.getByRole("dialog"), "no paper");
    await press(page.getByRole("dialog"), "Close");
    await press(page, "Older");
    await sees(page, "1,961 to 1,980 of 2,000");
    await page.getByLabel("Find a step").fill(" Print");
    await sees(page, "1 to 1 of 1");
    await cluster.call("POST", "/actions", { action: "kill", taskIds: [claim.taskId] });
    await sees(row(page, "print"), "not finished");

    await page.getByLabel("Find a step").fill("r");
    await page.setViewportSize({ width: 390, height: 844 });
    await press(page, "Dark theme");
    await page.getByLabel("Language").selectOption("de");
    await assertFits(page, "steps");
    await assertAccessible(page, "steps");
    assert.equal(fetches, 1);
  });

  test("a checkpoint that is foreign or refused leaves the rest of the view", async (page) => {
    const claim = await claimNew("foreign");
    await cluster.report(claim, "release", { delay: "1h", checkpoint: "at <b>row 7" });
    await open(page, `tasks/${claim.taskId}`);
    await sees(region(page, "Steps"), "at <b>row 7");
    const json = { code: "permission_denied", detail: "you may not read it" };
    await page.route("**/checkpoint", (route) =>
      route.fulfill({ status: 403, contentType: "application/problem+json", json }),
    );
    await page.reload();
    await sees(region(page, "Steps"), "You may not read it.");
    await sees(page, "Waits until");
  });

  test("a workflow is not woken or copied by accident", async (page) => {
    const claim = await claimNew("naps");
    await cluster.report(claim, "release", { delay: "1h", checkpoint: saved(step("charge")) });
    await cluster.create("naps", 50, { delay: "1h" });
    await open(page, "tasks?q=queue:naps");
    await page.getByLabel("Select this page").check();
    await press(page, "Select all that match");
    await press(page, "Run now");
    await sees(page.getByRole("dialog", { name: "Run 50 delayed tasks now?" }), "1 waiting workflow is skipped.");
    await press(page, "Yes, run now");
    await sees(page, "50 tasks are no longer delayed.");

    await open(page, `tasks/${claim.taskId}`);
    await stateIs(page.locator("h1"), "delayed");
    await cluster.call("POST", "/actions", { action: "kill", taskIds: [claim.taskId] });
    await press(page, "Retry as a new task");
    await press(page.getByRole("dialog", { name: "Start this workflow over?" }), "Yes, retry as a new task");
    await stateIs(page.locator("h1"), "ready");
  });

  test("an acked parent that waits for its children is offered no signal", async (page) => {
    const claim = await claimNew("parents");
    await cluster.create("kids", 1, { parent: claim.taskId, parentToken: claim.token });
    await cluster.report(claim, "complete");
    await open(page, `tasks/${claim.taskId}`);
    await sees(page.locator(".title .buttons"), "Cancel");
    assert.doesNotMatch(await page.locator(".title .buttons").innerText(), /signal/);
  });

  test("a replaced task links to its replacement", async (page) => {
    const [first] = await cluster.create("index", 1, { latest: "k" });
    const [second] = await cluster.create("index", 1, { latest: "k" });
    await open(page, `tasks/${first}`);
    await sees(region(page, "History"), "replaced by a later task");
    await fact(page, "Replaced by").getByRole("link").click();
    await sees(page.locator("h1"), second);
  });

  test("an overtaken task runs again only after a question of its own", async (page) => {
    const answer = (question: string, button: string) => press(page.getByRole("dialog", { name: question }), button);
    const [old] = await cluster.create("stale", 1, { latest: "k" });
    await open(page, `tasks/${old}`);
    await press(page, "Mark dead");
    await answer("Mark 1 task as dead?", "Yes, mark dead");
    await sees(page, "1 task marked as dead.");
    await cluster.create("stale", 1, { latest: "k" });
    await open(page, "dead");
    await press(row(page, "stale"), "Redrive");
    await sees(page, "1 task stays dead");
    await open(page, `tasks/${old}`);
    await sees(page.locator(".explanation"), "overtaken");
    await press(page, "Redrive");
    await answer("Run this task after the newer one?", "Yes, redrive");
    await sees(page, "1 task will run again.");
    await press(page, "Cancel");
    await answer("Cancel 1 task?", "Yes, cancel");
    await press(page, "Retry as a new task");
    await answer("Run this task after the newer one?", "Yes, retry as a new task");
    await sees(fact(page, "Copy of"), `${old}`);
  });

  test("a slow rate survives another setting and an undo", async (page) => {
    await cluster.queue("slow");
    await open(page, "queues/slow");
    const field = (name: string) => page.getByLabel(name, { exact: true });
    const shows = (text: string) => until(text, async () => (await field("Rate of starts").inputValue()) === text);
    await field("Rate of starts").fill(" 100 / min");
    await field("Rate for one fairness key").fill("5/h");
    await press(page, "Save");
    await shows("100/min");
    await field("Lease").fill("45");
    await press(page, "Save");
    await sees(page.getByRole("status"), "1 setting of slow changed.");
    await field("Rate of starts").fill("2");
    await press(page, "Save");
    await shows("2/s");
    await press(page, "Undo");
    await shows("100/min");
    const { settings } = await cluster.call<{ settings: Settings }>("GET", "/queues/slow");
    const rates = { maxRateCount: 100, maxRatePeriod: 60, maxRatePerFairKey: 5, maxRatePerFairKeyPeriod: 3600 };
    assert.deepEqual(settings, { ...settings, ...rates, lease: 45 });
  });
});
