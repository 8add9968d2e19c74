// Tasks that end in each way.
import * as Sentry from "@sentry/node";
import { App, Postpone } from "baton-client";

export const app = new App();

function divide() {
  throw new RangeError("division by zero");
}

app.task("calculate", async () => divide());
app.task("calculateInAStep", (_, job) => job.step("first", () => divide()));
app.task("failFor", ({ user }) => {
  Sentry.setUser({ id: user });
  throw new Error("not allowed");
});
app.task("crash", (_, job) => job.attempt === 1 && process.kill(process.pid, "SIGKILL"));
app.task("hang", (_, job) => new Promise((_, reject) => job.signal.addEventListener("abort", () => reject(job.signal.reason))));
app.task("resist", () => new Promise(() => {}));

let postponed = false;
app.task("postpone", () => {
  if (postponed) return "later";
  postponed = true;
  throw new Postpone("10ms");
});

app.task("suspend", async (_, job) => {
  await job.sleep("pause", "10ms");
  return "awake";
});
