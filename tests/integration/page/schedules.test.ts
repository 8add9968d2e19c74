// Schedules on the page: their life, long lists, overdue schedules, and clusters that are too old for them.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import type { Schedule } from "../../../web/src/api/types.ts";
import { assertAccessible, assertFits } from "./checks.ts";
import { until } from "./cluster.ts";
import { cluster, open, press, region, row, sees, suite, test, warnOf } from "./suite.ts";

const HOSTILE = "<img/src=x/onerror=alert(1)>";
const LIST = /\/api\/v1\/schedules\?/;
// Half a year away, so that it never comes during a test.
const CRON = `30 4 15 ${((new Date().getMonth() + 6) % 12) + 1} *`;

const pathOf = (name: string) => `schedules/${encodeURIComponent(name)}`;
const set = (name: string, fields: object = {}) =>
  cluster.call<Schedule>("PUT", `/${pathOf(name)}`, { queue: "reports", cron: CRON, ...fields });
const follow = (page: Page, name: string) => page.getByRole("link", { name, exact: true }).click();
const lists = (page: Page, names: string[]) =>
  until(
    `the list has ${names}`,
    async () => `${await page.locator("td:first-child a").allInnerTexts()}` === `${names}`,
  );

suite("schedules on the page", () => {
  test("an older center or manager does no harm", async (page) => {
    for (const [code, status] of Object.entries({ unsupported_version: 501, not_found: 404 })) {
      const json = { code, detail: "refused" };
      await page.route(LIST, (route) => route.fulfill({ status, contentType: "application/problem+json", json }));
      await open(page, "overview");
      await sees(page, "Nothing needs attention.");
      await page.keyboard.type("gs");
      await sees(page, "This cluster is too old for schedules.");
    }
  });

  test("a schedule is paused, run, found from its run, resumed and removed", async (page) => {
    const name = "eu/report+sums";
    const { nextTimes } = await set(name, { zone: "Asia/Kathmandu", payload: "all sums", priority: 8, app: "shop" });
    await open(page, "schedules");
    assert.equal(await row(page, name).locator("time").getAttribute("datetime"), nextTimes[0]);
    await follow(page, name);
    for (const text of ["04:30:00 GMT+5:45", CRON, "all sums", "priority: 8", "No runs found."]) await sees(page, text);

    await press(page, "Pause");
    await sees(page.locator("h1"), "paused");
    await press(page, "Run now");
    await press(page.getByRole("dialog"), "Yes, run now");
    const { taskId } = await cluster.claim("reports");
    await region(page, "Latest runs").getByRole("link", { name: taskId }).click();
    await follow(page, name);
    await press(page, "Resume");
    await region(page, "Next times").waitFor();

    await press(page, "Remove");
    await sees(page.getByRole("dialog"), "Remove it from the application's code too");
    await press(page.getByRole("dialog"), "Yes, remove");
    await sees(page, "baton schedule set report -q default");
  });

  test("a schedule shows its last outcome, and warns of two restricted day fields", async (page) => {
    await set("nightly", { queue: "nights", cron: CRON.replace(/\*$/, "sat") });
    await cluster.call("POST", "/schedules/nightly/run");
    const claim = await cluster.claim("nights");
    await cluster.report(claim, "fail", { dead: true });
    await open(page, "schedules");
    await row(page, "nightly").getByTitle("dead", { exact: true }).waitFor();
    await follow(page, "nightly");
    await sees(page, "Both day fields are restricted");
    await page.locator("dd", { hasText: claim.taskId }).getByTitle("dead", { exact: true }).waitFor();
    await fetch(`${cluster.address}/api/v1/${pathOf("nightly")}`, { method: "DELETE" });
  });

  test("a long list has pages and filters, and starts at any name", async (page) => {
    const names = Array.from({ length: 52 }, (_, index) => `a${index + 10}`);
    await Promise.all(names.map((name) => set(name, { app: name })));
    await open(page, "schedules");
    await lists(page, names.slice(0, 50));
    await follow(page, "Next page");
    await lists(page, names.slice(50));
    await page.getByLabel("Start at name").fill("a5");
    await page.keyboard.press("Enter");
    await lists(page, names.slice(40));
    await page.getByLabel("Application").fill("a55");
    await page.keyboard.press("Enter");
    await lists(page, ["a55"]);
    await follow(page, "Show only overdue");
    await sees(page, "No schedule matches.");
  });

  test("a search that has not reached the end says so", async (page) => {
    await page.route(LIST, (route) => route.fulfill({ json: { schedules: [], next: "more" } }));
    await open(page, "schedules?queue=rare");
    await sees(page, "The next page searches further.");
  });

  // It takes 30 s to become overdue and a minute to go back, so these answers replace the manager's.
  test("an overdue schedule is found beyond the first page, and tells its problem as text", async (page) => {
    const name = "w".repeat(160);
    const late: Schedule = {
      ...(await set(name, { app: HOSTILE, payload: HOSTILE, taskType: HOSTILE })),
      zone: "Unknown/To_The_Browser",
      overdue: true,
      skipped: 1234,
      problem: HOSTILE,
      nextTimes: [new Date(Date.now() - 9_000_000).toISOString()],
      setBack: { from: "2041-06-15T00:00:00Z", to: "2021-06-15T00:00:00Z" },
    };
    await page.route(LIST, (route, request) =>
      route.fulfill({
        json: request.url().includes("cursor=w") ? { schedules: [late] } : { schedules: [], next: "w" },
      }),
    );
    await page.route(`**/api/v1/${pathOf(name)}`, (route) => route.fulfill({ json: { ...late, runs: [] } }));
    const text = `Schedule ${name} is overdue by 2 h 30 min.`;
    await warnOf(page, { kind: "schedule_overdue", text, advice: HOSTILE, facts: { schedule: name } });
    await open(page, "overview");
    const need = region(page, "Needs attention").locator("li", { hasText: `${name} is overdue by 2 h` });
    await sees(need, HOSTILE);
    await need.locator("a[href^='#/']").click();
    await sees(page, /had reached Jun \d+, 2041.* went on from Jun \d+, 2021/);

    await page.setViewportSize({ width: 390, height: 844 });
    await page.getByLabel("Language").selectOption("de");
    for (const view of [pathOf(name), "schedules"]) {
      await open(page, view);
      for (const text of [/^\s*überfällig$/, "vor 2 Std.", "1.234", HOSTILE]) await sees(page, text);
      assert.equal(await page.locator("body img").count(), 0);
      await assertFits(page, view);
      await assertAccessible(page, view);
    }
  });
});
