// The view of an `app.workflow`, and what an operator does there. The tests play the worker, over REST.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import type { Page } from "playwright-core";
import type { Answers } from "../../../web/src/api/types.ts";
import { assertAccessible, assertFits } from "./checks.ts";
import type { Claim } from "./cluster.ts";
import { cluster, open, press, region, row, sees, stateIs, suite, test } from "./suite.ts";

const HEADER = '{"batonSteps":2,"run":0}\n';

const line = (...records: object[]) => `${JSON.stringify(records)}\n`;
const record = (name: string, is: string, fields: object = {}) => ({
  name,
  is,
  kind: "step",
  at: Date.now(),
  ...fields,
});
const done = (name: string, value: unknown) =>
  line(record(name, "begun", { attempt: 1 }), record(name, "done", { value }));
const top = (page: Page) => page.locator(".explanation");
const facts = (page: Page) => page.locator(".workflow-facts");
const offered = (page: Page) => page.locator(".title .buttons button").allInnerTexts();
const inboxOf = ({ taskId }: Claim) =>
  cluster.call<Answers["/tasks/{id}/workflow"]>("GET", `/tasks/${taskId}/workflow`);

let sequence = 0;
const save = (claim: Claim, keep: number, checkpoint: string) =>
  cluster.report(claim, "checkpoint", { keep, checkpoint, sequence: ++sequence });

async function begin(queue: string, ...pieces: string[]): Promise<Claim> {
  await cluster.create(queue);
  const claim = await cluster.claim(queue);
  for (const [keep, piece] of pieces.entries()) await save(claim, keep, piece);
  return claim;
}

