// Several signals of one name: messages queue up, and each `receive` takes the next.
import { App, WaitTimedOut } from "baton-client";

export const app = new App();

/** Each reviewer calls `run.message("approval", name)`. */
export const review = app.workflow("review", async ({ needed, patience = "3d" }, job) => {
  const approvers = new Set();
  try {
    while (approvers.size < needed) approvers.add(await job.receive("approval", { timeout: patience }));
  } catch (error) {
    if (!(error instanceof WaitTimedOut)) throw error;
  }
  return { approved: approvers.size >= needed, by: [...approvers] };
});
