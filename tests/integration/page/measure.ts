// Prints the weight of the page and its time to first useful paint: run.py measure http://HOST:PORT
import { type FirstVisit, firstVisit, launch } from "./browser.ts";

const VISITS = 9;

const address = process.argv[2];
if (!address) {
  console.error("usage: run.py measure http://HOST:PORT");
  process.exit(2);
}

const browser = await launch();
try {
  const visits: FirstVisit[] = [];
  while (visits.length < VISITS) visits.push(await firstVisit(browser, address));
  const times = visits.map((visit) => Math.round(visit.usefulMs)).sort((a, b) => a - b);
  console.log(`page weight: ${visits[0]?.bytes} bytes as sent`);
  console.log(`first useful paint: ${times[(VISITS - 1) / 2]} ms, the median of ${times.join(" ")} (empty cache)`);
} finally {
  await browser.close();
}
