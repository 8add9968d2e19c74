// The dialogs that create a topic, publish, subscribe and seek.
import { useState } from "preact/hooks";
import { api } from "../api/rest";
import type { Topic } from "../api/types";
import { usePoll } from "../live/poll";
import { type Closes, FormDialog, type FormProps } from "../parts/form-dialog";
import { go, toTopic } from "../route";
import { words } from "../words";
import { number } from "../words/format";
import { seek } from "./actions";

export const patternsIn = (text = "") => text.split(/[,\s]+/).filter(Boolean);

function Field({ label, ...input }: { label: string; name: string; placeholder?: string; required?: boolean }) {
  return (
    <label>
      {label}
      <input dir="auto" spellcheck={false} autocapitalize="off" {...input} />
    </label>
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
