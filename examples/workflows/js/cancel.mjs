// Cancelling with clean-up: after `run.requestCancel()`, the open wait throws CancelRequested.
import { App } from "baton-client";
import { servers } from "./services.mjs";

export const app = new App();

export const trial = app.workflow("trial", async ({ customer }, job) => {
  try {
    await job.step("rent", ({ key }) => servers.rent(customer, key));
    await job.sleep("trial period", "14d");
  } finally {
    // This runs after the sleep, a cancel or a failure, but not when the workflow is only suspended.
    await job.step("release", () => servers.release(customer));
  }
});
