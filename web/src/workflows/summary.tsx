// What the top of a workflow's view says: where it stands, its published state, and what it has yet to read.
import { useMemo } from "preact/hooks";
import type { State, Task } from "../api/types";
import { Dialog } from "../frame/dialogs";
import { Opener } from "../parts/form-dialog";
import { Mark } from "../parts/state";
import { Facts } from "../parts/text";
import { Bytes } from "../views/task-content";
import { words } from "../words";
import { moment, number } from "../words/format";
import type { SavedStep } from "./checkpoint";
import type { Saved } from "./saved";
import { attemptsText, awaitedText, ENDED, STANDING_LOOKS, standingOf } from "./standing";

const OPEN_SHOWN = 5;
const TEXT_SHOWN = 300;

const shortened = (text: string) => (text.length > TEXT_SHOWN ? `${text.slice(0, TEXT_SHOWN)}…` : text);

function OpenStep({ step, state }: { step: SavedStep; state: State }) {
  const { workflow } = words();
  const standing = standingOf(step, state);
  if (standing === "done") return null;
  const { name, until, error, lastError } = step;
  const remarks = [
    workflow.standings[standing],
    standing === "waiting" && awaitedText(step),
    attemptsText(step),
    until && (standing === "retrying" ? workflow.nextAttempt : workflow.until)(moment(until)),
  ];
  const trouble = error ?? (lastError && workflow.lastError(lastError));
  return (
    <li>
      <Mark state={STANDING_LOOKS[standing]} />
      <div>
        <p>
          <strong>
            <bdi>{shortened(name)}</bdi>
          </strong>{" "}
          · <bdi>{shortened(remarks.filter(Boolean).join(" · "))}</bdi>
        </p>
        {trouble && (
          <p class="muted">
            <bdi>{shortened(trouble)}</bdi>
          </p>
        )}
      </div>
    </li>
  );
}

/** The steps that run or wait, wherever the timeline is. For a dead workflow, the steps that have failed. */
export function OpenSteps({ state, steps }: { state: State; steps: SavedStep[] }) {
  const statuses =
    state === "dead" ? ["failed"] : ENDED.includes(state) ? [] : ["running", "retrying", "redriven", "waiting"];
  const latestFirst = steps.toReversed();
  const open = statuses.flatMap((wanted) => latestFirst.filter(({ status }) => status === wanted));
  if (open.length === 0) return null;
  return (
    <ul class="sentences">
      {open.slice(0, OPEN_SHOWN).map((step) => (
        <OpenStep key={step.name} step={step} state={state} />
      ))}
      {open.length > OPEN_SHOWN && <li>{words().needs.more(open.length - OPEN_SHOWN)}</li>}
    </ul>
  );
}

function PublishedState({ value }: { value: unknown }) {
  const { frame, workflow } = words();
  const json = useMemo(() => JSON.stringify(value), [value]);
  function details(onClose: () => void) {
    const bytes = new TextEncoder().encode(json);
    return (
      <Dialog title={workflow.state} no={frame.close} onClose={onClose}>
        <Bytes data={bytes} length={bytes.length} />
      </Dialog>
    );
  }
  return (
    <>
      <code>{shortened(json)}</code> {json.length > TEXT_SHOWN && <Opener label={workflow.showAll}>{details}</Opener>}
    </>
  );
}

export function WorkflowFacts({ task, saved }: { task: Task; saved?: Saved | null }) {
  const { workflow } = words();
  const { state, checkpointPieces, cancelRequested, unreadMessages, reason } = task;
  const isOver = ENDED.includes(state) && state !== "dead";
  const facts: Parameters<typeof Facts>[0]["facts"] = [
    [words().labels.reason, state === "dead" && checkpointPieces && reason],
    [workflow.cancelRequested, cancelRequested && <span data-state="held">{workflow.cancelPending}</span>],
    [
      workflow.unread,
      unreadMessages && (
        <>
          {number(unreadMessages)} {isOver && <strong data-state="held">· {workflow.neverRead}</strong>}
        </>
      ),
    ],
    [workflow.state, saved?.state && <PublishedState value={saved.state.value} />],
    [workflow.restarts, saved?.restarts && number(saved.restarts)],
  ];
  if (!facts.some(([, value]) => value)) return null;
  return (
    <div class="workflow-facts">
      <Facts facts={facts} />
    </div>
  );
}
