// Schedules for views that are about something else. They find none where there can be none.
import { api } from "../api/rest";
import type { Task } from "../api/types";
import { may } from "../live/caller";
import { usePoll } from "../live/poll";

const RUN_NAME = /^([^@]+)@\d{4}-\d\d-\d\dT[\d:.]+Z$/;

/** The name of the schedule whose run this task is. Any task may have a name like a run's, so the schedule must exist. */
export function useScheduleOf({ taskName = "", queue }: Task): string | undefined {
  const name = RUN_NAME.exec(taskName)?.[1] ?? "";
  const load = () => api.schedule(name).catch(() => undefined);
  return usePoll(load, { every: Infinity, only: () => Boolean(name) && may("look", queue) }).data?.name;
}
