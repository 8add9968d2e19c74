// Random workflows: a seed gives a program as data, and `interpret` runs that program as a handler.
import { createHash } from "node:crypto";
import { CancelRequested, ChildFailed, StepFailed, WaitTimedOut } from "baton-client";

/** Returns a function that gives a whole number below its argument. */
export function randomOf(seed) {
  let state = createHash("md5").update(String(seed)).digest().readUInt32LE();
  return (limit) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * limit);
  };
}

export const isOutcome = (error) => [StepFailed, WaitTimedOut, CancelRequested, ChildFailed].some((kind) => error instanceof kind);

/** `events` are what other programs send, each before the request with the number `at`. */
export function generate(seed) {
  const below = randomOf(seed);
  const pick = (...choices) => choices[below(choices.length)];
  const several = (min, max, make) => Array.from({ length: min + below(max - min + 1) }, make);
  let count = 0;
  const fresh = (kind) => `${kind}${++count}`;
  const timeout = () => pick(undefined, 0, "1h", "2h");
  const retries = () => ({ attempts: 1 + below(3), backoff: pick(0, "1m") });

  // Two branches may not wait for the same message, so each has a lane with its own names. It uses them again and again.
  const lanes = [];
  const newLane = () => lanes[lanes.push({ signal: fresh("s"), messages: [fresh("m"), fresh("m")] }) - 1];
  const calls = {
    step: () => ({ name: fresh("step"), options: retries() }),
    sleep: () => ({ name: fresh("sleep"), duration: pick(0, "1h", "3h") }),
    wait: (lane) => ({ name: lane.signal, timeout: timeout() }),
    receive: (lane) => ({ name: pick(lane.messages[0], ...lane.messages), timeout: timeout() }),
    any: ({ messages }) => ({ name: fresh("any"), options: { signals: pick([], [lanes[0].signal]), messages, timeout: timeout() } }),
  };
  const call = (lane) => {
    const is = pick("step", "step", "step", "step", "sleep", "wait", "receive", "receive", "any");
    return { is, ...calls[is](lane) };
  };

  const block = (lane, depth) => several(1, depth === 0 ? 4 : 2, () => statement(lane, depth + 1));
  const statement = (lane, depth) => {
    const is = pick("call", "call", "call", "state", "race", "jobRace", ...(depth < 3 ? ["if", "try", "try", "all", "all", "gather"] : []));
    if (is === "call") return call(lane);
    if (is === "race") return { is, calls: several(2, 3, () => call(lane)) };
    if (is === "jobRace") return { is, names: several(2, 3, () => fresh("step")), options: retries() };
    if (is === "gather") return { is, name: fresh(is), children: several(1, 2, () => ({ fails: below(4) === 0 })) };
    if (is === "if") return { is, blocks: [block(lane, depth), block(lane, depth)] };
    if (is === "all") return { is, settles: below(3) === 0, blocks: several(2, 3, () => block(newLane(), depth)) };
    return is === "try" ? { is, body: block(lane, depth), handler: block(lane, depth), rethrows: below(4) === 0 } : { is };
  };

  const main = newLane();
  const body = [{ is: "try", body: block(main, 0), handler: block(main, 1), rethrows: below(4) === 0 }, ...block(main, 1)];
  const event = () => {
    const [is, lane] = [pick("message", "message", "message", "message", "signal", "signal", "cancel"), pick(main, ...lanes)];
    return { at: below(30), is, name: is === "signal" ? lane.signal : pick(...lane.messages) };
  };
  return { body, restarts: pick(0, 0, 1), events: several(0, 6, event).sort((a, b) => a.at - b.at) };
}

/**
 * Runs the program's body. `world.act(name, step)` is the function of each step, and `world.see(sight)` is told all that the handler
 * sees, in that order. Each `if` depends on everything seen so far, so any difference in a replay soon leads to other steps.
 */
export async function interpret(body, job, world) {
  let memory = "0";
  const see = (sight) => {
    memory = createHash("md5").update(memory).update(JSON.stringify(sight)).digest("hex");
    world.see(sight);
  };
  const start = ({ is, name, options, duration, timeout, children }) => {
    if (is === "step") return job.step(name, (step) => world.act(name, step), options);
    if (is === "sleep") return job.sleep(name, duration);
    if (is === "any") return job.waitAny(name, options);
    if (is === "gather") return job.gather(name, children.map(world.child));
    return job[is](name, { timeout });
  };
  const watch = async (what, promise) => {
    try {
      see({ what, value: await promise });
    } catch (error) {
      if (isOutcome(error)) see({ what, error: error.name, step: error.step, message: error.message, errorName: error.errorName });
      throw error;
    }
  };
  const run = async (block) => {
    for (const node of block) await (statements[node.is]?.(node) ?? watch(node.name, start(node)));
  };
  const statements = {
    state: async () => job.setState(world.state(memory)),
    if: ({ blocks }) => run(blocks[memory.charCodeAt(0) % 2]),
    all: ({ blocks, settles }) => Promise[settles ? "allSettled" : "all"](blocks.map(run)),
    race: ({ calls }) => watch("race", Promise.race(calls.map(start))),
    jobRace: ({ names, options }) =>
      watch("race", job.race(Object.fromEntries(names.map((name) => [name, (step) => world.act(name, step)])), options)),
    try: async (node) => {
      try {
        await run(node.body);
      } catch (error) {
        if (!isOutcome(error)) throw error;
        await run(node.handler);
        if (node.rethrows) throw error;
      }
    },
  };
  await run(body);
  return memory;
}
