// Schedules for views that are about something else. They find none where there can be none.
import { useRef } from "preact/hooks";
import { api, findSchedules, noneIfRefused } from "../api/rest";
import type { Schedule, Task } from "../api/types";
import { may } from "../live/caller";
import { usePoll } from "../live/poll";

const OVERDUE_MAX = 20;
const RUN_NAME = /^([^@]+)@\d{4}-\d\d-\d\dT[\d:.]+Z$/;

/** Makes one request at a time. If the center searched only a part and found none, the next request goes on from there. */
export function useOverdueSchedules() {
  const cursor = useRef<string>(undefined);
  async function load(): Promise<Schedule[]> {
    const { schedules, next } = await findSchedules({ overdue: "true" }, OVERDUE_MAX, 1, cursor.current);
    if (schedules.length === 0) cursor.current = next;
    return schedules;
  }
  return usePoll(() => load().catch(noneIfRefused), { every: 10 });
}

/** The name of the schedule whose run this task is. Any task may have a name like a run's, so the schedule must exist. */
export function useScheduleOf({ taskName = "", queue }: Task): string | undefined {
  const name = RUN_NAME.exec(taskName)?.[1] ?? "";
  const load = () => api.schedule(name).catch(() => undefined);
  return usePoll(load, { every: Infinity, only: () => Boolean(name) && may("look", queue) }).data?.name;
}
