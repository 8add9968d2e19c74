// The columns of a list of tasks. Some have two lines, and what no row fills gives way.
import type { ComponentChildren } from "preact";
import { useMemo, useRef } from "preact/hooks";
import type { Task } from "../api/types";
import { useCall } from "../live/calls";
import { secondsSince } from "../live/clock";
import { Copy } from "../parts/copy";
import { Progress, TaskLabel } from "../parts/state";
import type { Column } from "../parts/table";
import { Age, Foreign, QueueLink } from "../parts/text";
import { toTask } from "../route";
import { typeText, words } from "../words";
import { duration, number, took } from "../words/format";

/** How many bytes of each payload a list asks for. */
export const PREVIEW = 120;

/** Its cell is falsy for a task of which it has nothing to tell. */
type Line = [head: string, cell: (task: Task) => ComponentChildren];

function Title({ task: { taskId, taskName, taskType = "", payloadStart } }: { task: Task }) {
  const call = useCall(taskId, taskType);
  return (
    <div class="task-title">
      <a href={toTask(taskId)}>
        <Foreign text={call ?? taskName} />{" "}
        <span class="task-id">
          <span class="id">{taskId}</span> {call && <Foreign text={taskName} />}
        </span>
        {!call && !taskName && (
          <span class="narrow muted">
            <Foreign text={payloadStart} />
          </span>
        )}
      </a>
      <span class="wide">
        <Copy text={taskId} />
      </span>
    </div>
  );
}

/** The list is read seldom, so this counts on in between. */
function Countdown({ seconds }: { seconds: number }) {
  const told = useMemo(Date.now, [seconds]);
  return <span>{duration(Math.max(0, seconds - secondsSince(told))).replace(/(?<=\d) /g, "\u00a0")}</span>;
}

type Lines = [look: string, ...lines: Line[]];

function linesByLook(hasCalls: boolean): Lines[] {
  const { labels, task: names } = words();
  const text = (value?: string) => value && <Foreign text={value} />;
  const priority: Line = [labels.priority, (task) => task.priority];
  const attempts: Line = [labels.attempts, ({ attempts = 0 }) => attempts > 1 && number(attempts)];
  // Calls need room, which the other columns give up.
  const counts: Lines[] = hasCalls
    ? [["w-xs right widest", priority, attempts]]
    : [
        ["w-xs right wide", priority],
        ["w-xs right widest", attempts],
      ];
  const share = hasCalls ? "w-tenth" : "w-eighth";
  return [
    [hasCalls ? "w-call" : "w-title", [labels.task, (task) => <Title task={task} />]],
    [
      "w-m",
      [labels.state, (task) => <TaskLabel task={task} />],
      [names.progress, ({ state, progress }) => state === "claimed" && progress && <Progress {...progress} />],
    ],
    [
      "wide",
      // The call shows the payload of a task with a type, and masks its secrets.
      [labels.payload, ({ payloadStart, taskType }) => !taskType && payloadStart && <code>{text(payloadStart)}</code>],
      [labels.reason, (task) => text(task.reason)],
    ],
    [
      `${share} wide`,
      [labels.queue, (task) => task.queue && <QueueLink name={task.queue} />],
      [labels.type, ({ taskType = "" }) => typeText(taskType) !== taskType && text(typeText(taskType))],
    ],
    [
      `${share} wide`,
      [labels.worker, (task) => text(task.worker)],
      [names.duration, (task) => task.duration !== undefined && took(task.duration)],
    ],
    ...counts,
    [
      "w-age right",
      [labels.age, (task) => <Age since={task.createdAt} />],
      [
        names.readyIn,
        ({ state, readyIn }) => state === "delayed" && readyIn !== undefined && <Countdown seconds={readyIn} />,
      ],
    ],
  ];
}

/** A line that was filled once stays, so that the table does not change back and forth. */
export function useTaskColumns(tasks: Task[] = []): Column<Task>[] {
  const filled = useRef(new Set<string>()).current;
  if (tasks.some((task) => task.taskType)) filled.add("calls");
  return linesByLook(filled.has("calls")).flatMap(([look, ...all]) => {
    const lines = all.filter(([head, cell]) => {
      if (tasks.some(cell)) filled.add(head);
      return filled.has(head);
    });
    if (lines.length === 0) return [];
    return {
      look: `stacked ${look}`,
      head: lines.map(([head]) => <div>{head}</div>),
      cell: (task: Task) => lines.map(([, cell]) => <div>{cell(task)}</div>),
    };
  });
}
