// The tasks of the JavaScript worker. shop/tasks.py declares them with their options, and sends them.
import { App, GiveUp } from "baton-client";
import { files, sendPush } from "./services.mjs";

export const app = new App();

app.task("index_product", { queue: "search" }, async ({ product, name, description }) => {
  const words = new Set(`${name} ${description}`.toLowerCase().match(/\p{L}+/gu));
  await files.save(`index/${product}.json`, JSON.stringify({ name, words: [...words] }));
});

app.task("notify_customer", { queue: "push", result: false }, async ({ customer, text }, job) => {
  await sendPush(job.key("push"), customer, text); // An error leads to a retry, and after the last attempt the task is dead.
});

// Each line of `csv` is "product,quantity,cents".
app.task("build_report", { queue: "reports" }, async ({ title, csv }, job) => {
  const lines = csv.trim().split("\n");
  const revenues = new Map();
  for (const [at, line] of lines.entries()) {
    const [, product, cents] = /^(\d+),\d+,(\d+)\r?$/.exec(line) ?? [];
    if (!product) throw new GiveUp(`line ${at + 1} is not "product,quantity,cents"`); // A retry would not help.
    revenues.set(product, (revenues.get(product) ?? 0) + Number(cents));
    if (at % 10_000 === 0) job.progress((100 * at) / lines.length, `line ${at + 1}`);
  }
  console.log(`${lines.length} lines name ${revenues.size} products`); // This line shows in the task's log on Baton's page.
  const ranking = [...revenues].map(([product, cents]) => ({ product: Number(product), cents })).sort((a, b) => b.cents - a.cents);
  return { title, cents: ranking.reduce((sum, { cents }) => sum + cents, 0), best: ranking.slice(0, 10) };
});
