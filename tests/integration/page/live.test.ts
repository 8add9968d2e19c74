// The page shows changes in the cluster without a reload, and with few requests.
import assert from "node:assert/strict";
import type { Page, Request } from "playwright-core";
import type { Center, Manager, Shard } from "../../../web/src/api/types.ts";
import { assertAccessible, assertFits } from "./checks.ts";
import { until } from "./cluster.ts";
import { cluster, open, press, region, row, sees, stateIs, suite, test } from "./suite.ts";

/** The states of the marks that have travelled through the picture, by task. */
async function recordTrips(page: Page): Promise<Map<string, string[]>> {
  const trips = new Map<string, string[]>();
  page.on("console", (message) => {
    const [word, task = "", state = ""] = message.text().split(" ");
    if (word === "trip") trips.set(task, [...(trips.get(task) ?? []), state]);
  });
  await page.addInitScript(() =>
    new MutationObserver((changes) => {
      for (const node of changes.flatMap((change) => [...change.addedNodes])) {
        if (!(node instanceof HTMLElement && node.matches(".traveller"))) continue;
        console.log("trip", node.dataset.task, node.querySelector("svg")?.dataset.state);
      }
    }).observe(document, { childList: true, subtree: true }),
  );
  return trips;
}

/** A tab of a headless browser is never hidden, so the page is told what the browser would tell it. */
const setHidden = (page: Page, hidden: boolean) =>
  page.evaluate((value) => {
    Object.defineProperty(document, "hidden", { value, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
  }, hidden);

suite("the live page", () => {
  test("a task from the form is seen created, claimed and done", async (page) => {
    const trips = await recordTrips(page);
    await open(page, "new");
    await sees(page, "Manager m1");
    await press(page, "Create task");
    const made = region(page, "Your tasks");
    await stateIs(made, "ready");

    const claim = await cluster.claim("default", "ada");
    await stateIs(made, "claimed");
    await sees(page.locator(".node", { hasText: "ada" }), "1 claimed");
    await cluster.report(claim, "complete", { result: "hello yourself" });
    await stateIs(made, "done");
    await until("three trips", () => trips.get(claim.taskId)?.length === 3);
    assert.deepEqual([...trips], [[claim.taskId, ["ready", "claimed", "done"]]]);

    await made.getByRole("link").click();
    await sees(region(page, "Payload"), '"hello": "world"');
    await sees(region(page, "Result"), "hello yourself");
    await sees(row(page, "ada"), "completed");
    assert.equal(await row(page, "ada").locator("code").innerText(), claim.token);
  });

  test("the task of a killed consumer is taken up by another", async (page) => {
    const [id] = await cluster.create("relay");
    await open(page, "workers");
    await cluster.order("baton", "first", "m2", "consume", "-q", "relay", "--lease", "3s", "--exec", "sleep 600");
    await sees(row(page, id), /for \d+ s, lease/);
    await page.getByRole("link", { name: id }).click();
    await stateIs(page.locator("h1"), "claimed");

    await cluster.order("kill", "first");
    await cluster.order("baton", "second", "m3", "consume", "-q", "relay", "-n", "1", "--exec", "echo taken up");
    await stateIs(page.locator("h1"), "done");
    await sees(region(page, "Result"), "taken up");
    const tokenOf = async (outcome: string) => BigInt(await row(page, outcome).locator("code").first().innerText());
    assert.ok((await tokenOf("lease ran out")) < (await tokenOf("completed")));
  });

  test("rows keep their place while one is in use, and new ones wait to be let in", async (page) => {
    const [first] = await cluster.create("steady");
    await open(page, "tasks?q=queue:steady");
    await page.keyboard.press("j");
    const [second] = await cluster.create("steady");
    await cluster.claim("steady");
    await stateIs(row(page, first), "claimed");
    await sees(page, "1 new");
    assert.deepEqual(await page.locator("tbody .id").allInnerTexts(), [first]);
    await page.keyboard.press("n");
    await sees(page, second);
    assert.deepEqual(await page.locator("tbody .id").allInnerTexts(), [second, first]);
  });

  test("events are filtered, can be paused, and a flood of them is counted", async (page) => {
    await open(page, "events?queue=flood");
    await cluster.create("other");
    const [first] = await cluster.create("flood");
    await sees(row(page, first), "created");
    await press(page, "Pause");
    await cluster.create("flood", 500);
    await sees(page, "500 new");
    assert.equal(await page.locator("tbody tr").count(), 1);
    await press(page, "Resume");
    await sees(page, /\d+ more events/);
  });

  test("with reduced motion nothing travels, and the event is told in words", async (page) => {
    await page.emulateMedia({ reducedMotion: "reduce" });
    const trips = await recordTrips(page);
    await open(page, "overview");
    const [id] = await cluster.create("still");
    await sees(region(page, "The system now"), `${id} created`);
    assert.equal(trips.size, 0);
  });

  test("a hidden tab closes its stream and asks nothing", async (page) => {
    const underWay = new Set<Request>();
    let requests = 0;
    page.on("request", (request) => {
      underWay.add(request);
      requests++;
    });
    page.on("requestfinished", (request) => underWay.delete(request));
    page.on("requestfailed", (request) => underWay.delete(request));
    const streams = () =>
      [...underWay].filter((request) => request.resourceType() === "eventsource").map((request) => request.url());
    await page.clock.install();
    await open(page, "overview");
    assert.deepEqual(streams(), [`${cluster.address}/api/v1/events?rate=20&details=true`]);

    await setHidden(page, true);
    await until("all requests have ended", () => underWay.size === 0);
    const before = requests;
    await page.clock.runFor("10:00");
    await cluster.createDead("unseen", 1, "while nobody looked");
    assert.equal(requests, before);

    await setHidden(page, false);
    await sees(page, "while nobody looked");
    assert.equal(streams().length, 1);
  });

  test("a manager that is away is told, and so is its return", async (page) => {
    await open(page, "overview");
    await cluster.order("kill", "m3");
    await sees(region(page, "Needs attention"), /Manager m3 has been unreachable for \d+ s/);
    await sees(page.locator(".node.away"), "Manager m3");
    await cluster.order("start", "m3");
    await sees(page.locator(".node.up"), "Manager m3");
    await open(page, "events");
    await sees(page, "Manager m3 is gone");
  });

  test("a lost manager or center is told, and the page finds back by itself", async (page) => {
    await open(page, "events");
    for (const [daemon, sentence] of [
      ["m1", "Manager m1 does not answer."],
      ["center", "The center does not answer."],
    ] as const) {
      await cluster.order("kill", daemon);
      await sees(page.getByRole("alert"), sentence);
      await sees(page, /last update .* ago/);
      await cluster.order("start", daemon);
      await sees(page.getByRole("banner"), "live");
    }
    const [id] = await cluster.create("back");
    await sees(row(page, id), "created");
  });

  test("a cluster that is too old to list its centers is shown with one", async (page) => {
    const { name, voters, tolerates, ...older } = await cluster.call<Center>("GET", "/center");
    await page.route("**/api/v1/centers", (route) =>
      route.fulfill({ status: 404, contentType: "application/problem+json", json: { code: "not_found" } }),
    );
    for (const json of [older, { ...older, name, voters, tolerates }]) {
      await page.route("**/api/v1/center", (route) => route.fulfill({ json }));
      await page.goto("about:blank");
      await open(page, "overview");
      await sees(page.locator(".node.up").first(), /^\d+ claimed$/);
    }
  });

  test("with three copies, each shard shows its copies", async (page) => {
    const center = { ...(await cluster.call<Center>("GET", "/center")), replicas: 3, shardsDegraded: 2 };
    const { managers } = await cluster.call<{ managers: Manager[] }>("GET", "/managers");
    Object.assign(managers[0] ?? {}, { up: false, waiting: 5 });
    const copies: Shard["copies"] = [
      { manager: "m1", role: "voter", state: "down", lag: 12 },
      { manager: "m2", role: "leader", state: "up", lag: 0 },
      { manager: "m3", role: "standby", state: "behind", lag: 3 },
    ];
    const shard: Shard = {
      shard: 1,
      owner: "m1",
      leader: "m2",
      term: 2,
      state: "degraded",
      tasks: 5,
      sealed: false,
      copies,
    };
    await page.route("**/api/v1/center", (route) => route.fulfill({ json: center }));
    await page.route("**/api/v1/managers", (route) => route.fulfill({ json: { managers } }));
    await page.route("**/api/v1/shards", (route) => route.fulfill({ json: { shards: [shard] } }));
    await open(page, "cluster");
    await sees(page.getByRole("table", { name: "Shards" }), /degraded.*m1.*down.*12.*m2.*Leader.*m3.*Standby/s);
    await page.setViewportSize({ width: 390, height: 844 });
    await assertFits(page, "three copies");
    await assertAccessible(page, "three copies");
  });

  test("a drain, its moves, zones and the last backup are shown", async (page) => {
    const center = { ...(await cluster.call<Center>("GET", "/center")), replicas: 3 };
    const { managers } = await cluster.call<{ managers: [Manager] }>("GET", "/managers");
    const target: Manager = { ...managers[0], name: "m4" };
    managers.push(target);
    Object.assign(managers[0], { drain: "draining", zone: "north", sealed: true });
    const shard: Shard = {
      shard: 1,
      owner: "m1",
      leader: "m2",
      term: 2,
      state: "ok",
      tasks: 5,
      sealed: true,
      bytes: 5000,
      sharesZone: true,
      movingFrom: "m1",
      movingTo: "m4",
      copies: [
        { manager: "m1", zone: "north", role: "voter", state: "up", lag: 0 },
        { manager: "m2", zone: "south", role: "leader", state: "up", lag: 0 },
        { manager: "m3", zone: "south", role: "voter", state: "up", lag: 0 },
        { manager: "m4", zone: "north", role: "standby", state: "behind", lag: 3, bytes: 2000 },
      ],
    };
    for (const [path, json] of Object.entries({ center, managers: { managers }, shards: { shards: [shard] } })) {
      await page.route(`**/api/v1/${path}`, (route) => route.fulfill({ json }));
    }
    await open(page, "cluster");
    await sees(page.getByRole("table", { name: "Managers" }), /m1.*draining.*north/s);
    await sees(page.getByRole("table", { name: "Shards" }), /m2 \(south\).*from m1 to m4\s+40 %.*share a zone/s);
    await sees(region(page, "Center"), /after\s*30 min.*Last backup\s*none yet/s);
    Object.assign(center, {
      lastBackup: new Date(Date.now() - 50 * 3600_000).toISOString(),
      lastBackupBytes: 5000,
      backupRunning: true,
    });
    await sees(region(page, "Center"), /Last backup\s*2 d.*ago.*a backup is running/s);
    await page.setViewportSize({ width: 390, height: 844 });
    await assertFits(page, "a drain");
    await assertAccessible(page, "a drain");
  });

  // The last one, since it leaves three centers.
  test("of three centers the leader is shown, and so is the loss of one and of the majority", async (page) => {
    const needs = region(page, "Needs attention");
    const events = region(page, "Latest events");
    const passedOver = /although an agent is idle/;
    const status = () => cluster.call<Required<Center>>("GET", "/center");
    await open(page, "overview");
    await cluster.order("grow");
    await until("all three vote", async () => (await status()).tolerates === 1);
    const first = (await status()).name;
    await sees(page.locator(".node.leads"), `Center ${first}`);
    await page.getByText("follows").nth(1).waitFor();

    await cluster.create("charted");
    await cluster.report(await cluster.claim("charted"), "complete");
    await cluster.order("kill", first);
    await sees(needs, new RegExp(`Center ${first} is down.*stops if one more center fails`));
    await sees(page.locator(".node.down"), `Center ${first}`);
    const second = (await status()).name;
    await sees(page.locator(".node.leads"), `Center ${second}`);
    await sees(events, "A center has been elected leader");
    assert.doesNotMatch(await page.locator(".figures").innerText(), /election/);
    await assertAccessible(page, "three centers");
    await open(page, "queues/charted");
    await sees(page.locator(".legend"), /Done 1 an? /);
    await open(page, "cluster");
    const centers = page.getByRole("table", { name: "Centers" });
    await sees(centers.getByRole("row", { name: `${first} down Voter` }), first);
    await sees(centers.getByRole("row", { name: `${second} up Leader` }), second);
    await page.setViewportSize({ width: 390, height: 844 });
    await assertFits(page, "three centers");

    await open(page, "overview");
    await cluster.order("agent", "worker-1", "m1");
    await cluster.create("default", 1, { labels: ["nowhere"] });
    await sees(needs, passedOver);
    await cluster.order("kill", second);
    await sees(needs, /No leading center has answered for \d+ s\. No task can start.*More than half/);
    assert.deepEqual([await page.locator(".node.leads").count(), await page.locator(".node.unknown").count()], [0, 3]);
    await page.route("**/api/v1/info", (route) => route.abort());
    await sees(needs, "which serves this page");
    assert.equal(await page.locator(".node.leads").count(), 0);
    await page.unroute("**/api/v1/info");
    await sees(events, "No leading center answers");
    await page.evaluate(() => location.assign("#/cluster"));
    await centers.waitFor();
    assert.equal(await page.locator(".placeholder:visible").count(), 0);
    await page.goBack();
    for (const name of [first, second]) await cluster.order("start", name);
    await sees(events, "A leading center answers again");
    await page.getByText("follows").nth(1).waitFor();
    await sees(needs, passedOver);
    assert.doesNotMatch(await needs.innerText(), /center/i);
    assert.doesNotMatch(await events.innerText(), /Center is/);
  });
});
