// The first screen: is work getting done, and if not, what is in the way?
import type { ComponentChildren } from "preact";
import { api, LIMIT_MAX } from "../api/rest";
import type { Center, Queue } from "../api/types";
import { center, centerSamples, useManagers, useWorkers } from "../live/cluster";
import { anyNews, usePoll } from "../live/poll";
import { rate, rates, sum } from "../live/samples";
import { Chart } from "../parts/chart";
import { QueueLink, Section, Trouble } from "../parts/text";
import { Picture } from "../picture/picture";
import { toView } from "../route";
import { words } from "../words";
import { duration, number } from "../words/format";
import { Needs } from "./needs";

function Figure({ name, value = "–", children }: { name: string; value?: string; children: ComponentChildren }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd class="value">{value}</dd>
      <dd class="beneath">{children}</dd>
    </div>
  );
}

const completions = (data: Center) => data.completions;
const failed = (queue: Queue) => queue.dead + queue.quarantined;

function Figures({ queues }: { queues?: Queue[] }) {
  const { labels, overview } = words();
  const samples = centerSamples.value;
  const oldest = queues?.filter((queue) => queue.ready).sort((a, b) => b.oldestReadyAge - a.oldestReadyAge)[0];
  const dead = sum(queues ?? [], (queue) => queue.dead);
  return (
    <dl class="figures">
      <Figure name={overview.doneRate} value={number(rate(samples, completions))}>
        <Chart
          small
          label={overview.doneRate}
          samples={samples}
          lines={[{ state: "done", values: rates(samples, completions) }]}
        />
      </Figure>
      <Figure name={labels.waiting} value={number(center.value.data?.waiting)}>
        <Chart
          small
          label={labels.waiting}
          samples={samples}
          lines={[{ state: "ready", values: samples.map(({ data }) => data.waiting) }]}
        />
      </Figure>
      <Figure name={labels.oldest} value={oldest && duration(oldest.oldestReadyAge)}>
        <QueueLink name={oldest?.name} />
      </Figure>
      <Figure name={overview.failing} value={queues && overview.queues(queues.filter(failed).length)}>
        {dead > 0 && <a href={toView("dead")}>{overview.deadTasks(dead)}</a>}
      </Figure>
    </dl>
  );
}

export function Overview() {
  const { needs, overview, views } = words();
  const { data, error } = usePoll(() => api.queues({ limit: LIMIT_MAX }), { every: 5, after: anyNews, soonest: 3 });
  const managers = useManagers();
  const workers = useWorkers().data;
  return (
    <>
      <h1 class="spoken">{views.overview}</h1>
      <Trouble error={error ?? managers.error} />
      <Figures queues={data?.queues} />
      <Picture managers={managers.data} workers={workers} workerPlaces={6} />
      <Section title={needs.title}>
        <Needs queues={data?.queues} managers={managers.data} workers={workers?.workers} />
        {data?.next && <p class="muted">{overview.firstQueues(data.queues.length)}</p>}
      </Section>
    </>
  );
}
