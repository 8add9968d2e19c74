// A task's page: its state, explanation, history, content and actions.

import { actionsOn, actOnChosen, asksForForce, diedOfChildren, forceRedrive, requestCancel, retry } from "../actions";
import { openMigration } from "../agents/migration";
import { silence } from "../agents/standing";
import { api, findTasks, isRefusal, LIMIT_MAX } from "../api/rest";
import type { Explanation, State, Task } from "../api/types";
import { term } from "../filter";
import { may, mayOpen } from "../live/caller";
import { useCall } from "../live/calls";
import { newsOf, usePoll } from "../live/poll";
import { TaskLog } from "../logs/task-log";
import { Call } from "../parts/call";
import { Copy } from "../parts/copy";
import { TaskLabel } from "../parts/state";
import { Placeholder, Table } from "../parts/table";
import {
  Age,
  explanationText,
  Facts,
  Foreign,
  FunctionLink,
  QueueLink,
  ScheduleLink,
  Section,
  Trouble,
} from "../parts/text";
import { toTasks } from "../route";
import { useScheduleOf } from "../schedules/watch";
import { isTimeout, typeText, words } from "../words";
import { duration, moment, size } from "../words/format";
import { MessageButton, Messages } from "../workflows/messages";
import { type Saved, useSaved } from "../workflows/saved";
import { SignalButton, Signals } from "../workflows/signals";
import { Steps } from "../workflows/steps";
import { OpenSteps, WorkflowFacts } from "../workflows/summary";
import { PREVIEW, useTaskColumns } from "./task-columns";
import { Content, TaskHeaders } from "./task-content";
import { History } from "./task-history";

const CHILDREN_SHOWN = 20;
const FINAL: State[] = ["done", "cancelled", "void"];
const MAY_RETRY: State[] = ["done", "cancelled", "dead"];

/** A task that cannot change any more is not fetched again: its answer holds the whole result. */
function loaderOf(id: string) {
  let last: [Task, Explanation | undefined] | undefined;
  return async () => {
    if (last?.every((part) => !part || FINAL.includes(part.state))) return last;
    const task = await api.task(id);
    last = [task, may("look", task.queue) ? await api.explain(id) : undefined];
    return last;
  };
}

function TaskFacts({ task, waitsFor }: { task: Task; waitsFor?: string }) {
  const { labels, schedules, task: names, workflow } = words();
  const { signal, step, children, until } = task.waitsFor ?? {};
  const { taskType = "" } = task;
  const schedule = useScheduleOf(task);
  const link = (id?: string) => id && <Call taskId={id} />;
  const span = (seconds?: number) => seconds && duration(seconds);
  return (
    <Facts
      facts={[
        [labels.name, task.taskName],
        [schedules.schedule, schedule && <ScheduleLink name={schedule} />],
        [labels.queue, task.queue && mayOpen("queues") ? <QueueLink name={task.queue} /> : task.queue],
        [
          labels.type,
          taskType && (
            <>
              {typeText(taskType) !== taskType && `${typeText(taskType)} · `}
              {task.queue && may("look", task.queue) ? <FunctionLink queue={task.queue} type={taskType} /> : taskType}
            </>
          ),
        ],
        [labels.labels, task.labels?.join(", ")],
        [labels.status, <code>{task.status}</code>],
        [
          names.progress,
          task.progress && (
            <>
              <progress max={100} value={task.progress.percent} aria-label={names.progress} /> {task.progress.percent} %{" "}
              <bdi>{task.progress.text}</bdi>
            </>
          ),
        ],
        [labels.reason, task.reason],
        [
          names.notWhole,
          [task.resultCut && names.resultCut, task.writerKilled && names.writerKilled].filter(Boolean).join(" "),
        ],
        [names.waitsFor, link(waitsFor) || (children && names.children)],
        [workflow.waitsForSignal, signal],
        [workflow.waitsAt, step],
        [workflow.waitsUntil, until && moment(until)],
        [names.replacedBy, link(task.replacedBy)],
        [names.newerTask, link(task.replacedBy ? undefined : task.newerTask)],
        [labels.age, task.createdAt && <Age since={task.createdAt} />],
        [names.duration, span(task.duration)],
        [labels.priority, task.priority],
        [labels.manager, task.manager],
        [labels.worker, task.worker],
        [names.migratingTo, task.migratingTo],
        [names.checkpoint, task.checkpointBytes && size(task.checkpointBytes)],
        [names.leaseLeft, span(task.leaseLeft)],
        [names.readyIn, span(task.readyIn)],
        [names.expiresIn, span(task.expiresIn)],
        [labels.orderKey, task.orderKey],
        [names.tombstone, task.tombstone && names.deletesEntity],
        [names.fairKey, task.fairKey],
        [names.parent, link(task.parent)],
        [names.copyOf, link(task.retryOf)],
      ]}
    />
  );
}

