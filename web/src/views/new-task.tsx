// The form for a new task, beside the picture in which that task then travels.
import { signal } from "@preact/signals";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { notice } from "../actions";
import { api } from "../api/rest";
import { useManagers, useWorkers } from "../live/cluster";
import { newsOf, usePoll } from "../live/poll";
import { CurlLine } from "../parts/hints";
import { StateLabel } from "../parts/state";
import { explanationText, Section, TaskLink } from "../parts/text";
import { Picture } from "../picture/picture";
import { errorText, words } from "../words";
import { COMPUTE, type Draft, type FieldName, HELLO, needsAgent, PRESETS } from "./presets";

const MADE_SHOWN = 5;

// These outlive the view, so the draft survives navigation.
const draft = signal(HELLO);
const made = signal<string[]>([]);

function edit(change: Draft): void {
  draft.value = { ...draft.value, ...change };
}

function bodyOf({ payload = "", labels, isText: _, ...options }: Draft): object {
  const fields = Object.entries({ ...options, labels: labels?.match(/[^\s,，]+/g) });
  return { ...Object.fromEntries(fields.filter(([, value]) => value)), payload };
}

function jsonFault(text: string): string | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    return (error as SyntaxError).message;
  }
}

function Field({ name, label, example }: { name: FieldName; label: string; example?: string }) {
  return (
    <label>
      {label}
      <input
        dir="auto"
        value={draft.value[name] ?? ""}
        placeholder={example}
        onInput={(event) => edit({ [name]: event.currentTarget.value })}
      />
    </label>
  );
}

function Presets() {
  const { form } = words();
  return (
    <fieldset class="chips" aria-label={form.presets}>
      {PRESETS.map(([name, preset]) => (
        <button
          key={name}
          type="button"
          onClick={() => {
            draft.value = { queue: draft.value.queue, ...preset };
          }}
        >
          {form.preset[name]}
        </button>
      ))}
    </fieldset>
  );
}

function Form() {
  const { form, labels, acting } = words();
  const [sending, setSending] = useState(false);
  const [error, setError] = useState<unknown>();
  const { payload = "", isText } = draft.value;
  const isJson = !isText;
  const fault = isJson ? jsonFault(payload) : undefined;
  const body = bodyOf(draft.value);
  // The id stays until the draft changes or is accepted, so a retry creates no duplicate.
  const requestId = useMemo(
    () => `page-${crypto.getRandomValues(new Uint32Array(4)).join("-")}`,
    [draft.value, made.value],
  );

  async function submit(event: Event) {
    event.preventDefault();
    if (sending) return;
    setSending(true);
    setError(undefined);
    try {
      const { taskId } = await api.create({ ...body, requestId });
      made.value = [taskId, ...made.value].slice(0, MADE_SHOWN);
      if (notice.value?.tone !== "busy") notice.value = { text: form.created(taskId), tone: "good" };
    } catch (failure) {
      setError(failure);
    }
    setSending(false);
  }

  return (
    <form class="task-form" onSubmit={submit}>
      <Presets />
      <div class="fields">
        <Field name="taskName" label={labels.name} />
        <Field name="queue" label={labels.queue} example="default" />
        <Field name="taskType" label={labels.type} />
      </div>
      <label>
        {labels.payload}
        <textarea
          rows={6}
          spellcheck={false}
          value={payload}
          aria-invalid={Boolean(fault)}
          aria-describedby="json-check"
          onInput={(event) => edit({ payload: event.currentTarget.value })}
        />
      </label>
      <div class="json-check">
        <label>
          <input type="checkbox" checked={isJson} onChange={() => edit({ isText: isJson })} />
          {form.isJson}
        </label>
        <p id="json-check" class={fault ? "trouble" : "muted"}>
          {isJson && (fault ? `${form.invalid} ${fault}` : form.valid)}
        </p>
      </div>
      <div class="fields">
        <Field name="priority" label={labels.priority} example="1 – 10" />
        <Field name="delay" label={form.delay} example="30s, 5m, …" />
        <Field name="retryCount" label={form.retries} />
        <Field name="executionTimeout" label={form.timeout} />
        <Field name="ttl" label={form.ttl} />
        <Field name="orderKey" label={labels.orderKey} />
      </div>
      <Field name="labels" label={form.labels} example="gpu, zone=eu" />
      <button type="submit" class="primary" disabled={Boolean(fault)}>
        {sending ? acting.working : form.create}
      </button>
      {Boolean(error) && (
        <p class="trouble" role="alert">
          {errorText(error)}
        </p>
      )}
      <details>
        <summary>{form.curl}</summary>
        <CurlLine body={body} />
      </details>
    </form>
  );
}

function MadeTask({ id }: { id: string }) {
  const { data } = usePoll(() => api.explain(id), { every: 5, after: newsOf(id), soonest: 0.5 });
  return (
    <li>
      <TaskLink id={id} />
      <span aria-live="polite">{data && <StateLabel state={data.state} />}</span>
      <p class="muted">{data && explanationText(data)}</p>
    </li>
  );
}

export function NewTaskView() {
  const { form, views } = words();
  const managers = useManagers();
  const workers = useWorkers();
  // Agents would not take a task without a type, so an untouched form offers them a calculation.
  const hasAgents = workers.data?.workers.some(({ agent }) => agent);
  useLayoutEffect(() => {
    if (hasAgents && draft.value === HELLO) draft.value = COMPUTE;
  }, [hasAgents]);
  return (
    <>
      <div class="title">
        <h1>{views.new}</h1>
      </div>
      <div class="columns narrow-first">
        <Form />
        <div class="stack">
          <Picture
            managers={managers.data}
            workers={workers.data}
            workerPlaces={4}
            hint={{ queue: draft.value.queue, agent: needsAgent(draft.value) }}
          />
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
