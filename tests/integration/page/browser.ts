// Starts Chromium and measures a first visit.
import { type Browser, chromium } from "playwright-core";

export function launch(...flags: string[]): Promise<Browser> {
  return chromium.launch({
    executablePath: process.env.BATON_CHROMIUM,
    args: ["--disable-gpu", "--disable-quic", ...flags],
  });
}

export interface FirstVisit {
  /** Of the page's own files as they were sent, with their headers. */
  bytes: number;
  /** From the start of the navigation until the frame in which the overview says what needs you. */
  usefulMs: number;
}

/** Runs in the page. */
function markUsefulPaint(): void {
  new MutationObserver((_changes, observer) => {
    if (!document.querySelector(".sentences li")) return;
    observer.disconnect();
    requestAnimationFrame(() =>
      setTimeout(() => {
        document.body.dataset.usefulMs = String(performance.now());
      }),
    );
  }).observe(document, { childList: true, subtree: true });
}

/** With an empty cache. */
export async function firstVisit(browser: Browser, address: string): Promise<FirstVisit> {
  const page = await browser.newPage();
  await page.addInitScript(markUsefulPaint);
  await page.goto(address);
  const usefulMs = Number(await page.locator("[data-useful-ms]").getAttribute("data-useful-ms"));
  const bytes = await page.evaluate(() =>
    performance
      .getEntries()
      .filter((entry) => entry instanceof PerformanceResourceTiming)
      .filter((entry) => !entry.name.includes("/api/"))
      .reduce((sum, entry) => sum + entry.transferSize, 0),
  );
  await page.close();
  return { bytes, usefulMs };
}
