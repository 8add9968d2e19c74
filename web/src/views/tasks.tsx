// The list of tasks: a filter, pages from the server, and actions on many at once.
import { useState } from "preact/hooks";
import { actionsFor, actOnChosen, actOnMatching } from "../actions";
import { findTasks } from "../api/rest";
import { type Action, STATES, type Task } from "../api/types";
import { type Filter, parseFilter, withTerm } from "../filter";
import { anyNews, usePoll } from "../live/poll";
import { type Row, useSteadyRows } from "../live/steady-rows";
import { CurlLine, FilterHelp } from "../parts/hints";
import { StateLabel, TaskLabel } from "../parts/state";
import { type Column, Pages, Table } from "../parts/table";
import { Age, Foreign, QueueLink, TaskLink, Trouble } from "../parts/text";
import { toTasks, toView } from "../route";
import { words } from "../words";
import { number } from "../words/format";

const PAGE_ROWS = 50;
const PAGE_REQUESTS_MAX = 4;
const COMMON_STATES = ["ready", "delayed", "blocked", "claimed", "held", "done", "dead", "cancelled"] as const;

/** Some ids, or all that the filter matches on any page. */
type Selection = string[] | "matching";

export function taskColumns(): Column<Task>[] {
  const { labels } = words();
  return [
    { head: labels.task, look: "w-id", cell: (task) => <TaskLink id={task.taskId} /> },
    { head: labels.state, look: "w-m", cell: (task) => <TaskLabel task={task} /> },
    { head: labels.name, look: "wide", cell: (task) => <Foreign text={task.taskName} /> },
    { head: labels.queue, look: "w-m wide", cell: (task) => <QueueLink name={task.queue} /> },
    { head: labels.type, look: "w-s widest", cell: (task) => <Foreign text={task.taskType} /> },
    { head: labels.reason, look: "wide", cell: (task) => <Foreign text={task.reason} /> },
    { head: labels.attempts, look: "w-s right widest", cell: (task) => number(task.attempts ?? 0) },
    { head: labels.age, look: "w-m right", cell: (task) => <Age since={task.createdAt} /> },
  ];
}

function selectionColumn(rows: Row[], chosen: Row[], select: (ids: string[]) => void): Column<Row> {
  const { tasks } = words();
  const choose = (wanted: Row[]) => select(wanted.map((row) => row.taskId));
  const all = chosen.length === rows.length;
  const toggle = (row: Row) =>
    choose(chosen.includes(row) ? chosen.filter((other) => other !== row) : [...chosen, row]);
  return {
    look: "w-check",
    head: (
      <label>
        <input type="checkbox" checked={all} onChange={() => choose(all ? [] : rows)} />
        <span class="spoken">{tasks.selectPage}</span>
      </label>
    ),
    cell: (row) => (
      <input
        type="checkbox"
        aria-label={tasks.select(row.taskId)}
        checked={chosen.includes(row)}
        onChange={() => toggle(row)}
      />
    ),
  };
}

function StateChips({ text, current = "" }: { text: string; current?: string }) {
  return (
    <div class="chips">
      {(["", ...COMMON_STATES] as const).map((state) => (
        <a key={state} class="button" href={toTasks(withTerm(text, "state", state))} aria-current={state === current}>
          {state ? <StateLabel state={state} /> : words().tasks.all}
        </a>
      ))}
    </div>
  );
}

interface BulkProps {
  query: Filter["query"];
  chosen: Row[];
  matching: boolean;
  select: (selection: Selection) => void;
}

function BulkActions({ query, chosen, matching, select }: BulkProps) {
  const { actions, tasks } = words();
  const states = matching ? (query.state?.split(",") ?? STATES) : chosen.map((row) => row.state);

  async function act(action: Action) {
    const ids = chosen.map((row) => row.taskId);
    if (await (matching ? actOnMatching(action, query) : actOnChosen(action, ids))) select([]);
  }

  return (
    <div class="chips">
      <strong>{matching ? tasks.matching : tasks.selected(chosen.length)}</strong>
      {actionsFor(states).map((action) => (
        <button key={action} type="button" onClick={() => act(action)}>
          {actions[action].label}
        </button>
      ))}
      {!matching && (
        <button type="button" class="quiet" onClick={() => select("matching")}>
          {tasks.selectMatching}
        </button>
      )}
    </div>
  );
}

function NoTasks({ filtered, more }: { filtered: boolean; more: boolean }) {
  const { tasks, views } = words();
  if (more) return <p>{tasks.noMatchYet}</p>;
  if (filtered)
    return (
      <>
        <strong>{tasks.noMatch}</strong>
        <FilterHelp />
      </>
    );
  return (
    <>
      <p>{tasks.none}</p>
      <CurlLine body={{ payload: "hello" }} />
      <a class="button primary" href={toView("new")}>
        {views.new}
      </a>
    </>
  );
}

function TaskList({ text, query, cursor }: { text: string; query: Filter["query"]; cursor?: string }) {
  const { tasks, views } = words();
  const { data, error } = usePoll(() => findTasks(query, PAGE_ROWS, PAGE_REQUESTS_MAX, cursor), {
    every: 15,
    after: anyNews,
    soonest: 3,
  });
  const { rows, next, waiting, letIn } = useSteadyRows(data);
  const [selection, select] = useState<Selection>([]);
  const chosen = rows?.filter((row) => selection === "matching" || selection.includes(row.taskId)) ?? [];
  const outdated = waiting > 0 || rows?.some((row) => row.stale);
  return (
    <>
      <div class="title">
        <h1>{views.tasks}</h1>
        <div aria-live="polite">
          {outdated && (
            <button type="button" class="primary" aria-keyshortcuts="n" onClick={letIn}>
              {waiting > 0 ? tasks.fresh(`${waiting}${waiting === PAGE_ROWS ? "+" : ""}`) : tasks.refresh}
            </button>
          )}
        </div>
      </div>
      {chosen.length > 0 ? (
        <BulkActions query={query} chosen={chosen} matching={selection === "matching"} select={select} />
      ) : (
        <StateChips text={text} current={query.state} />
      )}
      <Trouble error={error} />
      <Table<Row>
        label={views.tasks}
        columns={[selectionColumn(rows ?? [], chosen, select), ...taskColumns()]}
        rows={rows}
        rowKey={(row) => row.taskId}
        isStale={(row) => row.stale}
        empty={<NoTasks filtered={Boolean(text || cursor)} more={Boolean(next)} />}
      />
      <Pages next={next} />
    </>
  );
}

export function TasksView({ text, cursor }: { text: string; cursor?: string }) {
  const { query, wrong } = parseFilter(text);
  if (!wrong) return <TaskList text={text} query={query} cursor={cursor} />;
  return (
    <>
      <div class="title">
        <h1>{words().views.tasks}</h1>
      </div>
      <div class="empty">
        <p class="trouble" role="alert">
          {words().tasks.wrong(wrong)}
        </p>
        <FilterHelp />
      </div>
    </>
  );
}
