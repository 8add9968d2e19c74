// Functions (task types) with their figures: all of them, and the most important ones for the overview.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Span, TaskType, TypeFigures } from "../api/types";
import { term } from "../filter";
import { type Unit, unitFor } from "../live/rate";
import { Bars } from "../parts/chart";
import { CurlLine } from "../parts/hints";
import { Mark } from "../parts/state";
import { type Column, Table } from "../parts/table";
import { Foreign, FunctionLink, TooOld, Trouble } from "../parts/text";
import { route, toTasks, toView } from "../route";
import { words } from "../words";
import { compact, duration, latency } from "../words/format";
import { donePer, failedShare, keyOf, rareNumber, useByImportance, useTypes } from "./figures";

const IMPORTANT_SHOWN = 10;

export function Standing({ of: { unserved, failingFor } }: { of: TaskType }) {
  const { functions } = words();
  if (!unserved && failingFor === undefined) return null;
  return (
    <span class="standing" data-state={unserved ? "held" : "dead"}>
      <Mark state={unserved ? "held" : "dead"} />{" "}
      {unserved ? functions.noWorker : functions.failingFor(duration(failingFor ?? 0))}
    </span>
  );
}

export const toWaiting = ({ queue, type }: TaskType) =>
  toTasks(term("queue", queue), term("type", type), "state:ready,delayed");

interface Sortable extends Column<TaskType> {
  /** The column's name in the address, and what it sorts by. Texts rise and numbers fall. */
  sort?: [name: string, value: (row: TaskType) => string | number];
}

function functionColumns(unit: Unit, span?: Span): Sortable[] {
  const { functions, labels, past, rates, views } = words();
  const zero = <span class="muted">0</span>;
  const time = (name: keyof TypeFigures, head: string, look: string): Sortable => ({
    head,
    look: `w-xs right ${look}`,
    cell: ({ total }) => latency(total[name]),
    sort: [name, ({ total }) => total[name] ?? -1],
  });
  return [
    {
      head: functions.function,
      sort: ["name", ({ type }) => type],
      cell: (row) => (
        <div class="function-name">
          <FunctionLink queue={row.queue} type={row.type} span={span} />
          <small>
            <Foreign text={row.queue} />
          </small>
          <span class="narrow">
            <Standing of={row} />
          </span>
        </div>
      ),
    },
    {
      head: labels.state,
      look: "w-id wide",
      cell: (row) => <Standing of={row} />,
      sort: ["state", ({ unserved, failingFor = -1 }) => (unserved ? Number.MAX_VALUE : failingFor)],
    },
    {
      head: past[span ?? "hour"],
      look: "w-button widest",
      cell: ({ steps = [] }) => <Bars steps={steps} />,
    },
    {
      head: `${past.done} ${rates[unit]}`,
      look: "w-xs right slim",
      cell: (row) => (row.total.done ? rareNumber(donePer(row, unit)) : zero),
      sort: ["rate", (row) => donePer(row, unit)],
    },
    {
      head: functions.failures,
      look: "w-xs right slim",
      cell: (row) => (row.total.failed ? <span title={failedShare(row)}>{compact(row.total.failed)}</span> : zero),
      sort: ["failed", ({ total }) => total.failed],
    },
    time("waitP50", `${functions.wait} p50`, "widest"),
    time("waitP95", `${functions.wait} p95`, "wide"),
    time("runP50", `${functions.run} p50`, "widest"),
    time("runP95", `${functions.run} p95`, "slim"),
    {
      head: labels.waiting,
      look: "w-xs right wide",
      cell: (row) => (row.waiting ? <a href={toWaiting(row)}>{compact(row.waiting)}</a> : zero),
      sort: ["waiting", ({ waiting }) => waiting],
    },
    {
      head: views.workers,
      look: "w-xs right wide",
      cell: ({ workers }) => (workers ? compact(workers) : zero),
      sort: ["workers", ({ workers }) => workers],
    },
  ];
}

