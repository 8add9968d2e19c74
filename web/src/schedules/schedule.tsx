// One schedule: its next times, its definition, and the runs that its queue keeps.
import { api, isRefusal } from "../api/rest";
import type { Schedule, Task } from "../api/types";
import { term } from "../filter";
import { may } from "../live/caller";
import { usePoll } from "../live/poll";
import { Call } from "../parts/call";
import { type Column, Placeholder, Table } from "../parts/table";
import { Facts, Foreign, QueueLink, Section, Trouble } from "../parts/text";
import { toTasks } from "../route";
import { useTaskColumns } from "../views/task-columns";
import { Bytes, payloadOf } from "../views/task-content";
import { asSentence, words } from "../words";
import { moment, momentIn, number } from "../words/format";
import { removeSchedule, runSchedule, setSchedulePaused } from "./actions";
import { Due, LastRun, Standing, Timing } from "./list";

type Props = { schedule: Schedule };

function Buttons({ schedule }: Props) {
  const { queues, schedules, topics } = words();
  const { name, queue, paused } = schedule;
  return (
    <div class="buttons">
      {may("produce", queue) && (
        <button type="button" onClick={() => runSchedule(schedule)}>
          {schedules.run}
        </button>
      )}
      {may("operate", queue) && (
        <button type="button" onClick={() => setSchedulePaused(name, !paused)}>
          {paused ? queues.resume : queues.pause}
        </button>
      )}
      {may("produce", queue) && may("operate", queue) && (
        <button type="button" onClick={() => removeSchedule(schedule)}>
          {topics.remove}
        </button>
      )}
    </div>
  );
}

function NextTimes({ schedule: { nextTimes, zone = "UTC", paused, overdue } }: Props) {
  const { schedules } = words();
  const title = paused ? schedules.nextIfResumed : schedules.nextTimes;
  const differs = nextTimes.some((time) => momentIn(zone, time) !== moment(time));
  const columns: Column<string>[] = [
    { head: <Foreign text={zone} />, cell: (time) => momentIn(zone, time) },
    ...(differs ? [{ head: schedules.yourTime, look: "wide", cell: moment }] : []),
    { head: schedules.due, look: "w-id right", cell: (time) => <Due time={time} overdue={overdue} /> },
  ];
  return (
    <Section title={title}>
      <Table label={title} columns={columns} rows={nextTimes} rowKey={String} />
    </Section>
  );
}

function Definition({ schedule }: Props) {
  const { labels, schedules } = words();
  const { lastRun, unfinishedRun } = schedule;
  const options = Object.entries(schedule.options).map(([name, value]) => (
    <div key={name}>
      <code>{`${name}: ${JSON.stringify(value)}`}</code>
    </div>
  ));
  return (
    <Facts
      facts={[
        [schedules.times, <Timing schedule={schedule} />],
        [labels.queue, <QueueLink name={schedule.queue} />],
        [schedules.missed, schedules.ifMissed[schedule.missed]],
        [schedules.overlap, schedules.ifOverlap[schedule.overlap]],
        [schedules.skipped, number(schedule.skipped)],
        [
          schedules.lastRun,
          lastRun && (
            <>
              <LastRun run={lastRun} /> <Call taskId={lastRun.taskId} />
            </>
          ),
        ],
        [schedules.unfinished, unfinishedRun && <Call taskId={unfinishedRun} />],
        [schedules.app, schedule.app],
        [schedules.user, schedule.user],
        [schedules.options, options.length > 0 && options],
      ]}
    />
  );
}

function Payload({ schedule }: Props) {
  const data = payloadOf(schedule);
  if (data.length === 0) return null;
  return (
    <Section title={words().labels.payload}>
      <Bytes data={data} length={data.length} />
    </Section>
  );
}

function Runs({ schedule: { name, queue }, runs }: Props & { runs: Task[] }) {
  const { schedules } = words();
  // Only the time tells the runs apart, and the column has no room for more.
  const rows = runs.map((run) => ({ ...run, taskName: run.taskName?.slice(name.length + 1) }));
  return (
    <Section title={schedules.runs}>
      <Table
        label={schedules.runs}
        columns={useTaskColumns(rows)}
        rows={rows}
        rowKey={({ taskId }) => taskId}
        empty={<p>{schedules.noRuns}</p>}
      />
      {runs.length > 0 && <a href={toTasks(term("queue", queue), term("name", `${name}@`))}>{schedules.allRuns}</a>}
    </Section>
  );
}

export function ScheduleView({ name }: { name: string }) {
  const { schedules } = words();
  const { data, error } = usePoll(() => api.schedule(name), { every: 3 });
  const schedule = isRefusal(error, "not_found") ? undefined : data;
  const { problem, warning, setBack } = schedule ?? {};
  return (
    <>
      <div class="title">
        <h1>
          {schedules.schedule} <Foreign text={name} /> {schedule && <Standing schedule={schedule} />}
        </h1>
        {schedule && <Buttons schedule={schedule} />}
      </div>
      <Trouble error={error} />
      {problem && <p class="trouble">{asSentence(problem)}</p>}
      {warning && <p class="explanation">{asSentence(warning)}</p>}
      {setBack && <p class="explanation">{schedules.setBack(moment(setBack.from), moment(setBack.to))}</p>}
      {schedule ? (
        <>
          <div class="columns">
            <div class="stack">
              {schedule.nextTimes.length > 0 && <NextTimes schedule={schedule} />}
              <Payload schedule={schedule} />
            </div>
            <Definition schedule={schedule} />
          </div>
          <Runs schedule={schedule} runs={schedule.runs} />
        </>
      ) : (
        !error && <Placeholder />
      )}
    </>
  );
}
