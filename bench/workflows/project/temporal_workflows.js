// The workflow of bench.mjs for Temporal, which runs workflows in a sandbox and so needs them in a file of their own.
import { proxyActivities, proxyLocalActivities } from "@temporalio/workflow";

export async function count({ steps, local }) {
  const { addOne } = (local ? proxyLocalActivities : proxyActivities)({ startToCloseTimeout: "1m" });
  let value = 0;
  for (let step = 0; step < steps; step++) value = await addOne(value);
  return value;
}
