// Prints one line of JSON with what became of the tasks. The process must end by itself.
import { TaskFailed } from "baton-client";
import { flaky, greet, workflow } from "./shop.mjs";

const result = async (task, input, options) => (await task.send(input, options)).result({ timeout: 60 });

console.log(
  JSON.stringify({
    greeting: await result(greet, { name: "Zoë" }),
    retried: await result(flaky, {}, { attempts: 3 }),
    failed: await result(flaky, {}, { attempts: 2 }).catch((error) => error instanceof TaskFailed && error.reason),
    workflow: await result(workflow, {}),
  }),
);
