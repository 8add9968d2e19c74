// An application named SHOP_APP, whose tasks have the options in SHOP_TASKS. timed.py is the same.
import { App } from "baton-client";

const { SHOP_APP, SHOP_QUEUE, SHOP_TASKS } = process.env;
export const app = new App({ name: SHOP_APP });

for (const [name, options] of Object.entries(JSON.parse(SHOP_TASKS))) {
  app.task(name, { queue: SHOP_QUEUE, ...options }, (_, job) => job.scheduledFor);
}
if (process.argv[2] === "work") app.work();
else setInterval(() => {}, 1000); // Like a pool of connections, this must not keep `sync` from ending.
