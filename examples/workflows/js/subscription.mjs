// An endless subscription: each month starts over without saved steps, so the workflow never grows.
import { App } from "baton-client";
import { bank } from "./services.mjs";

export const app = new App();

export const subscription = app.workflow("subscription", async ({ customer, month = 1, period = "30d" }, job) => {
  await job.step("charge", ({ key }) => bank.charge(customer, key)); // The key is another one after each restart.
  job.setState({ month });
  if (await job.wait("quit", { timeout: period })) return month;
  return job.restart({ customer, month: month + 1, period });
});
