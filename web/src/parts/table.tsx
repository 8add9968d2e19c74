// A table whose columns keep their width whatever is in them, with its filter and its pages.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Query } from "../api/rest";
import { go, route, toView } from "../route";
import { words } from "../words";

export interface Column<Row> {
  head: ComponentChildren;
  cell: (row: Row) => ComponentChildren;
  /** Its width (see styles/parts.css), "right" for numbers, "wide" if narrow screens do without it. */
  look?: string;
  /** Set if the rows are sorted by it. */
  order?: "ascending" | "descending";
}

interface TableProps<Row> {
  label: string;
  columns: Column<Row>[];
  /** Undefined while loading. */
  rows: Row[] | undefined;
  rowKey: (row: Row) => string;
  isStale?: (row: Row) => boolean | undefined;
  empty?: ComponentChildren;
}

export const Placeholder = () => (
  <div class="placeholder">
    <span class="spoken">{words().frame.loading}</span>
  </div>
);

export function Table<Row>({ label, columns, rows, rowKey, isStale, empty }: TableProps<Row>) {
  // The row that was clicked is noted in the browser's history, and Back returns to it.
  const body = useRef<HTMLTableSectionElement>(null);
  useLayoutEffect(() => {
    const index = rows?.findIndex((row) => rowKey(row) === history.state?.row) ?? -1;
    body.current?.rows[index]?.querySelector("a")?.focus();
  }, [Boolean(rows)]);
  if (!rows) return <Placeholder />;
  if (rows.length === 0) return <div class="empty">{empty}</div>;
  return (
    <table aria-label={label}>
      <thead>
        <tr>
          {columns.map(({ head, look, order }) => (
            <th scope="col" class={look} aria-sort={order}>
              {head}
            </th>
          ))}
        </tr>
      </thead>
      <tbody ref={body}>
        {rows.map((row) => (
          <tr
            key={rowKey(row)}
            class={isStale?.(row) ? "stale" : undefined}
            onClickCapture={() => history.replaceState({ row: rowKey(row) }, "")}
          >
            {columns.map(({ cell, look }) => (
              <td class={look}>{cell(row)}</td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** The cursor is part of the URL, so the back button returns to the previous page. */
export function Pages({ next, first, further }: { next?: string; first?: string; further?: string }) {
  const { view, query } = route.value;
  if (!next && !query.cursor) return null;
  return (
    <div class="buttons">
      {query.cursor && (
        <a class="button" href={toView(view, { ...query, cursor: undefined })}>
          {first ?? words().frame.firstPage}
        </a>
      )}
      {next && (
        <a class="button" href={toView(view, { ...query, cursor: next })}>
          {further ?? words().frame.nextPage}
        </a>
      )}
    </div>
  );
}

/** Puts its fields, given as name and label, into the address, beside what is `kept`. */
export function FilterForm({ fields, kept }: { fields: Record<string, string>; kept?: Query }) {
  const { view, query } = route.value;
  return (
    <form
      class="filter"
      onSubmit={(event) => {
        event.preventDefault();
        const typed = [...new FormData(event.currentTarget)].map(([name, value]) => [name, String(value).trim()]);
        go(toView(view, { ...kept, ...Object.fromEntries(typed) }));
      }}
    >
      {Object.entries(fields).map(([name, label]) => (
        <input key={name} name={name} aria-label={label} placeholder={label} defaultValue={query[name]} />
      ))}
      <button type="submit">{words().frame.filter}</button>
    </form>
  );
}
