// Workers, with what they hold and for how long.
import type { Worker } from "../api/types";
import { useManagers, useWorkers } from "../live/cluster";
import { WorkerHint } from "../parts/hints";
import { NodeLabel } from "../parts/state";
import { type Column, Pages, Table } from "../parts/table";
import { Foreign, TaskLink, Trouble } from "../parts/text";
import { words } from "../words";
import { duration } from "../words/format";

/** The oldest claim, and the others folded away, so that a row keeps its height while claims come and go. */
function Holdings({ worker }: { worker: Worker }) {
  const { needs, workers } = words();
  const [oldest, ...others] = worker.tasks.map(({ taskId, heldFor, leaseLeft }) => (
    <p key={taskId}>
      <TaskLink id={taskId} /> <span class="muted">{workers.heldFor(duration(heldFor), duration(leaseLeft))}</span>
    </p>
  ));
  return (
    <div class="holdings">
      {oldest}
      {others.length > 0 && (
        <details>
          <summary>{needs.more(worker.claims - 1)}</summary>
          {others}
          {worker.claims > worker.tasks.length && "…"}
        </details>
      )}
    </div>
  );
}

const queuesOf = (worker: Worker) => [...new Set([...worker.queues, ...worker.tasks.map((task) => task.queue)])];

function workerColumns(): Column<Worker>[] {
  const { labels, views, workers } = words();
  return [
    {
      head: labels.worker,
      cell: (worker) => (
        <>
          <Foreign text={worker.name} />
          <p>
            <small>
              {worker.protocol} · {worker.workerId.slice(0, 8)}
            </small>
          </p>
        </>
      ),
    },
    { head: labels.state, look: "w-s", cell: (worker) => <NodeLabel state={worker.state} /> },
    { head: labels.manager, look: "w-m wide", cell: (worker) => <Foreign text={worker.manager} /> },
    { head: views.queues, look: "wide", cell: (worker) => <Foreign text={queuesOf(worker).join(", ")} /> },
    { head: workers.holds, look: "w-half", cell: (worker) => <Holdings worker={worker} /> },
  ];
}

function NoWorkers() {
  const { data } = useManagers();
  return <WorkerHint manager={data?.find(({ up }) => up)?.address} />;
}

export function WorkersView({ cursor }: { cursor?: string }) {
  const { views } = words();
  const { data, error } = useWorkers(cursor);
  return (
    <>
      <div class="title">
        <h1>{views.workers}</h1>
      </div>
      <Trouble error={error} />
      <Table
        label={views.workers}
        columns={workerColumns()}
        rows={data?.workers.toSorted((a, b) => a.name.localeCompare(b.name))}
        rowKey={(worker) => worker.workerId}
        empty={<NoWorkers />}
      />
      <Pages next={data?.next} />
    </>
  );
}
