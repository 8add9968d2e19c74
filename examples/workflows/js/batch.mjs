// A batch: thousands of children, whose results together are larger than one task's result may be.
import { App } from "baton-client";

export const app = new App();

const summarize = app.task("summarize", ({ page }) => `The summary of page ${page}`.padEnd(400, "."));

export const digest = app.workflow("digest", async ({ pages }, job) => {
  const calls = Array.from({ length: pages }, (_, page) => summarize.call({ page }));
  const summaries = await job.gather("summaries", calls);
  return { pages: summaries.length, characters: summaries.join("").length };
});
