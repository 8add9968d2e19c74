// A mutex: children with the same ordering key run one at a time, whichever workflow has sent them.
import { App } from "baton-client";
import { bank } from "./services.mjs";

export const app = new App();

// It holds its ordering key until it has ended, also while it sleeps.
const whileLocked = app.workflow("while-locked", async ({ account, amount }, job) => {
  await job.step("debit", ({ key }) => bank.transfer(account, -amount, key));
  await job.sleep("settle", "50ms");
  await job.step("credit", ({ key }) => bank.transfer("savings", amount, key));
});

export const save = app.workflow("save", async ({ account, amount }, job) => {
  await job.gather("lock", [whileLocked.call({ account, amount }, { orderKey: account })]);
});