function Children({ task: { taskId, state, childrenOpen, childrenFailed } }: { task: Task }) {
  const { children, allChildren } = words().task;
  const { data } = usePoll(
    () => findTasks({ parent: taskId, preview: PREVIEW }, CHILDREN_SHOWN, 1),
    { every: 15 },
    `${state} ${childrenOpen}`,
  );
  const columns = useTaskColumns(data?.tasks);
  const found = Boolean(data?.tasks.length);
  if (!found && !childrenOpen && !childrenFailed) return null;
  return (
    <Section title={children}>
      {found && <Table label={children} columns={columns} rows={data?.tasks} rowKey={(child) => child.taskId} />}
      <a href={toTasks(term("parent", taskId))}>{allChildren}</a>
    </Section>
  );
}

/** Only agents can hand a task over. If there are too many workers to tell, the server decides. */
function MigrateButton({ task, holder }: { task: Task; holder: string }) {
  const { data } = usePoll(() => api.workers({ limit: LIMIT_MAX }), { every: Infinity }, holder);
  if (!data?.next && !data?.workers.some(({ agent, name }) => agent && name === holder)) return null;
  return (
    <button type="button" onClick={() => openMigration(holder, [task])}>
      {words().migration.open}
    </button>
  );
}

/** A parent that was acked never runs again, although it has not ended well yet. */
function wasAcked(task: Task, { because }: Explanation): boolean {
  if (task.waitsFor) return false;
  return diedOfChildren(task) || because === "children" || (because === "decision" && Boolean(task.childrenFailed));
}

interface Known {
  task: Task;
  explanation: Explanation;
  saved?: Saved | null;
}

function Buttons({ task, explanation, saved }: Known) {
  const { state, worker } = task;
  const { actions, task: names, workflow } = words();
  const offered = actionsOn([task]);
  // Only an `app.workflow` reads messages and requests to cancel.
  const hasInbox = Boolean(task.checkpointPieces) && !wasAcked(task, explanation);
  const awaited = (names: "signals" | "messages") =>
    saved?.steps?.findLast((step) => step.status === "waiting" && step[names]?.length)?.[names]?.[0];
  return (
    <div class="buttons">
      {state === "claimed" && worker && may("operate", task.queue) && <MigrateButton task={task} holder={worker} />}
      {offered.map((action) => (
        <button key={action} type="button" onClick={() => actOnChosen(action, [task])}>
          {actions[action].label}
        </button>
      ))}
      {hasInbox && offered.includes("cancel") && !task.cancelRequested && (
        <button type="button" onClick={() => requestCancel(task)}>
          {workflow.requestCancel}
        </button>
      )}
      {offered.includes("redrive") && asksForForce(task) && (
        <button type="button" onClick={() => forceRedrive(task)}>
          {workflow.forceRedrive}
        </button>
      )}
      {MAY_RETRY.includes(state) && task.payloadKept && may("operate", task.queue) && may("produce", task.queue) && (
        <button type="button" onClick={() => retry(task)}>
          {names.retry}
        </button>
      )}
      {!wasAcked(task, explanation) && <SignalButton task={task} awaited={awaited("signals")} />}
      {hasInbox && <MessageButton task={task} awaited={awaited("messages")} />}
    </div>
  );
}

