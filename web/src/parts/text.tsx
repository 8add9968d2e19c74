// Small pieces of text that many views show.
import type { ComponentChildren } from "preact";
import type { Explanation } from "../api/types";
import { secondsSince } from "../live/clock";
import { center } from "../live/cluster";
import { toFunction, toQueue, toSchedule, toTask, toTopic } from "../route";
import { asSentence, errorText, words } from "../words";
import { clock, duration, moment, withDurations } from "../words/format";

/** One line of user-supplied text, isolated so that its direction cannot affect its neighbours. */
export const Foreign = ({ text }: { text?: string }) =>
  text ? (
    <bdi class="foreign" title={text}>
      {text}
    </bdi>
  ) : null;

export const TaskLink = ({ id }: { id: string }) => (
  <a class="id" href={toTask(id)}>
    {id}
  </a>
);

export const QueueLink = ({ name }: { name?: string }) =>
  name ? (
    <a class="foreign" href={toQueue(name)} title={name}>
      {name}
    </a>
  ) : null;

export const FunctionLink = ({ queue, type, span }: { queue: string; type: string; span?: string }) => (
  <a class="foreign" dir="auto" href={toFunction(queue, type, span)} title={type}>
    {type}
  </a>
);

export const TopicLink = ({ name }: { name: string }) => (
  <a class="foreign" href={toTopic(name)} title={name}>
    {name}
  </a>
);

export const ScheduleLink = ({ name }: { name: string }) => (
  <a class="foreign" href={toSchedule(name)} title={name}>
    {name}
  </a>
);

export function Age({ since, phrase = String }: { since?: string; phrase?: (age: string) => string }) {
  if (!since) return null;
  const exact = moment(since);
  return (
    <time dateTime={since} title={exact}>
      {phrase(duration(secondsSince(since)))}
      <span class="spoken">, {exact}</span>
    </time>
  );
}

export const Clock = ({ time }: { time?: string }) =>
  time ? (
    <time class="muted" dateTime={time} title={moment(time)}>
      {clock(time)}
    </time>
  ) : null;

export const explanationText = ({ because, sentence }: Pick<Explanation, "because" | "sentence">) =>
  words().because[because] ?? asSentence(withDurations(sentence));

/** Why a view has no fresh answer, unless the line on top of the page says so already. */
export function Trouble({ error }: { error: unknown }) {
  return error && !center.value.error ? (
    <p class="trouble" role="alert">
      {errorText(error)}
    </p>
  ) : null;
}

export const TooOld = () => <p class="muted">{words().frame.tooOld}</p>;

/** Names with their values; those without a value are left out. */
export function Facts({ facts }: { facts: [name: string, value: ComponentChildren][] }) {
  return (
    <dl class="facts">
      {facts
        .filter(([, value]) => value)
        .map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>
              <bdi>{value}</bdi>
            </dd>
          </div>
        ))}
    </dl>
  );
}

export function Section({ title, children }: { title: string; children: ComponentChildren }) {
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      {children}
    </section>
  );
}
