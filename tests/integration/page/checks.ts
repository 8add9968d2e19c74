// What every view must pass: the rules of accessibility, and fitting the screen.
import assert from "node:assert/strict";
import axe from "axe-core";
import type { Page } from "playwright-core";

export async function assertAccessible(page: Page, view: string): Promise<void> {
  if (!(await page.evaluate("'axe' in window"))) await page.evaluate(axe.source);
  const violations = await page.evaluate<axe.Result[]>(
    "axe.run({ preload: false, resultTypes: ['violations'] }).then((results) => results.violations)",
  );
  const findings = violations.map(({ id, impact, nodes }) => `${view}: ${id} (${impact}) at ${nodes[0]?.html}`);
  assert.deepEqual(findings, []);
}

export async function assertFits(page: Page, view: string): Promise<void> {
  const tooWide = await page
    .locator("html, td, th, dd")
    .evaluateAll((elements) =>
      elements
        .filter((element) => element.scrollWidth > element.clientWidth + 1)
        .map((element) => element.outerHTML.slice(0, 200)),
    );
  assert.deepEqual(
    tooWide.map((html) => `${view}: ${html}`),
    [],
  );
}
