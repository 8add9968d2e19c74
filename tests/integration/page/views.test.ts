// Every view: empty and full of hostile strings, wide and narrow, light and dark, in three languages.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { firstVisit } from "./browser.ts";
import { assertAccessible, assertFits } from "./checks.ts";
import { browser, cluster, open, press, region, sees, suite, test, withPage } from "./suite.ts";

const hostile = (what: string) =>
  `"'></pre><img src=x onerror=alert(1)><script>alert(2)</script>\u202e مهمة 任务 ${what}`;
// Filter the stream, so that its rate limit never skips the expected event.
const HEARD = "events?queue=heard";
const LONG_QUEUE = `javascript:/${"w".repeat(180)}`;

/** Fills the cluster. Returns each view with the texts that it must then show. */
async function fill(): Promise<[string, string[]][]> {
  const fields = { taskName: hostile("name"), taskType: "<img src=x onerror=alert(3)>", payload: hostile("payload") };
  const [done] = await cluster.create(LONG_QUEUE, 3, fields);
  const claim = () => cluster.claim(LONG_QUEUE, hostile("worker"));
  await cluster.report(await claim(), "complete", { result: hostile("result") });
  const dead = await claim();
  await cluster.report(dead, "fail", { reason: hostile("error"), dead: true });
  const running = await claim();
  await cluster.report(running, "progress", { percent: 40, text: hostile("progress") });
  const [child] = await cluster.create("children", 1, {
    parent: running.taskId,
    parentToken: running.token,
    payload: "x".repeat(1_000_000),
  });
  await cluster.topic(LONG_QUEUE);
  const inPath = encodeURIComponent(LONG_QUEUE);
  await cluster.call("PUT", `/topics/${inPath}/subscriptions/${inPath}`, { match: ["<img/src=x>.#"] });
  return [
    [HEARD, []],
    ["overview", [hostile("worker"), hostile("error"), "Manager m2"]],
    ["tasks", [hostile("name"), hostile("error"), fields.taskType]],
    [`tasks/${done}`, [hostile("name"), hostile("payload"), hostile("result"), hostile("worker")]],
    [`tasks/${dead.taskId}`, [hostile("error")]],
    [`tasks/${running.taskId}`, [hostile("progress"), child]],
    [`tasks/${child}`, [running.taskId, "16 KiB"]],
    ["queues", [LONG_QUEUE]],
    [`queues/${inPath}`, ["round-robin", hostile("error")]],
    ["topics", [LONG_QUEUE]],
    [`topics/${inPath}`, ["<img/src=x>.#"]],
    ["dead", [hostile("error")]],
    ["workers", [hostile("worker"), running.taskId]],
    ["cluster", ["m3", LONG_QUEUE]],
    ["new", ["Manager m2"]],
  ];
}

let filling: ReturnType<typeof fill> | undefined;

async function inEveryView(page: Page, check: (view: string) => Promise<void>): Promise<void> {
  await open(page, HEARD);
  filling ??= fill();
  const views = await filling;
  await cluster.create("heard");
  await cluster.claim("heard", hostile("heard"));
  const holds = (text: string) => page.getByRole("main").getByText(text).first().waitFor({ state: "attached" });
  await holds(hostile("heard"));
  for (const [view, texts] of views) {
    await open(page, view);
    for (const text of texts) await holds(text);
    await check(view);
  }
}

