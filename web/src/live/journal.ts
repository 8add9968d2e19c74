// The latest events: those from before the stream began, read from the archive, and those heard since.
import { computed, signal } from "@preact/signals";
import { findEvents } from "../api/rest";
import type { EventPage, NodeEvent, Skipped, TaskEvent } from "../api/types";
import { listen, streamFilter, streamUrl } from "./stream";

export const ENTRIES_MAX = 200;
const RETRY_MS = 5000;

export interface Entry {
  /** Unique while the page is open. */
  number: number;
  news: TaskEvent | NodeEvent | Skipped;
}

export interface Journal {
  /** Newest first. */
  entries: Entry[];
  /** Where to read on backwards. Absent if nothing older is kept. */
  before?: string;
  error?: unknown;
}

let made = 0;
const entryOf = (news: Entry["news"]): Entry => ({ number: ++made, news });

export const asJournal = ({ events, before }: EventPage): Journal => ({
  entries: events.map(entryOf).reverse(),
  before,
});

const heard = signal<Entry[]>([]);
/** Undefined until the archive has answered. */
const earlier = signal<Journal | undefined>(undefined);
/** How many events there were, with those that the server only counted. */
export const happened = signal(0);

export const journal = computed((): Journal | undefined => {
  const all = [...heard.value, ...(earlier.value?.entries ?? [])];
  if (all.length === 0) return earlier.value;
  if (all.length < ENTRIES_MAX) return { ...earlier.value, entries: all };
  const entries = all.slice(0, ENTRIES_MAX);
  const oldest = entries.findLast(({ news }) => news.cursor)?.news;
  if (!oldest?.cursor) return { entries };
  // A cursor is the place after its event, or after those that were counted.
  const [index, n] = oldest.cursor.split(".");
  return { entries, before: oldest.kind === "skipped" ? oldest.cursor : `${index}.${Number(n) - 1}` };
});

let beginnings = 0;

async function readEarlier(cursor: string, beginning: number): Promise<void> {
  if (beginning !== beginnings) return;
  const past = await findEvents(streamFilter.peek(), ENTRIES_MAX, cursor).then(asJournal, (error): Journal => {
    setTimeout(() => readEarlier(cursor, beginning), RETRY_MS);
    return { entries: [], ...earlier.peek(), error };
  });
  if (beginning !== beginnings) return;
  earlier.value = past;
}

/** Whenever the stream begins, the archive has what the page has missed. Until it answers, the old rows stay. */
function begin(cursor: string): void {
  const shown = journal.peek();
  heard.value = [];
  earlier.value = shown;
  void readEarlier(cursor, ++beginnings);
}

listen((news) => {
  if (news.kind === "ready") return begin(news.cursor);
  happened.value += news.kind === "skipped" ? news.total : 1;
  heard.value = [entryOf(news), ...heard.value.slice(0, ENTRIES_MAX - 1)];
});

streamUrl.subscribe(() => {
  beginnings++;
  heard.value = [];
  earlier.value = undefined;
});
