// The list of tasks: a filter, pages from the server, and actions on many at once.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { actionsFor, actionsOn, actOnChosen, actOnMatching } from "../actions";
import { api, findTasks, LIMIT_MAX } from "../api/rest";
import { type Action, STATES } from "../api/types";
import {
  bareWord,
  type Filter,
  functionMeant,
  functionsLike,
  parseFilter,
  replaceWord,
  term,
  withState,
} from "../filter";
import { mayOpen, maySome } from "../live/caller";
import { anyNews, usePoll } from "../live/poll";
import { type Row, useSteadyRows } from "../live/steady-rows";
import { CurlLine, FilterHelp } from "../parts/hints";
import { StateLabel } from "../parts/state";
import { type Column, Pages, Placeholder, Table } from "../parts/table";
import { Foreign, Trouble } from "../parts/text";
import { toTasks, toView } from "../route";
import { useFunctionNames } from "../search/box";
import { useFieldSearch } from "../search/field-search";
import { SearchProgress } from "../search/progress";
import { typeNamed, words } from "../words";
import { number } from "../words/format";
import { PREVIEW, useTaskColumns } from "./task-columns";

const PAGE_ROWS = 50;
const PAGE_REQUESTS_MAX = 4;
const ALIKE_SHOWN = 8;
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
      {/* A search by fields would have to run again, and might then find other tasks. */}
      {!matching && !query.where && (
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

interface ListProps {
  text: string;
  query: Filter["query"];
  cursor?: string;
  /** Says how the filter was understood. */
  remark?: ComponentChildren;
}

function useSelection(rows: Row[] = []) {
  const [selection, select] = useState<Selection>([]);
  const matching = selection === "matching";
  return { chosen: rows.filter((row) => matching || selection.includes(row.taskId)), matching, select };
}

interface RowsProps extends Pick<ListProps, "text" | "query"> {
  rows: Row[] | undefined;
  selection: ReturnType<typeof useSelection>;
  empty: ComponentChildren;
  /** Stands above the table. */
  children: ComponentChildren;
}

function TaskRows({ text, query, rows, selection, empty, children }: RowsProps) {
  const { chosen, select } = selection;
  const columns = useTaskColumns(rows);
  return (
    <>
      {chosen.length > 0 ? <BulkActions query={query} {...selection} /> : <StateChips text={text} query={query} />}
      {children}
      <Table<Row>
        label={words().views.tasks}
        columns={maySome("operate") ? [selectionColumn(rows ?? [], chosen, select), ...columns] : columns}
        rows={rows}
        rowKey={(row) => row.taskId}
        isStale={(row) => row.stale}
        empty={empty}
      />
    </>
  );
}

function LiveList({ text, query, cursor, remark }: ListProps) {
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
  const selection = useSelection(rows);
  useLayoutEffect(() => {
    if (waiting > 0 && selection.chosen.length === 0 && hasRoom()) letIn();
  }, [data]);
  const outdated = waiting > 0 || rows?.some((row) => row.stale);
  const finished = /done|cancelled|success|completed/i.test(query.state ?? query.status ?? "");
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
      <TaskRows
        {...{ text, query, rows, selection }}
        empty={<NoTasks filtered={Boolean(text || cursor)} finished={finished} more={Boolean(next)} />}
      >
        {remark}
        <Trouble error={error} />
      </TaskRows>
      <Pages next={next} />
    </>
  );
}

function SearchList({ text, query, cursor, remark }: ListProps) {
  const { search: said, tasks, views } = words();
  const search = useFieldSearch({ ...query, preview: PREVIEW }, PAGE_ROWS, cursor);
  const selection = useSelection(search.hits);
  const isWhole = search.standing === "finished" && !search.progress?.partial;
  return (
    <>
      <div class="title">
        <h1>{views.tasks}</h1>
      </div>
      <TaskRows
        {...{ text, query, selection }}
        rows={search.hits}
        empty={
          !search.error && (
            <>
              <strong>{isWhole ? tasks.noMatch : said.noneYet}</strong>
              <p>{said.onlyKept}</p>
            </>
          )
        }
      >
        {remark}
        <SearchProgress of={search} />
      </TaskRows>
      <Pages next={search.standing === "pageFull" ? search.next : undefined} />
    </>
  );
}

const TaskList = (props: ListProps) => (props.query.where ? <SearchList {...props} /> : <LiveList {...props} />);

/** A bare word means a function if it is, or begins, the name of exactly one. Otherwise it is a part of a task's name. */
function ListForWord({ word, text, query, cursor }: ListProps & { word: string }) {
  const { search } = words();
  const names = useFunctionNames();
  if (!names) return <Placeholder />;
  const meant = functionMeant(word, names);
  const alike = functionsLike(word, names).slice(0, ALIKE_SHOWN);
  const toFunction = (name: string) => replaceWord(text, term("type", name));
  let remark: ComponentChildren;
  if (meant)
    remark = (
      <>
        <span>
          {search.ofFunction}{" "}
          <strong>
            <Foreign text={meant} />
          </strong>
        </span>
        <a href={toTasks(replaceWord(text, term("name", word)))}>{search.inNames(word)}</a>
      </>
    );
  else if (/^\d+$/.test(word)) remark = search.numberHint(word);
  else if (alike.length > 0)
    remark = (
      <>
        {search.alike}
        {alike.map((name) => (
          <a key={name} class="foreign" dir="auto" href={toTasks(toFunction(name))}>
            {name}
          </a>
        ))}
      </>
    );
  return (
    <TaskList
      text={text}
      query={meant ? parseFilter(toFunction(meant)).query : query}
      cursor={cursor}
      remark={remark && <p class="understood">{remark}</p>}
    />
  );
}

export function TasksView({ text, cursor }: { text: string; cursor?: string }) {
  const { query, wrong } = parseFilter(text);
  const word = bareWord(text);
  if (query.type) query.type = typeNamed(query.type);
  if (!wrong)
    return word ? <ListForWord {...{ word, text, query, cursor }} /> : <TaskList {...{ text, query, cursor }} />;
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
