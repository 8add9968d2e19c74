// Puts ids, commands and contents on the clipboard.
import { useState } from "preact/hooks";
import { words } from "../words";

const SHEETS = "M4 4h7v7H4zM8 1.5H1.5V8";
const TICK = "M2 6.5l3 3 5-7";

/** navigator.clipboard is missing where the page comes over plain HTTP from another machine. */
async function copy(text: string): Promise<boolean> {
  if (isSecureContext)
    return navigator.clipboard.writeText(text).then(
      () => true,
      () => false,
    );
  const fill = (event: ClipboardEvent) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", fill);
  const copied = document.execCommand("copy");
  document.removeEventListener("copy", fill);
  return copied;
}

export function Copy({ text }: { text: string }) {
  const [copied, setCopied] = useState<string>();
  const label = copied === text ? words().frame.copied : words().frame.copy;
  return (
    <button
      type="button"
      class="copy"
      aria-label={label}
      title={label}
      onClick={async () => setCopied((await copy(text)) ? text : undefined)}
      onBlur={() => setCopied(undefined)}
    >
      <svg class="mark" viewBox="0 0 12 12" aria-hidden="true">
        <path d={copied === text ? TICK : SHEETS} />
      </svg>
    </button>
  );
}

export const Command = ({ text }: { text: string }) => (
  <div class="copyable">
    <pre>{text}</pre>
    <Copy text={text} />
  </div>
);
