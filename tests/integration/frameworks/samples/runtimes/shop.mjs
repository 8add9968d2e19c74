import { once } from "node:events";
import { App, currentJob } from "baton-client";

export const app = new App();

export const greet = app.task("greet", async ({ name }) => {
  await new Promise((resolve) => setTimeout(resolve));
  console.log("greeting", name);
  return { text: `Hello, ${name}!`, attempt: currentJob().attempt };
});

export const flaky = app.task("flaky", { backoff: "10ms" }, (_, job) => {
  if (job.attempt < 3) throw new Error(`attempt ${job.attempt} fails`);
  return job.attempt;
});

let steps = 0;
export const workflow = app.task("workflow", async (_, job) => {
  const before = await job.step("before", () => ++steps);
  await job.sleep("pause", "100ms");
  return [before, await job.step("after", () => ++steps)];
});

app.task("untilSignal", async () => {
  const signal = new Promise((resolve) => process.on("SIGUSR2", resolve));
  console.log("waiting for the signal");
  await signal;
  return "finished";
});

app.task("untilAbort", async (_, job) => {
  await once(job.signal, "abort");
  console.log("cleaning up");
});