suite("the views", () => {
  test("empty views teach", async (page) => {
    for (const [view, text] of Object.entries({
      overview: "Nothing needs attention.",
      tasks: `curl ${cluster.address}/api/v1/tasks`,
      "queues?prefix=x": "A queue is created with its first task.",
      topics: "No topics yet.",
      exchanges: "No exchanges yet.",
      "exchanges/amq.topic": "Nothing is bound to it.",
      dead: "No dead tasks.",
      workers: "baton consume -q default",
      "events?queue=x": "Events show here",
      "nowhere/%": "There is nothing at this address.",
    })) {
      await open(page, view);
      await sees(page, text);
    }
  });

  test("the first load is under 200 KB and under a strict policy", async (page) => {
    const { bytes } = await firstVisit(browser, cluster.address);
    assert.ok(bytes > 10_000 && bytes < 200_000, `${bytes} bytes`);
    const policy = (await page.goto(cluster.address))?.headers()["content-security-policy"] ?? "";
    assert.match(policy, /default-src 'none'/);
    assert.doesNotMatch(policy, /unsafe|\*/);
  });

  test("hostile strings are text in every view, and axe finds nothing", async (page) => {
    await inEveryView(page, async (view) => {
      assert.equal(
        await page
          .locator(
            "body :is(img, script), a:not([href^='#/'], [download], [href='docs/index.html'], [href='docs/guides/backups.html'], .needs [href^='docs/runbooks/'])",
          )
          .count(),
        0,
        view,
      );
      await assertFits(page, view);
      await assertAccessible(page, view);
    });
    await press(page, "Keys and filters");
    await assertAccessible(page, "help");
  });

  test("bindings and headers are text", async (page) => {
    const binding = { destination: "gen", kind: "queue", key: hostile("key"), arguments: { a: "<img>" }, messages: 7 };
    const bindings = [{ ...binding, poolQueue: "amq+adhoc.1" }];
    const exchanges = [{ name: LONG_QUEUE, type: "topic", alternate: hostile("alternate"), bindings }];
    const headers = { amqp: { routingKey: "<img src=x>" }, headersBase64: "QU1RUA==" };
    await page.route("**/api/v1/exchanges", (route) => route.fulfill({ json: { exchanges } }));
    await page.route("**/api/v1/exchanges/*", (route) => route.fulfill({ json: exchanges[0] }));
    await page.route("**/api/v1/tasks/*/headers", (route) => route.fulfill({ json: headers }));
    const [task] = await cluster.create("headed");
    for (const [view, text] of Object.entries({
      exchanges: LONG_QUEUE,
      "exchanges/shop": hostile("key"),
      [`tasks/${task}`]: headers.amqp.routingKey,
    })) {
      await open(page, view);
      await sees(page, text);
      assert.equal(await page.locator("body :is(img, script)").count(), 0, view);
      await assertFits(page, view);
      await assertAccessible(page, view);
    }
  });

  test("hostile strings in the address are text", async (page) => {
    for (const view of ["tasks/", "queues/", "topics/", "tasks?q=", "events?queue="]) {
      await page.goto("about:blank");
      await page.goto(`${cluster.address}/#/${view}${encodeURIComponent(hostile("address"))}`);
      await page.getByRole("main").getByRole("alert").waitFor();
      assert.equal(await page.locator("body :is(img, script)").count(), 0, view);
    }
  });

  test("every view fits a narrow screen, dark and in German, and axe finds nothing", async (page) => {
    await page.setViewportSize({ width: 390, height: 844 });
    await page.emulateMedia({ colorScheme: "dark" });
    await open(page, "cluster");
    await page.getByLabel("Language").selectOption("de");
    await inEveryView(page, async (view) => {
      await assertFits(page, view);
      await assertAccessible(page, view);
    });
  });

  test("a banner tells of chaos", async (page) => {
    await open(page, "queues");
    assert.equal(await page.locator(".chaos").count(), 0);
    const info = { ...(await cluster.call<object>("GET", "/info")), chaos: "delay=50ms,again=2%,cut=1%" };
    await page.route("**/api/v1/info", (route) => route.fulfill({ json: info }));
    await sees(page.getByRole("banner"), "Chaos is on (delay=50ms,again=2%,cut=1%)");
    await page.setViewportSize({ width: 390, height: 844 });
    await assertFits(page, "chaos");
    await assertAccessible(page, "chaos");
  });

  test("language and theme are the browser's until they are chosen", async (page) => {
    const background = (of: Page) => of.evaluate(() => getComputedStyle(document.body).backgroundColor);
    const [id] = await cluster.create("spoken");
    await open(page, `tasks/${id}`);
    await sees(region(page, "History"), "created");
    const light = await background(page);

    await withPage({ locale: "zh-CN", colorScheme: "dark" }, async (other) => {
      await open(other, `tasks/${id}`);
      await sees(other, "没有工作节点在领取此队列的任务。");
      assert.equal(await other.getAttribute("html", "lang"), "zh");
      assert.notEqual(await background(other), light);

      await press(other, "深色主题");
      await other.getByLabel("语言").selectOption("de");
      await sees(region(other, "Verlauf"), "angelegt");
      await other.reload();
      await sees(other, "Kein Worker fragt nach Aufgaben dieser Queue.");
      assert.equal(await background(other), light);
    });
  });
});
