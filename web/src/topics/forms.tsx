// The dialogs that create a topic, publish, subscribe and seek. A refusal leaves them open, with what was typed.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { notice } from "../actions";
import { api, Refusal } from "../api/rest";
import type { Topic } from "../api/types";
import { Dialog } from "../frame/dialogs";
import { refreshAll, usePoll } from "../live/poll";
import { go, toTopic } from "../route";
import { errorText, words } from "../words";
import { number } from "../words/format";
import { seek } from "./actions";

export const patternsIn = (text = "") => text.split(/[,\s]+/).filter(Boolean);

interface Closes {
  onClose: () => void;
}

interface FormProps extends Closes {
  title: string;
  label?: string;
  /** Gets the fields that are not empty, and returns the notice's text. */
  send: (typed: Record<string, string | undefined>) => Promise<string>;
  children: ComponentChildren;
}

function FormDialog({ title, label = title, send, onClose, children }: FormProps) {
  const { acting, topics } = words();
  const [{ sending, refusal }, setOutcome] = useState<{ sending?: boolean; refusal?: string }>({});

  async function submit(form: HTMLFormElement) {
    setOutcome({ sending: true });
    const typed = [...new FormData(form)].map(([name, value]) => [
      name,
      name === "payload" ? value : `${value}`.trim(),
    ]);
    try {
      notice.value = { text: await send(Object.fromEntries(typed.filter(([, value]) => value))), tone: "good" };
      form.closest("dialog")?.close();
    } catch (error) {
      const unsure = !(error instanceof Refusal) || error.status === 503;
      const text = unsure ? `${errorText(error)} ${topics.unsure}` : errorText(error);
      if (form.isConnected) setOutcome({ refusal: text });
      else notice.value = { text, tone: "bad" };
    }
    refreshAll();
  }

  const button = (
    <button type="submit" form="topic-form" class="primary">
      {sending ? acting.working : label}
    </button>
  );
  return (
    <Dialog title={title} no={acting.back} buttons={button} onClose={onClose}>
      <form
        id="topic-form"
        class="task-form"
        onSubmit={(event) => {
          event.preventDefault();
          if (!sending) submit(event.currentTarget);
        }}
      >
        {children}
        {refusal && (
          <p class="trouble" role="alert">
            {refusal}
          </p>
        )}
      </form>
    </Dialog>
  );
}

function Field({ label, ...input }: { label: string; name: string; placeholder?: string; required?: boolean }) {
  return (
    <label>
      {label}
      <input dir="auto" spellcheck={false} autocapitalize="off" {...input} />
    </label>
  );
}

/** A button that opens a dialog. */
export function Opener({ label, children }: { label: string; children: (onClose: () => void) => ComponentChildren }) {
  const [open, setOpen] = useState(false);
  return (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        {label}…
      </button>
      {open && children(() => setOpen(false))}
    </>
  );
}

export function CreateForm({ onClose }: Closes) {
  const { labels, settings, topics } = words();
  const [compact, setCompact] = useState(false);
  const send: FormProps["send"] = async (typed) => {
    const { name } = await api.createTopic({ ...typed, compact });
    go(toTopic(name));
    return topics.created(name);
  };
  return (
    <FormDialog title={topics.create} send={send} onClose={onClose}>
      <Field name="name" label={labels.name} required />
      <label class="check">
        <input type="checkbox" checked={compact} onChange={() => setCompact(!compact)} />
        {topics.compact}
      </label>
      {!compact && (
        <>
          <Field name="keepAge" label={settings.names.keepAge} placeholder={`${settings.unlimited}, 12h, 7d, …`} />
          <Field name="keepBytes" label={settings.names.keepBytes} placeholder={`${settings.unlimited}, 1GiB, …`} />
        </>
      )}
    </FormDialog>
  );
}

export function PublishForm({ topic, onClose }: Closes & { topic: Topic }) {
  const { labels, topics } = words();
  const send: FormProps["send"] = async (typed) =>
    topics.published((await api.publish(topic.name, { payload: "", ...typed })).offset);
  return (
    <FormDialog title={topics.publish} send={send} onClose={onClose}>
      <Field name="subject" label={topics.subject} placeholder="orders.eu.paid" />
      <Field name="entity" label={topics.entity} required={topic.compact} />
      <label>
        {labels.payload}
        <textarea name="payload" rows={6} spellcheck={false} />
      </label>
    </FormDialog>
  );
}

export function SubscribeForm({ topic, onClose }: Closes & { topic: string }) {
  const { labels, topics } = words();
  const send: FormProps["send"] = async ({ queue = "", match, ...rest }) => {
    await api.subscribe(topic, queue, { ...rest, match: patternsIn(match) });
    return topics.subscribed(queue);
  };
  return (
    <FormDialog title={topics.subscribe} send={send} onClose={onClose}>
      <Field name="queue" label={labels.queue} required />
      <Field name="match" label={topics.patterns} placeholder="orders.*.paid, refunds.#" />
      <Field name="from" label={topics.from} placeholder="end" />
      <Field name="ahead" label={topics.ahead} placeholder="10000" />
      <p class="muted">{`${topics.aheadMeans} ${topics.subscribeMeans} ${topics.places}`}</p>
    </FormDialog>
  );
}

export function SeekForm({ topic, queue, onClose }: Closes & { topic: string; queue: string }) {
  const { acting, topics } = words();
  const waiting = usePoll(() => api.purge(queue, true), { every: 2 });
  const { dead = 0, held = 0 } = usePoll(() => api.queue(queue), { every: 2 }).data ?? {};
  const send: FormProps["send"] = ({ to, purge, discard }) =>
    seek(topic, queue, { to, purge: Boolean(purge), discardDead: Boolean(discard) });
  return (
    <FormDialog title={topics.askSeek(queue)} label={acting.yes(topics.seek)} send={send} onClose={onClose}>
      <Field name="to" label={topics.to} required />
      <p class="muted">{topics.places}</p>
      <label class="check">
        <input type="checkbox" name="purge" />
        {topics.purge(number(waiting.data))}
      </label>
      {dead + held > 0 && (
        <>
          <p class="trouble" role="alert">
            {topics.stay(dead, held)} {topics.tickBoth}
          </p>
          <label class="check">
            <input type="checkbox" name="discard" />
            {topics.discard}
          </label>
        </>
      )}
      <p>{topics.seekMeans}</p>
    </FormDialog>
  );
}
