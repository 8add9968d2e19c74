// Dead tasks, grouped by function and error, to be redriven or discarded a group at a time.

import { useState } from "preact/hooks";
import { actOnGroup, CHILD_FAILED } from "../actions";
import { api, nullIfTooOld } from "../api/rest";
import type { ErrorGroup } from "../api/types";
import { term } from "../filter";
import { may } from "../live/caller";
import { touchesDead } from "../live/cluster";
import { usePoll } from "../live/poll";
import { useSteadyOrder } from "../live/steady-order";
import { LogEnd } from "../logs/task-log";
import { Call } from "../parts/call";
import { type Column, Table } from "../parts/table";
import { Age, Foreign, FunctionLink, QueueLink, TooOld, Trouble } from "../parts/text";
import { toTasks, toView } from "../route";
import { words } from "../words";
import { number } from "../words/format";

/** The rest of the id changes with the group's tasks. */
const keyOf = ({ group }: ErrorGroup) => group.replace(/-.*/, "");

const toTasksOf = ({ queue, type = "", group }: ErrorGroup) =>
  toTasks("state:dead", term("queue", queue), term("type", type), term("group", group));

/** The example stays the same while it is open, although further tasks die. */
function Traceback({ group }: { group: ErrorGroup }) {
  const { dead } = words();
  const [example, setExample] = useState<string>();
  return (
    <details onToggle={({ currentTarget: { open } }) => setExample(open ? group.example : undefined)}>
      <summary>{dead.traceback}</summary>
      {example && (
        <div class="traceback">
          <LogEnd taskId={example} empty={dead.noLog} />
          <small>
            {dead.example} <Call taskId={example} type={group.type ?? ""} />
          </small>
        </div>
      )}
    </details>
  );
}

function Cause({ group }: { group: ErrorGroup }) {
  const { dead } = words();
  const { queue, type, fingerprint, reason, varies } = group;
  return (
    <>
      <p class="error-name">
        {type && (
          <strong>
            <FunctionLink queue={queue} type={type} />
          </strong>
        )}{" "}
        {fingerprint && (
          <code>
            <Foreign text={fingerprint} />
          </code>
        )}
      </p>
      <p class="error-reason" title={reason}>
        {reason ? <bdi>{reason}</bdi> : <span class="muted">{dead.noReason}</span>}
        {varies && <span class="muted"> ({dead.varies})</span>}
      </p>
      <Traceback group={group} />
    </>
  );
}

function groupColumns(): Column<ErrorGroup>[] {
  const { actions, dead, labels, schedules, views } = words();
  const time = (head: string, field: "firstAt" | "lastAt"): Column<ErrorGroup> => ({
    head,
    look: "w-button when",
    cell: (group) => (
      <>
        <span class="narrow muted">{head} </span>
        <Age since={group[field]} phrase={schedules.ago} />
      </>
    ),
  });
  return [
    {
      head: views.tasks,
      look: "w-xs right count",
      cell: (group) => (
        <a data-state="dead" href={toTasksOf(group)}>
          <span class="narrow">{views.tasks} </span>
          <strong>{number(group.count)}</strong>
        </a>
      ),
    },
    { head: dead.error, look: "cause", cell: (group) => <Cause group={group} /> },
    { head: labels.queue, look: "w-s", cell: (group) => <QueueLink name={group.queue} /> },
    time(dead.first, "firstAt"),
    time(dead.last, "lastAt"),
    {
      head: <span class="spoken">{labels.actions}</span>,
      look: "w-id deeds",
      cell: (group) =>
        may("operate", group.queue) && (
          <div class="buttons">
            {group.reason !== CHILD_FAILED && (
              <button type="button" onClick={() => actOnGroup("redrive", group)}>
                {actions.redrive.label}
              </button>
            )}
            <button type="button" onClick={() => actOnGroup("discard", group)}>
              {actions.discard.label}
            </button>
          </div>
        ),
    },
  ];
}

export function DeadView({ queue = "", type = "" }: { queue?: string; type?: string }) {
  const { dead, views } = words();
  // Grouping reads up to 10,000 tasks, so it is polled seldom.
  const { data, error } = usePoll(() => api.errorGroups({ queue, type }).catch(nullIfTooOld), {
    every: 60,
    after: touchesDead,
    soonest: 10,
  });
  const groups = useSteadyOrder(data?.groups, keyOf);
  return (
    <>
      <div class="title">
        <h1>
          {views.dead}
          {(type || queue) && (
            <>
              {" · "}
              <Foreign text={type || queue} />
            </>
          )}
        </h1>
        {(type || queue) && <a href={toView("dead")}>{dead.allGroups}</a>}
        <a class="button" href={toTasks("state:dead", term("queue", queue), term("type", type))}>
          {dead.asList}
        </a>
      </div>
      <Trouble error={error} />
      {data === null ? (
        <TooOld />
      ) : (
        <div class="error-groups">
          <Table label={views.dead} columns={groupColumns()} rows={groups} rowKey={keyOf} empty={<p>{dead.none}</p>} />
        </div>
      )}
      {data?.more && <p class="muted">{dead.more}</p>}
    </>
  );
}
