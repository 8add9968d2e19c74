// The most recent events, kept across views.
import { signal } from "@preact/signals";
import { listen, type News, streamUrl } from "./stream";

const ENTRIES_MAX = 200;

export interface Entry {
  /** Counts up from 1. */
  number: number;
  news: News;
}

/** Newest first. */
export const journal = signal<Entry[]>([]);
/** How many events there were, with those that the server only counted. */
export const happened = signal(0);
let heard = 0;

listen((news) => {
  if (news.kind !== "ready") happened.value += news.kind === "skipped" ? news.total : 1;
  // Show a restart of the stream only if it interrupts other events.
  if (news.kind === "ready" && (journal.value[0]?.news.kind ?? "ready") === "ready") return;
  journal.value = [{ number: ++heard, news }, ...journal.value.slice(0, ENTRIES_MAX - 1)];
});

streamUrl.subscribe(() => {
  journal.value = [];
});
