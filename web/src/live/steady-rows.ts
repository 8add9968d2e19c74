// Keeps task rows still while the user reads. Rows update in place, and new ones are held back.
import { useLayoutEffect, useState } from "preact/hooks";
import type { Task, TaskPage } from "../api/types";
import { useNews } from "./stream";

/** A `stale` row has left the server's page and shows its last known state. */
export type Row = Task & { stale?: boolean };
type Rows = { tasks: Row[]; next?: string };

function updated(shown: Rows | undefined, fresh: TaskPage | undefined): Rows | undefined {
  if (!shown?.tasks.length || !fresh) return fresh;
  const byId = new Map(fresh.tasks.map((task) => [task.taskId, task]));
  return { ...shown, tasks: shown.tasks.map((row) => byId.get(row.taskId) ?? { ...row, stale: true }) };
}

export function useSteadyRows(fresh: TaskPage | undefined) {
  const [shown, setShown] = useState<Rows>();
  const isShown = (id: string) => shown?.tasks.some((row) => row.taskId === id);

  useLayoutEffect(() => setShown((old) => updated(old, fresh)), [fresh]);
  useNews((news) => {
    if (news.kind !== "task" || !news.state || news.state === news.from || !isShown(news.taskId)) return;
    const { taskId, state, status } = news;
    const withNews = (row: Row) => (row.taskId === taskId ? { ...row, state, status: status ?? row.status } : row);
    setShown((old) => old && { ...old, tasks: old.tasks.map(withNews) });
  });

  return {
    rows: shown?.tasks,
    next: shown?.next,
    waiting: fresh?.tasks.filter((task) => !isShown(task.taskId)).length ?? 0,
    letIn: () => setShown(fresh),
  };
}
