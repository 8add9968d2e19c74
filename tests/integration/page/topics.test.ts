// Topics on the page: their life, their subscriptions, the tail, and the values of entities.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import type { Topic } from "../../../web/src/api/types.ts";
import { assertAccessible, assertFits } from "./checks.ts";
import { until } from "./cluster.ts";
import { cluster, open, press, region, row, sees, suite, test } from "./suite.ts";

const HOSTILE = "<img/src=x/onerror=alert(1)>";

const isTold = (page: Page, text: string) => sees(page.getByRole("status"), text);
const shown = (name: string) => cluster.call<Topic>("GET", `/topics/${encodeURIComponent(name)}`);
const tail = (page: Page) => region(page, "Events");

async function fillIn(page: Page, fields: Record<string, string>, button: string): Promise<void> {
  const dialog = page.getByRole("dialog");
  for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(label, { exact: true }).fill(text);
  await press(dialog, button);
}

async function openTopic(page: Page, name: string): Promise<void> {
  await open(page, `topics/${name}`);
  await sees(tail(page), "live");
}

async function tailHas(page: Page, offsets: number[]): Promise<void> {
  const found = async () => (await tail(page).locator("tbody button").allInnerTexts()).join();
  await until(`the tail has ${offsets}`, async () => (await found()) === offsets.join());
}

