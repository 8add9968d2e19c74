// The tasks that rest in the picture: waiting at their manager, or at work on a worker. Many become a count.
import { findTasks } from "../api/rest";
import type { Manager, Task, Worker } from "../api/types";
import { term } from "../filter";
import { anyNews, usePoll } from "../live/poll";
import { ShortCall } from "../parts/call";
import { Mark, Progress } from "../parts/state";
import { toTask, toTasks } from "../route";
import { words } from "../words";
import { duration, number } from "../words/format";

const WAITING_STATES = "ready,delayed";
const WAITING_ASKED = 50;
const WAITING_SHOWN = 6;
/** As many as styles/picture.css keeps room for. */
const HELD_ROWS = 5;

/** The newest waiting tasks, without those that a newer answer shows on a worker. */
export function useWaiting(workers: Worker[] = []): Task[] {
  const { data } = usePoll(() => findTasks({ state: WAITING_STATES }, WAITING_ASKED, 1), { every: 10, after: anyNews });
  const held = new Set(workers.flatMap(({ tasks }) => tasks.map(({ taskId }) => taskId)));
  return data?.tasks.filter(({ taskId }) => !held.has(taskId)) ?? [];
}

export function Waiting({ manager, waiting }: { manager: Manager; waiting: Task[] }) {
  const { labels, states } = words();
  const shown = waiting.filter((task) => task.manager === manager.name).slice(0, WAITING_SHOWN);
  if (shown.length === 0) return null;
  return (
    <ul class="at-manager">
      {shown.toReversed().map(({ taskId, taskName, taskType, state, priority }) => {
        const label = [taskName ?? taskType, taskId, states[state], `${labels.priority} ${priority}`]
          .filter(Boolean)
          .join(" · ");
        return (
          <li key={taskId} data-task={taskId}>
            <a href={toTask(taskId)} title={label} aria-label={label}>
              <Mark state={state} />
            </a>
          </li>
        );
      })}
      {manager.waiting > WAITING_SHOWN && (
        <li>
          <a href={toTasks(term("state", WAITING_STATES))}>+{number(manager.waiting - shown.length)}</a>
        </li>
      )}
    </ul>
  );
}

export function Held({ worker: { name, claims, tasks } }: { worker: Worker }) {
  const { labels, phases } = words();
  const shown = tasks.slice(0, claims > HELD_ROWS ? HELD_ROWS - 1 : HELD_ROWS);
  if (shown.length === 0) return null;
  return (
    <ul class="on-worker">
      {shown.map(({ taskId, taskName, taskType = "", priority, percent, migrating, heldFor }) => (
        <li key={taskId} data-task={taskId}>
          <ShortCall taskId={taskId} type={taskType} name={taskName} />
          {priority && <small title={`${labels.priority} ${priority}`}>P{priority}</small>}
          {migrating ? (
            <small data-state="delayed">{phases.MIGRATING}</small>
          ) : percent ? (
            <Progress percent={percent} />
          ) : (
            <small>{duration(heldFor)}</small>
          )}
        </li>
      ))}
      {claims > shown.length && (
        <li>
          <a href={toTasks("state:claimed", term("worker", name))}>+{number(claims - shown.length)}</a>
        </li>
      )}
    </ul>
  );
}
