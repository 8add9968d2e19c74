// The application on the page: its calls, functions, errors and workers, and the search by an argument.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import type { Queue, Task, TaskPage } from "../../../web/src/api/types.ts";
import { assertAccessible, assertFits } from "./checks.ts";
import { until } from "./cluster.ts";
import { cluster, open, press, region, row, sees, stateIs, suite, test } from "./suite.ts";

const hostile = (what: string) => `"'><img src=x onerror=alert(1)>任务 ${what}`;
const SEARCHES = /\/api\/v1\/tasks\?.*where=/;

const call = async (queue: string, taskType: string, payload: object, fields: object = {}) =>
  (await cluster.create(queue, 1, { taskType, payload, ...fields }))[0];

async function die(queue: string, type: string, failure: object): Promise<string> {
  const id = await call(queue, type, {});
  await cluster.report(await cluster.claim(queue), "fail", { dead: true, ...failure });
  return id;
}

async function announce(worker: string, queue: string, types: string[], fields: object = {}): Promise<void> {
  const body = JSON.stringify({ worker, serves: [{ queue, types }], ...fields });
  const headers = { "Content-Type": "application/json" };
  assert.ok((await fetch(`${cluster.address}/api/v1/workers/announce`, { method: "POST", headers, body })).ok);
}

async function search(page: Page, text: string): Promise<void> {
  await page.getByRole("searchbox").fill(text);
  await page.keyboard.press("Enter");
}

const goTo = (page: Page, name: string) => page.getByRole("navigation").getByRole("link", { name }).click();
const listed = (page: Page) => page.locator("tbody .id").allInnerTexts();
const lists = (page: Page, ...ids: string[]) =>
  until(`the list is ${ids}`, async () => String((await listed(page)).sort()) === String(ids.sort()));
const stateOf = async (id: string) => (await cluster.call<Task>("GET", `/tasks/${id}`)).state;

function requestsTo(page: Page, pattern: RegExp): string[] {
  const urls: string[] = [];
  page.on("request", (request) => pattern.test(request.url()) && urls.push(request.url()));
  return urls;
}

async function assertSound(page: Page, view: string): Promise<void> {
  assert.equal(await page.locator("body img").count(), 0, view);
  await assertAccessible(page, view);
  for (const width of [390, 1440]) {
    await page.setViewportSize({ width, height: 900 });
    await until("the charts fit", () => page.evaluate("document.documentElement.scrollWidth <= innerWidth"));
    await assertFits(page, view);
  }
}

