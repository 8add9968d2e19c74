// Overlays: the confirmation before an action, the notice after it, and the help.
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { notice, question } from "../actions";
import { FilterHelp } from "../parts/hints";
import { Mark } from "../parts/state";
import { words } from "../words";
import { VIEWS } from "./keys";

const GOOD_NEWS_MS = 15_000;

interface DialogProps {
  title: string;
  no: string;
  yes?: string;
  /** Further buttons, which do not close the dialog. */
  buttons?: ComponentChildren;
  onClose: (yes: boolean) => void;
  children: ComponentChildren;
}

export function Dialog({ title, no, yes, buttons, onClose, children }: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  return (
    <dialog
      ref={dialog}
      aria-labelledby="dialog-title"
      onClose={(event) => onClose(event.currentTarget.returnValue === "yes")}
    >
      <h2 id="dialog-title">{title}</h2>
      {children}
      <div class="buttons">
        <button type="button" onClick={() => dialog.current?.close()}>
          {no}
        </button>
        {buttons}
        {yes && (
          <button type="button" class="primary" onClick={() => dialog.current?.close("yes")}>
            {yes}
          </button>
        )}
      </div>
    </dialog>
  );
}

export function Confirmation() {
  if (!question.value) return null;
  const { title, text, label, answer } = question.value;
  return (
    <Dialog title={title} no={words().acting.back} yes={words().acting.yes(label)} onClose={answer}>
      <p>{text}</p>
    </Dialog>
  );
}

function dismiss(): void {
  notice.value = undefined;
}

const TONES = { busy: "claimed", good: "done", bad: "dead" } as const;

/** An error notice stays until it is closed. */
export function Notices() {
  const shown = notice.value;
  useEffect(() => {
    if (shown?.tone !== "good") return;
    const timer = setTimeout(dismiss, GOOD_NEWS_MS);
    return () => clearTimeout(timer);
  }, [shown]);
  return (
    <div role="status">
      {shown && (
        <div class="notice">
          <Mark state={TONES[shown.tone]} />
          <p>{shown.text}</p>
          {shown.undo && (
            <button type="button" onClick={shown.undo}>
              {words().acting.undo}
            </button>
          )}
          {shown.tone !== "busy" && (
            <button type="button" onClick={dismiss}>
              {words().frame.close}
            </button>
          )}
        </div>
      )}
    </div>
  );
}

export function Help({ onClose }: { onClose: () => void }) {
  const { frame, help, views } = words();
  const keys = [
    ["/", frame.search],
    ["j k", help.rows],
    ["x", help.select],
    ["Esc", help.leave],
    ["n", help.letIn],
    ["p", help.pause],
    ["?", help.title],
    ...VIEWS.map(([view, letter]) => [`g ${letter}`, views[view]]),
  ];
  return (
    <Dialog title={help.title} no={frame.close} onClose={onClose}>
      <ul class="keys">
        {keys.map(([key, meaning]) => (
          <li key={key}>
            <kbd>{key}</kbd> {meaning}
          </li>
        ))}
      </ul>
      <FilterHelp />
    </Dialog>
  );
}
