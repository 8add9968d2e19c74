// What a person reads while watching tasks: the list, a task's page, the picture and the form.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import type { Task, Worker } from "../../../web/src/api/types.ts";
import { assertAccessible, assertFits } from "./checks.ts";
import { until } from "./cluster.ts";
import { cluster, open, press, region, row, sees, stateIs, suite, test } from "./suite.ts";

const LONG = { operation: "addition", values: Array(300).fill(1), seconds: 100 };

const node = (page: Page, name: string) => page.locator(".node", { hasText: name });
const listed = (page: Page) => page.locator("tbody .id").allInnerTexts();
const heads = (page: Page) => page.locator("thead th > div").filter({ visible: true }).allInnerTexts();
const offered = (page: Page) => page.locator(".title .buttons button").allInnerTexts();
const taskOf = (id: string) => cluster.call<Task>("GET", `/tasks/${id}`);
const workers = () => cluster.call<{ workers: Worker[] }>("GET", "/workers");
const cancel = (taskIds: string[]) => cluster.call("POST", "/actions", { action: "cancel", taskIds });

async function clipboard(page: Page): Promise<string> {
  await page.getByRole("button", { name: /^(Copied|Kopiert)$/ }).waitFor();
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  return page.evaluate(() => navigator.clipboard.readText());
}

let starting: Promise<unknown> | undefined;

/** A test with two agents of two slots. They serve the queue "class", and nobody serves "default". */
function agentTest(name: string, body: (page: Page) => Promise<void>): void {
  test(name, async (page) => {
    const flags = ["-q", "class", "--slots", "2", "--exec", "cat"];
    starting ??= Promise.all([1, 2].map((n) => cluster.order("agent", `worker-${n}`, `m${n}`, ...flags)));
    await starting;
    await cluster.queue("class");
    await until("the agents are idle", async () => {
      const idle = (await workers()).workers.filter(
        ({ agent, state, queues }) => agent && state === "idle" && queues[0],
      );
      return idle.length === 2;
    });
    await body(page);
  });
}

