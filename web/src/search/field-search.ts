// Runs a search by fields, request after request, until it has a page of hits, is at its end, or is stopped.
import { useLayoutEffect, useState } from "preact/hooks";
import { api, type Query } from "../api/rest";
import type { Task, TaskPage } from "../api/types";
import { useNews } from "../live/stream";

export interface FieldSearch {
  standing: "searching" | "stopped" | "pageFull" | "finished";
  hits: Task[];
  /** Where it goes on. */
  next?: string;
  progress?: TaskPage["search"];
  error?: unknown;
}

function withPage({ hits, progress }: FieldSearch, { tasks, next, search }: TaskPage, wanted: number): FieldSearch {
  const all = [...hits, ...tasks.filter((task) => !hits.some(({ taskId }) => taskId === task.taskId))];
  const standing = !next ? "finished" : all.length >= wanted ? "pageFull" : "searching";
  return { standing, hits: all, next, progress: search ?? progress };
}

/** A search reads every kept payload, so it is never repeated unasked. Events keep the states of its hits fresh. */
export function useFieldSearch(query: Query, wanted: number, cursor?: string) {
  const start: FieldSearch = { standing: "searching", hits: [], next: cursor };
  const [search, setSearch] = useState(start);
  const [requests, setRequests] = useState(0);

  useLayoutEffect(() => {
    if (search.standing !== "searching") return;
    let isWanted = true;
    api.tasks({ ...query, limit: wanted - search.hits.length, cursor: search.next }).then(
      (page) => {
        if (!isWanted) return;
        setSearch((old) => withPage(old, page, wanted));
        setRequests(requests + 1);
      },
      (error) => isWanted && setSearch((old) => ({ ...old, standing: "stopped", error })),
    );
    return () => {
      isWanted = false;
    };
  }, [search.standing, requests]);

  useNews((news) => {
    if (news.kind !== "task" || !search.hits.some(({ taskId }) => taskId === news.taskId)) return;
    const { taskId, state, status } = news;
    const withNews = (hit: Task) =>
      state && hit.taskId === taskId ? { ...hit, state, status: status ?? hit.status } : hit;
    setSearch((old) => ({ ...old, hits: old.hits.map(withNews) }));
  });

  return {
    ...search,
    stop: () => setSearch((old) => (old.standing === "searching" ? { ...old, standing: "stopped" } : old)),
    goOn: () => setSearch((old) => ({ ...old, standing: "searching", error: undefined })),
    again: () => setSearch(start),
  };
}
