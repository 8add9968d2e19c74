// The operator's question, in the situations that raise it: is work getting done, and if not, what is in the way?
import assert from "node:assert/strict";
import type { Locator, Page } from "playwright-core";
import type { Past, Queue, Settings, Task } from "../../../web/src/api/types.ts";
import { isYounger, perSecond, quietFor, rate } from "../../../web/src/live/rate.ts";
import { assertAccessible } from "./checks.ts";
import { until } from "./cluster.ts";
import { cluster, open, press, region, row, sees, suite, test, warnOf } from "./suite.ts";

const needs = (page: Page) => region(page, "Needs attention");
const figure = (page: Page, name: string) => page.locator(".figures > div", { has: page.getByRole("img", { name }) });
const settingsOf = async (queue: string) =>
  (await cluster.call<{ settings: Settings }>("GET", `/queues/${queue}`)).settings;

async function assertOnScreen(what: Locator): Promise<void> {
  const [box, screen] = [await what.boundingBox(), what.page().viewportSize()];
  assert.ok(box && screen && box.x >= 0 && box.x + box.width <= screen.width && box.y + box.height <= screen.height);
}

/** The items begin with these texts, in this order. Others may stand between them. */
async function assertOrder(page: Page, ...beginnings: string[]): Promise<void> {
  for (const text of beginnings) await sees(needs(page), text);
  const items = await needs(page).getByRole("listitem").allInnerTexts();
  assert.deepEqual(
    items.flatMap((item) => beginnings.filter((text) => item.startsWith(text))),
    beginnings,
  );
}

/** Runs in the page. A curve has colour, which the grid and the labels have not. */
function hasCurve(canvas: HTMLCanvasElement): boolean {
  const pixels = canvas.getContext("2d")?.getImageData(0, 0, canvas.width, canvas.height * 0.7).data ?? [];
  for (let at = 0; at < pixels.length; at += 4)
    if ((pixels[at + 3] ?? 0) > 128 && Math.abs((pixels[at] ?? 0) - (pixels[at + 1] ?? 0)) > 60) return true;
  return false;
}

/** The center takes a minute to call a queue stalled, so these answers replace the manager's. They are read at each request. */
async function answerWith(page: Page, answers: Record<string, object>): Promise<void> {
  const pathOf = (url: URL) => url.pathname.replace("/api/v1/", "");
  await page.route(
    (url) => pathOf(url) in answers,
    (route) => route.fulfill({ json: answers[pathOf(new URL(route.request().url()))] }),
  );
}

async function queueLike(name: string, fields: Partial<Queue>, because?: string, reason?: string): Promise<Queue> {
  const stalled = fields.flow && { duration: 75, taskId: "17", because, reason };
  return { ...(await cluster.queue("model")), name, stalled, ...fields };
}

