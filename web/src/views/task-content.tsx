// A payload or a result: its beginning as text, indented JSON or hex, and all of it to download. Also headers.
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { contentUrl, readContent } from "../api/rest";
import type { TaskHeaders as StoredHeaders } from "../api/types";
import { usePoll } from "../live/poll";
import { Copy } from "../parts/copy";
import { indented, parseExactly } from "../parts/json";
import { maskedText } from "../parts/secrets";
import { Section, Trouble } from "../parts/text";
import { words } from "../words";
import { size } from "../words/format";

export const BYTES_SHOWN = 16 * 1024;

export const payloadOf = ({ payload, payloadBase64 }: { payload?: string; payloadBase64?: string }) =>
  payloadBase64
    ? Uint8Array.from(atob(payloadBase64), (byte) => byte.charCodeAt(0))
    : new TextEncoder().encode(payload);

export function beginningOf(bytes: Uint8Array): string {
  const shown = bytes.subarray(0, BYTES_SHOWN);
  try {
    // With `stream`, a character that was cut in two is no fault.
    return new TextDecoder("utf-8", { fatal: true }).decode(shown, { stream: shown.length < bytes.length });
  } catch {
    return Array.from(shown, (byte) => byte.toString(16).padStart(2, "0")).join(" ");
  }
}

const Shown = ({ text, copied }: { text: string; copied: string | undefined }) => (
  <div class="copyable">
    {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be within reach of the keyboard */}
    <pre class="content" tabIndex={0}>
      {text}
    </pre>
    {copied !== undefined && <Copy text={copied} />}
  </div>
);

interface BytesProps {
  /** All of them, or more than BYTES_SHOWN. */
  data: Uint8Array;
  length: number;
  children?: ComponentChildren;
}

export function Bytes({ data, length, children }: BytesProps) {
  const text = useMemo(() => beginningOf(data), [data]);
  const formatted = useMemo(() => indented(text), [text]);
  return (
    <>
      <Shown text={formatted} copied={length <= BYTES_SHOWN ? text : undefined} />
      <small>
        {size(length)}
        {children}
        {length > BYTES_SHOWN && ` · ${words().task.beginning(size(BYTES_SHOWN))}`}
      </small>
    </>
  );
}

export function Content({ id, part }: { id: string; part: "payload" | "result" }) {
  const { labels, task } = words();
  const url = contentUrl(id, part);
  const { data, error } = usePoll(() => readContent(url), { every: Infinity });
  return (
    <Section title={labels[part]}>
      <Trouble error={error} />
      {data === null && <p class="muted">{task.notKept}</p>}
      {data && (
        <Bytes data={data} length={data.length}>
          {" · "}
          <a href={url} download={`${id}.${part}`}>
            {task.download}
          </a>
        </Bytes>
      )}
    </Section>
  );
}

/** Most tasks have no headers, and the payload tells of trouble. Those in an unknown format are shown as bytes. */
export function TaskHeaders({ id }: { id: string }) {
  const { data } = usePoll(() => readContent(contentUrl(id, "headers")), { every: Infinity });
  const stored = useMemo(() => data && (parseExactly(new TextDecoder().decode(data)) as StoredHeaders), [data]);
  if (!stored?.headersBase64) return null;
  const { properties, headers, ...route } = stored.amqp ?? {};
  const named = [route, properties, headers, stored.headers].flatMap((part) => Object.entries(part ?? {}));
  const text = named.map(([name, value]) => `${name}: ${maskedText(name, value)}`).join("\n");
  const bytes = payloadOf({ payloadBase64: stored.headersBase64 });
  return (
    <Section title={words().labels.headers}>
      {text ? <Shown text={text} copied={text} /> : <Bytes data={bytes} length={bytes.length} />}
    </Section>
  );
}
