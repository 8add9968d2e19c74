// The dialog that migrates a task: choose task and target, confirm, and decide if the holder does not answer.
import { signal } from "@preact/signals";
import { useEffect, useState } from "preact/hooks";
import { notice } from "../actions";
import { api, LIMIT_MAX } from "../api/rest";
import { type Agent, isAgent, type Task } from "../api/types";
import { Dialog } from "../frame/dialogs";
import { secondsSince } from "../live/clock";
import { byName } from "../live/cluster";
import { newsOf, refreshAll, usePoll } from "../live/poll";
import { Trouble } from "../parts/text";
import { errorText, words } from "../words";

const ANSWER_SECONDS = 5;

type Candidate = Pick<Task, "taskId" | "taskName" | "priority">;

interface Choice {
  holder: string;
  /** Fixed when the dialog opens, so that the selection cannot change under the reader. */
  candidates: Candidate[];
}

/** Its token names the claim, so that a late click cannot move the task a second time. */
interface Request {
  holder: string;
  taskId: string;
  token?: string;
  to?: string;
}

const step = signal<Choice | Request | undefined>(undefined);

export function openMigration(holder: string, candidates: Candidate[]): void {
  step.value = { holder, candidates };
}

function close(): void {
  step.value = undefined;
  refreshAll();
}

addEventListener("hashchange", () => {
  step.value = undefined;
});

/** Reports what became of a task whose claim has ended. */
function finish(holder: string, { taskId, state, worker }: Task): void {
  const { migration, states } = words();
  const arrived = state === "claimed" && worker;
  notice.value = {
    text: arrived ? migration.arrived(taskId, worker) : migration.left(taskId, holder, states[state]),
    tone: "good",
  };
  close();
}

/** A button that sends a request, and the reason if that failed. */
function useSend(label: string, send: () => Promise<void>) {
  const [{ sending, error }, setOutcome] = useState<{ sending?: boolean; error?: unknown }>({});
  function onClick() {
    if (sending) return;
    setOutcome({ sending: true });
    send().then(
      () => setOutcome({}),
      (error) => setOutcome({ error }),
    );
  }
  return {
    button: (
      <button type="button" class="primary" onClick={onClick}>
        {sending ? words().acting.working : label}
      </button>
    ),
    refusal: Boolean(error) && (
      <p class="trouble" role="alert">
        {errorText(error)}
      </p>
    ),
  };
}

function Target({ agent: { name, state, slots, claims } }: { agent: Agent }) {
  const { migration, nodes } = words();
  const working = state === "idle" || state === "busy";
  return (
    <option value={name} disabled={!working || claims >= slots}>
      {name} · {working ? migration.free(Math.max(0, slots - claims)) : nodes[state]}
    </option>
  );
}

function Choose({ choice }: { choice: Choice }) {
  const { holder, candidates } = choice;
  const { acting, labels, migration } = words();
  const { data, error } = usePoll(() => api.workers({ limit: LIMIT_MAX }), { every: 5 });
  const targets = (data?.workers ?? []).filter(isAgent).filter(({ name }) => name !== holder);
  const [taskId, setTaskId] = useState(candidates[0]?.taskId ?? "");
  const [to, setTo] = useState<string>();
  const { button, refusal } = useSend(migration.confirm, async () => {
    const task = await api.task(taskId);
    if (task.state !== "claimed" || task.worker !== holder) return finish(holder, task);
    await api.migrate(taskId, { to, token: task.token });
    if (step.value === choice) step.value = { holder, taskId, to, token: task.token };
    refreshAll();
  });
  return (
    <Dialog title={migration.title(holder)} no={acting.back} buttons={button} onClose={close}>
      <label>
        {labels.task}
        <select value={taskId} onChange={(event) => setTaskId(event.currentTarget.value)}>
          {candidates.map((task) => (
            <option key={task.taskId} value={task.taskId}>
              {[task.taskId, task.taskName, `${labels.priority} ${task.priority}`].filter(Boolean).join(" · ")}
            </option>
          ))}
        </select>
      </label>
      <label>
        {migration.target}
        <select value={to ?? ""} onChange={(event) => setTo(event.currentTarget.value || undefined)}>
          <option value="">{migration.any}</option>
          {targets.sort(byName).map((agent) => (
            <Target key={agent.name} agent={agent} />
          ))}
        </select>
      </label>
      <p>{migration.means}</p>
      {refusal || <Trouble error={error} />}
    </Dialog>
  );
}

function Wait({ request: { holder, taskId, token, to } }: { request: Request }) {
  const { frame, migration } = words();
  const [since, setSince] = useState(Date.now());
  const { data: task, error } = usePoll(() => api.task(taskId), { every: 1, after: newsOf(taskId), soonest: 0.2 });
  useEffect(() => {
    if (task && (task.state !== "claimed" || task.token !== token)) finish(holder, task);
  }, [task]);
  const saved = Boolean(task?.checkpointBytes);
  const { button, refusal } = useSend(saved ? migration.force : migration.restart, async () => {
    await api.migrate(taskId, { to, token, now: true });
    refreshAll();
  });
  const late = task && secondsSince(since) >= ANSWER_SECONDS;
  const choices = (
    <>
      <button type="button" onClick={() => setSince(Date.now())}>
        {migration.wait}
      </button>
      {button}
    </>
  );
  return (
    <Dialog title={migration.underWay(taskId)} no={frame.close} buttons={late && choices} onClose={close}>
      <p aria-live="polite">{late ? migration.late(holder) : migration.waiting(holder)}</p>
      {late && <p>{saved ? migration.forceMeans : migration.restartMeans}</p>}
      <p class="muted">{migration.staysOpen}</p>
      {refusal || <Trouble error={error} />}
    </Dialog>
  );
}

export function Migration() {
  const shown = step.value;
  if (!shown) return null;
  return "candidates" in shown ? <Choose choice={shown} /> : <Wait request={shown} />;
}
