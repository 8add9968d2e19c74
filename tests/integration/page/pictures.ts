// Takes the screenshots of the docs. scripts/dev pictures starts the demonstration or the shop, and passes
// its name and the address of its page.
import { execFileSync } from "node:child_process";
import { setTimeout as pause } from "node:timers/promises";
import { launch } from "./browser.ts";

const WIDTH = 1200;
const SHOP_MINUTES = 4;

const run = (program: string, ...words: string[]) => execFileSync(program, words, { encoding: "utf8" }).trim();
const demo = (command: string) => run("scripts/demo.sh", ...command.split(" "));
const baton = (command: string) => run("baton", ...command.split(/\s+/));

const [subject, address] = process.argv.slice(2);
const browser = await launch();
const page = await browser.newPage({ locale: "en-US", reducedMotion: "reduce" });
const open = (view: string) => page.goto(`${address}/#/${view}`);
const sees = (text: string | RegExp) => page.getByText(text).filter({ visible: true }).first().waitFor();

async function picture(name: string, height = 800): Promise<void> {
  await page.setViewportSize({ width: WIDTH, height });
  await pause(1500); // for the charts to fit the size, and for the next poll
  await page.screenshot({ path: `docs/${name}.png` });
}

async function ofShop(): Promise<void> {
  // The charts of functions have a step for each minute.
  await pause(SHOP_MINUTES * 60_000);
  await open("overview");
  await page.setViewportSize({ width: WIDTH, height: 800 });
  const functions = page.getByRole("table", { name: "Functions" });
  await functions.getByText("send_mail").waitFor();
  await page.getByRole("link", { name: "Runbook" }).first().waitFor();
  const { y = 0, height = 0 } = (await functions.boundingBox()) ?? {};
  await picture("page", Math.ceil(y + height) + 20);
}

async function ofDemonstration(): Promise<void> {
  await open(`tasks/${demo("create-task")}`);
  await sees("value 3 of 5");
  await picture("guides/tutorial/task");

  // A minute of steady work fills the charts.
  await open("overview");
  for (let round = 0; round < 15; round++) {
    for (const kind of ["addition", "shell", "python", "average"]) {
      demo(`create-task ${kind}`);
      await pause(1000);
    }
  }
  await picture("guides/tutorial/overview", 960);

  baton("queue purge default --yes");
  await open("workers");
  await page.getByText("No tasks.").nth(2).waitFor();
  demo("create-task long --count 3 --priority 9");
  demo("create-task long --count 3 --priority 2");
  await sees(/^\s*[1-9]\d* %/);
  await page.getByRole("button", { name: "Migrate…" }).first().click();
  await picture("guides/tutorial/migrate");
  await page.keyboard.press("Escape");

  demo("overload-worker 1");
  await sees("moved from worker-1");
  await picture("guides/tutorial/overloaded", 900);

  demo("recover-worker 1");
  demo("fail-worker 2");
  await sees("moved from worker-2");
  await picture("guides/tutorial/failed", 900);
}

try {
  await (subject === "shop" ? ofShop() : ofDemonstration());
} finally {
  await browser.close();
}