const unitOf = (types: TaskType[] = []) => unitFor(Math.max(0, ...types.map((one) => donePer(one, "second"))));

export function ImportantFunctions() {
  const { functions, views } = words();
  const { data, error } = useTypes({ steps: "true" });
  const rows = useByImportance(data?.types);
  let content: ComponentChildren = (
    <Table
      label={views.functions}
      columns={functionColumns(unitOf(rows))}
      rows={rows?.slice(0, IMPORTANT_SHOWN)}
      rowKey={keyOf}
    />
  );
  if (!data && error) content = null;
  if (data === null) content = <TooOld />;
  if (rows?.length === 0) content = <p class="muted">{functions.none}</p>;
  return (
    <section class="functions important" aria-label={views.functions}>
      <div class="heading">
        <h2>{views.functions}</h2>
        <a href={toView("functions")}>{functions.all(rows?.length ?? 0, IMPORTANT_SHOWN)}</a>
      </div>
      <Trouble error={error} />
      {content}
    </section>
  );
}

export function SpanChips({ span, sort }: { span: Span; sort?: string }) {
  return (
    <div class="chips">
      {(["hour", "day"] as const).map((one) => (
        <a
          key={one}
          class="button"
          aria-current={one === span}
          href={toView("functions", { ...route.value.query, span: one, sort })}
        >
          {words().past[one]}
        </a>
      ))}
    </div>
  );
}

/** `sort` is the name of a column, after a "-" for the opposite direction. */
function sorted(rows: TaskType[] | undefined, columns: Sortable[], sort: string) {
  const value = columns.find((column) => column.sort?.[0] === sort.replace("-", ""))?.sort?.[1];
  if (!value) return rows;
  const compare = (a: string | number, b: string | number) =>
    typeof a === "string" ? a.localeCompare(String(b)) : Number(b) - a;
  const sign = sort.startsWith("-") ? -1 : 1;
  return rows?.toSorted((a, b) => sign * compare(value(a), value(b)) || keyOf(a).localeCompare(keyOf(b)));
}

function withSortButton(column: Sortable, sort: string, choose: (sort: string) => void): Column<TaskType> {
  const name = column.sort?.[0];
  if (!name) return column;
  const rises = (name === "name") === (sort === name);
  return {
    ...column,
    order: sort.replace("-", "") === name ? (rises ? "ascending" : "descending") : undefined,
    head: (
      <button type="button" onClick={() => choose(sort === name ? `-${name}` : name)}>
        {column.head}
      </button>
    ),
  };
}

export function FunctionsView({ queue, span }: { queue?: string; span: Span }) {
  const { functions, views } = words();
  const { data, error } = useTypes({ queue, span, steps: "true" });
  const [sort, setSort] = useState(route.value.query.sort ?? "");
  const rows = useByImportance(data?.types);
  const columns = functionColumns(unitOf(rows), span);

  // A link would begin the view anew, and take the focus from the button.
  function choose(chosen: string) {
    history.replaceState(null, "", toView("functions", { ...route.value.query, sort: chosen }));
    setSort(chosen);
  }

  return (
    <>
      <div class="title">
        <h1>{views.functions}</h1>
        <SpanChips span={span} sort={sort} />
      </div>
      <Trouble error={error} />
      {data === null ? (
        <TooOld />
      ) : (
        <div class="functions">
          <Table
            label={views.functions}
            columns={columns.map((column) => withSortButton(column, sort, choose))}
            rows={sorted(rows, columns, sort)}
            rowKey={keyOf}
            empty={
              <>
                <p>{functions.none}</p>
                <p>{functions.firstOne}</p>
                <CurlLine body={{ taskType: "send_invoice", payload: { customer: 4711 } }} />
              </>
            }
          />
        </div>
      )}
      {Boolean(rows?.length) && (
        <small>
          {data?.more && <strong>{functions.more} </strong>}
          {functions.legend}
        </small>
      )}
    </>
  );
}
