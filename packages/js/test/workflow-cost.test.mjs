// What long workflows cost, counted in the bytes that a worker sends to a real cluster.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { after, before, describe, it } from "node:test";
import { App } from "baton-client";
import { devCluster } from "baton-client/testing";
import { slow } from "./support.mjs";

describe("a save writes what is new", slow, () => {
  let cluster;
  before(async () => {
    cluster = await devCluster();
  });
  after(() => cluster.close());

  /** Runs steps that return what `resultFor` gives, and then replays them. */
  async function bytesFor(t, steps, resultFor) {
    let [bytes, calls] = [0, 0];
    const relay = createServer({ noDelay: true }, (client) => {
      const manager = connect({ port: new URL(cluster.url).port, host: "127.0.0.1", noDelay: true });
      client.on("data", (data) => {
        bytes += data.length;
      });
      client.on("error", () => {}).on("close", () => manager.destroy());
      client.pipe(manager.on("error", () => client.destroy())).pipe(client);
    });
    await once(relay.listen(0, "127.0.0.1"), "listening");
    const app = new App({ url: `127.0.0.1:${relay.address().port}` });
    t.after(() => app.close().then(() => relay.close()));
    const flow = app.workflow("flow", { queue: randomUUID(), attempts: 1 }, async (_, job) => {
      for (let number = 0; number < steps; number++) assert.equal(await job.step("step", () => resultFor(calls++)), resultFor(number));
      await job.sleep("replay", "500ms");
    });
    app.work();
    await (await flow.send()).wait({ timeout: 600 });
    t.diagnostic(`${steps} steps have sent ${bytes} bytes`);
    assert.equal(calls, steps);
    return bytes;
  }

  it("10,000 small steps write at most 20 times what 1,000 do", async (t) => {
    const [few, many] = [await bytesFor(t, 1000, Number), await bytesFor(t, 10_000, Number)];
    assert.ok(many <= 20 * few, `${few} bytes, and then ${many}`);
  });

  it("200 rounds of 50 kB run, and write each byte only a few times", async (t) => {
    const bytes = await bytesFor(t, 200, (number) => String(number).padEnd(50_000, "x"));
    assert.ok(bytes <= 10 * 200 * 50_000, `${bytes} bytes`);
  });
});
