// Retries and a timeout for one step. Its failures do not use up the attempts of the task or of other steps.
import { App, StepFailed } from "baton-client";
import { bank } from "./services.mjs";

export const app = new App();

export const collect = app.workflow("collect", { attempts: 1 }, async ({ order, timeout = "30s" }, job) => {
  const limits = { attempts: 4, backoff: "10ms..1m", timeout };
  try {
    return await job.step("charge", ({ key, signal }) => bank.charge(order, key, { signal }), limits);
  } catch (error) {
    if (error instanceof StepFailed) return `${error.errorName} after ${error.attempts} attempts`;
    throw error;
  }
});
