// The messages that a workflow has not read, and the form that sends one.
import { useState } from "preact/hooks";
import { api } from "../api/rest";
import type { Task } from "../api/types";
import { usePoll } from "../live/poll";
import { type Closes, FormDialog, type FormProps, Opener } from "../parts/form-dialog";
import { Table } from "../parts/table";
import { Foreign, Section, Trouble } from "../parts/text";
import { words } from "../words";
import { type Addressed, checkJson, maySendTo, NameAndValue } from "./signals";

const MESSAGES_SHOWN = 20;

function MessageForm({ task, awaited = "", onClose }: Closes & Addressed) {
  const { workflow } = words();
  const [name, setName] = useState(awaited);
  // Sending the same again after a lost answer must not add a second message, but a changed one must arrive.
  const [ids] = useState(() => new Map<string, string>());
  const send: FormProps["send"] = async ({ name = "", value = "true" }) => {
    checkJson(value);
    const content = JSON.stringify([name, value]);
    const id = ids.get(content) ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
    ids.set(content, id);
    await api.message(task.taskId, name, value, id);
    return workflow.messageSent(name);
  };
  return (
    <FormDialog title={workflow.sendMessage} label={workflow.send} send={send} onClose={onClose}>
      <NameAndValue name={name} onName={setName} />
      <p class="muted">{workflow.queuesUp}</p>
    </FormDialog>
  );
}

export function MessageButton(props: Addressed) {
  if (!maySendTo(props.task)) return null;
  return (
    <Opener label={words().workflow.sendMessage}>{(onClose) => <MessageForm {...props} onClose={onClose} />}</Opener>
  );
}

/** The oldest come first, as the workflow receives them. They lose their values when the task ends. */
export function Messages({ task: { taskId, state, unreadMessages, checkpointBytes } }: { task: Task }) {
  const { labels, needs, workflow } = words();
  const version = `${state} ${unreadMessages} ${checkpointBytes}`;
  const { data, error } = usePoll(() => api.workflow(taskId), { every: 30 }, version);
  const more = (data?.messages.length ?? 0) - MESSAGES_SHOWN;
  return (
    <Section title={workflow.unread}>
      <Trouble error={error} />
      <Table
        label={workflow.unread}
        columns={[
          { head: labels.name, cell: ({ name }) => <Foreign text={name} /> },
          { head: workflow.value, cell: ({ value }) => <Foreign text={JSON.stringify(value)} /> },
        ]}
        rows={data?.messages.slice(0, MESSAGES_SHOWN)}
        rowKey={({ number }) => `${number}`}
      />
      {more > 0 && <p class="muted">{needs.more(more)}</p>}
    </Section>
  );
}
