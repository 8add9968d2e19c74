// A task as the call that it stands for, such as send_invoice(customer=4875), with its id second.
import { useCall } from "../live/calls";
import { toTask } from "../route";
import { Foreign, TaskLink } from "./text";

interface CallProps {
  taskId: string;
  /** Leave it out if it is not known. An empty one says that the task has none, which saves a request. */
  type?: string;
  name?: string;
}

/** A link to the task. One without a type is shown by its id. */
export function Call({ taskId, type, name }: CallProps) {
  const call = useCall(taskId, type);
  if (!call && !name) return <TaskLink id={taskId} />;
  return (
    <a class="call" href={toTask(taskId)}>
      <Foreign text={[name, call].filter(Boolean).join(" · ")} /> <span class="id">{taskId}</span>
    </a>
  );
}

/** For where there is room for one thing only: the name, or else the call, or else the id. */
export function ShortCall({ taskId, type, name }: CallProps) {
  const call = useCall(taskId, type);
  return (
    <a class="foreign" dir="auto" href={toTask(taskId)} title={[call, taskId].filter(Boolean).join(" · ")}>
      {name || call || taskId}
    </a>
  );
}
