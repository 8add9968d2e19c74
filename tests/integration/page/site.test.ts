// mkdocs makes a site of the manual, whose links and search work without the internet.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { it } from "node:test";
import { fileURLToPath } from "node:url";
import { launch } from "./browser.ts";
import { PATIENCE_MS } from "./cluster.ts";
import { crawl } from "./links.ts";

// run.py has put this program into a temporary directory.
const site = fileURLToPath(new URL("site", import.meta.url));
execFileSync("mkdocs", ["build", "--strict", "--site-dir", site], { cwd: process.env.BATON_SOURCE });

const server = createServer(({ url = "" }, response) => {
  if (url.endsWith(".js")) response.setHeader("Content-Type", "text/javascript");
  response.setHeader("Connection", "close");
  readFile(site + url).then(
    (bytes) => response.end(bytes),
    () => response.writeHead(404).end(),
  );
});
await once(server.listen(0, "127.0.0.1").unref(), "listening");
const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;

it("every link and anchor leads somewhere, and every block and table is rendered", async () => {
  const texts = await crawl(base, "index.html");
  assert.ok(texts.has(`${base}project/packages/python/index.html`));
  const unrendered = [...texts].filter(([file, text]) => file.endsWith(".html") && /^(<p>)? *(```|\|-{3})/m.test(text));
  assert.deepEqual(
    unrendered.map(([file]) => file),
    [],
  );
});

it("the search finds a section", async () => {
  const browser = await launch();
  try {
    const page = await browser.newPage();
    page.setDefaultTimeout(3 * PATIENCE_MS); // the browser first indexes the whole manual
    const outside: string[] = [];
    await page.route(
      ({ href }) => !href.startsWith(base),
      (route) => {
        outside.push(route.request().url());
        return route.abort();
      },
    );
    await page.goto(`${base}index.html`);
    await page.getByRole("textbox", { name: "Search" }).click();
    await page.getByText("Type to start searching").waitFor();
    await page.keyboard.type("shortcuts");
    await page.locator("a[href$='reference/page.html#keyboard-shortcuts']").waitFor();
    assert.deepEqual(outside, []);
  } finally {
    await browser.close();
  }
});
