// The fields of the form for a new task, and the presets that fill them.
import { hasLabels, isLive, queuesOf, servesType } from "../agents/standing";
import type { Worker } from "../api/types";

// By their names in POST /tasks. All are sent as typed, so that no digit of a payload is lost to JavaScript's numbers.
export type FieldName =
  | "queue"
  | "taskName"
  | "taskType"
  | "payload"
  | "priority"
  | "delay"
  | "retryCount"
  | "executionTimeout"
  | "ttl"
  | "labels"
  | "orderKey";
export type Draft = Partial<Record<FieldName, string>> & { isText?: boolean };

const json = (value: object) => JSON.stringify(value, null, 2);
export const HELLO: Draft = { taskName: "hello", payload: json({ hello: "world" }) };

const SHELL_SCRIPT = String.raw`for n in 1 2 3 4 5; do
  echo "step $n"
  sleep 1
done
printf '\033[32mall done\033[0m\n' >&2`;

const PYTHON_SCRIPT = `import time

for n in range(1, 6):
    print(n, "squared is", n * n, flush=True)
    time.sleep(1)`;

const ADDITION = `{
  "operation": "addition",
  "values": [10, 20, 30, 40, 50],
  "seconds": 20
}`;

export const COMPUTE: Draft = { taskName: "addition", taskType: "COMPUTE", payload: ADDITION };

export const PRESETS = [
  ["hello", HELLO],
  [
    "mail",
    {
      taskName: "welcome mail",
      taskType: "mail",
      retryCount: "3",
      payload: json({ to: "ada@example.org", subject: "Welcome" }),
    },
  ],
  ["later", { taskName: "reminder", delay: "10s", payload: json({ remind: "tea" }) }],
  [
    "urgent",
    { taskName: "alarm", priority: "10", executionTimeout: "30s", ttl: "5m", payload: json({ call: "on-duty" }) },
  ],
  ["compute", COMPUTE],
  ["shell", { taskName: "five steps", taskType: "SHELL", payload: SHELL_SCRIPT, isText: true }],
  ["python", { taskName: "squares", taskType: "PYTHON_SCRIPT", payload: PYTHON_SCRIPT, isText: true }],
] as const;

export const needsAgent = ({ taskType = "", labels }: Draft) =>
  Boolean(labels) || ["COMPUTE", "SHELL", "PYTHON_SCRIPT"].includes(taskType.toUpperCase());

export const labelsOf = ({ labels }: Draft) => labels?.match(/[^\s,，]+/g) ?? undefined;

/** The first thing about a draft that no live worker serves. */
export function unserved(draft: Draft, workers: Worker[]): "queue" | "type" | "labels" | undefined {
  const ofQueue = workers.filter((worker) => isLive(worker) && queuesOf(worker).includes(draft.queue || "default"));
  const ofType = ofQueue.filter((worker) => servesType(worker, draft.taskType ?? ""));
  if (ofQueue.length === 0) return "queue";
  if (ofType.length === 0) return "type";
  return ofType.some((worker) => hasLabels(worker, labelsOf(draft) ?? [])) ? undefined : "labels";
}

/** The preset with a queue and a type that a live worker serves, if there are such. A queue that was typed stays. */
export function fitted(preset: Draft, workers: Worker[], typedQueue: string): Draft {
  // Another worker's queue is likely one of real work, which must not get a "hello" at one click.
  const agents = workers.filter(({ agent }) => agent);
  const queues = typedQueue ? [typedQueue] : ["", ...new Set(agents.flatMap(queuesOf))];
  const types = needsAgent(preset) ? [preset.taskType] : [preset.taskType, "", "EXEC"];
  const drafts = types.flatMap((taskType) => queues.map((queue) => ({ ...preset, queue, taskType })));
  const takers = needsAgent(preset) ? agents : workers;
  return drafts.find((draft) => !unserved(draft, takers)) ?? { ...preset, queue: typedQueue };
}
