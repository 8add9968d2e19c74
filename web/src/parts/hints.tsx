// Hints for empty views: the commands and filters that would fill them.
import { apiUrl } from "../api/rest";
import { caller } from "../live/caller";
import { knownManagers } from "../live/cluster";
import { words } from "../words";
import { Command } from "./copy";

const forShell = (text: string) => (/^[\w./:+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

const hasTls = () => knownManagers.value.data?.some(({ tls }) => tls) ?? location.protocol === "https:";
const isLoggedIn = () => (caller.value?.shown ?? "nothing") !== "nothing";

export function CurlLine({ body }: { body: object }) {
  const line = [
    `curl ${forShell(apiUrl("/tasks"))} -d ${forShell(JSON.stringify(body))}`,
    hasTls() && location.protocol === "https:" ? " --cacert ca.crt" : "",
    isLoggedIn() ? ' -H "Authorization: Bearer $(cat FILE)"' : "",
  ].join("");
  return <Command text={line} />;
}

const connectionFlags = (manager?: string) =>
  [
    manager ? ` --manager ${forShell(manager)}` : "",
    hasTls() ? " --tls-dir DIR" : "",
    isLoggedIn() ? " --secret-file FILE" : "",
  ].join("");

export function WorkerHint({ queue, manager, agent }: { queue?: string; manager?: string; agent?: boolean }) {
  const { picture } = words();
  const served = `-q ${forShell(queue || "default")}`;
  const where = connectionFlags(manager);
  return (
    <>
      <p>{agent ? picture.noAgents : picture.noWorkers}</p>
      <Command
        text={agent ? `baton agent --name worker-1 ${served}${where}` : `baton consume ${served} --exec cat${where}`}
      />
    </>
  );
}

export function ScheduleHint() {
  const where = connectionFlags(knownManagers.value.data?.find(({ up }) => up)?.address);
  return (
    <>
      <p>{words().schedules.none}</p>
      <Command text={`baton schedule set report -q default --cron '30 2 * * *' --zone Europe/Berlin${where}`} />
    </>
  );
}

const FILTERS = `customer=4711  order.customer=4711  city="New York"
queue:mail  type:shell  state:ready,dead  running  failed
worker:worker-1  priority:9  attempts>2
name:"weekly report"  reason:timeout
age>1h  age<5m  order:KEY  fair:KEY  parent:ID`;

export const FilterHelp = () => (
  <>
    <p>{words().help.filters}</p>
    <pre>{FILTERS}</pre>
  </>
);
