// Polling: ask until another service is ready, and occupy no worker in between.
import { App, GiveUp } from "baton-client";
import { exporter } from "./services.mjs";

export const app = new App();

export const download = app.workflow("download", async ({ every = "1m" }, job) => {
  const id = await job.step("start", ({ key }) => exporter.start(key));
  for (let round = 0; round < 100; round++) {
    const url = await job.step("ask", () => exporter.urlIfReady(id));
    if (url) return url;
    await job.sleep("pause", every);
  }
  throw new GiveUp(`${id} is still not ready`);
});
