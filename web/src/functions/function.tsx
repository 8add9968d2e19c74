// One function (task type): how it stands, its charts and its latest failure.
import type { Span, TaskType, TypeFigures, TypeList } from "../api/types";
import { term } from "../filter";
import { UNIT_SECONDS, unitFor } from "../live/rate";
import { ChartPanel } from "../parts/chart";
import { Placeholder } from "../parts/table";
import { Facts, Foreign, QueueLink, Section, TooOld, Trouble } from "../parts/text";
import { toTasks, toView } from "../route";
import { words } from "../words";
import { duration, latency, number } from "../words/format";
import { failedShare, useTypes } from "./figures";
import { SpanChips, Standing, toWaiting } from "./list";

const SPAN_SECONDS = { hour: 3600, day: 86_400 };

function Charts({ of: { steps = [], total }, list }: { of: TaskType; list: TypeList }) {
  const { functions, past, rates } = words();
  // The last step may be very short, so it is joined with the one before it.
  const perSecond = (counter: "created" | "done" | "failed") =>
    steps.map((step, index) => {
      const before = index === steps.length - 1 ? steps[index - 1] : undefined;
      return before ? (step[counter] + before[counter]) / (list.step + list.lastStep) : step[counter] / list.step;
    });
  const unit = unitFor(Math.max(...perSecond("created"), ...perSecond("done"), ...perSecond("failed")));
  const flow = (counter: "created" | "done" | "failed", state: "ready" | "done" | "dead") => ({
    state,
    name: past[counter],
    now: number(total[counter]),
    values: perSecond(counter).map((value) => value * UNIT_SECONDS[unit]),
    dashed: counter === "created",
  });
  const time = (figure: keyof TypeFigures, state: "ready" | "claimed") => ({
    state,
    name: figure.slice(-3).toLowerCase(),
    now: latency(total[figure]),
    values: steps.map((step) => step[figure] ?? null),
    dashed: figure.endsWith("95"),
  });
  return (
    <div class="stack">
      <ChartPanel
        title={past.flow(rates[unit])}
        past={list}
        lines={[flow("created", "ready"), flow("done", "done"), flow("failed", "dead")]}
      />
      <div class="columns even">
        <ChartPanel
          seconds
          title={functions.waitMeans}
          past={list}
          lines={[time("waitP50", "ready"), time("waitP95", "ready")]}
        />
        <ChartPanel
          seconds
          title={functions.runMeans}
          past={list}
          lines={[time("runP50", "claimed"), time("runP95", "claimed")]}
        />
      </div>
    </div>
  );
}

function Figures({ of, list, span }: { of: TaskType; list: TypeList; span: Span }) {
  const { functions, labels, overview, past, queues, views } = words();
  const { queue, type, total, lastFailure } = of;
  const toRunning = toTasks(term("queue", queue), term("type", type), "state:claimed");
  return (
    <>
      {of.unserved && <p class="explanation">{functions.unserved(of.waiting)}</p>}
      <div class="columns even">
        <Facts
          facts={[
            [labels.queue, <QueueLink name={queue} />],
            [labels.waiting, <a href={toWaiting(of)}>{number(of.waiting)}</a>],
            [overview.running, <a href={toRunning}>{number(of.running)}</a>],
            [views.workers, <a href={toView("workers")}>{of.workers ? number(of.workers) : functions.noneKnown}</a>],
            [functions.failures, total.failed && functions.failuresOf(total.failed, failedShare(of), total.dead)],
          ]}
        />
        {lastFailure && (
          <Section title={queues.lastFailure(duration(lastFailure.age))}>
            <pre>{lastFailure.reason || words().dead.noReason}</pre>
          </Section>
        )}
      </div>
      <section aria-label={past.title}>
        <div class="heading">
          <h2>{past.title}</h2>
          <SpanChips span={span} />
        </div>
        <Charts of={of} list={list} />
        {of.span < SPAN_SECONDS[span] - list.step && <small>{functions.covers(duration(of.span))}</small>}
      </section>
    </>
  );
}

export function FunctionView({ queue, type, span }: { queue: string; type: string; span: Span }) {
  const { functions, views } = words();
  const { data, error } = useTypes({ queue, type, span, steps: "true" });
  const found = data?.types.find((one) => one.type === type) ?? data?.types[0];
  return (
    <>
      <div class="title">
        <h1>
          <Foreign text={type} /> {found && <Standing of={found} />}
        </h1>
        <div class="buttons">
          <a class="button" href={toTasks(term("queue", queue), term("type", type))}>
            {views.tasks}
          </a>
          <a class="button" href={toView("dead", { queue, type })}>
            {functions.deadTasks}
          </a>
        </div>
      </div>
      <Trouble error={error} />
      {data === undefined && <Placeholder />}
      {data === null && <TooOld />}
      {data && (found ? <Figures of={found} list={data} span={span} /> : <p class="empty">{functions.unknown}</p>)}
    </>
  );
}