suite("the view of a workflow", () => {
  test("it follows a step through its attempts", async (page) => {
    const state = line({ is: "state", value: { phase: "<b>paid" } });
    const claim = await begin(
      "orders",
      HEADER + done("charge", 7) + state,
      line(record("ship", "begun", { attempt: 1 })),
    );
    await open(page, `tasks/${claim.taskId}`);
    await sees(top(page), "ship · running · attempt 1");
    await sees(facts(page), '{"phase":"<b>paid"}');
    await assertAccessible(page, "a running workflow");

    await save(claim, 2, line(record("ship", "retry", { error: "OSError: <b>503", until: Date.now() + 3_600_000 })));
    await cluster.report(claim, "release", { news: 0, delay: "1h", wait: "ship" });
    await sees(top(page), /ship · will run again · 1 attempt so far · next attempt/);
    await sees(top(page), "Last error: OSError: <b>503");
    await sees(top(page), "The workflow is waiting");

    await cluster.call("POST", `/tasks/${claim.taskId}/run-now`);
    const second = await cluster.claim("orders");
    await save(second, 3, line(record("ship", "begun", { attempt: 2 })));
    await cluster.report(second, "release");
    await sees(top(page), "ship · interrupted · attempt 2");

    const third = await cluster.claim("orders");
    await save(third, 4, line(record("ship", "begun", { attempt: 3 }), record("ship", "done", { value: "sent" })));
    await cluster.report(third, "complete");
    await sees(row(page, "ship"), "3 attempts");
    await sees(row(page, "ship"), '"sent"');
    assert.doesNotMatch(await top(page).innerText(), /ship/);
  });

  test("an operator sends messages and requests a cancel", async (page) => {
    const wait = record("address", "begun", { kind: "receive", messages: ["address"] });
    const claim = await begin("inbox", HEADER + line(wait));
    await cluster.report(claim, "release", { news: 0, wait: "address" });
    await open(page, `tasks/${claim.taskId}`);
    await sees(top(page), "address · waiting · message address");

    // The first answer is lost, and the operator presses the button again.
    await page.route("**/messages/**", (route) => route.fetch().then(() => route.abort()), { times: 1 });
    const dialog = page.getByRole("dialog");
    await press(page, "Send a message…");
    await dialog.getByLabel("Value").fill('"<b>Bern"');
    await press(dialog, "Send");
    await dialog.getByRole("alert").waitFor();
    await press(dialog, "Send");
    await sees(page, "The message address was sent.");
    await press(page, "Send a message…");
    await dialog.getByLabel("Value").fill('"<b>Bern"');
    await press(dialog, "Send");
    await sees(facts(page), /^2\s*$/);
    await sees(region(page, "Unread messages"), '"<b>Bern"');

    await press(page, "Cancel");
    await sees(dialog, "A workflow does not clean up.");
    await press(dialog, "Go back");
    await press(page, "Request a cancel");
    await press(dialog, "Yes, request a cancel");
    await sees(facts(page), "Cancel requested");
    assert.deepEqual(await offered(page), ["Cancel", "Mark dead", "Send a signal…", "Send a message…"]);

    const next = await cluster.claim("inbox");
    await save(next, 1, line(record("address", "cancelled")));
    await save(next, 2, line(record("limit", "begun", { kind: "sleep" }), record("limit", "abandoned")));
    await cluster.report(next, "fail", { cancelled: true, reason: "it was asked to cancel" });
    await sees(facts(page), "it will never read them");
    await sees(row(page, "message · cancelled"), "address");
    await sees(row(page, "no longer awaited"), "limit");
    await sees(region(page, "History"), /message arrived.*cancel requested.*cancelled on request/s);
    await assertAccessible(page, "unread messages");
  });

  test("a redrive can be forced once the reason asks for it", async (page) => {
    const failed = line(record("ship", "begun", { attempt: 5 }), record("ship", "failed", { error: "OSError: 503" }));
    const claim = await begin("sagas", HEADER + done("charge", 7) + failed + done("refund", 7));
    await cluster.report(claim, "fail", { dead: true, reason: "step 'ship': OSError: 503" });
    await open(page, `tasks/${claim.taskId}`);
    await sees(top(page), "ship · failed · 5 attempts");
    assert.ok(!(await offered(page)).includes("Force a redrive"));
    await press(page, "Redrive");
    await press(page.getByRole("dialog"), "Yes, redrive");

    const reason = "step 'ship': 'refund' began after its failure: use `baton dead redrive --force`";
    await cluster.report(await cluster.claim("sagas"), "fail", { dead: true, reason });
    await sees(facts(page), reason);
    assert.equal((await inboxOf(claim)).forced, false);
    await press(page, "Force a redrive");
    await press(page.getByRole("dialog", { name: "Force this workflow to run again?" }), "Yes, redrive");
    await stateIs(page.locator("h1"), "ready");
    assert.equal((await inboxOf(claim)).forced, true);
  });

  test("10,000 steps are read once, and anew after a restart", async (page) => {
    const rows = Array.from({ length: 10_000 }, (_, n) => done(`row#${n + 1}`, n));
    const early = line(record("w".repeat(200), "begun", { kind: "wait", signals: ["s".repeat(200)] }));
    const pieces = [HEADER + early + rows.slice(0, 5000).join(""), rows.slice(5000).join("")];
    const claim = await begin("long", ...pieces);
    await open(page, `tasks/${claim.taskId}`);
    await sees(page, "9,982 to 10,001 of 10,001");
    await sees(top(page), "www · waiting");

    const offsets: number[] = [];
    page.on("request", (request) => {
      const { pathname, searchParams } = new URL(request.url());
      if (pathname.endsWith("/checkpoint")) offsets.push(Number(searchParams.get("offset")));
    });
    const last = line(record("last", "begun", { attempt: 1 }));
    await save(claim, 2, last);
    await sees(row(page, "last"), "running");
    assert.ok(Math.min(...offsets) > pieces.join("").length - 2000, offsets.join());
    const [download] = await Promise.all([page.waitForEvent("download"), press(region(page, "Steps"), "Download")]);
    assert.ok((await readFile(await download.path(), "utf8")) === pieces.join("") + last);

    await page.setViewportSize({ width: 390, height: 844 });
    await page.getByLabel("Language").selectOption("de");
    await assertFits(page, "a workflow");
    await page.getByLabel("Sprache").selectOption("en");
    await save(claim, 0, `{"batonSteps":2,"run":1}\n${done("again", 1)}`);
    await sees(facts(page), "Restarts");
    assert.equal(await region(page, "Steps").locator("tbody tr").count(), 1);
  });
});
