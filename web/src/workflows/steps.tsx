// A workflow's steps: loads its checkpoint, and shows one page of it at a time.
import { useRef, useState } from "preact/hooks";
import { contentUrl, readContent } from "../api/rest";
import type { Task } from "../api/types";
import { usePoll } from "../live/poll";
import { Placeholder } from "../parts/table";
import { Trouble } from "../parts/text";
import { Bytes } from "../views/task-content";
import { words } from "../words";
import { type SavedStep, stepsIn } from "./checkpoint";
import { Timeline } from "./timeline";

const STEPS_SHOWN = 20;

/** A checkpoint may have a megabyte, so it is fetched again only when its size or the task's claim has changed. */
function useCheckpoint({ taskId, checkpointBytes, token }: Task) {
  const wanted = useRef("");
  wanted.current = `${checkpointBytes} ${token}`;
  const last = useRef<{ version: string; bytes: Uint8Array; steps?: SavedStep[] } | null>(null);
  async function load() {
    const version = wanted.current;
    if (last.current?.version !== version) {
      const bytes = await readContent(contentUrl(taskId, "checkpoint"));
      last.current = bytes && { version, bytes, steps: stepsIn(bytes) };
    }
    return last.current;
  }
  return usePoll(load, { every: 2 });
}

/** It follows the latest steps, unless the reader has paged back. */
function PagedSteps({ task, steps }: { task: Task; steps: SavedStep[] }) {
  const { events, workflow } = words();
  const [{ search, upTo }, setView] = useState({ search: "", upTo: Infinity });
  const found = steps.filter(({ name }) => name.toLowerCase().includes(search.trim().toLowerCase()));
  const end = Math.min(Math.max(upTo, STEPS_SHOWN), found.length);
  const start = Math.max(0, end - STEPS_SHOWN);
  const turn = (label: string, to: number) => (
    <button
      type="button"
      disabled={to < end ? start === 0 : end === found.length}
      onClick={() => setView({ search, upTo: to < found.length ? to : Infinity })}
    >
      {label}
    </button>
  );
  return (
    <>
      {steps.length > STEPS_SHOWN && (
        <div class="buttons">
          <input
            aria-label={workflow.find}
            placeholder={workflow.find}
            value={search}
            onInput={(event) => setView({ search: event.currentTarget.value, upTo: Infinity })}
          />
          {end > 0 && <span class="muted">{workflow.range(start + 1, end, found.length)}</span>}
          <div class="buttons">
            {turn(workflow.oldest, 0)}
            {turn(events.older, start)}
            {turn(workflow.newer, end + STEPS_SHOWN)}
            {turn(events.newest, Infinity)}
          </div>
        </div>
      )}
      {end > 0 ? <Timeline state={task.state} steps={found.slice(start, end)} /> : <p class="muted">{workflow.none}</p>}
    </>
  );
}

export function Steps({ task }: { task: Task }) {
  const { task: names, workflow } = words();
  const { data, error } = useCheckpoint(task);
  return (
    <section class="steps" aria-label={workflow.steps}>
      <div class="heading">
        <h2>{workflow.steps}</h2>
        {data && (
          <a href={contentUrl(task.taskId, "checkpoint")} download={`${task.taskId}.checkpoint`}>
            {names.download}
          </a>
        )}
      </div>
      <Trouble error={error} />
      {data === undefined && !error && <Placeholder />}
      {data === null && <p class="muted">{names.notKept}</p>}
      {data?.steps && <PagedSteps task={task} steps={data.steps} />}
      {data && !data.steps && (
        <>
          <p class="muted">{workflow.otherFormat}</p>
          <Bytes data={data.bytes} length={data.bytes.length} />
        </>
      )}
    </section>
  );
}
