// Real agents on screen: create, fail, recover, migrate, overload.
import assert from "node:assert/strict";
import type { Locator, Page } from "playwright-core";
import type { Task, Worker } from "../../../web/src/api/types.ts";
import { assertAccessible, assertFits } from "./checks.ts";
import { until } from "./cluster.ts";
import { cluster, open, press, region, row, sees, stateIs, suite, test } from "./suite.ts";

const ADDITION = { operation: "addition", values: [10, 20, 30, 40, 50] };
// It saves a checkpoint soon, and lasts even on a slow machine.
const CALCULATION = { ...ADDITION, values: Array(100).fill(1), seconds: 100 };
const NAMES = ["worker-1", "worker-2", "worker-3"];

const card = (page: Page, name: string) => page.getByRole("article", { name });
const agentIs = (page: Page, name: string, state: string) => sees(card(page, name).locator(".state"), state);
const running = (where: Page | Locator, id: string) => where.locator(`.running [data-task="${id}"]`);
const arrow = (page: Page, id: string, to: string) => page.locator(`.move[data-task="${id}"][data-to="${to}"] > svg`);
const startAgent = (name: string) =>
  cluster.order(
    "agent",
    name,
    `m${name.at(-1)}`,
    "--slots",
    "5",
    "--label",
    "zone=eu",
    ...(name === "worker-3" ? ["--label", "gpu"] : []),
  );
const workers = async () => (await cluster.call<{ workers: Worker[] }>("GET", "/workers")).workers;
const taskOf = (id: string) => cluster.call<Task>("GET", `/tasks/${id}`);
const calculation = (priority: number) => ({
  taskType: "COMPUTE",
  taskName: "addition",
  priority,
  payload: CALCULATION,
});
const script = (payload: string) => ({ taskType: "SHELL", payload });

/** Creates tasks while only this agent takes any. */
async function runOn(name: string, ...tasks: object[]): Promise<string[]> {
  const orderOthers = (order: string) =>
    Promise.all(
      NAMES.filter((other) => other !== name).map((other) => cluster.call("POST", `/workers/${other}/${order}`)),
    );
  await orderOthers("overload");
  const ids: string[] = [];
  for (const fields of tasks) {
    const [id] = await cluster.create("default", 1, fields);
    await until(`${name} runs the task`, async () => (await taskOf(id)).worker === name);
    ids.push(id);
  }
  await orderOthers("recover");
  return ids;
}

let starting: Promise<unknown> | undefined;

/** A test that begins with three idle agents. */
function agentTest(name: string, body: (page: Page) => Promise<void>): void {
  test(name, async (page) => {
    starting ??= Promise.all(NAMES.map(startAgent));
    await starting;
    await until("three agents are idle", async () => {
      const all = await workers();
      const taskIds = all.flatMap(({ tasks }) => tasks.map(({ taskId }) => taskId));
      if (taskIds.length > 0) await cluster.call("POST", "/actions", { action: "cancel", taskIds });
      return all.filter(({ state }) => state === "idle").length === NAMES.length;
    });
    await page.setViewportSize({ width: 1200, height: 860 });
    await body(page);
  });
}

