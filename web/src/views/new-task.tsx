// The form for a new task, beside the picture in which that task then travels.

import { signal } from "@preact/signals";
import { notice } from "../actions";
import { isLive } from "../agents/standing";
import { api } from "../api/rest";
import { may, maySome } from "../live/caller";
import { center, useManagers, useWorkers } from "../live/cluster";
import { newsOf, usePoll } from "../live/poll";
import { Call } from "../parts/call";
import { TaskLabel } from "../parts/state";
import { explanationText, Section } from "../parts/text";
import { Picture } from "../picture/picture";
import { words } from "../words";
import { LatestEvents } from "./events";
import { needsAgent } from "./presets";
import { draft, TaskForm } from "./task-form";

const MADE_SHOWN = 5;
const EVENTS_SHOWN = 5;

const made = signal<string[]>([]);

function onMade(id: string): void {
  made.value = [id, ...made.value].slice(0, MADE_SHOWN);
  if (notice.value?.tone !== "busy") notice.value = { text: words().form.created(id), tone: "good" };
}

function MadeTask({ id }: { id: string }) {
  const { data } = usePoll(() => api.explain(id), {
    every: 5,
    after: newsOf(id),
    soonest: 0.5,
    only: () => maySome("look"),
  });
  return (
    <li>
      <Call taskId={id} />
      <span aria-live="polite">{data && <TaskLabel task={data} />}</span>
      <p class="muted">{data ? explanationText(data) : Boolean(center.value.error) && words().form.stored}</p>
    </li>
  );
}

export function NewTaskView() {
  const { form, views } = words();
  const managers = useManagers();
  const { data, error } = useWorkers();
  return (
    <>
      <div class="title">
        <h1>{views.new}</h1>
      </div>
      <div class="columns narrow-first">
        <TaskForm
          hasAgent={Boolean(data?.workers.some((one) => one.agent && isLive(one)))}
          workers={data?.next || error || !may("look") ? undefined : data?.workers}
          onMade={onMade}
        />
        <div class="stack">
          {may("look") && (
            <Picture
              managers={managers.data}
              workers={data}
              workerPlaces={4}
              hint={{ queue: draft.value.queue, agent: needsAgent(draft.value) }}
            />
          )}
          {maySome("look") && <LatestEvents rows={EVENTS_SHOWN} />}
          <Section title={form.made}>
            <ul class="sentences made">
              {made.value.map((id) => (
                <MadeTask key={id} id={id} />
              ))}
              {made.value.length === 0 && <li class="muted">{form.noneMade}</li>}
            </ul>
          </Section>
        </div>
      </div>
    </>
  );
}
