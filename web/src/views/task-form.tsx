// The form for a new task. It offers what live workers serve, and warns of a task that none would take.

import { signal } from "@preact/signals";
import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import { isLive } from "../agents/standing";
import { api, Refusal } from "../api/rest";
import { isAgent, type Worker } from "../api/types";
import { keyOf, useTypes } from "../functions/figures";
import { may, patternsOf } from "../live/caller";
import { CurlLine } from "../parts/hints";
import { jsonFault } from "../parts/json";
import { errorText, typeText, words } from "../words";
import { COMPUTE, type Draft, type FieldName, fitted, HELLO, labelsOf, PRESETS, unserved } from "./presets";

// These outlive the view, so the draft survives navigation.
export const draft = signal(HELLO);
let touched = false;
let typedQueue = "";

function edit(change: Draft): void {
  touched = true;
  typedQueue = change.queue ?? typedQueue;
  draft.value = { ...draft.value, ...change };
}

function bodyOf(all: Draft): object {
  const { payload = "", isText: _, ...options } = all;
  const fields = Object.entries({ ...options, labels: labelsOf(all) });
  return { ...Object.fromEntries(fields.filter(([, value]) => value)), payload };
}

/** The label of each field, and what the server accepts in it. */
function fields(): Record<FieldName, [label: string, rule: string]> {
  const { form, labels } = words();
  const { rules } = form;
  return {
    queue: [labels.queue, rules.queue],
    taskName: [labels.name, rules.text],
    taskType: [labels.type, rules.text],
    payload: [labels.payload, rules.payload],
    priority: [labels.priority, rules.priority],
    delay: [form.delay, rules.duration],
    retryCount: [form.retries, rules.count],
    executionTimeout: [form.timeout, rules.duration],
    ttl: [form.ttl, rules.duration],
    labels: [labels.labels, rules.labels],
    orderKey: [labels.orderKey, rules.text],
  };
}

/** The server speaks English, and begins with the name of a field that it refuses. */
function refusalText(error: unknown, mayRepeat: boolean): string {
  const { form, frame } = words();
  const unsure = mayRepeat ? form.sendAgain : form.lookFirst;
  if (!(error instanceof Refusal)) return `${frame.noAnswer} ${unsure}`;
  const { code, detail } = error.problem;
  const name = code === "too_large" ? "payload" : detail.split(":")[0];
  const field = Object.entries(fields()).find(([known]) => known === name)?.[1];
  if (field) return field.join(": ");
  if (code === "retry_later") return form.full;
  return error.status === 503 ? unsure : errorText(error);
}

function Field({ name, label, example }: { name: FieldName; label?: string; example?: string }) {
  return (
    <label>
      {label ?? fields()[name][0]}
      <input
        dir="auto"
        value={draft.value[name] ?? ""}
        placeholder={example}
        onInput={(event) => edit({ [name]: event.currentTarget.value })}
      />
    </label>
  );
}

/** A choice of the types that agents serve. Other workers do not tell theirs, so any type can be typed too. */
function TypeField({
  workers,
  typing,
  setTyping,
}: {
  workers: Worker[];
  typing: boolean;
  setTyping: (on: boolean) => void;
}) {
  const { form, labels } = words();
  const { taskType = "" } = draft.value;
  const served = workers.filter(isLive).flatMap((worker) => (isAgent(worker) ? worker.types : []));
  if (served.length === 0) return <Field name="taskType" />;
  const types = [...new Set(["", ...served, ...(typing ? [] : [taskType])])];
  return (
    <>
      <label>
        {labels.type}
        <select
          onChange={({ currentTarget: { selectedIndex } }) => {
            setTyping(selectedIndex === types.length);
            edit({ taskType: types[selectedIndex] ?? "" });
          }}
        >
          {types.map((type) => (
            <option key={type} selected={!typing && type === taskType}>
              {type ? typeText(type) : form.noType}
            </option>
          ))}
          <option selected={typing}>{form.otherType}</option>
        </select>
      </label>
      {typing && <Field name="taskType" label={form.ownType} />}
    </>
  );
}

/** A choice of the functions that workers know. The types of agents are left to the presets, which know their payloads. */
function FunctionField({ workers, onChoose }: { workers: Worker[]; onChoose: () => void }) {
  const { form, functions } = words();
  const ofAgents = workers.filter(isAgent).flatMap(({ types }) => types.map((type) => type.toUpperCase()));
  const known = (useTypes().data?.types ?? [])
    .filter(
      ({ queue, type, workers }) => workers > 0 && may("produce", queue) && !ofAgents.includes(type.toUpperCase()),
    )
    .sort((a, b) => keyOf(a).localeCompare(keyOf(b)));
  if (known.length === 0) return null;
  const chosen = known.find(({ queue, type }) => queue === draft.value.queue && type === draft.value.taskType);

  function choose(key: string) {
    const { queue, type } = known.find((one) => keyOf(one) === key) ?? {};
    touched = true;
    onChoose();
    draft.value = { queue, taskType: type, payload: "{}" };
  }

  return (
    <label>
      {functions.function}
      <select value={chosen ? keyOf(chosen) : ""} onChange={(event) => choose(event.currentTarget.value)}>
        <option value="" disabled>
          {form.chooseFunction}
        </option>
        {[...Map.groupBy(known, ({ queue }) => queue)].map(([queue, types]) => (
          <optgroup key={queue} label={queue}>
            {types.map((one) => (
              <option key={one.type} value={keyOf(one)}>
                {one.type}
              </option>
            ))}
          </optgroup>
        ))}
      </select>
    </label>
  );
}