suite("agents on the page", () => {
  agentTest("create: the presets run on the agent that has the labels", async (page) => {
    await open(page, "new");
    const made = region(page, "Your tasks").getByRole("link");
    const payload = page.getByRole("textbox", { name: "Payload" });
    await until("the form offers a calculation", async () => (await payload.inputValue()).includes("addition"));
    for (const [index, preset] of ["Python", "Shell", "Compute"].entries()) {
      await press(page, preset);
      await payload.fill((await payload.inputValue()).replace(/(sleep.|"seconds": )\d+/, (_, before) => `${before}0`));
      await page.getByLabel("Labels").fill(" gpu, zone=eu ");
      await press(page, "Create task");
      await made.nth(index).waitFor();
    }
    const ids = (await made.allInnerTexts()).map((text) => /\d+$/.exec(text)?.[0]);
    for (const [index, result] of [/^150$/, "step 5", "5 squared is 25"].entries()) {
      await open(page, `tasks/${ids[index]}`);
      await sees(region(page, "Result"), result);
      await sees(row(page, "worker-3"), "completed");
    }
  });

  agentTest("migrate: the chosen task travels to the chosen agent", async (page) => {
    await runOn("worker-2", calculation(7));
    await runOn("worker-3", calculation(8));
    const [stays = "", id = ""] = await runOn("worker-1", calculation(9), calculation(6));
    await open(page, "overview");
    await sees(page.locator(".node", { hasText: "worker-1" }), "2 claimed");
    await open(page, `tasks/${id}`);
    await sees(region(page, "Log"), "value 1");

    await open(page, "workers");
    await agentIs(page, "worker-1", "busy");
    await sees(card(page, "worker-1"), "2 / 5");
    await sees(card(page, "worker-3"), "gpu");
    await sees(running(page, id), /\d+ %/);
    await press(card(page, "worker-1"), "Migrate…");
    const dialog = page.getByRole("dialog");
    await dialog.getByLabel("Task").selectOption(id);
    await dialog.getByLabel("Target").selectOption("worker-3");
    await assertAccessible(page, "the dialog");
    await press(dialog, "Yes, migrate");
    await arrow(page, id, "worker-3").waitFor();
    await sees(page.getByRole("status"), `Task ${id} now runs on worker-3.`);
    await running(card(page, "worker-1"), stays).waitFor();
    await running(card(page, "worker-3"), id).getByRole("link").click();
    await sees(row(page, "worker-1"), "migrated");
    await sees(region(page, "History"), "worker-3 (continues from its checkpoint)");
  });

  agentTest(
    "migrate: a refusal is shown, and the operator decides about a holder that does not answer",
    async (page) => {
      const savesOnce =
        'f=$BATON_CHECKPOINT_FILE; if test -s "$f"; then cat "$f"; else echo halfway >new; mv new "$f"; fi; sleep 600';
      const [id = ""] = await runOn("worker-1", script(savesOnce));
      await page.clock.install();
      await open(page, `tasks/${id}`);
      await sees(page.locator(".facts"), "Checkpoint");
      await press(page, "Migrate…");
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel("Target").selectOption("worker-3");
      await cluster.call("POST", "/workers/worker-3/drain");
      await press(dialog, "Yes, migrate");
      await sees(dialog.getByRole("alert"), "worker-3");
      await cluster.call("POST", "/workers/worker-3/recover");

      await dialog.getByLabel("Target").selectOption("worker-2");
      await press(dialog, "Yes, migrate");
      await sees(page.locator("h1"), "migrating");
      await page.clock.fastForward(6000);
      await press(dialog, "Keep waiting");
      await sees(dialog, "Waiting for worker-1");
      await page.clock.fastForward(6000);
      await press(dialog, "Move from the last checkpoint");
      await sees(page.getByRole("status"), "now runs on worker-2");
      await sees(region(page, "Log"), "Attempt 2");
      await sees(region(page, "Log"), "halfway");
    },
  );

  agentTest("fail and recover: the tasks of a killed agent go on elsewhere, and it comes back", async (page) => {
    const [id = "", silent] = await runOn("worker-1", calculation(5), { ...script("sleep 600"), taskName: "backup" });
    await open(page, "workers");
    await sees(running(page, id), /\d+ %/);
    await until("a checkpoint is saved", async () => Boolean((await taskOf(id)).checkpointBytes));
    await cluster.create("default", 1, { ...script("true"), labels: ["nowhere"] });
    await cluster.order("kill", "worker-1");
    await agentIs(page, "worker-1", "offline");
    await arrow(page, id, "worker-2")
      .or(arrow(page, id, "worker-3"))
      .waitFor();
    await open(page, `tasks/${id}`);
    await sees(region(page, "History"), "continues from its checkpoint");
    await open(page, `tasks/${silent}`);
    await sees(page.locator("h1"), "recovering");
    await open(page, "overview");
    await sees(region(page, "Needs attention"), "Agent worker-1 is offline.");

    await open(page, "events");
    await startAgent("worker-1");
    await sees(page, "Agent worker-1 is up");
    await open(page, "workers");
    await agentIs(page, "worker-1", "idle");
    await open(page, "overview");
    await sees(region(page, "Needs attention"), "1 task waits in default although an agent is idle.");
  });

  agentTest("overload moves the task of low priority, and drain the other", async (page) => {
    const [low = "", high = ""] = await runOn("worker-2", calculation(2), calculation(9));
    await open(page, "workers");
    const agent = card(page, "worker-2");
    await running(agent, low).waitFor();
    await press(agent, "Overload");
    await agentIs(page, "worker-2", "overloaded");
    await press(page, "Close");
    await sees(region(page, "The system now"), `${low} moved from worker-2`);
    await running(agent, high).waitFor();
    await assertAccessible(page, "the grid");

    await page.setViewportSize({ width: 390, height: 844 });
    await assertFits(page, "the grid");
    await press(agent, "Drain");
    await agentIs(page, "worker-2", "draining");
    await sees(agent, "No tasks.");
    await press(agent, "Recover");
    await agentIs(page, "worker-2", "idle");
  });

  agentTest("a log is live, coloured and only text, and follows its end until the reader scrolls", async (page) => {
    const [id] = await cluster.create(
      "default",
      1,
      script(String.raw`printf '\033[31mred\033[0mplain\033[2J<img src=x>\n'; echo oops >&2; seq 50
      for n in $(seq 3000); do echo "tick $n"; sleep 0.2; done`),
    );
    await open(page, `tasks/${id}`);
    const log = region(page, "Log").locator("pre");
    const colourOf = (text: string) => log.getByText(text).evaluate((span) => getComputedStyle(span).color);
    const belowView = () => log.evaluate((pre) => pre.scrollHeight - pre.scrollTop - pre.clientHeight);
    await sees(log.locator(".stdout"), "<img src=x>");
    await sees(log.locator(".stderr"), "oops");
    assert.notEqual(await colourOf("red"), await colourOf("plain"));
    await sees(log, "tick");
    const before = await log.innerText();
    await until("the log has grown", async () => (await log.innerText()) !== before);
    assert.ok((await belowView()) < 2);

    await until("the log stands still", async () => {
      await log.evaluate((pre) => pre.scrollTo(0, 0));
      return page.getByRole("button", { name: "Jump to the end" }).isVisible();
    });
    await assertAccessible(page, "the log");
    await press(page, "Jump to the end");
    await until("the end is in view", async () => (await belowView()) < 2);
  });

  agentTest("a log that is too long for its queue says what is omitted", async (page) => {
    await cluster.call("PATCH", "/queues/default", { logBytes: 8192 });
    const [id] = await cluster.create("default", 1, script("seq 20000 >&2"));
    await until("the task is done", async () => (await taskOf(id)).state === "done");
    await open(page, `tasks/${id}`);
    await stateIs(page.locator("h1"), "done");
    await sees(region(page, "Log"), /KiB omitted/);
    await sees(region(page, "Log"), "19999 20000");
  });

  test("a queue's strategy is chosen", async (page) => {
    await cluster.queue("spread");
    await open(page, "queues/spread");
    await press(page, "least-load");
    await sees(region(page, "Strategy"), "with the least load");
    await press(page, "Undo");
    await sees(region(page, "Strategy"), "in turn");
  });
});
