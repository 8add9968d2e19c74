// A signal by business id: the sender knows the invoice's number, and need not keep the task's id.
import { App } from "baton-client";
import { bank } from "./services.mjs";

export const app = new App();

const invoice = app.workflow("invoice", async ({ number }, job) => {
  const approval = await job.wait("approved", { timeout: "7d" });
  if (!approval) return "expired";
  await job.step("pay", ({ key }) => bank.transfer(number, key));
  return `approved by ${approval.by}`;
});

export const submit = (number) => invoice.send({ number }, { key: `invoice-${number}` });

/** Returns false if somebody else has approved it first. */
export const approve = (number, by) => invoice.signal(`invoice-${number}`, "approved", { by });
