// Hints for empty views: the commands and filters that would fill them.
import { apiUrl } from "../api/rest";
import { words } from "../words";

const forShell = (text: string) => (/^[\w./:+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

export const CurlLine = ({ body }: { body: object }) => (
  <pre>{`curl ${forShell(apiUrl("/tasks"))} -d ${forShell(JSON.stringify(body))}`}</pre>
);

export function WorkerHint({ queue, manager, agent }: { queue?: string; manager?: string; agent?: boolean }) {
  const { picture } = words();
  const served = `-q ${forShell(queue || "default")}`;
  const where = manager ? ` --manager ${forShell(manager)}` : "";
  return (
    <>
      <p>{agent ? picture.noAgents : picture.noWorkers}</p>
      <pre>
        {agent ? `baton agent --name worker-1 ${served}${where}` : `baton consume ${served} --exec cat${where}`}
      </pre>
    </>
  );
}

const FILTERS = `queue:mail  type:shell  state:ready,dead  status:running
name:"weekly report"  reason:timeout  attempts>2
age>1h  age<5m  order:KEY  fair:KEY  parent:ID`;

export const FilterHelp = () => (
  <>
    <p>{words().help.filters}</p>
    <pre>{FILTERS}</pre>
  </>
);
