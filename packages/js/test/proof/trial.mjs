// Runs one random workflow to its end, and checks what its handler has seen in all its attempts.
import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import { App, GiveUp } from "baton-client";
import { currentLife, Network, never } from "./kills.mjs";
import { generate, interpret, isOutcome, randomOf } from "./programs.mjs";

const DRAINS_MAX = 200;
const OUTCOMES = ["done", "failed", "cancelled"];

/** Returns the number of requests, and the words for what has happened. `spoil` may change what the handler sees. */
export async function trial(seed, kill, spoil = (sight) => sight) {
  const program = generate(seed);
  // A step that runs again takes another time and has another outcome, as in real life.
  const below = randomOf(`${seed} world`);
  const app = new App({ logger: { warn() {}, error() {} }, mask: String });
  const testing = app.testing({ strict: seed % 2 === 0 });
  const mistakes = [];
  const check = (holds, mistake) => holds || mistakes.push(mistake);
  /** For each run between two restarts: the longest story that an attempt has seen, and the key of each step. */
  const runs = Array.from({ length: program.restarts + 1 }, () => ({ story: [], keys: new Map() }));
  /** The messages that were sent, by their number among the task's news. */
  const sent = new Map();
  const events = [...program.events];
  let [effects, last] = [0];

  const send = async ({ is, name }) => {
    const value = `${is} ${++effects}`;
    if (is === "cancel") await run.requestCancel();
    else await run[is](name, value);
    if (is === "message") sent.set((await testing.workflow(run.id)).news, value);
  };
  let sending = Promise.resolve();
  const before = (number) => {
    while (events[0]?.at <= number) sending = sending.then(send.bind(null, events.shift()));
    return sending;
  };
  const network = new Network(testing, { kill, before, turns: () => below(3), replaysEachStep: seed % 5 === 0 });
  const isSaved = (name) => network.records.some((record) => record.name === name && OUTCOMES.includes(record.is));

  const child = app.task("child", ({ fails }) => (fails ? Promise.reject(new GiveUp("no")) : `child ${++effects}`));
  const flow = app.workflow("flow", { attempts: 1 }, async ({ round }, job) => {
    const [life, { story, keys }] = [currentLife(), runs[round]];
    const attempt = { round, seen: 0, state: last?.round < round ? last.state : (last?.inherited ?? null) };
    attempt.inherited = attempt.state;
    last = attempt;
    const world = {
      child: (input) => child.call(input),
      state(value) {
        if (!life.killed && !attempt.isOver) attempt.state = value;
        return value;
      },
      see(given) {
        if (life.killed) return;
        const sight = JSON.stringify(spoil(given));
        story[attempt.seen] ??= sight;
        const earlier = story[attempt.seen++];
        check(sight === earlier, `a replay has seen ${sight} in place of ${earlier}`);
        const [effect] = /"[\w ]+ \d+"/.exec(sight) ?? [""];
        const isKept = given.step ? isSaved(given.step) : JSON.stringify(network.records).includes(effect);
        check(isKept, `the handler has seen ${sight}, which is not saved`);
      },
      async act(name, { key, attempt: number }) {
        if (life.killed) await never();
        check(!isSaved(name), `the step '${name}' runs although its outcome is saved`);
        check(!keys.has(`${name} ${number}`), `attempt ${number} of the step '${name}' runs twice`);
        check((keys.get(name) ?? key) === key, `the step '${name}' has got another key`);
        keys.set(name, key).set(`${name} ${number}`, key);
        for (let turns = below(8); turns > 0; turns--) await nextTurn();
        if (life.killed) await never();
        if (below(4) === 0) throw new (below(4) === 0 ? GiveUp : RangeError)(`error ${++effects}`);
        return `${name} gives ${++effects}`;
      },
    };
    try {
      attempt.result = await interpret(program.body, job, world);
    } catch (error) {
      attempt.error = error;
      throw error;
    } finally {
      attempt.isOver = true;
    }
    return round < program.restarts ? job.restart({ round: round + 1 }) : attempt.result;
  });

  const run = await flow.send({ round: 0 });
  const hasEnded = async () => ["SUCCESS", "FAILED", "CANCELLED"].includes(await run.status());
  for (let drains = 1; await testing.drain().then(async () => !(await hasEnded())); drains++) {
    assert.ok(drains < DRAINS_MAX, "the workflow does not end");
    if (events.length > 0) await send(events.shift());
    else if (drains % 3 === 0) for (const event of awaitedBy(network.records)) await send(event);
  }
  assert.deepEqual(mistakes, []);

  const { status, reason, result } = await run.info();
  const story = runs.flatMap((each) => each.story);
  const ownStory = runs[last.round].story.join();
  assert.ok(last.isOver && (!last.error || isOutcome(last.error)), `the workflow was stopped: ${reason}`);
  assert.equal(last.seen, runs[last.round].story.length, "the last replay has seen less than an earlier one");
  const isCancelled = last.error ? last.error.name === "CancelRequested" : ownStory.includes("CancelRequested");
  assert.equal(status, isCancelled ? "CANCELLED" : last.error ? "FAILED" : "SUCCESS", reason);
  if (status === "SUCCESS") assert.deepEqual([JSON.parse(result), await run.state()], [last.result, last.state]);

  const unread = (await testing.workflow(run.id)).messages.map(({ number }) => sent.get(number));
  const received = story.join().match(/(?<=")message \d+(?=")/g) ?? [];
  assert.deepEqual([...received, ...unread].sort(), [...sent.values()].sort(), "each message is either seen once or unread");
  const allKeys = runs.flatMap(({ keys }) => [...new Set(keys.values())]);
  assert.equal(new Set(allKeys).size, allKeys.length, "each step of each run has a key of its own");
  const words = story.join().match(/StepFailed|WaitTimedOut|CancelRequested|ChildFailed|Interrupted|message(?= \d)|signal(?= \d)|race/g);
  return { requests: network.requests, words: [status, ...(words ?? []), ...(last.round > 0 ? ["restart"] : [])] };
}

/** What would end the waits that are open and have no time. */
function* awaitedBy(records) {
  for (const { name, due, signals = [], messages = [] } of records) {
    if (due !== undefined || records.some((other) => other.name === name && OUTCOMES.includes(other.is))) continue;
    if (messages[0]) yield { is: "message", name: messages[0] };
    else if (signals[0]) yield { is: "signal", name: signals[0] };
  }
}
