// An application's tests, for Jest and for Vitest. Both run them in a context with globals of its own, and can fake the timers.
module.exports = ({ App, GiveUp, TaskFailed }, { test, expect, afterEach }, timers) => {
  afterEach(() => timers.useRealTimers());

  function shop() {
    const app = new App();
    const echo = app.task("echo", async (input, job) => {
      const saved = await job.step("copy", () => structuredClone(input));
      await job.sleep("pause", "10ms");
      return saved;
    });
    const refuse = app.task("refuse", () => {
      throw new GiveUp("sold out");
    });
    const fail = app.task("fail", { attempts: 1 }, () => Promise.reject(new Error("no stock")));
    return { app, echo, refuse, fail };
  }

  async function check({ echo, refuse, fail }, runThem) {
    const input = { list: [1, { at: "noon" }] };
    const runs = [await echo.send(input), await refuse.send(), await fail.send()];
    await runThem();
    expect(await runs[0].result({ timeout: 60 })).toEqual(input);
    await expect(runs[1].result({ timeout: 60 })).rejects.toThrow(TaskFailed);
    await expect(runs[2].result({ timeout: 60 })).rejects.toThrow("no stock");
  }

  for (const kind of ["Real", "Fake"]) {
    test(`a drain runs the tasks with ${kind} timers`, async () => {
      timers[`use${kind}Timers`]();
      const tasks = shop();
      const testing = tasks.app.testing();
      await check(tasks, () => testing.drain());
      testing.close();
    }, 60_000);

    test(`a worker runs the tasks with ${kind} timers`, async () => {
      timers[`use${kind}Timers`]();
      const tasks = shop();
      await check(tasks, () => tasks.app.work());
      await tasks.app.close();
    }, 60_000);
  }
};
