// The signals that a task has received, and the form that sends one.
import { useState } from "preact/hooks";
import { api, Refusal } from "../api/rest";
import type { State, Task } from "../api/types";
import { may } from "../live/caller";
import { type Closes, FormDialog, type FormProps, Opener } from "../parts/form-dialog";
import { jsonFault } from "../parts/json";
import { Facts, Section } from "../parts/text";
import { words } from "../words";

const MAY_STILL_RUN: State[] = ["ready", "delayed", "blocked", "pending", "claimed", "held", "dead"];

export const maySendTo = ({ state, queue }: Task) =>
  MAY_STILL_RUN.includes(state) && (may("produce", queue) || may("operate", queue));

export function checkJson(value: string): void {
  if (jsonFault(value)) throw new Refusal(400, { code: "invalid_argument", detail: words().workflow.notJson });
}

/** The fields of a signal or a message. */
export function NameAndValue({ name, onName }: { name: string; onName: (name: string) => void }) {
  const { labels, workflow } = words();
  return (
    <>
      <label>
        {labels.name}
        <input
          name="name"
          dir="auto"
          spellcheck={false}
          autocapitalize="off"
          required
          value={name}
          onInput={(event) => onName(event.currentTarget.value)}
        />
      </label>
      <label>
        {workflow.value}
        <textarea name="value" rows={3} spellcheck={false} autocapitalize="off" placeholder="true" />
      </label>
    </>
  );
}

const hasSignal = ({ signals = {} }: Task, name: string) => Object.hasOwn(signals, name);

/** `awaited` is the name that the form proposes. */
export interface Addressed {
  task: Task;
  awaited?: string;
}

function SignalForm({ task, awaited, onClose }: Closes & Addressed) {
  const { workflow } = words();
  const [name, setName] = useState(task.waitsFor?.signal ?? awaited ?? "");
  const send: FormProps["send"] = async ({ name = "", value = "true" }) => {
    checkJson(value);
    // The server answers a repeated name with success.
    if (hasSignal(await api.task(task.taskId), name))
      throw new Refusal(409, { code: "conflict", detail: workflow.notSent(name) });
    await api.signal(task.taskId, name, value);
    return workflow.sent(name);
  };
  return (
    <FormDialog title={workflow.sendSignal} label={workflow.send} send={send} onClose={onClose}>
      <NameAndValue name={name} onName={setName} />
      <p class="muted" aria-live="polite">
        {hasSignal(task, name.trim()) && <strong data-state="held">{workflow.sentAlready} </strong>}
        {workflow.firstWins}
      </p>
    </FormDialog>
  );
}

/** A task may get a signal before its first step, when nothing shows yet that it is a workflow. */
export function SignalButton(props: Addressed) {
  if (!maySendTo(props.task)) return null;
  return (
    <Opener label={words().workflow.sendSignal}>{(onClose) => <SignalForm {...props} onClose={onClose} />}</Opener>
  );
}

export function Signals({ task: { signals } }: { task: Task }) {
  if (!signals) return null;
  return (
    <Section title={words().workflow.signals}>
      <Facts facts={Object.entries(signals).map(([name, value]) => [name, <code>{JSON.stringify(value)}</code>])} />
    </Section>
  );
}
