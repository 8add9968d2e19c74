// Streamed output: a step writes to the task's log, and the sender reads along.
import { App } from "baton-client";
import { model } from "./services.mjs";

export const app = new App();

export const answer = app.workflow("answer", async ({ prompt }, job) => {
  return await job.step("generate", async () => {
    const words = [];
    for await (const word of model.stream(prompt)) {
      job.log(word); // A replay skips the step, so it does not write this again.
      words.push(word);
    }
    return words.join(" ");
  });
});

export async function* outputOf(run) {
  for await (const { text } of run.follow()) if (text) yield text;
}
