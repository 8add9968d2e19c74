// A query of state: `run.state()` reads what the workflow has published, and needs no worker.
import { App } from "baton-client";
import { warehouse } from "./services.mjs";

export const app = new App();

export const delivery = app.workflow("delivery", async ({ order }, job) => {
  job.setState({ stage: "packing" });
  const parcel = await job.step("ship", ({ key }) => warehouse.ship(order, key));
  job.setState({ stage: "on its way", parcel });
  await job.wait("delivered");
  job.setState({ stage: "delivered", parcel });
});

export const stageOf = async (run) => (await run.state())?.stage ?? "ordered";
