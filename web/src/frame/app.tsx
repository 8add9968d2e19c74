// The frame around every view, and the routing from URLs to views.

import { useLayoutEffect, useRef } from "preact/hooks";
import { Migration } from "../agents/migration";
import { Refusal } from "../api/rest";
import { FunctionView } from "../functions/function";
import { FunctionsView } from "../functions/list";
import { loggedOut, mayOpen } from "../live/caller";
import { secondsSince } from "../live/clock";
import { center, hasElections, own } from "../live/cluster";
import { type Route, route } from "../route";
import { SchedulesView } from "../schedules/list";
import { ScheduleView } from "../schedules/schedule";
import { TopicsView } from "../topics/list";
import { TopicView } from "../topics/topic";
import { ClusterView } from "../views/cluster";
import { DeadView } from "../views/dead";
import { EventsView } from "../views/events";
import { ExchangesView, ExchangeView } from "../views/exchanges";
import { Outage } from "../views/needs";
import { NewTaskView } from "../views/new-task";
import { Overview } from "../views/overview";
import { QueuesView, QueueView } from "../views/queues";
import { TaskView } from "../views/task";
import { TasksView } from "../views/tasks";
import { WorkersView } from "../views/workers";
import { words } from "../words";
import { duration } from "../words/format";
import { Confirmation, Notices } from "./dialogs";
import { Header } from "./header";
import { shownFor, VIEWS } from "./keys";
import { LogInView } from "./log-in";

function View({ view, item, query }: Route) {
  if (view === "login" || loggedOut.value) return <LogInView />;
  // Any right on its queue shows a task.
  if (view === "tasks" && item) return <TaskView id={item} />;
  if (!mayOpen(view)) return <h1>{words().access.noRight}</h1>;
  switch (view) {
    case "overview":
      return <Overview />;
    case "functions": {
      const { queue, type } = query;
      const span = query.span === "day" ? "day" : "hour";
      return queue && type ? (
        <FunctionView queue={queue} type={type} span={span} />
      ) : (
        <FunctionsView queue={queue} span={span} />
      );
    }
    case "tasks":
      return <TasksView text={query.q ?? ""} cursor={query.cursor} />;
    case "queues":
      return item ? <QueueView name={item} /> : <QueuesView prefix={query.prefix} cursor={query.cursor} />;
    case "schedules":
      return item ? <ScheduleView name={item} /> : <SchedulesView query={query} />;
    case "topics":
      return item ? <TopicView name={item} /> : <TopicsView />;
    case "exchanges":
      return item ? <ExchangeView name={item} /> : <ExchangesView />;
    case "dead":
      return <DeadView queue={query.queue} type={query.type} />;
    case "workers":
      return <WorkersView state={query.state} cursor={query.cursor} />;
    case "events":
      return <EventsView queue={query.queue} type={query.type} task={query.task} cursor={query.cursor} />;
    case "cluster":
      return <ClusterView />;
    case "new":
      return <NewTaskView />;
    default:
      return <h1>{words().frame.noView}</h1>;
  }
}

function LostConnection() {
  const { error, time } = center.value;
  const { frame } = words();
  if (!error) return null;
  const manager = own.value.data?.manager;
  const noManager = manager ? frame.noManager(manager) : frame.noAnswer;
  const noCenter = hasElections() ? frame.noLeader : frame.noCenter;
  return (
    <p class="lost">
      <span role="alert">{error instanceof Refusal ? noCenter : noManager}</span>{" "}
      {time && frame.reconnecting(duration(secondsSince(time)))}
    </p>
  );
}

function Chaos() {
  const plan = own.value.data?.chaos;
  return plan ? <p class="chaos">{words().frame.chaos(plan)}</p> : null;
}

export function App() {
  const main = useRef<HTMLElement>(null);
  const shown = shownFor(route.value.view);
  const known = VIEWS.find(([view]) => view === shown);
  const title = [route.value.item || route.value.query.type, known && words().views[known[0]], "Baton"]
    .filter(Boolean)
    .join(" · ");
  useLayoutEffect(() => {
    document.title = title;
  }, [title]);

  // As after loading a page, reading begins at the top of a new view.
  useLayoutEffect(() => {
    const arrive = () => {
      main.current?.focus({ preventScroll: true });
      scrollTo(0, 0);
    };
    addEventListener("hashchange", arrive);
    return () => removeEventListener("hashchange", arrive);
  }, []);

  return (
    <>
      <header>
        <button type="button" class="skip" onClick={() => main.current?.focus()}>
          {words().frame.skip}
        </button>
        <LostConnection />
        <Header />
        <Chaos />
      </header>
      <main ref={main} tabIndex={-1}>
        {(route.value.view !== "overview" || !mayOpen("overview")) && <Outage />}
        {/* The key gives each address a view of its own, with nothing left of the one before. */}
        <View key={JSON.stringify(route.value)} {...route.value} view={shown} />
      </main>
      <Notices />
      <Confirmation />
      <Migration />
    </>
  );
}
