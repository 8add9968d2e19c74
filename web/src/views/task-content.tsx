// A payload or a result, exactly as it is: its beginning as text or in hex, and all of it to download.
import { contentUrl, readContent } from "../api/rest";
import { usePoll } from "../live/poll";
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
  return (
    <Section title={labels[part]}>
      <Trouble error={error} />
      {data === null && <p class="muted">{task.notKept}</p>}
      {data && (
        <>
          {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be within reach of the keyboard */}
          <pre class="content" tabIndex={0}>
            {beginningOf(data)}
          </pre>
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
