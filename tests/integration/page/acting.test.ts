// Actions on the page show their count first, and then change exactly those tasks.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { until } from "./cluster.ts";
import { cluster, open, press, region, row, sees, stateIs, suite, test } from "./suite.ts";

const answer = (page: Page, question: string, button: string) =>
  press(page.getByRole("dialog", { name: question }), button);
const isTold = (page: Page, text: string) => sees(page.getByRole("status"), text);

async function search(page: Page, text: string): Promise<void> {
  await page.getByRole("searchbox").fill(text);
  await page.keyboard.press("Enter");
}

suite("acting on the page", () => {
  test("the form checks JSON, tells a refusal, and sends what was typed", async (page) => {
    await open(page, "new");
    await page.getByLabel("Priority").fill("10");
    const payload = page.getByRole("textbox", { name: "Payload" });
    await payload.fill('{"id": ');
    await sees(page, "Not valid JSON");
    assert.ok(await page.getByRole("button", { name: "Create task" }).isDisabled());

    await payload.fill('{"id": 18446744073709551615}');
    await page.getByLabel("Delay").fill("soon");
    await press(page, "Create task");
    await sees(page.getByRole("alert"), /delay/i);

    await page.getByLabel("Delay").fill("4m");
    await press(page, "Create task");
    await region(page, "Your tasks").getByRole("link").click();
    await stateIs(page.locator("h1"), "delayed");
    await sees(region(page, "Payload"), '{ "id": 18446744073709551615 }');
    await sees(page.locator(".facts div", { hasText: "Priority" }), "10");
  });

  test("sending again after a lost answer makes no second task", async (page) => {
    await open(page, "new");
    await page.getByLabel("Queue").fill("presets");
    await page.route("**/api/v1/tasks", (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await press(page, "Create task");
    await sees(page.getByRole("alert"), "does not answer");
    for (const index of [0, 1]) {
      await press(page, "Create task");
      await region(page, "Your tasks").getByRole("link").nth(index).waitFor();
    }
    const { tasks } = await cluster.call<{ tasks: unknown[] }>("GET", "/tasks?queue=presets");
    assert.equal(tasks.length, 2);
  });

  test("a queue is paused, the pause undone, and the queue purged", async (page) => {
    const name = "eu/mail+news";
    await cluster.create(name, 3);
    await open(page, "queues");
    await press(page, `Pause ${name}`);
    await sees(row(page, name), "paused");
    assert.equal((await cluster.queue(name)).paused, true);
    await press(page, "Undo");
    await isTold(page, "hands out tasks again");
    assert.equal((await cluster.queue(name)).paused, false);

    await page.getByRole("link", { name }).click();
    await press(page, "Purge");
    await answer(page, "Cancel 3 tasks waiting in this queue?", "Yes, purge");
    await isTold(page, "3 tasks cancelled.");
    assert.equal((await cluster.queue(name)).ready, 0);
  });

  test("a task is cancelled, and retried as a new one", async (page) => {
    const [id] = await cluster.create("single");
    await open(page, "overview");
    await search(page, id);
    await press(page, "Cancel");
    await answer(page, "Cancel 1 task?", "Go back");
    assert.equal((await cluster.queue("single")).ready, 1);
    await press(page, "Cancel");
    await answer(page, "Cancel 1 task?", "Yes, cancel");
    await isTold(page, "1 task cancelled.");
    await stateIs(page.locator("h1"), "cancelled");

    await press(page, "Retry as a new task");
    await sees(page.locator(".facts div", { hasText: "Copy of" }), id);
    await stateIs(page.locator("h1"), "ready");
  });

  test("a cut result is named, and a task without its payload offers no retry", async (page) => {
    const [id] = await cluster.create("shortened");
    const claim = await cluster.claim("shortened");
    await cluster.call("PATCH", "/queues/shortened", { keep: "results" });
    await cluster.report(claim, "complete", { result: "a", resultCut: true });
    await open(page, "overview");
    await search(page, id);
    await sees(page, "The result was shortened.");
    assert.equal(await page.getByRole("button", { name: "Retry as a new task" }).count(), 0);
  });

  test("dead tasks are redriven and discarded by their reason, whatever its numbers", async (page) => {
    await cluster.createDead("grave", 2, "timeout after 2 s");
    await cluster.createDead("grave", 1, "timeout after 30 s");
    await cluster.createDead("grave", 2, "timeout of the database");
    await open(page, "overview");
    await sees(region(page, "Needs attention"), /dead tasks in grave/);
    await open(page, "dead");
    const timeouts = row(page, "timeout").filter({ hasNotText: "database" });
    await sees(timeouts, "the reasons vary");
    await press(timeouts, "Redrive");
    await answer(page, "Run 3 dead tasks again?", "Yes, redrive");
    await timeouts.waitFor({ state: "detached" });
    await press(row(page, "database"), "Discard");
    await answer(page, "Discard 2 tasks?", "Yes, discard");
    await sees(page, "No dead tasks.");
    const { ready, dead } = await cluster.queue("grave");
    assert.deepEqual({ ready, dead }, { ready: 3, dead: 0 });
  });

  test("the filter and the page stand in the address", async (page) => {
    const wanted = await cluster.create("paged", 60, { taskType: "shell", taskName: "weekly report" });
    await cluster.create("paged", 5, { taskType: "mail", taskName: "weekly report" });
    await open(page, "overview");
    await search(page, "colour:red");
    await sees(page.getByRole("alert"), "colour:red is not a valid filter");
    const filter = 'queue:paged type:shell state:ready,held name:"ly rep" age<1h';
    await search(page, filter);
    await sees(page, "Next page");
    const shown = await page.locator("tbody .id").allInnerTexts();
    await page.getByRole("link", { name: "Next page" }).click();
    await page.reload();
    await sees(page, wanted[0]);
    shown.push(...(await page.locator("tbody .id").allInnerTexts()));
    assert.deepEqual(shown.reverse(), wanted);
    assert.equal(await page.getByRole("searchbox").inputValue(), filter);
  });

  test("a bulk action counts over all pages, and touches only what it counted", async (page) => {
    await cluster.create("bulk", 120);
    await open(page, "tasks?q=queue:bulk");
    await page.getByLabel("Select this page").check();
    await sees(page, "50 selected");
    await press(page, "Select all that match");
    await press(page, "Cancel");
    await sees(page, "Cancel 120 tasks?");
    await cluster.create("bulk");
    await cluster.report(await cluster.claim("bulk"), "complete");
    await answer(page, "Cancel 120 tasks?", "Yes, cancel");
    await isTold(page, "119 tasks cancelled. Not confirmed for 1 task.");
    assert.equal((await cluster.queue("bulk")).ready, 1);
  });

  test("below a path of nginx, a queue with a slash is shown and paused", (page) =>
    cluster.behindNginx(async () => {
      await cluster.create("team/mail");
      await open(page, "queues/team%2Fmail");
      await press(page, "Pause team/mail");
      await until("it is paused", async () => (await cluster.queue("team/mail")).paused);
    }));

  test("the keyboard is enough", async (page) => {
    await cluster.create("keys", 3);
    await cluster.createDead("keys", 1, "not to be cancelled");
    await open(page, "overview");
    await page.keyboard.type("gw");
    await sees(page.locator("h1"), "Workers");
    await page.keyboard.type("?");
    await sees(page.getByRole("dialog"), "Select the row");
    await page.keyboard.press("Escape");
    await page.keyboard.type("/queue:keys\n");
    await sees(page, "not to be cancelled");
    await page.keyboard.type("jxjjxkx");
    await sees(page, "3 selected");
    await page.getByRole("button", { name: "Cancel" }).press("Enter");
    await sees(page.getByRole("dialog", { name: "Cancel 2 tasks?" }), "It does not apply to 1 other.");
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await isTold(page, "2 tasks cancelled.");
  });
});
