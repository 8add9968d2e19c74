// An agent's loop with large results. Each save writes only what is new, and all steps together may have 32 MiB.
import { App, GiveUp } from "baton-client";
import { model, tools } from "./services.mjs";

export const app = new App();

export const agent = app.workflow("agent", async ({ question }, job) => {
  const history = [question];
  for (let round = 0; round < 250; round++) {
    const reply = await job.step("think", () => model.next(history));
    if (reply.answer) return reply.answer;
    history.push(reply, await job.step("act", ({ key }) => tools.call(reply.tool, key)));
  }
  throw new GiveUp("the agent has found no answer");
});
