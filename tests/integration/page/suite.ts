// What the browser tests share: one cluster and one browser for a file, and a watched page for each test.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { BrowserContextOptions, Locator, Page } from "playwright-core";
import { launch } from "./browser.ts";
import { Cluster, PATIENCE_MS } from "./cluster.ts";

const NO_INTERNET = "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1";

export const cluster = new Cluster();
await cluster.ready();
export const browser = await launch(NO_INTERNET);

/** An argument of the program picks tests by a part of their name. */
const WANTED = process.argv[2] ?? "";
let picked = 0;

export function suite(name: string, tests: () => void): void {
  describe(name, () => {
    tests();
    it("the daemons have lived through it", async () => {
      await browser.close();
      await cluster.stop();
      assert.ok(picked > 0, `no test has "${WANTED}" in its name`);
    });
  });
}

/** What no test may see: an exception, a breach of the content security policy, an alert, a request to elsewhere. */
async function watch(page: Page): Promise<string[]> {
  const faults: string[] = [];
  page.on("pageerror", (error) => faults.push(error.stack ?? error.message));
  page.on("dialog", (dialog) => {
    faults.push(`a dialog: ${dialog.message()}`);
    return dialog.dismiss();
  });
  page.on("request", (request) => {
    if (!request.url().startsWith(`${cluster.address}/`)) faults.push(`a request to ${request.url()}`);
  });
  await page.addInitScript(() =>
    addEventListener("securitypolicyviolation", (event) => {
      throw new Error(`${event.violatedDirective} forbids ${event.blockedURI}`);
    }),
  );
  return faults;
}

export function test(name: string, body: (page: Page) => Promise<void>): void {
  if (!name.includes(WANTED)) return;
  picked += 1;
  it(name, () => withPage({}, body));
}

export async function withPage(options: BrowserContextOptions, body: (page: Page) => Promise<void>): Promise<void> {
  const page = await browser.newPage({ locale: "en-US", viewport: { width: 1440, height: 900 }, ...options });
  page.setDefaultTimeout(PATIENCE_MS);
  const faults = await watch(page);
  try {
    await body(page);
    assert.deepEqual(faults, []);
  } catch (error) {
    console.error(`${page.url()} shows:\n${(await page.innerText("body")).slice(0, 2000)}`, faults);
    throw error;
  } finally {
    await page.close();
  }
}

/** Replaces the manager's report. The rules behind it are tested in tests/unit/manager/service/status_rules_test.cc. */
export async function warnOf(page: Page, ...warnings: object[]): Promise<void> {
  const all = warnings.map((warning) => ({ severity: "warning", facts: {}, ...warning }));
  const json = { warnings: all, moreWarnings: 0, partial: false, totals: {} };
  await page.route("**/api/v1/status", (route) => route.fulfill({ json }));
}

/** Goes to a view, and waits until it has its data and hears events. */
export async function open(page: Page, view: string): Promise<void> {
  await page.goto(`${cluster.address}/#/${view}`);
  await page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))));
  await page.locator("body:has(.brand [data-state=done]) main:not(:has(.placeholder))").waitFor();
}

export const sees = (where: Page | Locator, text: string | RegExp) =>
  where.getByText(text).filter({ visible: true }).first().waitFor();
export const press = (where: Page | Locator, name: string) => where.getByRole("button", { name, exact: true }).click();
export const row = (page: Page, text: string) => page.locator("tbody tr", { hasText: text });
export const region = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
export const stateIs = (where: Locator, state: string) =>
  where.locator(`.state[data-state=${state}]`).first().waitFor();
