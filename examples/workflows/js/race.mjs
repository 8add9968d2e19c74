// A race between a timer and several signals. The first one counts, and every replay sees the same winner.
import { App } from "baton-client";
import { bank } from "./services.mjs";

export const app = new App();

export const expense = app.workflow("expense", async ({ employee, patience = "3d" }, job) => {
  const { kind, name, value } = await job.waitAny("decision", { signals: ["approved", "rejected"], timeout: patience });
  if (kind === "timeout") return "nobody has decided";
  if (name === "rejected") return `rejected: ${value}`;
  await job.step("pay", ({ key }) => bank.transfer(employee, key));
  return "paid";
});
