// A saga: if a later step fails for good, the earlier one is undone, and the workflow ends as dead.
import { App, StepFailed } from "baton-client";
import { bank, warehouse } from "./services.mjs";

export const app = new App();

export const fulfil = app.workflow("fulfil", { attempts: 3, backoff: "10ms..1m" }, async ({ order }, job) => {
  try {
    await job.step("charge", ({ key }) => bank.charge(order, key));
    return await job.step("ship", ({ key }) => warehouse.ship(order, key));
  } catch (error) {
    // Even a charge that has failed may have had its effect.
    if (error instanceof StepFailed) await job.step("refund", ({ key }) => bank.refundIfPaid(order, key));
    throw error;
  }
});
