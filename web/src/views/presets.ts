// The fields of the form for a new task, and the presets that fill them.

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
