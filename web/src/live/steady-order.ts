// Keeps the rows of a polled list in their places, unless one has good reason to move up.
import { useRef } from "preact/hooks";

/** New rows start at the end, in the order of `rows`. A row then moves ahead of those that it `overtakes`. */
export function useSteadyOrder<Row>(
  rows: Row[] | undefined,
  keyOf: (row: Row) => string,
  overtakes: (row: Row, other: Row) => boolean = () => false,
): Row[] | undefined {
  const places = useRef(new Map<string, number>());
  if (!rows) return undefined;
  const placeOf = (row: Row) => places.current.get(keyOf(row)) ?? places.current.size;
  const ordered: Row[] = [];
  for (const row of rows.toSorted((a, b) => placeOf(a) - placeOf(b)))
    ordered.splice(ordered.findLastIndex((other) => !overtakes(row, other)) + 1, 0, row);
  places.current = new Map(ordered.map((row, place) => [keyOf(row), place]));
  return ordered;
}
