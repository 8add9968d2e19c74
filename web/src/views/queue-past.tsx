// The last hour or day of a queue or of the cluster, as two charts: how fast tasks move, and how many there are.
import { useState } from "preact/hooks";
import { api } from "../api/rest";
import type { Past, Span, State } from "../api/types";
import { usePast } from "../live/cluster";
import { usePoll } from "../live/poll";
import { type Counter, perSecond, rate, UNIT_SECONDS, unitFor } from "../live/rate";
import { ChartPanel } from "../parts/chart";
import { Trouble } from "../parts/text";
import { route, toView } from "../route";
import { words } from "../words";
import { number } from "../words/format";

const COUNTERS: [Counter, State][] = [
  ["created", "ready"],
  ["done", "done"],
  ["failed", "dead"],
];

/** The legends tell the present, so they come from the hour whatever is drawn. */
function Charts({ drawn, hour }: { drawn?: Past; hour?: Past }) {
  const { overview, past, rates, states } = words();
  const values = (counter: Counter) => (drawn ? perSecond(drawn, counter) : []);
  const unit = unitFor(Math.max(...COUNTERS.flatMap(([counter]) => values(counter))));
  const flows = COUNTERS.map(([counter, state]) => {
    const now = hour && rate(hour, counter);
    return {
      state,
      name: past[counter],
      now: now ? `${number(now.count)} ${rates[now.unit]}` : "–",
      values: values(counter).map((value) => value * UNIT_SECONDS[unit]),
      dashed: counter === "created",
    };
  });
  const level = (key: "waiting" | "running" | "blocked", state: State, name: string) => ({
    state,
    name,
    now: number(hour?.[key]?.at(-1)),
    values: drawn?.[key] ?? [],
  });
  return (
    <div class="columns">
      <ChartPanel title={past.flow(rates[unit])} past={drawn} lines={flows} />
      <ChartPanel
        title={past.level}
        past={drawn}
        lines={[
          level("waiting", "ready", past.waiting),
          level("running", "claimed", overview.running),
          ...(drawn?.blocked?.some(Boolean) ? [level("blocked", "blocked", states.blocked)] : []),
        ]}
      />
    </div>
  );
}

function Day({ queue, hour }: { queue?: string; hour?: Past }) {
  return <Charts drawn={usePoll(() => api.past(queue, "day"), { every: 30 }).data} hour={hour} />;
}

export function QueuePast({ queue }: { queue?: string }) {
  const { past } = words();
  const { data, error } = usePast(queue);
  const { view, item, query } = route.value;
  const [chosen, choose] = useState<Span>(query.span === "day" ? "day" : "hour");
  const here = item ? `${view}/${encodeURIComponent(item)}` : view;
  const title = queue ? past.title : past.ofAll;

  // Following the link would begin the view anew, and lose what was typed into its settings.
  function show(span: Span, event: Event) {
    event.preventDefault();
    history.replaceState(null, "", toView(here, { ...query, span }));
    choose(span);
  }

  return (
    <section aria-label={title}>
      <div class="heading">
        <h2>{title}</h2>
        <div class="chips">
          {(["hour", "day"] as const).map((span) => (
            <a
              key={span}
              class="button"
              aria-current={span === chosen}
              href={toView(here, { ...query, span })}
              onClick={(event) => show(span, event)}
            >
              {past[span]}
            </a>
          ))}
        </div>
      </div>
      <Trouble error={error} />
      {data?.done.length === 0 ? (
        <p class="muted">{past.none}</p>
      ) : chosen === "day" ? (
        <Day queue={queue} hour={data} />
      ) : (
        <Charts drawn={data} hour={data} />
      )}
    </section>
  );
}
