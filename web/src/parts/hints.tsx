// Hints for empty views: the commands and filters that would fill them.
import { apiUrl } from "../api/rest";
import { words } from "../words";

const forShell = (text: string) => (/^[\w./:+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

export const CurlLine = ({ body }: { body: object }) => (
  <pre>{`curl ${forShell(apiUrl("/tasks"))} -d ${forShell(JSON.stringify(body))}`}</pre>
);

export function WorkerHint({ queue, manager }: { queue?: string; manager?: string }) {
  const where = manager ? ` --manager ${forShell(manager)}` : "";
  return (
    <>
      <p>{words().picture.noWorkers}</p>
      <pre>{`baton consume -q ${forShell(queue || "default")} --exec cat${where}`}</pre>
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
