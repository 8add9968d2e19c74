// Every manager serves the manual.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { assertAccessible, assertFits } from "./checks.ts";
import { crawl } from "./links.ts";
import { cluster, open, press, region, sees, suite, test } from "./suite.ts";

suite("the help", () => {
  test("behind a proxy no link is dead, and all of it is under 2 MB", () =>
    cluster.behindNginx(async () => {
      const texts = await crawl(`${cluster.address}/`, "docs/index.html");
      const has = (page: string) => texts.has(`${cluster.address}/docs/${page}.html`);
      assert.ok(has("project/packages/python/index") && !has("internals/testing"));
      const all = [...texts].filter(([file]) => !file.endsWith(".svg")).join("");
      assert.doesNotMatch(all, /<[^<>]* style=/, "the policy allows no inline style");
      assert.ok([...texts.values()].join("").length < 2_000_000);

      const kinds = readFileSync(`${process.env.BATON_SOURCE}/manager/service/status/kinds.h`, "utf8");
      const runbooks = kinds.match(/[\w-]+(?="},)/g) ?? [];
      assert.ok(runbooks.length > 10);
      for (const name of runbooks) assert.ok(has(`runbooks/${name}`), name);
    }));

  test("it has the page's theme, fits a narrow screen, and axe finds nothing", async (page) => {
    await page.goto(`${cluster.address}/docs/`);
    await assertAccessible(page, "contents");
    await page.getByRole("link", { name: "Back to the cluster" }).click();
    await press(page, "Dark theme");
    await page.setViewportSize({ width: 390, height: 844 });
    await page.goto(`${cluster.address}/docs/reference/page.html`);
    assert.equal(await page.evaluate(() => getComputedStyle(document.body).colorScheme), "dark");
    await assertFits(page, "a page");
    await assertAccessible(page, "a page");
    await page.getByRole("navigation").getByRole("link", { name: "Glossary" }).click();
    await sees(page.locator("h1"), "Glossary");
  });

  test("an idle overview says how to send a task, and an item links to its runbook", async (page) => {
    await open(page, "overview");
    await sees(page, `curl ${cluster.address}/api/v1/tasks`);
    await cluster.create("mail", 2);
    await page.getByText("No task is waiting or running.").waitFor({ state: "detached" });
    await cluster.report(await cluster.claim("mail"), "fail", { dead: true });
    const item = region(page, "Needs attention").locator("li", { hasText: "1 dead task" });
    const [runbook] = await Promise.all([
      page.waitForEvent("popup"),
      item.getByRole("link", { name: "Runbook" }).click(),
    ]);
    await sees(runbook.locator("h1"), "Tasks keep failing");
  });

  test("/docs.txt, which released pages link to, still answers", async (page) => {
    await page.goto(`${cluster.address}/docs.txt`);
    await sees(page, "## Filters");
  });
});
