// The task `order` of the earlier releases as an app.workflow of the same name, as a careless deployment would have it.
// With queues as arguments it works on them, and without any it sends a task.
import { App } from "baton-client";

const app = new App();
const worker = process.env.WORKER;

const order = app.workflow("order", { queue: "js" }, async (_, job) => {
  const before = [await job.step("mail", () => worker)];
  return { before, received: await job.wait("approved"), after: await job.step("ship", () => worker) };
});

const queues = process.argv.slice(2);
if (queues.length > 0) {
  app.work({ queues });
} else {
  console.log("signal", (await order.send({ waitsFor: "signal" })).id);
}