function situation(task: Task, explanation: Explanation): string {
  const { task: names } = words();
  if (task.status === "MIGRATING") return names.migrating;
  if (task.replacedBy) return names.replaced;
  if (task.overtaken) return names.overtaken;
  if (task.checkpointPieces && ["delayed", "signal"].includes(explanation.because) && task.waitsFor)
    return words().workflow.suspended;
  if (diedOfChildren(task)) return names.diedOfChildren;
  if (isTimeout(task.reason) && task.state === "held") return names.heldAfterTimeout;
  if (isTimeout(task.reason) && task.state === "dead") return names.deadAfterTimeout;
  // The server's sentence counts the task's attempts, which the failures of a step do not use.
  if (task.checkpointPieces && task.state === "dead") return words().workflow.dead;
  return `${task.status === "RECOVERING" ? `${names.recovering} ` : ""}${explanationText(explanation)}`;
}

/** A claim outlives its holder until the lease is over. */
function Holder({ task: { worker, workerId }, otherwise }: { task: Task; otherwise: string }) {
  const { agents, labels, task } = words();
  const { data } = usePoll(() => api.workers({ limit: LIMIT_MAX }), { every: 2 });
  const holder = data?.workers.find((one) => one.workerId === (one.agent ? worker : workerId));
  const silent = holder && silence(holder);
  return <>{silent ? `${agents.silentFor(worker || labels.worker, silent)} ${task.untilLeaseEnds}` : otherwise}</>;
}

function Explained({ task, explanation, saved }: Known) {
  const { task: names } = words();
  return (
    <div class="explanation">
      <p>
        {task.state === "claimed" ? (
          <Holder task={task} otherwise={situation(task, explanation)} />
        ) : (
          situation(task, explanation)
        )}
      </p>
      {task.checkpointPieces && saved?.steps ? <OpenSteps state={task.state} steps={saved.steps} /> : null}
      {actionsOn([task]).includes("redrive") && <p class="muted">{names.redriveOrRetry}</p>}
    </div>
  );
}

export function TaskView({ id }: { id: string }) {
  const { data, error } = usePoll(loaderOf(id), { every: 2, after: newsOf(id), soonest: 0.5 });
  const [task, explanation] = data ?? [];
  const call = useCall(id, task?.taskType ?? "");
  const saved = useSaved(explanation && task);
  return (
    <>
      <div class="title">
        <h1 class={call && "called"}>
          {call ? <Foreign text={call} /> : words().labels.task} <code>{id}</code>
          <Copy text={id} /> <span aria-live="polite">{task && <TaskLabel task={task} />}</span>
        </h1>
        {task && explanation && <Buttons task={task} explanation={explanation} saved={saved.data} />}
      </div>
      <Trouble error={error} />
      {!task && isRefusal(error, "not_found") && <p class="muted">{words().search.numberHint(id)}</p>}
      {task && explanation ? (
        <>
          <Explained task={task} explanation={explanation} saved={saved.data} />
          <WorkflowFacts task={task} saved={saved.data} />
          {task.hasSteps && <Steps task={task} saved={saved} />}
          {/* A workflow's history is long, and would hide its children. */}
          {task.hasSteps && <Children task={task} />}
          <div class="columns">
            <div class="stack">
              {Boolean(task.attempts) && <TaskLog task={task} />}
              <History task={task} />
            </div>
            <div class="stack">
              <TaskFacts task={task} waitsFor={explanation.waitsFor} />
              {Boolean(task.unreadMessages) && <Messages task={task} />}
              <Signals task={task} />
              <Content id={id} part="payload" />
              <TaskHeaders id={id} />
              {task.resultBytes !== undefined && <Content id={id} part="result" />}
            </div>
          </div>
          {!task.hasSteps && <Children task={task} />}
        </>
      ) : task ? (
        <div class="columns">
          <TaskFacts task={task} />
          <WorkflowFacts task={task} />
          <Signals task={task} />
          {task.resultBytes !== undefined && may("produce", task.queue) && <Content id={id} part="result" />}
        </div>
      ) : (
        <Placeholder />
      )}
    </>
  );
}
