// A sender or a worker of scripts/dev bench packages, for Baton or BullMQ. A sender prints its figure.
const { BENCH_SYSTEM: system, BENCH_URL: url, BENCH_QUEUE: queue } = process.env;
const [role, amount] = [process.argv[2], Number(process.argv[3])];
const LIST = 1000;

async function baton() {
  const { App } = await import("baton-client");
  const app = new App({ url });
  const nothing = app.task("nothing", { queue, result: false }, async () => {});
  const echo = app.task("echo", { queue }, async ({ value }) => value);
  return {
    work: (concurrency) => app.work({ concurrency }),
    send: (input) => nothing.send(input),
    sendMany: (inputs) => nothing.sendMany(inputs),
    roundTrip: async (input) => (await echo.send(input)).result({ timeout: 60 }),
  };
}

async function bullmq() {
  const { Queue, QueueEvents, Worker } = await import("bullmq");
  const connection = { host: new URL(url).hostname, port: Number(new URL(url).port) };
  const jobs = new Queue(queue, { connection });
  const events = role === "round-trip" ? new QueueEvents(queue, { connection }) : undefined;
  await Promise.all([jobs.waitUntilReady(), events?.waitUntilReady()]);
  const opts = { removeOnComplete: true };
  const handle = async (job) => (job.name === "echo" ? job.data.value : undefined);
  return {
    work: (concurrency) => new Worker(queue, handle, { connection, concurrency }),
    send: (input) => jobs.add("nothing", input, opts),
    sendMany: (inputs) => jobs.addBulk(inputs.map((data) => ({ name: "nothing", data, opts }))),
    roundTrip: async (input) => (await jobs.add("echo", input)).waitUntilFinished(events, 60_000),
  };
}

/** Repeats a call for `amount` seconds after a warm-up, and returns its times in ascending milliseconds. */
async function timesOf(call) {
  for (let value = 0; value < 50; value++) await call({ value });
  const times = [];
  for (const end = performance.now() + 1000 * amount; performance.now() < end; ) {
    const began = performance.now();
    await call({ value: 7 });
    times.push(performance.now() - began);
  }
  return times.sort((a, b) => a - b);
}

async function measure(client) {
  if (role === "send") return (await timesOf(client.send)).length / amount;
  if (role === "round-trip") {
    const times = await timesOf(client.roundTrip);
    return times[times.length >> 1];
  }
  const began = performance.now();
  for (let left = amount; left > 0; left -= LIST) {
    await client.sendMany(Array.from({ length: Math.min(left, LIST) }, (_, value) => ({ value })));
  }
  return (1000 * amount) / (performance.now() - began);
}

const client = await (system === "Baton" ? baton() : bullmq());
if (role === "work") client.work(amount);
else process.stdout.write(`${await measure(client)}\n`, () => process.exit());
