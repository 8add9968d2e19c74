// Sends the order in its argument to the Python worker, and prints the results.
import { App } from "baton-client";

const app = new App();
const order = JSON.parse(process.argv[2]);
const runs = await app.sendMany([app.declare("bill").call({ order }), app.declare("echo").call({ orders: { open: [order] } })]);
console.log(JSON.stringify(await Promise.all(runs.map((run) => run.result({ timeout: 60 })))));