suite("the operator's page", () => {
  test("a rate takes the window and the unit that make it true", async () => {
    const past = (steps: number, count: (age: number) => number): Past => {
      const done = Array.from({ length: steps }, (_, index) => count(steps - 1 - index));
      return { end: "", step: 10, lastStep: 10, done, created: [], failed: [], waiting: [], running: [] };
    };
    const said = (of: Past) => Object.values(rate(of, "done")).join(" a ");
    assert.equal(said(past(360, () => 12_040)), "1204 a second");
    assert.equal(said(past(360, (age) => (age % 7 === 3 ? 28 : 0))), "24 a minute");
    assert.equal(said(past(360, (age) => (age % 30 === 0 ? 1 : 0))), "12 a hour");
    assert.equal(said(past(1, () => 4)), "4 a minute", "ten seconds are not taken for a minute");
    const young = past(1, () => 0);
    assert.equal(said(young), "0 a minute");
    assert.deepEqual(
      [
        isYounger(young, "minute"),
        isYounger(
          past(360, () => 0),
          "hour",
        ),
      ],
      [true, false],
    );
    assert.deepEqual(perSecond({ ...past(1, () => 60), step: 300, lastStep: 30 }, "done"), [2]);
    const stopped = past(360, (age) => (age >= 30 ? 1000 : 0));
    assert.equal(said(stopped), "0 a minute");
    assert.equal(quietFor(stopped, "done"), 300);
  });

  test("the headlines tell slow work, and the charts open filled", async (page) => {
    await cluster.create("slow", 30);
    const claims = await Promise.all(Array.from({ length: 29 }, () => cluster.claim("slow", "ada")));
    const done = claims.splice(0, 27);
    await Promise.all(done.map((claim) => cluster.report(claim, "complete")));
    await open(page, "overview");
    // The window is a minute and up to a step more, so a center that has run for long says a little less.
    await sees(figure(page, "Done"), /^2[3-7] a minute$/);
    await sees(figure(page, "Running"), /^2$/);
    await sees(figure(page, "Waiting"), /^1$/);
    await sees(figure(page, "Failing"), "0 queues");
    await sees(region(page, "Latest events").locator("tr", { hasText: "completed" }), "done");

    for (const span of ["Last hour", "Last day"]) {
      await open(page, "queues/slow");
      await page.getByRole("link", { name: span }).click();
      await page.reload();
      const chart = page.getByRole("img", { name: "Tasks and failed attempts a minute" }).locator("canvas");
      await until(`the chart of the ${span} has a curve`, () => chart.evaluate(hasCurve));
    }
    await sees(page.locator(".queue-counts div", { hasText: "done" }), "27");
    await sees(region(page, "Workers"), "ada");
    claims.push(await cluster.claim("slow", "ada"));
    await Promise.all(claims.map((claim) => cluster.report(claim, "complete")));
  });

  test("failing tasks are seen before they are dead, and lost workers and managers before them", async (page) => {
    await cluster.createDead("old", 4, "long ago");
    await cluster.call("PATCH", "/queues/mail", { maxAttempts: 25, backoffMin: "1h", backoffMax: "1h" });
    await cluster.order("agent", "sender", "m2", "-q", "mail");
    await cluster.create("mail", 5, { taskType: "SHELL", payload: "echo no route to host >&2; exit 1" });
    await open(page, "overview");
    const failing = "SHELL in mail: 5 tasks are retrying; all recent attempts failed: exit code 1: no route to host";
    await assertOrder(page, failing, "4 dead tasks in old");
    await sees(needs(page), "Pause the queue");
    await sees(figure(page, "Failing"), "1 queue");
    await figure(page, "Failing").getByRole("link", { name: "5 retrying" }).click();
    await until("they are listed", async () => (await page.locator("tbody tr").count()) === 5);

    await open(page, "overview");
    await cluster.order("kill", "sender");
    await cluster.order("kill", "m3");
    await assertOrder(
      page,
      "All work has stopped.",
      "Manager m3 has been unreachable",
      "No worker is connected",
      failing,
      "4 dead tasks in old",
    );
    await assertOnScreen(needs(page).getByText("New tasks are still accepted and stored. Start a worker"));
    await cluster.order("start", "m3");

    await open(page, "queues/mail");
    await sees(page.locator(".facts div", { hasText: "Failed since" }), /^5$/);
    await sees(page.locator(".facts div", { hasText: "Latest failure" }), "no route to host");
    const { tasks } = await cluster.call<{ tasks: Task[] }>("GET", "/tasks?queue=mail");
    await open(page, `tasks/${tasks[0]?.taskId}`);
    await sees(page, /will be retried in (\d+ min \d\d s|1 h 00 min)/);
  });

  test("timeouts among successes are seen", async (page) => {
    await cluster.create("mixed", 1, { executionTimeout: "1s", maxExpiries: 1 });
    await cluster.claim("mixed");
    await until("it has timed out", async () => (await cluster.queue("mixed")).timedOutAttempts > 0);
    await cluster.create("mixed");
    await cluster.report(await cluster.claim("mixed"), "complete");

    await open(page, "overview");
    await sees(needs(page), "mixed: the latest failure: timeout");
  });

  test("a stopped or slow queue is marked in the list, and has its warning in its own view", async (page) => {
    const failures = { failuresInARow: 190, lastFailure: { reason: "given back", age: 0 } };
    const keyed = await queueLike("keyed", { flow: "slow", claimed: 1, blocked: 9 }, "order_key", "task 16 is <dead>");
    const queues = [
      keyed,
      await queueLike("lengthy", { flow: "busy", claimed: 1, ready: 5 }, "no_consumer", "all are at work"),
      await queueLike("nacked", { flow: "stopped", ready: 1, ...failures }, "no_consumer", "all are at work"),
      await queueLike("parked", { flow: "stopped", paused: true, ready: 1 }, "paused", "it is paused"),
      await queueLike("unsure", { flow: "stopped", held: 1 }, "decision", "a person decides"),
    ];
    await answerWith(page, { queues: { queues }, "queues/keyed": keyed, workers: { workers: [] } });
    await warnOf(
      page,
      { kind: "queue_stopped", text: "Queue nacked has stopped.", facts: { queue: "nacked" } },
      { kind: "queue_slow", text: "Queue keyed is slow.", advice: "Task 16 is <dead>.", facts: { queue: "keyed" } },
    );
    await open(page, "overview");
    await sees(figure(page, "Failing"), "3 queues");
    await open(page, "queues");
    assert.match(await row(page, "unsure").innerText(), /stopped.*A person decides/s);
    await sees(row(page, "lengthy"), "busy");
    await open(page, "queues/keyed");
    await sees(needs(page), "Task 16 is <dead>");
    assert.doesNotMatch(await needs(page).innerText(), /nacked/);
  });

  test("a warning has its runbook, and is translated unless its kind is new to the page", async (page) => {
    const facts = { host: "h3", managers: "m3", centers: "c3", seconds: 124, degraded: 3, tolerates: 0 };
    await warnOf(
      page,
      { kind: "host_down", text: "Host h3 is down.", advice: "Check it.", runbook: "manager-down", facts },
      { kind: "of_tomorrow", text: "Something <new> is wrong." },
    );
    await open(page, "overview");
    await assertOrder(page, "Host h3 is down.", "Something <new> is wrong.");
    const runbook = needs(page).getByRole("link", { name: "Runbook" });
    assert.equal(await runbook.getAttribute("href"), "docs/runbooks/manager-down.html");
    await page.getByLabel("Language").selectOption("de");
    await sees(
      page,
      /Seit 2 Min. 04 s ist Host h3 nicht erreichbar.*Manager m3, Center c3.*Bei 3 Shards.*Kein weiteres/s,
    );
    await sees(page, "Something <new> is wrong.");
  });

  test("the busiest queues, topics and exchanges show rates", async (page) => {
    const quick = await queueLike("quick", {});
    const queues = [...[1, 2, 3, 4, 5].map((ready) => ({ ...quick, name: `idle${ready}`, ready })), quick];
    const topic = { name: "t", shard: 9, leader: "m1", end: 1, keepAge: 0, keepBytes: 0, subscriptions: [] };
    const binding = { destination: "q", kind: "queue", key: "", arguments: {}, messages: 0 };
    const exchange = { name: "x", type: "topic", bindings: [binding] };
    await answerWith(page, {
      queues: { queues },
      topics: { topics: [topic] },
      "topics/t": topic,
      exchanges: { exchanges: [exchange] },
      "exchanges/x": exchange,
    });
    let now = Date.now();
    await page.clock.setFixedTime(now);
    for (const view of ["topics", "topics/t", "exchanges", "exchanges/x", "overview"]) {
      await open(page, view);
      quick.done += 70;
      topic.end += 70;
      binding.messages += 70;
      now += 10_000;
      await page.clock.setFixedTime(now);
      await page.clock.fastForward(5000);
      await sees(page.locator("table, .facts"), /^7 a second$/);
    }
    assert.deepEqual(await region(page, "Busiest queues").getByRole("link").allInnerTexts(), [
      "quick",
      "idle5",
      "idle4",
      "idle3",
      "idle2",
    ]);
  });

  test("exchanges and their queues have the names that clients wrote", async (page) => {
    const hashed = `a++${"41".repeat(16)}`;
    const names = {
      "+3Cimg+3E": "<img>",
      "a+2B20": "a+20",
      "a+FF": "a+FF",
      "a+E2+80+AE": "a+E2+80+AE",
      [hashed]: hashed,
    };
    const bindings = Object.keys(names).map((destination) => ({
      destination,
      kind: "queue",
      key: "",
      arguments: {},
      messages: 0,
    }));
    const exchange = { name: "shop/my+20caf+C3+A9", type: "topic", bindings };
    await answerWith(page, {
      exchanges: { exchanges: [exchange] },
      [`exchanges/${encodeURIComponent(exchange.name)}`]: exchange,
    });
    await open(page, "exchanges");
    await page.getByRole("link", { name: "shop/my café" }).click();
    await sees(page.locator("h1"), "shop/my café");
    await sees(page, "<img>");
    assert.deepEqual(await page.locator("tbody a").allInnerTexts(), Object.values(names));
  });

  test("what is folded opens, and a delayed task says when it will be ready", async (page) => {
    const queues = ["fold-1", "fold-2", "fold-3", "fold-4"];
    for (const queue of queues) {
      await cluster.create(queue);
      await cluster.call("POST", `/queues/${queue}/pause`, {});
    }
    await cluster.create("fold-1", 1, { delay: "300d" });
    await open(page, "overview");
    await needs(page)
      .getByRole("button", { name: /^And \d+ more/ })
      .click();
    for (const queue of queues) await sees(needs(page), queue);

    await open(page, "tasks?q=queue:fold-1");
    await sees(page.locator("tbody"), /(299|300)\sd/);
    for (const queue of queues) {
      await cluster.call("POST", `/queues/${queue}/purge`, {});
      await cluster.call("POST", `/queues/${queue}/resume`, {});
    }
  });

  test("ages are right in a browser whose clock is wrong", async (page) => {
    const [id] = await cluster.create("clocked", 1, { delay: "1h" });
    await page.clock.setSystemTime(Date.now() + 3_600_000);
    await open(page, "tasks?q=queue:clocked");
    assert.match(await row(page, id).locator("time").innerText(), /^\d+ s/);
  });

  test("a dropped write and an older center are told", async (page) => {
    await cluster.order("drop", "m1");
    await open(page, "overview");
    await sees(needs(page), "Manager m1 dropped 1 unfinished write");
    await page.route("**/api/v1/past*", (route) =>
      route.fulfill({ status: 501, contentType: "application/problem+json", json: { code: "unsupported_version" } }),
    );
    await page.reload();
    await sees(needs(page), "The center is older than this page");
    await sees(figure(page, "Failing"), /^–$/);
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });

  test("events are there after a reload, with the routine ones folded, and page back", async (page) => {
    const [id] = await cluster.create("told");
    const { token } = await cluster.claim("told");
    const operate = (what: string) =>
      fetch(`${cluster.address}/api/v1/tasks/${id}/claims/${token}/${what}`, {
        method: "POST",
        body: what === "checkpoint" ? '{"checkpoint": "x"}' : "",
      });
    for (const what of ["checkpoint", "checkpoint", "checkpoint"]) await operate(what);
    await cluster.call("DELETE", `/tasks/${id}`);
    for (const what of ["complete", "fail"]) assert.equal((await operate(what)).status, 409);
    const later = await cluster.create("told", 250);

    await open(page, `events?task=${id}`);
    await sees(row(page, "cancelled"), "old token refused");
    await sees(page, "checkpoint saved (3 ×)");
    const statuses = await page.locator("tbody .state").filter({ visible: true }).allInnerTexts();
    assert.deepEqual(
      statuses.map((status) => status.trim()),
      ["cancelled", "claimed", "claimed", "ready"],
    );
    await sees(page.locator("tbody"), /work began.*handed to a worker/);
    assert.equal(await page.locator("tbody tr").count(), statuses.length);

    await open(page, `tasks/${id}`);
    await sees(region(page, "History").locator("li", { hasText: "cancelled" }), "old token refused (2 ×)");

    await page.route("**/events/past*", (route) => route.abort(), { times: 1 });
    await open(page, "events?queue=told");
    await page.getByRole("alert").waitFor();
    await sees(page, String(later.at(-1)));
    // A live event pushes the oldest row over to the next page.
    const [live] = await cluster.create("told");
    await sees(page, live);
    const ids = await page.locator("tbody .id").allInnerTexts();
    await page.getByRole("link", { name: "Older" }).click();
    await sees(page, id);
    ids.push(...(await page.locator("tbody .id").allInnerTexts()));
    assert.deepEqual(ids.reverse(), [id, id, id, id, ...later, live]);
  });

  test("a queue's settings are edited in words and units", async (page) => {
    await cluster.queue("tuned");
    const before = await settingsOf("tuned");
    await open(page, "queues/tuned");
    const field = (name: string) => page.getByLabel(name, { exact: true });
    assert.equal(await field("Each wait grows by").inputValue(), "2");
    assert.equal(await field("Unfinished tasks").and(page.getByPlaceholder("no limit")).inputValue(), "");

    for (const [name, wrong] of [
      ["Lease", "90s"],
      ["Lease", "1.000"],
      ["Lease", "0.0001"],
      ["Size of their payloads", "2,5"],
      ["Kept at most", "10k"],
      ["Kept at most", "2,5"],
    ] as const) {
      await field(name).clear();
      await field(name).pressSequentially(wrong);
      assert.equal(await field(name).and(page.locator(":invalid")).inputValue(), wrong);
      await press(page, "Revert");
    }
    await field("Lease").fill("1,5");
    await field("Unit: Lease").selectOption("min");
    await field("Size of their payloads").fill("64");
    await field("Unit: Size of their payloads").selectOption("MiB");
    await field("A task whose attempt was interrupted").selectOption("waits for a person");
    await cluster.call<Queue>("PATCH", "/queues/tuned", { weight: 7 });
    await page.getByRole("link", { name: "Last day" }).click();
    await press(page, "Save");
    await sees(page.getByRole("status"), "3 settings of tuned changed.");
    const changed = { lease: 90, maxBytes: 64 * 2 ** 20, onUncertain: "hold" };
    assert.deepEqual(await settingsOf("tuned"), { ...before, weight: 7, ...changed });
    await press(page, "Undo");
    await until("it is undone", async () => (await field("Lease").inputValue()) === "30");
    assert.deepEqual(await settingsOf("tuned"), { ...before, weight: 7 });

    await field("Remembered at most").fill("10");
    await press(page, "Save");
    await press(page.getByRole("dialog", { name: "Keep less than before?" }), "Go back");
    await press(page, "Revert");

    await field("Lease").fill("1");
    await field("Kept at most").fill("10");
    await press(page, "Save");
    await press(page.getByRole("dialog", { name: "Keep less than before?" }), "Yes, save");
    await sees(page.getByRole("status"), /lease.*3 ?s/i);
    assert.equal(await field("Kept at most").inputValue(), "10");
  });

  test("a queue says how far back its results reach, and its dead tasks can be made to expire", async (page) => {
    await cluster.createDead("mortal", 2, "no signal");
    await open(page, "queues/mortal");
    await sees(page.getByRole("main"), "their age (keepAge)");
    await cluster.call<Queue>("PATCH", "/queues/mortal", { keepCount: 0 });
    await sees(page.getByRole("main"), "their number (keepCount)");

    await page.getByLabel("Dead tasks are discarded after", { exact: true }).fill("1");
    await page.getByLabel("Unit: Dead tasks are discarded after").selectOption("s");
    await press(page, "Save");
    await press(page.getByRole("dialog", { name: "Keep less than before?" }), "Yes, save");
    await until("they have expired", async () => (await cluster.call<Queue>("GET", "/queues/mortal")).dead === 0);
  });

  test("a phone keeps the telling columns and the way to a new task, and the header leads to the docs", async (page) => {
    await cluster.createDead("phone", 3, "no signal");
    await page.setViewportSize({ width: 390, height: 844 });
    await open(page, "queues?prefix=phone");
    await assertOnScreen(page.getByRole("columnheader", { name: "dead" }));
    await assertOnScreen(row(page, "phone").getByRole("link", { name: "3" }));
    await open(page, "events?queue=phone");
    await assertOnScreen(page.getByRole("columnheader", { name: "What happened" }));
    await sees(row(page, "marked as dead: no signal").locator(".state"), "dead");
    await open(page, "overview");
    const header = page.getByRole("banner");
    await assertOnScreen(header.getByRole("link", { name: "New task" }));
    assert.doesNotMatch((await header.textContent()) ?? "", /[0-9a-f]{8}/);
    const [docs] = await Promise.all([page.waitForEvent("popup"), header.getByRole("link", { name: "Docs" }).click()]);
    await sees(docs.locator("h1"), "The Baton manual");
  });

  test("a page that is loaded without the center says that first", async (page) => {
    await cluster.order("kill", "center");
    await page.goto(`${cluster.address}/#/overview`);
    const first = needs(page).getByRole("listitem").first();
    await sees(
      first,
      /^All work has stopped\. The center has been unreachable for \d+ s\. No task can start\. New tasks are still accepted\./,
    );
    await assertOnScreen(first);
    await sees(page.locator(".caption"), "The latest events cannot be read now.");
    await page.getByLabel("Language").selectOption("de");
    await sees(page, /fehlt das Center\..*Starte das Center neu/);
    await cluster.order("start", "center");
    await sees(page.getByRole("banner"), "live");
    await page.getByText("fehlt das Center").waitFor({ state: "detached" });
  });

  test("when its own manager dies, the page names it and links to the others", async (page) => {
    await until("all managers are up", async () =>
      (await cluster.call<{ managers: { up: boolean }[] }>("GET", "/managers")).managers.every(({ up }) => up),
    );
    await Promise.all([page.waitForResponse("**/managers"), open(page, "dead")]);
    await cluster.order("kill", "m1");
    await sees(needs(page), "Manager m1, which serves this page, does not answer.");
    assert.deepEqual(await needs(page).getByRole("link").allInnerTexts(), ["Manager m2", "Manager m3"]);
    const other = new URL(String(await needs(page).getByRole("link").first().getAttribute("href")));
    assert.equal(other.hash, "#/dead");
    assert.equal((await (await fetch(new URL("api/v1/info", other))).json()).manager, "m2");
    await assertAccessible(page, "the outage");
    await cluster.order("start", "m1");
    await needs(page).waitFor({ state: "detached" });
  });
});