suite("the application on the page", () => {
  test("topics and exchanges are tucked away until there is one, and an empty list of functions teaches", async (page) => {
    await open(page, "overview");
    await goTo(page, "Functions");
    await sees(page, "A function is a task's type");
    assert.doesNotMatch(await page.getByRole("navigation").innerText(), /Topics|Exchanges/);
    await goTo(page, "Queues");
    await page.getByRole("main").getByRole("link", { name: "Topics" }).click();
    await page.getByRole("button", { name: "Create topic" }).waitFor();
    await cluster.topic("first");
    await open(page, "overview");
    await page.reload();
    await sees(page.getByRole("navigation"), "Topics");
    assert.doesNotMatch(await page.getByRole("navigation").innerText(), /Exchanges/);
  });

  test("a task reads as a call, and its secrets are masked", async (page) => {
    const headers = { tenant: hostile("tenant"), "X-Auth-Token": "hunter3" };
    const id = await call(
      "calls",
      "send_invoice",
      { customer: 4875, password: "hunter2" },
      { taskName: "May", headers },
    );
    const [plain] = await cluster.create("calls", 1, { payload: "Dear Ada" });
    const odd = await call("calls", hostile("type"), { a: "<img src=x>" });
    const text = "send_invoice(customer=4875, password=***)";
    await open(page, "tasks?q=queue:calls");
    for (const shown of [text, "May"]) await sees(row(page, id), shown);
    await sees(row(page, plain), "Dear Ada");
    await sees(row(page, odd), `${hostile("type")}(a="<img src=x>")`);
    assert.doesNotMatch(await page.content(), /hunter/);
    await assertSound(page, "tasks");

    await row(page, id).getByText(text).click();
    for (const shown of [text, id]) await sees(page.locator("h1"), shown);
    for (const shown of [`tenant: ${headers.tenant}`, "X-Auth-Token: ***"]) await sees(region(page, "Headers"), shown);
    assert.doesNotMatch(await page.content(), /hunter3/);
    await assertSound(page, "a task");
    await open(page, "events?queue=calls");
    await page.reload();
    await sees(row(page, id), text);
    await sees(row(page, await call("calls", "later", { n: 1 })), "later(n=1)");
  });

  test("the calls of a page come in one request, and a parent links to its children", async (page) => {
    const parent = await call("parents", "fulfil_order", { order: 7 });
    const { token } = await cluster.claim("parents");
    await cluster.create("offspring", 50, { taskType: "reserve", payload: { item: 1 }, parent, parentToken: token });
    await open(page, `tasks/${parent}`);
    await page.getByRole("link", { name: "All children" }).click();
    await sees(page.locator("h1"), "Tasks");
    await page.reload();
    const requests = requestsTo(page, /\/calls\?/);
    await until("all are calls", async () => (await page.getByText("reserve(item=1)").count()) === 50);
    assert.ok(requests.length <= 1, String(requests));
    await page.getByText("reserve(item=1)").first().click();
    await sees(page.locator(".facts"), "fulfil_order(order=7)");
  });

  test("the overview leads to the function that fails, and to the one that no worker knows", async (page) => {
    await cluster.create("work", 3, { taskType: "quick" });
    for (let done = 0; done < 3; done++) await cluster.report(await cluster.claim("work"), "complete");
    await die("work", hostile("broken"), { reason: hostile("reason") });
    await call("typos", "sned_mail", {});
    await until("it is known to be unserved", async () => {
      await announce("mailer", "typos", ["send_mail"]);
      return /"unserved": ?true/.test(JSON.stringify(await cluster.call("GET", "/types?queue=typos")));
    });
    await open(page, "overview");
    const functions = region(page, "Functions");
    await sees(functions.locator("tr", { hasText: "sned_mail" }), "no worker knows it");
    await sees(functions.locator("tr", { hasText: "broken" }), /failing for \d/);
    assert.match(await functions.innerText(), /sned_mail.*broken.*quick/s);
    await functions.getByRole("link", { name: "broken" }).click();
    await sees(region(page, "Over time"), "Running time");
    await sees(page.locator("pre"), hostile("reason"));
    await sees(page, "1 (100 % of attempts), 1 task died");
    await assertSound(page, "a function");
    await page.getByRole("link", { name: "Dead tasks" }).click();
    await sees(row(page, "broken"), hostile("reason"));

    await open(page, "functions?queue=work");
    const first = page.locator("tbody tr").first();
    await sees(first, "broken");
    await press(page, "Done a minute");
    await sees(first, "quick");
    await sees(first, /^[\d.]+ m?s$/);
    await page.getByRole("link", { name: "Last day" }).click();
    await sees(page.locator("th"), "Last day");
    await sees(first, "quick");
    await assertSound(page, "functions");
    await open(page, "functions?queue=typos&type=sned_mail");
    await sees(page, "No worker knows this function, and 1 task waits for it.");
  });

  test("the list of functions says what is left out, and an older center gives a quiet note", async (page) => {
    await call("older", "resize", {});
    const types = await cluster.call<object>("GET", "/types?steps=true");
    await page.route("**/api/v1/types?*", (route) => route.fulfill({ json: { ...types, more: true } }));
    await open(page, "functions");
    await sees(page, "Some functions are left out");

    const json = { code: "unsupported_version", detail: "the center is too old" };
    for (const route of [/\/api\/v1\/types/, SEARCHES])
      await page.route(route, (asked) => asked.fulfill({ status: 501, contentType: "application/problem+json", json }));
    for (const view of ["overview", "functions", "tasks?q=a=1"]) {
      await open(page, view);
      await sees(page, "This needs a newer version of Baton.");
      assert.equal(await page.locator(".trouble").count(), 0, view);
    }
  });

  test("a redrive takes the tasks that were shown, and not one that has died since", async (page) => {
    const missing = { fingerprint: hostile("HttpError 404"), reason: "no such page" };
    const shown = [await die("errors", "fetch", missing), await die("errors", "fetch", { ...missing, reason: "gone" })];
    const other = await die("errors", "fetch", { fingerprint: "HttpError 503", reason: "no such page" });
    await open(page, "overview");
    await goTo(page, "Dead");
    const group = row(page, missing.fingerprint);
    await sees(group, /^2$/);
    await sees(row(page, "HttpError 503"), /^1$/);
    await assertSound(page, "dead");
    await group.locator("a[data-state=dead]").click();
    for (const task of shown) await row(page, task).waitFor();
    assert.equal(await row(page, other).count(), 0);
    await page.goBack();
    await press(group, "Redrive");
    const dialog = page.getByRole("dialog", { name: "Run 2 dead tasks again?" });
    await dialog.waitFor();
    const late = await die("errors", "fetch", missing);
    await press(dialog, "Yes, redrive");
    await sees(page.getByRole("status"), "2 tasks will run again.");
    assert.deepEqual(await Promise.all([...shown, other, late].map(stateOf)), ["ready", "ready", "dead", "dead"]);
    await sees(group, /^1$/);
  });

  test("a group shows one traceback, and keeps its place and stays open while another grows", async (page) => {
    await cluster.order("agent", "runner", "m2", "-q", "scripts");
    const payload = "seq 100 >&2; echo '<img src=x> in charge' >&2; echo ValueError >&2; exit 1";
    await cluster.create("scripts", 1, { taskType: "SHELL", payload, retryCount: 0 });
    await until("it is dead", async () => (await cluster.queue("scripts")).dead === 1);
    await cluster.order("kill", "runner");
    const logs = requestsTo(page, /\/logs/);
    await open(page, "dead?queue=scripts");
    assert.deepEqual(logs, []);
    await page.getByText("Traceback").click();
    await sees(page.locator("pre"), "<img src=x> in charge");
    await cluster.createDead("scripts", 3, "by hand");
    await sees(row(page, "by hand"), /^3$/);
    await sees(page.locator("tbody tr").first(), "<img src=x> in charge");
    await assertSound(page, "a traceback");
  });

  test("the search box finds the tasks of a customer, once", async (page) => {
    const done = await call("shop", "send_invoice", { customer: 4711, city: "New York" });
    await cluster.report(await cluster.claim("shop"), "complete");
    const nested = await call("shop", "ship", { order: { customer: 4711 } });
    await call("shop", "ship", { order: { customer: 47110 } });
    await open(page, "overview");
    for (const [text, ids] of Object.entries({
      "customer=4711": [done, nested],
      'customer=4711 city="New York"': [done],
      "customer=4711 queue:shop state:ready": [nested],
      "customer=1": [],
      "order.customer=4711": [nested],
    })) {
      await Promise.all([page.waitForResponse(SEARCHES), search(page, text)]);
      await sees(region(page, "Search"), `Finished. ${ids.length} found`);
      await lists(page, ...ids);
      if (ids.length === 0) await sees(page, "A finished task is found only while its queue keeps its payload.");
    }
    await assertSound(page, "a search");
    const searches = requestsTo(page, SEARCHES);
    await row(page, nested).getByRole("checkbox").check();
    await press(page, "Cancel");
    await press(page.getByRole("dialog"), "Yes, cancel");
    await stateIs(row(page, nested), "cancelled");
    assert.deepEqual(searches, []);
  });

  test("a search can be stopped, goes on where it was, and ends when its view is left", async (page) => {
    const id = await call("long", "ship", { parcel: 1 });
    const task = await cluster.call<Task>("GET", `/tasks/${id}`);
    // A search without an end, whose pages come when the test lets them.
    const cursors: string[] = [];
    let answer = async () => {};
    await page.route(SEARCHES, (route) => {
      const pages = cursors.push(new URL(route.request().url()).searchParams.get("cursor") ?? "");
      const progress = { searched: 1000, percent: 10, backTo: "2026-03-01T12:00:00Z", partial: false };
      const json: TaskPage = { tasks: [task], next: `c${pages}`, search: { ...progress, unreachableShards: [] } };
      answer = () => route.fulfill({ json });
    });
    const asked = (count: number) => until(`request ${count} has come`, () => cursors.length === count);
    await open(page, "tasks?q=parcel=1");
    await asked(1);
    await answer();
    await sees(region(page, "Search"), /Searching… 1 found, 1,000 payloads read. Looked back to Mar \d, 2026/);
    await lists(page, id);
    await asked(2);
    await press(page, "Stop");
    await answer();
    await sees(page, "Stopped.");
    await press(page, "Go on");
    await asked(3);
    await goTo(page, "Queues");
    await sees(page.locator("h1"), "Queues");
    await answer();
    await page.waitForResponse("**/api/v1/queues?*");
    assert.deepEqual(cursors, ["", "c1", "c1"]);
  });

  test("a bare word finds a function or a name, and a bare number gets a hint", async (page) => {
    const build = await call("words", "report_build", {});
    const send = await call("words", "report_send", {});
    const [named] = await cluster.create("words", 1, { taskName: "the report_b file" });
    await open(page, "overview");
    await page.getByRole("searchbox").fill("report");
    await sees(page.locator("search"), "report_build");
    await assertAccessible(page, "suggestions");
    for (const key of ["ArrowDown", "Enter"]) await page.keyboard.press(key);
    await lists(page, send);
    await search(page, "report_b");
    await lists(page, build);
    await page.getByRole("link", { name: "Search task names for “report_b”" }).click();
    await lists(page, named);
    await search(page, "report");
    await page.getByRole("main").getByRole("link", { name: "report_build" }).waitFor();
    await lists(page, named);
    await search(page, "4711");
    await sees(page, "write FIELD=4711");
  });

  test("a worker is one row with its host, software, functions and calls, and the form offers its functions", async (page) => {
    const profile = { host: hostile("host"), software: hostile("1.2"), concurrency: 2 };
    const tell = () => announce("painter", "images", ["crop", hostile("blur")], profile);
    await tell();
    for (const image of [1, 2]) {
      await call("images", "crop", { image });
      await cluster.claim("images", "painter");
    }
    await open(page, "overview");
    await goTo(page, "Workers");
    for (const text of [profile.host, profile.software, hostile("blur"), "crop(image=1)", "crop(image=2)"])
      await sees(row(page, "painter"), text);
    assert.equal(await row(page, "painter").count(), 1);
    await assertSound(page, "workers");

    await tell();
    await until(
      "no agent runs",
      async () => !/"status":"(IDLE|BUSY)"/.test(JSON.stringify(await cluster.call("GET", "/workers"))),
    );
    await goTo(page, "New task");
    await page.getByRole("combobox", { name: "Function" }).selectOption({ label: "crop" });
    assert.equal(await page.getByRole("group", { name: "Presets" }).count(), 0);
    await page.getByRole("textbox", { name: "Payload" }).fill('{"image": 3}');
    await press(page, "Create task");
    await region(page, "Your tasks").getByRole("link").click();
    await sees(page.locator("h1"), "crop(image=3)");
    await sees(page.locator(".facts"), "images");
  });

  test("the page asks before a queue keeps fewer payloads", async (page) => {
    const keptBytes = async () => (await cluster.call<Queue>("GET", "/queues/keeper")).settings?.keepPayloadBytes;
    await cluster.call("PATCH", "/queues/keeper", { keep: "results", keepPayloadBytes: 4096 });
    await open(page, "queues/keeper");
    await page.getByLabel("Payloads kept with results, up to", { exact: true }).fill("8");
    await press(page, "Save");
    await sees(page.getByRole("status"), "1 setting of keeper changed.");
    assert.equal(await keptBytes(), 8192);
    await page.reload();

    const keep = page.getByLabel("Finished tasks that are kept");
    await keep.selectOption("all, with payloads");
    await press(page, "Save");
    await press(page, "Undo");
    await until("it is undone", async () => (await keptBytes()) === 8192);
    await page.reload();
    await keep.selectOption("none");
    await press(page, "Save");
    await sees(page.getByRole("dialog"), "also sets the size of kept payloads to 0");
    await press(page, "Yes, save");
    await until("it is off", async () => (await keptBytes()) === 0);
  });

  test("a search says that it is partial while a shard cannot be reached", async (page) => {
    await cluster.order("baton", "sender", "m3", "produce", "-q", "far", "--file-per-task", "/dev/null");
    const near = await call("far", "ship", { depot: 9 });
    await cluster.order("kill", "m3");
    try {
      await open(page, "tasks?q=depot=9");
      await sees(page.getByRole("alert"), "This result is partial, so tasks may be missing.");
      await lists(page, near);
    } finally {
      await cluster.order("start", "m3");
    }
  });
});
