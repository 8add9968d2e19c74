// What a newcomer starts, `baton dev --agents` or the demonstration, runs everything that the form offers.
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { createInterface } from "node:readline";
import { it } from "node:test";
import { promisify } from "node:util";
import type { Page } from "playwright-core";
import { launch } from "./browser.ts";
import { PATIENCE_MS, until } from "./cluster.ts";

const DEMO = `${dirname(String(process.env.BATON_DAEMONS))}/../../../scripts/demo.sh`;
const PLAIN_ADDITION = '{"operation": "addition", "values": [10, 20, 30, 40, 50]}';

const presets = (page: Page) => page.locator(".task-form .chips button");
const ask = async (page: Page, path: string) => (await fetch(new URL(`/api/v1${path}`, page.url()))).json();

/** Returns the id of the new task. */
async function send(page: Page): Promise<string> {
  const answer = page.waitForResponse((response) => response.request().method() === "POST");
  await page.locator(".task-form [type=submit]").click();
  return (await (await answer).json()).taskId;
}

async function sendEveryPreset(page: Page, address: string): Promise<string[]> {
  page.setDefaultTimeout(PATIENCE_MS);
  await page.goto(`${address}#/new`);
  await until("a worker is there", async () => (await ask(page, "/workers")).workers?.length > 0);
  const ids = [];
  await presets(page).first().waitFor();
  for (const preset of await presets(page).all()) {
    await preset.click();
    ids.push(await send(page));
  }
  assert.equal(new Set(ids).size, await presets(page).count());
  return ids;
}

async function allSucceed(page: Page, ids: string[]): Promise<void> {
  await page.close(); // It would take the processor from the daemons.
  for (const id of ids) {
    await until(`task ${id} succeeds`, async () => (await ask(page, `/tasks/${id}`)).status === "SUCCESS");
  }
}

async function inDev(page: Page): Promise<void> {
  const flags = ["--port-base", "0", "--managers", "1", "--agents", "1"];
  const dev = spawn(`${process.env.BATON_BIN}/baton`, ["dev", ...flags], { stdio: ["ignore", "ignore", "pipe"] });
  const ended = once(dev, "exit");
  try {
    let address = "";
    createInterface(dev.stderr).on("line", (line) => {
      address ||= /^Page and REST API: (.*)/.exec(line)?.[1] ?? "";
    });
    await until("baton dev runs", () => address !== "");
    await allSucceed(page, await sendEveryPreset(page, address));
  } finally {
    dev.kill();
  }
  assert.deepEqual(await ended, [0, null]);
}

async function inDemonstration(page: Page): Promise<void> {
  const folder = mkdtempSync(`${tmpdir()}/baton-test-`);
  const env = { ...process.env, BATON_DEMO_DIR: folder, BATON_DEMO_PORT: "0", BATON_DEMO_SECONDS: "" };
  const demo = async (verb: string) => (await promisify(execFile)(DEMO, [verb], { env })).stdout;
  try {
    const ids = await sendEveryPreset(page, /page +(\S+)/.exec(await demo("start"))?.[1] ?? "");
    await presets(page).getByText("Compute").click();
    await page.locator(".task-form textarea").fill(PLAIN_ADDITION);
    const addition = await send(page);
    await page.goto(page.url().replace("#/new", `#/tasks/${addition}`));
    await page.locator("main progress:is([value='20'], [value='40'], [value='60'], [value='80'])").first().waitFor();
    await allSucceed(page, [...ids, addition]);
    assert.equal(String((await ask(page, `/tasks/${addition}`)).result), "150");
  } finally {
    await demo("stop");
    rmSync(folder, { recursive: true });
  }
}

// Side by side, since a preset takes 20 s.
it("every preset runs in both, and the plain addition shows its progress in the demonstration", async () => {
  const browser = await launch();
  const ends = await Promise.allSettled([inDev, inDemonstration].map(async (run) => run(await browser.newPage())));
  await browser.close();
  for (const end of ends) if (end.status === "rejected") throw end.reason;
});
