// A form in a dialog. A refusal leaves it open, with what was typed.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { notice } from "../actions";
import { Refusal } from "../api/rest";
import { Dialog } from "../frame/dialogs";
import { refreshAll } from "../live/poll";
import { errorText, words } from "../words";

export interface Closes {
  onClose: () => void;
}

export interface FormProps extends Closes {
  title: string;
  label?: string;
  /** Gets the fields that are not empty, and returns the notice's text. */
  send: (typed: Record<string, string | undefined>) => Promise<string>;
  children: ComponentChildren;
}

export function FormDialog({ title, label = title, send, onClose, children }: FormProps) {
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
    <button type="submit" form="dialog-form" class="primary">
      {sending ? acting.working : label}
    </button>
  );
  return (
    <Dialog title={title} no={acting.back} buttons={button} onClose={onClose}>
      <form
        id="dialog-form"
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
