// The first screen: is work getting done, and if not, what is in the way?
import type { ComponentChildren } from "preact";
import { api, LIMIT_MAX, Refusal } from "../api/rest";
import type { Past, Queue } from "../api/types";
import { ImportantFunctions } from "../functions/list";
import { may, mayOpen } from "../live/caller";
import { center, useManagers, usePast, useWorkers } from "../live/cluster";
import { rateText, useGrowth } from "../live/growth";
import { anyNews, usePoll } from "../live/poll";
import { isYounger, perSecond, quietFor, rate, sum, UNIT_SECONDS } from "../live/rate";
import { Chart, type Line } from "../parts/chart";
import { CurlLine } from "../parts/hints";
import { Trouble } from "../parts/text";
import { Picture } from "../picture/picture";
import { toQueue, toTasks, toView } from "../route";
import { lagOf, useTopics } from "../topics/watch";
import { words } from "../words";
import { duration, number } from "../words/format";
import { LatestEvents } from "./events";
import { isFailing, isStalled, Needs } from "./needs";
import { BusiestQueues } from "./queues";

interface FigureProps {
  name: string;
  value?: ComponentChildren;
  past?: Past;
  line: Line;
  children?: ComponentChildren;
}

function Figure({ name, value = "–", past, line, children }: FigureProps) {
  return (
    <div>
      <dt>{name}</dt>
      <dd class="value">{value}</dd>
      {may("look") && (
        <dd>
          <Chart small label={name} past={past} lines={[line]} />
        </dd>
      )}
      <dd class="beneath">{children}</dd>
    </div>
  );
}

function Done({ past }: { past?: Past }) {
  const { overview, rates } = words();
  const done = past && rate(past, "done");
  const quiet = past && quietFor(past, "done");
  return (
    <Figure
      name={overview.done}
      value={
        done && (
          <>
            {number(done.count)} <span>{rates[done.unit]}</span>
          </>
        )
      }
      past={past}
      line={{ state: "done", values: past ? perSecond(past, "done") : [] }}
    >
      {quiet && quiet >= UNIT_SECONDS.minute
        ? overview.quietFor(duration(quiet))
        : done && (isYounger(past, done.unit) ? overview.sinceStart : overview.window[done.unit])}
    </Figure>
  );
}

/** The cluster's past needs the right to look at all queues. Without it, the browser measures the rate. */
function DoneInOwnQueues({ queues, time }: { queues?: Queue[]; time?: number }) {
  const { overview } = words();
  const growth = useGrowth(time, queues && [["all", sum(queues, (queue) => queue.done)]]);
  return (
    <Figure name={overview.done} value={rateText(growth("all"))} line={{ state: "done", values: [] }}>
      {overview.ownQueues}
    </Figure>
  );
}

function totalsOf(queues?: Queue[]): Partial<Record<"claimed" | "waiting" | "blocked", number>> {
  if (may("look")) return center.value.data ?? {};
  if (!queues) return {};
  return {
    claimed: sum(queues, (queue) => queue.claimed),
    waiting: sum(queues, (queue) => queue.ready + queue.delayed),
    blocked: sum(queues, (queue) => queue.blocked),
  };
}

const fails = (queue: Queue) => isFailing(queue) || (isStalled(queue) && !queue.paused);

interface FiguresProps {
  queues?: Queue[];
  /** When the queues were read. */
  time?: number;
  lag: number;
  past?: Past;
  older: boolean;
}

