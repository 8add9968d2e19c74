// The current route. Every view has a URL: #/VIEW/ITEM?QUERY.
import { signal } from "@preact/signals";
import { type Query, queryText } from "./api/rest";

export interface Route {
  view: string;
  item: string;
  query: Record<string, string | undefined>;
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function current(): Route {
  const [, view, item = "", query] = /^#?\/?([^/?]*)\/?([^?]*)(.*)/.exec(location.hash) ?? [];
  return { view: view || "overview", item: decoded(item), query: Object.fromEntries(new URLSearchParams(query)) };
}

export const route = signal(current());
addEventListener("hashchange", () => {
  route.value = current();
});

export const toView = (view: string, query: Query = {}) =>
  `#/${view}${queryText(query).replaceAll("%3A", ":").replaceAll("%20", "+")}`;
export const toTasks = (...terms: string[]) => toView("tasks", { q: terms.join(" ").trim() });
export const toTask = (id: string) => `#/tasks/${id}`;
export const toFunction = (queue: string, type: string, span?: string) =>
  toView("functions", { queue, type, span: span === "day" ? span : undefined });
export const toQueue = (name: string) => `#/queues/${encodeURIComponent(name)}`;
export const toSchedule = (name: string) => `#/schedules/${encodeURIComponent(name)}`;
export const toTopic = (name: string) => `#/topics/${encodeURIComponent(name)}`;
export const toExchange = (name: string) => `#/exchanges/${encodeURIComponent(name)}`;

export function go(address: string): void {
  location.hash = address;
}