suite("watching tasks", () => {
  test("tasks rest at their manager and on their worker, and many become a count", async (page) => {
    const [first] = await cluster.create("rest", 1, { taskName: "essay" });
    await open(page, "overview");
    await node(page, "Manager m1")
      .getByRole("link", { name: `essay · ${first} · ready` })
      .waitFor();

    const claim = await cluster.claim("rest", "ada");
    await cluster.report(claim, "progress", { percent: 40 });
    await sees(node(page, "ada").locator(`[data-task="${first}"]`), "essay");
    assert.equal(await node(page, "Manager m1").locator("[data-task]").count(), 0);

    const many = await cluster.create("rest", 26);
    for (let n = 0; n < 6; n++) await cluster.claim("rest", "ada");
    await sees(node(page, "ada"), "+3");
    await sees(node(page, "Manager m1"), "+14");
    await assertAccessible(page, "the picture");
    await node(page, "ada").getByRole("link", { name: "essay" }).click();
    await sees(page.locator(".facts"), "40 %");
    await cancel([first, ...many]);
  });

  test("a consumer that ends is gone, and one that is killed is silent", async (page) => {
    await cluster.order("baton", "polite", "m2", "consume", "-q", "once", "-n", "1", "--exec", "cat");
    await open(page, "overview");
    await node(page, "pid-").waitFor();
    await cluster.create("once");
    await node(page, "pid-").waitFor({ state: "detached" });
    assert.ok((await workers()).workers.some(({ name, left }) => name.startsWith("pid-") && left));

    const [id] = await cluster.create("once");
    const flags = ["--lease", "5m", "--exec", "sleep 600"];
    await cluster.order("baton", "rude", "m2", "consume", "-q", "once", ...flags);
    await open(page, `tasks/${id}`);
    await sees(page, "A worker is working on it.");
    await cluster.order("kill", "rude");
    await sees(page, /pid-\d+@\S+ has been silent for \d+ s\. Its claim ends when the lease runs out\./);
    await cancel([id]);
  });

  test("rows tell, chips count, empty columns give way, and new rows appear where there is room", async (page) => {
    const [done] = await cluster.create("rows", 1, { taskName: "letter", priority: 3, payload: "Dear Ada" });
    await open(page, "tasks?q=queue:rows");
    await sees(row(page, done), "Dear Ada");
    assert.deepEqual(await heads(page), ["Task", "State", "Payload", "Queue", "Priority", "Age"]);
    await cluster.report(await cluster.claim("rows"), "complete");
    const [running] = await cluster.create("rows", 1, { taskName: "sum", taskType: "COMPUTE", priority: 9 });
    const claim = await cluster.claim("rows", "grace");
    await cluster.report(claim, "progress", { percent: 40 });
    for (const text of ["sum", "grace", "40 %", "Calculation", /^9$/]) await sees(row(page, running), text);
    await sees(row(page, done), /^\d+ m?s$/);
    for (const chip of ["ready 0", "claimed 1", "done 1"]) await page.getByRole("link", { name: chip }).waitFor();
    await press(row(page, done), "Copy");
    assert.equal(await clipboard(page), done);

    await page.setViewportSize({ width: 390, height: 844 });
    assert.deepEqual(await heads(page), ["Task", "State", "Progress", "Age"]);
    await sees(row(page, done), "letter");
    await assertFits(page, "the list");

    const [assigned] = await cluster.create("rows");
    await cluster.claim("rows");
    const [created] = await cluster.create("rows", 1, { priority: 1 });
    for (const [filter, id] of Object.entries({
      "worker:grace": running,
      "priority:3": done,
      "type:Calculation": running,
      running: running,
      "state:ASSIGNED": assigned,
      "status:CREATED": created,
      COMPLETED: done,
    })) {
      await open(page, `tasks?q=queue:rows+${filter}`);
      assert.deepEqual(await listed(page), [id], filter);
    }
    await cancel([running, assigned, created]);
  });

  test("Esc leaves the search and clears the selection, and Back returns to the row", async (page) => {
    const ids = await cluster.create("keys", 3);
    await open(page, "tasks?q=queue:keys");
    await page.keyboard.press("/");
    await page.keyboard.press("Escape");
    await page.keyboard.type("jxj");
    await sees(page, "1 selected");
    assert.equal(await page.getByRole("searchbox").inputValue(), "queue:keys");
    await page.keyboard.press("Escape");
    await page.getByText("1 selected").waitFor({ state: "detached" });
    await page.keyboard.press("Enter");
    await sees(page.locator("h1"), String(ids[1]));
    await page.goBack();
    await sees(page.locator("tbody tr:focus-within"), String(ids[1]));
    await cancel(ids);
  });

  test("JSON is indented with all its digits and copied as it is, and a delayed task is run now", async (page) => {
    const payload = String.raw`{"n":18446744073709551615,"s":"a\",{ ","list":[1.0,{}]}`;
    const [id] = await cluster.create("later", 1, { payload, delay: "1h" });
    await open(page, `tasks/${id}`);
    assert.deepEqual((await region(page, "Payload").locator("pre").innerText()).split("\n"), [
      "{",
      '  "n": 18446744073709551615,',
      String.raw`  "s": "a\",{ ",`,
      '  "list": [',
      "    1.0,",
      "    {}",
      "  ]",
      "}",
    ]);
    await press(region(page, "Payload"), "Copy");
    assert.equal(await clipboard(page), payload);

    await press(page, "Run now");
    await press(page.getByRole("dialog", { name: "Run 1 delayed task now?" }), "Yes, run now");
    await stateIs(page.locator("h1"), "ready");
    await sees(region(page, "History"), "told to run now");

    // Those that are ready by now would fill the 10,000 of every further round.
    const [other] = await cluster.create("later", 1, { delay: "1h" });
    await open(page, "tasks?q=queue:later+created");
    await page.getByLabel("Select this page").check();
    await press(page, "Select all that match");
    await Promise.all([page.waitForRequest(/tasks\?.*state=delayed/), press(page, "Run now")]);
    await press(page.getByRole("dialog", { name: "Run 1 delayed task now?" }), "Yes, run now");
    await stateIs(row(page, other), "ready");
    await cancel([id, other]);
  });

  test("a timeout is called one, and Redrive is explained, or left out for a parent", async (page) => {
    const [slow] = await cluster.create("slow", 1, { executionTimeout: "1s", maxExpiries: 1 });
    await cluster.claim("slow");
    const [parent] = await cluster.create("family", 1, { onFailed: "fail" });
    const claim = await cluster.claim("family");
    const [child] = await cluster.create("family", 1, { parent, parentToken: claim.token });
    await cluster.report(claim, "complete");
    await cluster.report(await cluster.claim("family"), "fail", { dead: true });

    await open(page, `tasks/${parent}`);
    await sees(page, "It is dead because a child failed.");
    assert.deepEqual(await offered(page), ["Discard", "Retry as a new task"]);
    await open(page, `tasks/${child}`);
    await sees(page, "Redrive runs this same task again, under its id. Retry makes a copy");
    assert.deepEqual(await offered(page), ["Redrive", "Discard", "Retry as a new task", "Send a signal…"]);

    await open(page, "dead");
    assert.deepEqual(await row(page, "one of its children failed").getByRole("button").allInnerTexts(), ["Discard"]);

    await open(page, `events?task=${slow}`);
    await sees(row(page, "dead"), "timed out too often");
    await open(page, `tasks/${slow}`);
    await sees(page, "Its last attempt timed out.");
    await sees(region(page, "History"), "timed out");
    assert.doesNotMatch(await page.getByRole("main").innerText(), /interrupted|cut off|lost attempt/);
  });

  agentTest("the form names types and errors in German, and warns of a task that nobody takes", async (page) => {
    await open(page, "new");
    await page.getByLabel("Language").selectOption("de");
    const type = page.getByRole("combobox", { name: "Typ" });
    await type.locator("option:checked", { hasText: "Berechnung" }).waitFor({ state: "attached" });
    assert.equal(await page.locator(".unserved").innerText(), "");
    await page.getByLabel("Labels").fill("gpu");
    await sees(page, "Kein Agent für diese Aufgabe in der Queue class hat diese Labels.");
    await type.selectOption("Anderer …");
    await page.getByLabel("Dein Typ").fill("video");
    await sees(page, "Kein Agent der Queue class bedient den Typ video.");
    await page.getByRole("textbox", { name: "Queue" }).fill("void");
    await sees(page, "Kein Worker bedient die Queue void. Die Aufgabe wartet, bis einer kommt.");

    await page.getByRole("textbox", { name: "Priorität" }).fill("11");
    await press(page, "Aufgabe anlegen");
    await sees(page.getByRole("alert"), "Priorität: Nimm eine ganze Zahl von 1 bis 10.");
    await page.getByRole("textbox", { name: "Nutzdaten" }).fill('{\n"a" 1}');
    await sees(page, /^Kein gültiges JSON in Zeile 2, Spalte \d+\.$/);
    await assertAccessible(page, "the form");
    await page.locator("summary", { hasText: "curl" }).click();
    await press(page.locator(".task-form"), "Kopieren");
    assert.match(await clipboard(page), /^curl .*"queue":"void"/);
  });

  agentTest("the presets fit the agents, and a task is watched without leaving the form", async (page) => {
    await open(page, "new");
    await node(page, "worker-2").waitFor();
    for (const preset of ["In 10 seconds", "Hello", "Mail", "Urgent", "Shell", "Python", "Compute"]) {
      await press(page, preset);
      assert.equal(await page.locator(".unserved").innerText(), "", preset);
    }
    await page.getByRole("textbox", { name: "Payload" }).fill(JSON.stringify(LONG));
    await press(page, "Create task");
    const id = /\d+$/.exec(await region(page, "Your tasks").getByRole("link").innerText())?.[0] ?? "";
    const resting = page.locator(`.node [data-task="${id}"]`);
    await sees(resting, /\d+ %/);
    await sees(resting.getByRole("link"), "addition");

    const from = (await taskOf(id)).worker;
    await Promise.all([
      page.locator(`.move[data-task="${id}"] > svg`).waitFor(),
      sees(region(page, "The system now"), new RegExp(`moved from ${from} to worker-. \\(migrating\\)`)),
      sees(row(page, id), "migrating"),
      cluster.call("POST", `/tasks/${id}/migrate`),
    ]);
    await cancel([id]);
  });

  agentTest("an overload without room says so, and a killed agent is silent before it is offline", async (page) => {
    const ids = await cluster.create("class", 4, { taskType: "COMPUTE", priority: 2, payload: LONG });
    for (const id of ids) await until("it has saved", async () => Boolean((await taskOf(id)).checkpointBytes));
    await open(page, "workers");
    const card = page.getByRole("article", { name: "worker-2" });
    await press(card, "Overload");
    for (const place of [card, page.getByRole("status")])
      await sees(place, "2 tasks would move, but no agent has a free slot for them.");
    await open(page, "overview");
    await sees(region(page, "Needs attention"), "2 tasks would move, but no agent has a free slot for them.");
    await open(page, "workers");
    await press(card, "Recover");
    await sees(card.locator(".state"), "busy");

    // The silence lasts three seconds, which a slow browser may miss. So it gets the answer of that time.
    const answer = await workers();
    const victim = (all: Worker[]) => all.find(({ name }) => name === "worker-2") ?? assert.fail();
    await cluster.order("kill", "worker-2");
    await until("the center counts the silence", async () => victim((await workers()).workers).silentFor >= 3);
    victim(answer.workers).silentFor = 4;
    await page.route("**/workers?*", (route) => route.fulfill({ json: answer }));
    await sees(card, /worker-2 has been silent for 4 s\./);
    await sees(node(page, "worker-2"), "silent for 4 s");
    await page.unroute("**/workers?*");
    await sees(card.locator(".state"), "offline");

    const lost = victim(answer.workers).tasks[0]?.taskId;
    await open(page, `tasks/${lost}`);
    await sees(region(page, "History").locator("li", { hasText: "lease ran out" }), "recovering");
    await open(page, `events?task=${lost}`);
    await sees(row(page, "recovering"), "worker-2");
    await cancel(ids);
  });

  test("while the center is away, the form's task is taken and runs later", async (page) => {
    await cluster.queue("patient");
    await cluster.order("kill", "center");
    await until("m1 knows", async () => "centerAwayFor" in (await cluster.call<object>("GET", "/info")));
    await page.goto(`${cluster.address}/#/new`);
    await page.getByRole("textbox", { name: "Queue" }).fill("patient");
    await page.getByLabel("Ordering key").fill("k");
    await press(page, "Create task");
    await sees(page, "The center is unreachable, and a task with an ordering key needs it.");
    await page.getByLabel("Ordering key").fill("");
    await press(page, "Create task");
    const made = region(page, "Your tasks");
    await sees(made, "It is stored, and can start when the center is back.");
    await cluster.order("start", "center");
    await stateIs(made, "ready");
    assert.equal((await cluster.claim("patient")).taskId, await made.getByRole("link").innerText());
  });
});
