// A workflow as it was written for the JavaScript package of 0.4.0. Its result shows which worker ran each step.
// With queues as arguments it works on them, and without any it sends the tasks.
import { App } from "baton-client";

const app = new App();
const worker = process.env.WORKER;

const label = app.task("label", { queue: "js-labels" }, async ({ parcel }) => `${parcel}.pdf`);

const order = app.task("order", { queue: "js" }, async ({ waitsFor }, job) => {
  const key = await job.step("charge", () => job.key("charge"));
  const before = [await job.step("mail", () => worker), await job.step("mail", () => worker)];
  try {
    await job.step("insure", () => Promise.reject(new RangeError(worker)));
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    before.push(error.message);
  }
  if (waitsFor === "time") await job.sleep("pause", "3600d");
  const calls = ["tea", "cups", "pot"].map((parcel) => label.call({ parcel }));
  const received = await (waitsFor === "children" ? job.gather("labels", calls) : job.wait("approved", { timeout: "3600d" }));
  return { before, received, after: await job.step("ship", () => worker), same_key: key === job.key("charge") };
});

const queues = process.argv.slice(2);
if (queues.length > 0) {
  app.work({ queues });
} else {
  for (const waitsFor of ["time", "signal", "children"]) console.log(waitsFor, (await order.send({ waitsFor })).id);
}
