// A payload or a result: its beginning as text, indented JSON or hex, and all of it to download.
import { useMemo } from "preact/hooks";
import { contentUrl, readContent } from "../api/rest";
import { usePoll } from "../live/poll";
import { Copy } from "../parts/copy";
import { indented } from "../parts/json";
import { Section, Trouble } from "../parts/text";
import { words } from "../words";
import { size } from "../words/format";

const BYTES_SHOWN = 16 * 1024;

function beginningOf(bytes: Uint8Array): string {
  const shown = bytes.subarray(0, BYTES_SHOWN);
  try {
    // With `stream`, a character that was cut in two is no fault.
    return new TextDecoder("utf-8", { fatal: true }).decode(shown, { stream: shown.length < bytes.length });
  } catch {
    return Array.from(shown, (byte) => byte.toString(16).padStart(2, "0")).join(" ");
  }
}

export function Content({ id, part }: { id: string; part: "payload" | "result" }) {
  const { labels, task } = words();
  const url = contentUrl(id, part);
  const { data, error } = usePoll(() => readContent(url), { every: Infinity });
  const text = useMemo(() => (data ? beginningOf(data) : ""), [data]);
  const formatted = useMemo(() => indented(text), [text]);
  return (
    <Section title={labels[part]}>
      <Trouble error={error} />
      {data === null && <p class="muted">{task.notKept}</p>}
      {data && (
        <>
          <div class="copyable">
            {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be within reach of the keyboard */}
            <pre class="content" tabIndex={0}>
              {formatted}
            </pre>
            {data.length <= BYTES_SHOWN && <Copy text={text} />}
          </div>
          <small>
            {size(data.length)} ·{" "}
            <a href={url} download={`${id}.${part}`}>
              {task.download}
            </a>
            {data.length > BYTES_SHOWN && ` · ${task.beginning(size(BYTES_SHOWN))}`}
          </small>
        </>
      )}
    </Section>
  );
}