suite("topics on the page", () => {
  test("a topic is created, filled, limited and removed", async (page) => {
    const name = "eu/orders+returns";
    await open(page, "queues");
    await page.keyboard.type("gp");
    await press(page, "Create topic…");
    await fillIn(page, { Name: name, "Kept for": "soon" }, "Create topic");
    await sees(page.getByRole("dialog").getByRole("alert"), "soon");
    await fillIn(page, { "Kept for": "7d" }, "Create topic");
    await sees(tail(page), "live");
    assert.equal((await shown(name)).keepAge, 7 * 86_400);

    await press(page, "Publish…");
    await fillIn(page, { Subject: "orders.paid", Payload: '{"id":18446744073709551615}' }, "Publish");
    await isTold(page, "Published at offset 1.");
    await press(page, "Event 1");
    await sees(page.getByRole("dialog"), '{ "id": 18446744073709551615 }');
    await page.keyboard.press("Escape");

    await page.getByLabel("Size of all that is kept", { exact: true }).fill("2");
    await page.getByLabel("Unit: Size of all that is kept").selectOption("GiB");
    await press(page, "Save");
    await press(page.getByRole("dialog", { name: "Keep less than before?" }), "Yes, save");
    await isTold(page, "1 setting");
    assert.equal((await shown(name)).keepBytes, 2 ** 31);

    await press(page, "Remove");
    await press(page.getByRole("dialog"), "Yes, remove");
    await sees(page, "No topics yet.");
  });

  test("blocked tasks and lag count as waiting", async (page) => {
    await cluster.topic("votes");
    await cluster.publish("votes", ...Array(30).fill({ entity: "a", payload: "x" }));
    await cluster.call("PUT", "/topics/votes/subscriptions/tally", { from: "first", ahead: 2 });
    await until("the subscription waits", async () => (await cluster.queue("tally")).blocked === 20);
    await open(page, "overview");
    for (const text of [/^30$/, "20 blocked", "9 still in topics"]) await sees(page.locator(".figures"), text);
    await open(page, "queues");
    await sees(row(page, "tally"), "9 still in topics");
    await open(page, "topics/votes");
    await sees(row(page, "tally"), /21 \/ 2\s*\+ ≤ 20 blocked/);
  });

  test("a queue subscribes, lags, is moved with a purge, and unsubscribes", async (page) => {
    await cluster.topic("sales");
    await cluster.publish("sales", ...Array(5).fill({ subject: "eu.paid", payload: "x" }));
    await openTopic(page, "sales");
    await press(page, "Subscribe…");
    await fillIn(page, { Queue: ".." }, "Subscribe");
    await sees(page.getByRole("dialog"), 'No URL can name ".."');
    const fields = { Queue: "billing", Patterns: "*.paid, us.#", "Start at": "first", "Unfinished tasks at most": "2" };
    await fillIn(page, fields, "Subscribe");
    await sees(row(page, "billing"), "2 / 2");
    const cells = await row(page, "billing").locator("td").allInnerTexts();
    assert.deepEqual(cells.slice(1, 5), ["*.paid, us.#", "3", "3", "0"]);
    await open(page, "topics");
    assert.equal(await row(page, "sales").locator("td").last().innerText(), "3");
    await open(page, "queues/billing");
    await sees(region(page, "Topics"), "Lag 3");

    await page.getByRole("link", { name: "sales" }).click();
    await press(page, "Seek billing");
    await page.getByLabel("Also cancel all tasks that wait in the queue (now 2)").check();
    await assertAccessible(page, "seek");
    await fillIn(page, { "New position": "end" }, "Yes, seek");
    await sees(row(page, "billing"), "0 / 2");
    assert.equal((await shown("sales")).subscriptions[0]?.position, 6);

    await press(page, "Unsubscribe billing");
    await press(page.getByRole("dialog"), "Yes, unsubscribe");
    await sees(page, "No queue gets tasks from this topic.");
  });

  test("a seek warns of dead and held tasks and ends them, and a redrive warns of a replay", async (page) => {
    await cluster.topic("ratings");
    await cluster.call("PATCH", "/queues/rate", { onDead: "hold", onUncertain: "hold", maxAttempts: 1 });
    await cluster.create("rate", 1, { executionTimeout: "1s" });
    await cluster.claim("rate");
    await cluster.publish("ratings", ...Array(3).fill({ entity: "a", payload: "5" }));
    await cluster.call("PUT", "/topics/ratings/subscriptions/rate", { from: "first" });
    await cluster.report(await cluster.claim("rate"), "fail");
    await open(page, "overview");
    await sees(region(page, "Needs attention"), /1 dead task in rate.*would corrupt the replayed state/);
    await open(page, "dead");
    await press(page, "Redrive");
    await sees(page.getByRole("dialog"), "corrupts the replayed state");
    await press(page, "Go back");

    await until("one task is held", async () => (await cluster.queue("rate")).held === 1);
    await open(page, "topics/ratings");
    await press(page, "Seek rate");
    await sees(page.getByRole("dialog"), /1 dead and 1 held tasks stay.*block.*corrupt/);
    for (const label of ["Also cancel", "Also end"]) await page.getByLabel(label).check();
    const steps: string[] = [];
    page.on("request", (request) => steps.push(...(request.url().match(/tasks(?=\?)|seek$|actions$/) ?? [])));
    await fillIn(page, { "New position": "first" }, "Yes, seek");
    await isTold(page, "was moved.");
    assert.deepEqual(steps, ["seek"]);
    await until("only the replay is left", async () => {
      const { dead, held, ready, blocked } = await cluster.queue("rate");
      return dead + held === 0 && ready === 1 && blocked === 2;
    });
  });

  test("lower retention says how many events it drops, and starts from the largest units", async (page) => {
    await cluster.topic("audit");
    await cluster.publish("audit", ...Array(50).fill({ payload: "x".repeat(1000) }));
    await open(page, "topics/audit");
    const drops = async (label: string, amount: string, count: number) => {
      await page.getByLabel(label, { exact: true }).fill(amount);
      await press(page, "Save");
      await sees(page.getByRole("dialog"), `about ${count} of 50 events`);
      await press(page, "Go back");
    };
    const unit = page.getByLabel("Unit: Size of all that is kept");
    assert.equal(await unit.inputValue(), String(2 ** 30));
    assert.equal(await page.getByLabel("Unit: Kept for").inputValue(), "86400");
    await unit.selectOption("B");
    await drops("Size of all that is kept", String(Math.ceil(Number((await shown("audit")).bytes) * 0.21)), 40);
    await page.getByLabel("Unit: Kept for").selectOption("s");
    await drops("Kept for", "0.001", 50);
    assert.equal((await shown("audit")).keepBytes, 0);
  });

  test("the tail filters, pauses without a gap, and is bounded", async (page) => {
    const downFrom = (newest: number, count: number) => Array.from({ length: count }, (_, index) => newest - index);
    await cluster.topic("clicks");
    await cluster.publish("clicks", { subject: "a.x", payload: "before" });
    await openTopic(page, "clicks");
    await cluster.publish("clicks", { subject: "b.x", payloadBase64: "/wA=" });
    await sees(tail(page), "ff 00");
    await page.keyboard.press("p");
    await sees(tail(page), "paused");
    await cluster.publish("clicks", { subject: "a.y", payload: "meanwhile" });
    await tailHas(page, [2]);
    await page.keyboard.press("p");
    await tailHas(page, [3, 2]);

    await press(page, "From the first");
    const filter = (text: string) =>
      tail(page)
        .getByLabel("Patterns")
        .fill(text)
        .then(() => press(page, "Filter"));
    await filter("a*");
    await sees(tail(page).getByRole("alert"), "within a word");
    await filter("a.# c");
    await tailHas(page, [3, 1]);

    await cluster.publish("clicks", ...Array(450).fill({ subject: "d", payload: "x" }));
    // With a clock that stands still, a slow machine also gets them within one second.
    await page.evaluate("performance.now = () => 0");
    await filter("d");
    await sees(tail(page), "faster than they can be read");
    await tailHas(page, downFrom(203, 200));
    await press(page, "Resume");
    await tailHas(page, downFrom(403, 200));
  });

  test("an entity's value is text, fits a narrow screen, and is deleted only as it was shown", async (page) => {
    const event = { subject: HOSTILE, entity: `a/b ${HOSTILE}`, payload: `</pre><script>alert(2)</script>` };
    await cluster.topic("means", { compact: true });
    await page.setViewportSize({ width: 390, height: 844 });
    await openTopic(page, "means");
    await cluster.publish("means", event);
    const value = region(page, "Value of an entity");
    await value.getByLabel("Entity").fill(event.entity);
    await page.keyboard.press("Enter");
    for (const where of [value, tail(page)]) for (const text of [HOSTILE, event.payload]) await sees(where, text);
    assert.equal(await page.locator("body :is(img, script)").count(), 0);
    await assertFits(page, "entity");
    await assertAccessible(page, "entity");

    await press(page, "Delete");
    await cluster.publish("means", { ...event, payload: "newer" });
    await press(page.getByRole("dialog"), "Yes, delete");
    await page.locator(".notice [data-state=dead]").waitFor();
    await sees(value, "newer");
    await press(page, "Delete");
    await press(page.getByRole("dialog"), "Yes, delete");
    await sees(value, "This entity has no value.");
    await sees(tail(page), "deleted");

    await cluster.call("PUT", "/topics/means/subscriptions/sink", { from: 3 });
    await open(page, `tasks/${(await cluster.claim("sink")).taskId}`);
    await sees(page.locator(".facts"), "Tombstone");
  });

  test("a sealed topic takes no event, and a cluster before level 6 says what is missing", async (page) => {
    await cluster.topic("old");
    const { leader: _, ...topic } = await shown("old");
    await page.route("**/api/v1/topics/old", (route) => route.fulfill({ json: { ...topic, sealed: true } }));
    await open(page, "topics/old");
    await sees(page.locator("h1"), /sealed/);
    await sees(page.locator("h1"), "no leader");
    assert.deepEqual(await page.locator(".title button").allInnerTexts(), ["Remove"]);

    const json = { code: "unsupported_version", detail: "not yet" };
    const contentType = "application/problem+json";
    await page.route("**/api/v1/topics", (route) => route.fulfill({ status: 501, contentType, json }));
    await open(page, "topics");
    await sees(page.getByRole("alert"), "Topics need feature level 6");
    assert.equal(await page.locator(".title button").count(), 0);
    const asked = page.waitForEvent("requestfinished", (request) => request.url().endsWith("/topics"));
    await open(page, "overview");
    await asked;
    assert.equal(await page.getByRole("alert").count(), 0);
  });

  test("the overview names the topics and subscriptions that fail", async (page) => {
    await cluster.topic("big");
    await cluster.call("PATCH", "/queues/small", { maxBytes: 1024 });
    await cluster.call("PUT", "/topics/big/subscriptions/small", {});
    await cluster.publish("big", { payload: "x".repeat(2000) });
    const big = await shown("big");
    await open(page, "overview");
    const item = region(page, "Needs attention").locator("li", { hasText: "stands still" });
    assert.equal(await item.getByRole("link", { name: "Show" }).getAttribute("href"), "#/topics/big");

    const topics = [{ ...big, name: "lossy", subscriptions: [{ ...big.subscriptions[0], lag: 0, lost: 48 }] }];
    await page.route("**/api/v1/topics", (route) => route.fulfill({ json: { topics } }));
    await open(page, "topics");
    await sees(row(page, "lossy"), "lost events");
  });
});
