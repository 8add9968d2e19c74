// A task's log. It follows the end, and stands still once the reader scrolls up. Also the end of a log alone.
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { api } from "../api/rest";
import type { LogPiece, Task } from "../api/types";
import { now } from "../live/clock";
import { usePoll } from "../live/poll";
import { Placeholder } from "../parts/table";
import { Section, Trouble } from "../parts/text";
import { words } from "../words";
import { size } from "../words/format";
import type { Log } from "./buffer";
import { LogReader } from "./reader";
import { spansOf } from "./terminal";

const END_PIXELS = 8;
const END_LINES = 60;

const Coloured = ({ written }: { written: string }) =>
  useMemo(
    () => (
      <>
        {spansOf(written).map(({ text, colour, background, decorations }) => (
          <span
            class={[...decorations, colour && "coloured", background && "shaded"].join(" ")}
            style={{ "--colour": colour && `rgb(${colour})`, "--behind": background && `rgb(${background})` }}
          >
            {text}
          </span>
        ))}
      </>
    ),
    [written],
  );

function Piece({ piece: { text = "", stream, omittedBytes, unavailableBytes, manager = "" } }: { piece: LogPiece }) {
  const { log } = words();
  if (omittedBytes) return <span class="remark">{log.omitted(size(omittedBytes))}</span>;
  if (unavailableBytes) return <span class="remark">{log.unavailable(size(unavailableBytes), manager)}</span>;
  return (
    <span class={stream}>
      <Coloured written={text} />
    </span>
  );
}

function LogWindow({ taskId, latest }: { taskId: string; latest: Log }) {
  const { labels, log } = words();
  const element = useRef<HTMLPreElement>(null);
  const [frozen, setFrozen] = useState<Log>();
  const { pieces, cut } = frozen ?? latest;
  useLayoutEffect(() => {
    if (!frozen) element.current?.scrollTo(0, element.current.scrollHeight);
  }, [frozen, latest]);

  function onScroll({ currentTarget: { scrollHeight, scrollTop, clientHeight } }: { currentTarget: HTMLElement }) {
    setFrozen(scrollHeight - scrollTop - clientHeight < END_PIXELS ? undefined : (frozen ?? latest));
  }

  return (
    <div class="log">
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be within reach of the keyboard */}
      <pre ref={element} tabIndex={0} onScroll={onScroll}>
        {pieces.map((piece, index) => (
          <>
            {piece.attempt && piece.attempt !== pieces[index - 1]?.attempt && (
              <span class="remark">
                {labels.attempt} {piece.attempt}
              </span>
            )}
            <Piece piece={piece} />
          </>
        ))}
      </pre>
      {frozen && (
        <button type="button" onClick={() => setFrozen(undefined)}>
          {log.follow}
        </button>
      )}
      <small>
        <span class="stderr">{log.stderr}</span>
        {cut && (
          <span>
            {log.cut} <code>baton task logs {taskId}</code>
          </span>
        )}
      </small>
    </div>
  );
}

export function TaskLog({ task: { taskId, state, attempts } }: { task: Task }) {
  const reader = useMemo(() => new LogReader((cursor) => api.logs(taskId, cursor)), [taskId]);
  const growing = state === "claimed" || reader.more;
  const { data, error } = usePoll(() => reader.read(), { every: 10 }, growing ? now.value : `${state} ${attempts}`);
  if (!data?.pieces.length && !error) return null;
  return (
    <Section title={words().log.title}>
      {data?.pieces[0] && <LogWindow taskId={taskId} latest={data} />}
      <Trouble error={error} />
    </Section>
  );
}

async function readToEnd(taskId: string): Promise<LogPiece[]> {
  const reader = new LogReader((cursor) => api.logs(taskId, cursor));
  let log = await reader.read();
  while (reader.more) log = await reader.read();
  return log.pieces.filter(({ attempt }) => attempt === log.pieces.at(-1)?.attempt);
}

const scrollToEnd = (element: HTMLElement | null) => element?.scrollTo(0, element.scrollHeight);

/** The last lines of the last attempt, which is where a traceback is. */
export function LogEnd({ taskId, empty }: { taskId: string; empty: string }) {
  const { data, error } = usePoll(() => readToEnd(taskId), { every: Infinity });
  if (!data) return error ? <Trouble error={error} /> : <Placeholder />;
  const last = data.at(-1);
  if (!last) return <p class="muted">{empty}</p>;
  const lines = data
    .map(({ text = "" }) => text)
    .join("")
    .trimEnd()
    .split("\n");
  return (
    <div class="log">
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be within reach of the keyboard */}
      <pre ref={scrollToEnd} tabIndex={0}>
        <Coloured written={lines.slice(-END_LINES).join("\n")} />
        {!last.text && <Piece piece={last} />}
      </pre>
    </div>
  );
}
