// Under --auth the page asks for a secret, and offers only what its user may do.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { describe, it } from "node:test";
import type { Page } from "playwright-core";
import { launch } from "./browser.ts";
import { assertFits } from "./checks.ts";
import { PATIENCE_MS } from "./cluster.ts";

const daemons = spawn(String(process.env.BATON_DAEMONS), ["secured"], { stdio: ["pipe", "pipe", "inherit"] });
const lines = createInterface(daemons.stdout)[Symbol.asyncIterator]();
const answer = async () => JSON.parse((await lines.next()).value ?? assert.fail("daemons.py has ended"));
const { pages, key } = (await answer()) as { pages: [string, string]; key: string };
// Chromium trusts only the keys of these managers.
const browser = await launch(`--ignore-certificate-errors-spki-list=${key}`);

/** Runs the program as admin, and returns what it has printed. */
async function baton(...words: string[]): Promise<string> {
  daemons.stdin.write(`${JSON.stringify(words)}\n`);
  return answer();
}

async function logIn(page: Page, secret: string): Promise<void> {
  await page.getByLabel("Secret").fill(secret);
  await page.getByRole("button", { name: "Log in" }).click();
}

async function as(user: string, rights: string[], body: (page: Page) => Promise<void>): Promise<void> {
  await baton("user", "add", user, ...rights.flatMap((right) => ["--allow", right]));
  const page = await browser.newPage({ locale: "en-US", viewport: { width: 1440, height: 900 } });
  const faults: unknown[] = [];
  page.on("pageerror", (error) => faults.push(error));
  page.setDefaultTimeout(PATIENCE_MS);
  await page.goto(pages[0]);
  await logIn(page, `baton_${"0".repeat(64)}`);
  await page.getByRole("alert").getByText("The secret is not known").waitFor();
  await logIn(page, await baton("secret", "add", user));
  await page.getByRole("button", { name: `Log out ${user}` }).waitFor();
  await body(page);
  assert.deepEqual(faults, []);
  await page.close();
}

const views = (page: Page) => page.getByRole("navigation").getByRole("link").allInnerTexts();

