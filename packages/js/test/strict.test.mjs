// `app.testing({ strict: true })` and a real cluster pass the same cases.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { after, before, describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { App, GiveUp } from "baton-client";
import { devCluster } from "baton-client/testing";
import { root, slow, soon } from "./support.mjs";

function expand(_, value) {
  if (value?.$repeat) return value.$repeat[0].repeat(value.$repeat[1]);
  return value?.$keys ? Object.fromEntries(Array.from({ length: value.$keys }, (_, number) => [`h${number}`, "a"])) : value;
}

const cases = JSON.parse(readFileSync(`${root}/../../tests/support/strict_cases.json`, "utf8"), expand);
const camelCase = (options = {}) =>
  Object.fromEntries(Object.entries(options).map(([name, value]) => [name.replace(/_(.)/g, (_, letter) => letter.toUpperCase()), value]));

/** The one task of the cases does what its input says. Without a URL, the app uses the stand-in. */
function actor(t, url) {
  const app = new App({ url, logger: { warn() {}, error() {} } });
  t.after(() => app.close());
  const order = [];
  const act = app.task("act", { queue: randomUUID() }, async (role, job) => {
    order.push(role.name);
    job.log(`${role.name} runs`);
    job.progress(50, "half");
    for (const child of role.children ?? []) {
      const { withCompletion, ...options } = camelCase(child.options);
      await job.spawn(act.call(child, options), { withCompletion });
    }
    await act.sendMany(Array(role.brood ?? 0).fill({}), { parent: job, withCompletion: true }).catch((error) => {
      throw new GiveUp(error.code);
    });
    if (role.cancels_itself) await app.run(job.id).cancel();
    if (role.sleep) await job.sleep("nap", role.sleep);
    if (role.waits) await job.wait(role.waits);
    if (role.give_up) throw new GiveUp("no");
    if (job.failures < role.failures) throw new Error("not yet");
    return role.name;
  });
  const testing = url ? undefined : app.testing({ strict: true });
  return { act, order, work: () => (testing ? testing.drain() : void app.work({ concurrency: 1 })) };
}

async function shown(run, wanted = {}) {
  const info = await run.info();
  info.reason = info.reason?.replace(/\d+/g, "#");
  return Object.fromEntries(Object.keys(wanted).map((name) => [name, info[name] ?? null]));
}

async function tell(story, { act, order, work }) {
  const runs = {};
  for (const { duplicate = false, ...role } of story.tasks) {
    const sending = act.send(role, { ...camelCase(role.options), after: role.options?.after?.map((name) => runs[name]) });
    if (role.refused) {
      await assert.rejects(sending, { code: role.refused });
      continue;
    }
    const run = await sending;
    runs[role.name] = run;
    assert.equal(run.duplicate, duplicate);
    if (role.cancel) await (role.cancel === true ? run.cancel() : assert.rejects(run.cancel(), { code: role.cancel }));
    assert.deepEqual(await shown(run, role.sent), role.sent ?? {});
  }
  if (!story.order) return;
  await work();
  const roles = story.tasks.filter((role) => role.ended);
  const wanted = { order: story.order, ends: roles.map((role) => role.ended) };
  const seen = async () => ({ ends: await Promise.all(roles.map((role) => shown(runs[role.name], role.ended))), order });
  const deadline = Date.now() + 1000 * soon.timeout;
  while (!isDeepStrictEqual(await seen(), wanted) && Date.now() < deadline) await sleep(10);
  assert.deepEqual(await seen(), wanted);
}

for (const isReal of [false, true]) {
  describe(isReal ? "a cluster" : "the stand-in", isReal ? slow : {}, () => {
    let cluster;
    before(async () => {
      if (isReal) cluster = await devCluster();
    });
    after(() => cluster?.close());

    for (const [options, code] of cases.options) {
      it(`${code ? "refuses" : "takes"} ${JSON.stringify(options).slice(0, 60)}`, async (t) => {
        const send = () => actor(t, cluster?.url).act.send({}, camelCase(options));
        if (code) await assert.rejects(async () => send(), { code });
        else assert.ok((await send()).id);
      });
    }
    for (const story of cases.stories) it(story.name, (t) => tell(story, actor(t, cluster?.url)));
  });
}

for (const strict of [false, true]) {
  it(`with strict ${strict}, the stand-in gives each task one uid of its own, and knows its last failure`, async () => {
    const [app, uids, last] = [new App(), [], []];
    const note = app.task("note", (_, job) => {
      uids.push(job.uid);
      throw new Error("again");
    });
    app.onLastFailure((job) => last.push(job.attempt));
    for (let count = 0; count < 2; count++) {
      const testing = app.testing({ strict });
      await note.send();
      await testing.drain();
      testing.close();
    }
    assert.deepEqual([uids.length, new Set(uids).size, last], [10, 2, [5, 5]]);
  });
}