function JsonCheck({ fault }: { fault: ReturnType<typeof jsonFault> }) {
  const { form } = words();
  const isJson = !draft.value.isText;
  return (
    <div class="json-check">
      <label>
        <input type="checkbox" checked={isJson} onChange={() => edit({ isText: isJson })} />
        {form.isJson}
      </label>
      <p id="json-check" class={fault ? "trouble" : "muted"}>
        {isJson && (fault ? form.invalid(fault.line, fault.column) : form.valid)}
      </p>
    </div>
  );
}

/** Sends the draft. Its id stays until it changes or is accepted, so that sending again creates no duplicate. */
function useSending(onMade: (id: string) => void) {
  const [{ sending, refusal }, setOutcome] = useState<{ sending?: boolean; refusal?: () => string }>({});
  const [accepted, setAccepted] = useState(0);
  const request = useMemo(
    () => ({ id: `page-${crypto.getRandomValues(new Uint32Array(4)).join("-")}`, mayHaveArrived: false }),
    [draft.value, accepted],
  );

  async function send(): Promise<(() => string) | undefined> {
    // Only the center can check an id or an ordering key. Without them a manager takes the task alone.
    const alone = await api.info().then(
      (info) => info.centerAwayFor !== undefined,
      () => false,
    );
    if (alone && draft.value.orderKey) return () => words().form.needsCenter;
    if (alone && request.mayHaveArrived) return () => words().form.awaitCenter;
    try {
      onMade((await api.create({ ...bodyOf(draft.value), requestId: alone ? undefined : request.id })).taskId);
      setAccepted(accepted + 1);
      return undefined;
    } catch (error) {
      request.mayHaveArrived ||= !alone && !(error instanceof Refusal && error.status < 500);
      return () => refusalText(error, !alone);
    }
  }

  async function submit(event: Event) {
    event.preventDefault();
    if (sending) return;
    touched = true;
    setOutcome({ sending: true });
    setOutcome({ refusal: await send() });
  }

  return { submit, sending, refusal: refusal?.() };
}

interface FormProps {
  /** Undefined unless all of them are known. */
  workers?: Worker[];
  /** The presets are made for agents. */
  hasAgent: boolean;
  onMade: (id: string) => void;
}

export function TaskForm({ workers, hasAgent, onMade }: FormProps) {
  const { form, labels, acting } = words();
  const { submit, sending, refusal } = useSending(onMade);
  const [typing, setTyping] = useState(false);
  const { payload = "", isText, queue, taskType = "" } = draft.value;
  const fault = isText ? undefined : jsonFault(payload);
  const allowed = may("produce", queue?.trim() || "default");
  const ownQueues = patternsOf("produce").join(", ");
  const missing = workers && unserved(draft.value, workers);

  // An untouched form offers what is best to watch, of what would run.
  useLayoutEffect(() => {
    if (touched || !workers) return;
    const calculation = fitted(COMPUTE, workers, "");
    const runs = !unserved(calculation, workers.filter(isAgent));
    draft.value = runs ? calculation : fitted(HELLO, workers, "");
  }, [workers]);

  function choose(preset: Draft) {
    touched = true;
    setTyping(false);
    draft.value = fitted(preset, workers ?? [], typedQueue);
  }

  return (
    <form class="task-form" onSubmit={submit}>
      <FunctionField workers={workers ?? []} onChoose={() => setTyping(false)} />
      {hasAgent && (
        <fieldset class="chips" aria-label={form.presets}>
          {PRESETS.map(([name, preset]) => (
            <button key={name} type="button" onClick={() => choose(preset)}>
              {form.preset[name]}
            </button>
          ))}
        </fieldset>
      )}
      <div class="fields">
        <Field name="taskName" />
        <Field name="queue" example={may("produce", "default") ? "default" : ownQueues} />
        <TypeField workers={workers ?? []} typing={typing} setTyping={setTyping} />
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
      <JsonCheck fault={fault} />
      <div class="fields">
        <Field name="priority" example="1 – 10" />
        <Field name="delay" example="30s, 5m, …" />
        <Field name="retryCount" />
        <Field name="executionTimeout" />
        <Field name="ttl" />
        <Field name="orderKey" />
      </div>
      <Field name="labels" label={form.labels} example="gpu, zone=eu" />
      <p class="unserved" data-state="held" aria-live="polite">
        {!allowed && words().access.mayFill(ownQueues)}
        {allowed && missing && `${form.unserved[missing](queue || "default", typeText(taskType))} ${form.willWait}`}
      </p>
      <button type="submit" class="primary" disabled={Boolean(fault) || !allowed}>
        {sending ? acting.working : form.create}
      </button>
      {refusal && (
        <p class="trouble" role="alert">
          {refusal}
        </p>
      )}
      <details>
        <summary>{form.curl}</summary>
        <CurlLine body={bodyOf(draft.value)} />
      </details>
    </form>
  );
}
