// The list of tasks: a filter, pages from the server, and actions on many at once.

import { useLayoutEffect, useState } from "preact/hooks";
import { actionsFor, actionsOn, actOnChosen, actOnMatching } from "../actions";
import { api, findTasks, LIMIT_MAX } from "../api/rest";
import { type Action, STATES } from "../api/types";
import { type Filter, parseFilter, withState } from "../filter";
import { mayOpen, maySome } from "../live/caller";
import { anyNews, usePoll } from "../live/poll";
import { type Row, useSteadyRows } from "../live/steady-rows";
import { CurlLine, FilterHelp } from "../parts/hints";
import { StateLabel } from "../parts/state";
import { type Column, Pages, Table } from "../parts/table";
import { Trouble } from "../parts/text";
import { toTasks, toView } from "../route";
import { typeNamed, words } from "../words";
import { number } from "../words/format";
import { PREVIEW, useTaskColumns } from "./task-columns";

const PAGE_ROWS = 50;
const PAGE_REQUESTS_MAX = 4;
const COMMON_STATES = ["ready", "delayed", "blocked", "claimed", "held", "done", "dead", "cancelled"] as const;

/** Some ids, or all that the filter matches on any page. */
type Selection = string[] | "matching";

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

/** The counts are those of the queues, so a filter by anything else has none. */
function StateChips({ text, query }: { text: string; query: Filter["query"] }) {
  const { tasks } = words();
  const { queue, state, status, retrying, ...others } = query;
  const current = state ?? status ?? retrying ?? "";
  const counted = Object.keys(others).length === 0;
  const { data } = usePoll(
    async () => (counted ? api.queues({ prefix: queue, limit: queue ? 1 : LIMIT_MAX }) : undefined),
    { every: 15, after: anyNews, soonest: 3 },
  );
  const queues = data?.queues.filter(({ name }) => !queue || name === queue);
  const more = !queue && data?.next ? "+" : "";
  return (
    <div class="chips">
      <a class="button" href={toTasks(withState(text, ""))} aria-current={current === ""}>
        {tasks.all}
      </a>
      {COMMON_STATES.map((chip) => (
        <a key={chip} class="button" href={toTasks(withState(text, chip))} aria-current={chip === current}>
          <StateLabel state={chip} />{" "}
          {counted && (
            <span class="count">{queues && `${number(queues.reduce((sum, one) => sum + one[chip], 0))}${more}`}</span>
          )}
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
  const offered = matching ? actionsFor(query.state?.split(",") ?? STATES) : actionsOn(chosen);

  async function act(action: Action) {
    if (await (matching ? actOnMatching(action, query) : actOnChosen(action, chosen))) select([]);
  }

  return (
    <div class="chips">
      <strong>{matching ? tasks.matching : tasks.selected(chosen.length)}</strong>
      {offered.map((action) => (
        <button key={action} type="button" onClick={() => act(action)}>
          {actions[action].label}
        </button>
      ))}
      {!matching && (
        <button type="button" class="quiet" onClick={() => select("matching")}>
          {tasks.selectMatching}
        </button>
      )}
      <button type="button" class="quiet" aria-keyshortcuts="Escape" onClick={() => select([])}>
        {tasks.selectNone}
      </button>
    </div>
  );
}

function NoTasks({ filtered, finished, more }: { filtered: boolean; finished: boolean; more: boolean }) {
  const { tasks, views } = words();
  if (more) return <p>{tasks.noMatchYet}</p>;
  if (filtered)
    return (
      <>
        <strong>{tasks.noMatch}</strong>
        {finished && <p>{tasks.notKept}</p>}
        <FilterHelp />
      </>
    );
  return (
    <>
      <p>{tasks.none}</p>
      <CurlLine body={{ payload: "hello" }} />
      {mayOpen("new") && (
        <a class="button primary" href={toView("new")}>
          {views.new}
        </a>
      )}
    </>
  );
}

/** The table ends on the screen, and nobody points at it or works in it. */
function hasRoom(): boolean {
  const table = document.querySelector("main table");
  return (
    !table || (table.getBoundingClientRect().bottom + scrollY < innerHeight && !table.matches(":hover, :focus-within"))
  );
}

function TaskList({ text, query, cursor }: { text: string; query: Filter["query"]; cursor?: string }) {
  const { tasks, views } = words();
  const { data, error } = usePoll(
    () => findTasks({ ...query, preview: PREVIEW }, PAGE_ROWS, PAGE_REQUESTS_MAX, cursor),
    {
      every: 15,
      after: anyNews,
      soonest: 3,
    },
  );
  const { rows, next, waiting, letIn } = useSteadyRows(data);
  const [selection, select] = useState<Selection>([]);
  const chosen = rows?.filter((row) => selection === "matching" || selection.includes(row.taskId)) ?? [];
  const columns = useTaskColumns(rows);
  useLayoutEffect(() => {
    if (waiting > 0 && chosen.length === 0 && hasRoom()) letIn();
  }, [data]);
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
        <StateChips text={text} query={query} />
      )}
      <Trouble error={error} />
      <Table<Row>
        label={views.tasks}
        columns={maySome("operate") ? [selectionColumn(rows ?? [], chosen, select), ...columns] : columns}
        rows={rows}
        rowKey={(row) => row.taskId}
        isStale={(row) => row.stale}
        empty={
          <NoTasks
            filtered={Boolean(text || cursor)}
            finished={/done|cancelled|success|completed/i.test(query.state ?? query.status ?? "")}
            more={Boolean(next)}
          />
        }
      />
      <Pages next={next} />
    </>
  );
}

export function TasksView({ text, cursor }: { text: string; cursor?: string }) {
  const { query, wrong } = parseFilter(text);
  if (query.type) query.type = typeNamed(query.type);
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
