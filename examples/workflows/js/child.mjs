// A child workflow: the parent waits for it without a worker, and gets its result.
import { App } from "baton-client";
import { bank, warehouse } from "./services.mjs";

export const app = new App();

const payment = app.workflow("payment", async ({ order }, job) => {
  return await job.step("charge", ({ key }) => bank.charge(order, key));
});

export const fulfil = app.workflow("fulfil", async ({ order }, job) => {
  const [receipt] = await job.gather("pay", [payment.call({ order })]);
  const parcel = await job.step("ship", ({ key }) => warehouse.ship(order, key));
  return { receipt, parcel };
});