describe("the page with users", () => {
  it("the help needs no log-in", async () => {
    const page = await browser.newPage();
    await page.goto(new URL("/docs/runbooks/cannot-connect.html", pages[0]).href);
    assert.match(await page.title(), /cannot connect/);
    await page.close();
  });

  it("a producer gets the form alone, and fills only its queues", () =>
    as("shop", ["produce:orders.*"], async (page) => {
      assert.deepEqual(await views(page), ["New task"]);
      await page.getByText("you may create tasks: orders.*").waitFor();
      await page.getByPlaceholder("orders.*").fill("orders.eu");
      await page.getByText("The same with curl").click();
      await page.getByText('-H "Authorization: Bearer $(cat FILE)"').waitFor();
      await page.getByRole("button", { name: "Create task" }).click();
      await page.getByRole("region", { name: "Your tasks" }).getByRole("link").click();
      await page.locator(".facts").getByText("orders.eu").waitFor();
      await baton("consume", "-q", "orders.eu", "-n", "1", "--exec", "echo shipped");
      await page.getByRole("region", { name: "Result" }).getByText("shipped").waitFor();
      assert.equal(await page.locator(".trouble, .facts a").count(), 0);
      assert.equal(await page.evaluate(() => document.cookie), "");
      await page.route("**/api/v1/info", (route) => route.abort());
      await page.getByText("Start it again, or check your network.", { exact: true }).waitFor();
    }));

  it("an operator sees its queues at every manager, with the buttons that work and who did what", () =>
    as("ops", ["look:orders.*", "look:mail", "operate:mail"], async (page) => {
      for (const queue of ["mail", "hidden"]) await baton("queue", "set", queue, "--keep", "all");
      await page.goto(`${pages[1]}/#/queues`);
      await page.getByRole("button", { name: "Pause mail" }).click();
      await page.getByRole("button", { name: "Resume mail" }).waitFor();
      assert.deepEqual(await page.locator("tbody tr td:first-child a").allInnerTexts(), ["mail", "orders.eu"]);
      assert.equal(await page.getByRole("button", { name: "Pause orders.eu" }).count(), 0);
      assert.deepEqual(await views(page), [
        "Overview",
        "Functions",
        "Tasks",
        "Queues",
        "Schedules",
        "Dead",
        "Workers",
        "Events",
      ]);
      await page.goto(`${pages[1]}/#/tasks`);
      await page.locator("tbody a[href^='#/tasks/']").first().click();
      await page.getByText("by shop").waitFor();
      assert.equal(await page.locator(".lost, .trouble").count(), 0);
      for (const queue of ["mail", "orders.eu"]) {
        const task = await baton("produce", "-q", queue, "--file-per-task", "/dev/null");
        await page.goto(`${pages[1]}/#/tasks/${task.trim()}`);
        await page.locator(".facts").getByText(queue).waitFor();
        const buttons = await page.locator("main .title .buttons button").allInnerTexts();
        assert.deepEqual(buttons, queue === "mail" ? ["Cancel", "Mark dead", "Send a signal…"] : []);
      }
      await page.getByRole("button", { name: "Log out ops" }).click();
      await page.getByLabel("Secret").waitFor();
    }));

  it("a user who only looks at some queues gets an overview of these, and has nothing to select", () =>
    as("alice", ["look:orders.*"], async (page) => {
      for (const [queue, type] of Object.entries({ "orders.eu": "ship", hidden: "pay_wages" }))
        await baton("produce", "-q", queue, "--type", type, "--file-per-task", "/dev/null");
      await page.getByRole("region", { name: "Functions" }).getByRole("link", { name: "ship" }).waitFor();
      await page.getByRole("region", { name: "Latest events" }).getByText("ship()").waitFor();
      await page.locator(".needs li").first().waitFor();
      await page.locator(".figures div", { hasText: "Waiting" }).getByText("2", { exact: true }).waitFor();
      assert.doesNotMatch(await page.innerText("main"), /pay_wages|hidden|The system now/);
      assert.equal(await page.locator(".lost, .trouble").count(), 0);
      await page.goto(`${pages[0]}/#/tasks`);
      await page.getByRole("table", { name: "Tasks" }).getByText("ship()").waitFor();
      assert.equal(await page.getByRole("checkbox").count(), 0);
    }));

  it("a topic has only the buttons that work, and a subscription needs rights on both sides", () =>
    as("reader", ["look:news.*", "consume:news.eu", "produce,operate:news.mine"], async (page) => {
      for (const topic of ["news.eu", "secret"]) await baton("topic", "create", topic);
      for (const queue of ["news.mine", "news.theirs"]) await baton("topic", "subscribe", "news.eu", "-q", queue);
      await page.goto(`${pages[0]}/#/topics`);
      await page.locator("tbody a[href^='#/topics/']").first().waitFor();
      assert.deepEqual(await page.locator("tbody a").allInnerTexts(), ["news.eu"]);
      await page.locator("tbody a").click();
      await page.getByRole("region", { name: "Events" }).getByText("live").waitFor();
      const buttons = (queue: string) => page.locator("tbody tr", { hasText: queue }).getByRole("button");
      assert.deepEqual(await buttons("news.mine").allInnerTexts(), ["Seek…", "Unsubscribe"]);
      await page.getByRole("link", { name: "news.theirs" }).waitFor();
      assert.equal(await buttons("news.theirs").count(), 0);
      assert.equal(await page.locator(".title button, .trouble").count(), 0);
      assert.ok(await page.getByLabel("Kept for", { exact: true }).isDisabled());
    }));

  it("a schedule has only the buttons that work", () =>
    as("planner", ["look:plan.*", "produce:plan.p*", "operate:plan.o", "operate:plan.po"], async (page) => {
      for (const [name, buttons] of Object.entries({
        "plan.o": ["Pause"],
        "plan.p": ["Run now"],
        "plan.po": ["Run now", "Pause", "Remove"],
      })) {
        await baton("schedule", "set", name, "-q", name, "--cron", "@yearly");
        await page.goto(`${pages[0]}/#/schedules/${name}`);
        await page.locator(".facts").getByText(name, { exact: true }).waitFor();
        assert.deepEqual(await page.locator(".title button").allInnerTexts(), buttons);
      }
    }));

  it("a user who is removed is asked to log in again", () =>
    as("root", ["admin"], async (page) => {
      await page.locator(".sentences li").first().waitFor();
      await page.getByRole("navigation").getByText("Topics").waitFor();
      assert.equal((await views(page)).length, 11);
      await page.goto(`${pages[0]}/#/workers`);
      await page
        .getByText(/baton consume .* --tls-dir DIR --secret-file FILE/)
        .first()
        .waitFor();
      await page.setViewportSize({ width: 390, height: 800 });
      await assertFits(page, "workers");
      await baton("user", "remove", "root");
      await page.getByRole("alert").getByText("it was removed").waitFor();
    }));

  it("a page that came in plain asks for no secret", async () => {
    const page = await browser.newPage({ locale: "en-US" });
    page.setDefaultTimeout(PATIENCE_MS);
    await page.addInitScript("Object.defineProperty(window, 'isSecureContext', { value: false })");
    await page.goto(pages[0]);
    await page.getByRole("alert").getByText("open this page by https://").waitFor();
    assert.equal(await page.getByLabel("Secret").count(), 0);
    await page.close();
  });

  it("the daemons have lived through it", async () => {
    await browser.close();
    daemons.stdin.end();
    assert.deepEqual(await once(daemons, "exit"), [0, null]);
  });
});
