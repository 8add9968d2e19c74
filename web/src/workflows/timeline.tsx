// Steps as bars on a common time axis, each with its result.
import { useMemo, useState } from "preact/hooks";
import { serverAheadMs } from "../api/rest";
import type { State } from "../api/types";
import { Dialog } from "../frame/dialogs";
import { now } from "../live/clock";
import { Call } from "../parts/call";
import { Mark } from "../parts/state";
import { type Column, Table } from "../parts/table";
import { Clock, Foreign } from "../parts/text";
import { PREVIEW } from "../views/task-columns";
import { Bytes } from "../views/task-content";
import { words } from "../words";
import { moment, took } from "../words/format";
import type { SavedStep } from "./checkpoint";
import { attemptsText, awaitedText, ENDED, STANDING_LOOKS, standingOf } from "./standing";

const FAILED_SHOWN = 5;

function Details({ step: { name, value, failed = [] }, onClose }: { step: SavedStep; onClose: () => void }) {
  const { frame, needs, workflow } = words();
  const bytes = useMemo(() => new TextEncoder().encode(JSON.stringify(value ?? null)), [value]);
  return (
    <Dialog title={workflow.resultOf(name)} no={frame.close} onClose={onClose}>
      <Bytes data={bytes} length={bytes.length} />
      {failed.length > 0 && (
        <ul class="sentences">
          {failed.slice(0, FAILED_SHOWN).map(({ id, reason }) => (
            <li>
              <Mark state="dead" />
              {id && <Call taskId={id} />}
              <p>
                <bdi>{reason}</bdi>
              </p>
            </li>
          ))}
          {failed.length > FAILED_SHOWN && <li>{needs.more(failed.length - FAILED_SHOWN)}</li>}
        </ul>
      )}
    </Dialog>
  );
}

function Result({ step, onOpen }: { step: SavedStep; onOpen: () => void }) {
  const { kind, end, value, error, total, failed = [], status, from } = step;
  const { workflow } = words();
  const preview = useMemo(() => JSON.stringify(value)?.slice(0, PREVIEW), [value]);
  if (error && kind !== "gather") return <Foreign text={error} />;
  if (kind === "sleep" || status === "cancelled" || status === "abandoned") return null;
  if (status === "waiting" && kind !== "gather") return <Foreign text={awaitedText(step)} />;
  if (kind === "wait" && (value ?? null) === null) return <div class="muted">{end && workflow.noSignal}</div>;
  if (from?.kind === "timeout") return <div class="muted">{workflow.nothingCame}</div>;
  const gathered = Array.isArray(value) ? value.length : 0;
  return (
    <>
      <div>
        {preview && (
          <button type="button" class="quiet foreign" aria-haspopup="dialog" onClick={onOpen}>
            <code>{preview}</code>
          </button>
        )}
      </div>
      {kind === "any" && <Foreign text={from?.name} />}
      {step.lastError && (
        <div>
          <Foreign text={workflow.lastError(step.lastError)} />
        </div>
      )}
      {kind === "gather" && (
        <div>
          {workflow.gathered(gathered, total ?? gathered)}
          {failed.length > 0 && <span data-state="dead">{` · ${workflow.failed(failed.length)}`}</span>}
        </div>
      )}
    </>
  );
}

/** The axis spans only the given steps, of which there must be at least one. */
export function Timeline({ state, steps }: { state: State; steps: SavedStep[] }) {
  const { labels, workflow } = words();
  const [opened, setOpened] = useState<SavedStep>();
  const hasEnded = ENDED.includes(state);
  // A wait may end on another worker, whose clock is behind.
  const endOf = ({ at, end }: SavedStep) => Math.max(at, end ?? (hasEnded ? at : now.value + serverAheadMs));
  const first = Math.min(...steps.map(({ at }) => at));
  const span = Math.max(...steps.map(endOf)) - first;
  const kinds = new Map(Object.entries(workflow.kinds));

  function title(step: SavedStep) {
    const standing = standingOf(step, state);
    const remarks = [kinds.get(step.kind), standing !== "done" && workflow.standings[standing], attemptsText(step)];
    return (
      <>
        <div class="step-name">
          <Mark state={step.failed?.length ? "dead" : STANDING_LOOKS[standing]} />
          <Foreign text={step.name} />
        </div>
        <div>{remarks.filter(Boolean).join(" · ")}</div>
      </>
    );
  }

  function bar(step: SavedStep) {
    const length = endOf(step) - step.at;
    const look = STANDING_LOOKS[standingOf(step, state)];
    return (
      <>
        <div
          class="span"
          data-state={step.kind === "step" || look === "dead" ? look : "delayed"}
          style={{ "--from": (step.at - first) / (span || 1), "--length": length / (span || 1) }}
        />
        <div class="ends">
          <Clock time={new Date(step.at).toISOString()} />
          {(step.end !== undefined || !hasEnded) && <span>{took(length / 1000)}</span>}
        </div>
      </>
    );
  }

  const axis = (
    <div class="ends">
      <span>{moment(first)}</span> <span>{`+ ${took(span / 1000)}`}</span>
    </div>
  );
  const columns: Column<SavedStep>[] = [
    { head: workflow.step, look: "stacked", cell: title },
    { head: axis, look: "stacked w-half", cell: bar },
    { head: labels.result, look: "stacked", cell: (step) => <Result step={step} onOpen={() => setOpened(step)} /> },
  ];
  return (
    <>
      <Table label={workflow.steps} columns={columns} rows={steps} rowKey={({ name }) => name} />
      {opened && <Details step={opened} onClose={() => setOpened(undefined)} />}
    </>
  );
}
