// The actions on a schedule.
import { askAndDo, perform } from "../actions";
import { api } from "../api/rest";
import type { Schedule } from "../api/types";
import { go, toView } from "../route";
import { words } from "../words";

export const setSchedulePaused = (name: string, paused: boolean): Promise<boolean> =>
  perform(words().acting.working, async () => {
    await api.setSchedulePaused(name, paused);
    const text = words().schedules[paused ? "wasPaused" : "wasResumed"](name);
    return { text, tone: "good", undo: () => setSchedulePaused(name, !paused) };
  });

export function runSchedule({ name, queue, overlap, unfinishedRun }: Schedule) {
  const { form, schedules } = words();
  const means = schedules.runMeans(queue) + (unfinishedRun && overlap !== "allow" ? ` ${schedules.runWaits}` : "");
  return askAndDo(schedules.askRun(name), means, schedules.run, async () =>
    form.created((await api.runSchedule(name)).taskId),
  );
}

export function removeSchedule({ name, app }: Schedule) {
  const { schedules, topics } = words();
  const means = schedules.removeMeans + (app ? ` ${schedules.comesBack}` : "");
  return askAndDo(schedules.askRemove(name), means, topics.remove, async () => {
    await api.removeSchedule(name);
    go(toView("schedules"));
    return schedules.removed(name);
  });
}