function Figures({ queues, time, lag, past, older }: FiguresProps) {
  const { labels, overview } = words();
  const { claimed, waiting, blocked = 0 } = totalsOf(queues);
  const oldest = queues?.filter((queue) => queue.ready).sort((a, b) => b.oldestReadyAge - a.oldestReadyAge)[0];
  const retrying = sum(queues ?? [], (queue) => queue.retrying);
  const suspended = sum(queues ?? [], (queue) => queue.suspended ?? 0);
  const dead = sum(queues ?? [], (queue) => queue.dead);
  return (
    <dl class="figures">
      <Figure
        name={overview.running}
        value={number(claimed)}
        past={past}
        line={{ state: "claimed", values: past?.running ?? [] }}
      >
        {Boolean(claimed) && <a href={toTasks("state:claimed")}>{overview.showRunning}</a>}
      </Figure>
      <Figure
        name={labels.waiting}
        value={number(waiting === undefined ? undefined : waiting + blocked + lag)}
        past={past}
        line={{ state: "ready", values: past?.waiting.map((tasks, step) => tasks + (past.blocked?.[step] ?? 0)) ?? [] }}
      >
        {oldest && <a href={toQueue(oldest.name)}>{overview.oldest(duration(oldest.oldestReadyAge))}</a>}{" "}
        {queues && blocked > suspended && (
          <a href={toTasks("state:blocked,pending")}>{overview.blocked(blocked - suspended)}</a>
        )}{" "}
        {suspended > 0 && <a href={toTasks("state:blocked")}>{overview.suspended(suspended)}</a>}{" "}
        {lag > 0 && <a href={toView("topics")}>{overview.inTopics(lag)}</a>}
      </Figure>
      {may("look") ? <Done past={past} /> : <DoneInOwnQueues queues={queues} time={time} />}
      <Figure
        name={overview.failing}
        value={queues && !older ? overview.queues(queues.filter(fails).length) : undefined}
        past={past}
        line={{ state: "dead", values: past ? perSecond(past, "failed") : [] }}
      >
        {retrying > 0 && <a href={toTasks("status:retrying")}>{overview.retrying(retrying)}</a>}{" "}
        {dead > 0 && <a href={toView("dead")}>{overview.deadTasks(dead)}</a>}
      </Figure>
    </dl>
  );
}

/** Any queue may be the one that has stopped. The pauses keep a cluster with very many from being burdened. */
async function allQueues(): Promise<{ queues: Queue[] }> {
  const queues: Queue[] = [];
  let cursor: string | undefined;
  do {
    if (cursor) await new Promise((resolve) => setTimeout(resolve, 100));
    const page = await api.queues({ limit: LIMIT_MAX, cursor });
    queues.push(...page.queues);
    cursor = page.next;
  } while (cursor);
  return { queues };
}

/** A quick queue is empty at most moments, so only the past tells that no work comes. */
function isIdle(past: Past): boolean {
  const { data, error } = center.value;
  if (!data || error || data.claimed || data.waiting || data.blocked) return false;
  return (quietFor(past, "done") ?? Infinity) >= UNIT_SECONDS.minute;
}

export function Overview() {
  const { overview, queues, views } = words();
  const { data, time, error } = usePoll(allQueues, {
    every: 5,
    after: anyNews,
    soonest: 3,
  });
  const managers = useManagers();
  const workers = useWorkers().data;
  const past = usePast();
  const topics = useTopics();
  // Such a center counts no failures either, which must not pass for none.
  const older = past.error instanceof Refusal && past.error.problem.code === "unsupported_version";
  return (
    <>
      <h1 class="spoken">{views.overview}</h1>
      <Trouble error={error ?? (may("look") && managers.error)} />
      <Figures queues={data?.queues} time={time} lag={lagOf(topics.data)} past={past.data} older={older} />
      <Needs />
      <ImportantFunctions />
      {past.data && isIdle(past.data) && mayOpen("new") && (
        <div class="empty">
          <p>{overview.idle}</p>
          <CurlLine body={{ payload: "hello" }} />
        </div>
      )}
      {workers?.next && <p class="muted">{queues.firstWorkers(workers.workers.length)}</p>}
      {may("look") && <Picture managers={managers.data} workers={workers} workerPlaces={6} />}
      <BusiestQueues queues={data?.queues} time={time} topics={topics.data} />
      <LatestEvents rows={8} />
    </>
  );
}
