// Problems that block work, most severe first, each with a link.
import type { DeadGroup, Manager, Queue, State, Worker } from "../api/types";
import { term } from "../filter";
import { center, useDeadGroups } from "../live/cluster";
import { Mark, NODE_LOOKS } from "../parts/state";
import { Placeholder } from "../parts/table";
import { Foreign, Trouble } from "../parts/text";
import { awayFor } from "../picture/picture";
import { toQueue, toTasks, toView } from "../route";
import { words } from "../words";

const SHOWN_OF_A_KIND = 3;
const UNSERVED_SECONDS = 5;

interface Need {
  look: State;
  text: string;
  address: string;
  quote?: string;
}

const need = (look: State, text: string, address: string, quote?: string): Need => ({ look, text, address, quote });

const isUnserved = (queue: Queue) =>
  !queue.paused && queue.waitingWorkers + queue.claimed === 0 && queue.oldestReadyAge > UNSERVED_SECONDS;

const isPassedOver = (queue: Queue, workers: Worker[]) =>
  !queue.paused &&
  queue.oldestReadyAge > UNSERVED_SECONDS &&
  workers.some(({ agent, state, queues }) => agent && state === "idle" && queues.includes(queue.name));

function needsByKind(queues: Queue[], managers: Manager[], workers: Worker[], groups: DeadGroup[]): Need[][] {
  const { needs, dead } = words();
  const violations = center.value.data?.auditViolations;
  const tasksThatAre = (state: "held" | "quarantined") =>
    queues
      .filter((queue) => queue[state])
      .map((queue) =>
        need(state, needs[state](queue.name, queue[state]), toTasks(term("queue", queue.name), term("state", state))),
      );
  const agentsThatAre = (state: "offline" | "overloaded") =>
    workers
      .filter((worker) => worker.state === state)
      .map(({ name }) => need(NODE_LOOKS[state], needs[state](name), toView("workers", { state })));
  return [
    violations ? [need("dead", needs.violations(violations), toView("cluster"))] : [],
    managers
      .filter(({ up }) => !up)
      .map((away) => need("dead", needs.away(away.name, awayFor(away), away.waiting), toView("cluster"))),
    tasksThatAre("quarantined"),
    groups.map(({ queue, count, reason, varies }) =>
      need(
        "dead",
        needs.dead(queue, count),
        toView("dead"),
        varies ? `${reason} (${dead.varies})` : reason || dead.noReason,
      ),
    ),
    tasksThatAre("held"),
    agentsThatAre("offline"),
    agentsThatAre("overloaded"),
    queues
      .filter(({ paused }) => paused)
      .map(({ name, ready }) => need("held", needs.paused(name, ready), toQueue(name))),
    queues.filter(isUnserved).map(({ name, ready }) => need("ready", needs.unserved(name, ready), toQueue(name))),
    queues
      .filter((queue) => isPassedOver(queue, workers))
      .map(({ name, ready }) =>
        need("ready", needs.passedOver(name, ready), toTasks(term("queue", name), "state:ready")),
      ),
  ];
}

export function Needs({
  queues,
  managers,
  workers = [],
}: {
  queues?: Queue[];
  managers?: Manager[];
  workers?: Worker[];
}) {
  const { needs } = words();
  const dead = useDeadGroups();
  if (!queues || !managers || !(dead.data || dead.error)) return <Placeholder />;
  const kinds = needsByKind(queues, managers, workers, dead.data?.reasons ?? []);
  const shown = kinds.flatMap((kind) => kind.slice(0, SHOWN_OF_A_KIND));
  const more = kinds.flat().length - shown.length;
  const known = !dead.error && !center.value.error;
  return (
    <>
      <ul class="sentences">
        {shown.map(({ look, text, address, quote }) => (
          <li>
            <Mark state={look} />
            <p>
              {text} <Foreign text={quote} />
            </p>
            <a href={address}>{needs.look}</a>
          </li>
        ))}
        {more > 0 && <li class="muted">{needs.more(more)}</li>}
        {shown.length === 0 && known && (
          <li>
            <Mark state="done" />
            <p>{needs.nothing}</p>
          </li>
        )}
      </ul>
      <Trouble error={dead.error} />
    </>
  );
}
