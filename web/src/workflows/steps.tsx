// A workflow's steps: shows one page of them at a time.
import { useState } from "preact/hooks";
import type { Task } from "../api/types";
import type { Answer } from "../live/poll";
import { Placeholder } from "../parts/table";
import { Trouble } from "../parts/text";
import { Bytes } from "../views/task-content";
import { words } from "../words";
import type { SavedStep } from "./checkpoint";
import type { Saved } from "./saved";
import { Timeline } from "./timeline";

const STEPS_SHOWN = 20;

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

/** The server answers with one piece at a time, so the page joins them. */
function download(name: string, parts: BlobPart[]): void {
  const href = URL.createObjectURL(new Blob(parts));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  URL.revokeObjectURL(href);
}

export function Steps({ task, saved: { data, error } }: { task: Task; saved: Answer<Saved | null | undefined> }) {
  const { task: names, workflow } = words();
  return (
    <section class="steps" aria-label={workflow.steps}>
      <div class="heading">
        <h2>{workflow.steps}</h2>
        {data && (
          <button type="button" class="quiet" onClick={() => download(`${task.taskId}.checkpoint`, data.parts)}>
            {names.download}
          </button>
        )}
      </div>
      <Trouble error={error} />
      {data === undefined && !error && <Placeholder />}
      {data === null && <p class="muted">{names.notKept}</p>}
      {data?.steps && <PagedSteps task={task} steps={data.steps} />}
      {data && !data.steps && (
        <>
          <p class="muted">{workflow.otherFormat}</p>
          <Bytes
            data={data.parts[0] ?? new Uint8Array()}
            length={data.parts.reduce((sum, { length }) => sum + length, 0)}
          />
        </>
      )}
    </section>
  );
}
