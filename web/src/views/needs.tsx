// What is in the way of the work, in the order of harm. No item promises that other work goes on, since it cannot know.
import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { api, LIMIT_MAX, Refusal } from "../api/rest";
import {
  type CenterMember,
  type DeadGroup,
  isAgent,
  type Manager,
  type Past,
  type Queue,
  type Schedule,
  type Shard,
  type State,
  type Worker,
} from "../api/types";
import { term } from "../filter";
import { secondsSince } from "../live/clock";
import {
  backSince,
  center,
  centers,
  hasCopies,
  hasElections,
  knownManagers,
  own,
  useDeadGroups,
  useSurvey,
} from "../live/cluster";
import { type Answer, usePoll } from "../live/poll";
import { quietFor, sum, UNIT_SECONDS } from "../live/rate";
import { Mark, NODE_LOOKS, problemsText } from "../parts/state";
import { Placeholder } from "../parts/table";
import { explanationText, Foreign, Trouble } from "../parts/text";
import { awayFor } from "../picture/picture";
import { toQueue, toSchedule, toTask, toTasks, toTopic, toView } from "../route";
import { useOverdueSchedules } from "../schedules/watch";
import { feeding, type WatchedTopics } from "../topics/watch";
import { asSentence, words } from "../words";
import { duration } from "../words/format";

const SHOWN_OF_A_KIND = 3;
const UNSERVED_SECONDS = 5;
// So many failures in a row are no accident.
const STREAK_MIN = 3;
// For how long the latest failure counts once no task waits for a retry. An attempt that timed out leaves none waiting.
const STREAK_SECONDS = 300;
const FAILURE_SECONDS = 60;
// A worker that polls over HTTP is not seen between its requests.
const POLL_SECONDS = 10;
const LOOPBACK = /^(127\.[\d.]+|localhost|\[::1\])(:|$)/;

interface Need {
  look: State;
  text: string;
  /** Users' text, which ends the sentence. */
  quote?: string;
  advice?: ComponentChildren;
  address?: string;
  /** The name of a page in docs/runbooks. */
  runbook?: string;
}

const withRunbook = (runbook: string, needs: Need[]) => needs.map((need) => ({ ...need, runbook }));

type Workers = { workers: Worker[]; next?: string };

const failedWithin = ({ retrying, lastFailure }: Queue, seconds: number) =>
  retrying > 0 || (lastFailure !== undefined && lastFailure.age < seconds);
const allFail = (queue: Queue) => queue.failuresInARow >= STREAK_MIN && failedWithin(queue, STREAK_SECONDS);

export const isFailing = (queue: Queue) => failedWithin(queue, FAILURE_SECONDS) || allFail(queue);

export const isStalled = ({ flow }: Queue) => flow === "stopped" || flow === "slow";

/** Why the oldest task of a stalled queue waits. Behind attempts that fail, waiting for a worker is not the cause. */
export function stallCause(queue: Queue): string | undefined {
  const { because = "", reason } = queue.stalled ?? {};
  if (!isStalled(queue) || !reason) return undefined;
  const isServed = queue.claimed + queue.waitingWorkers > 0 || (queue.lastFailure?.age ?? Infinity) < POLL_SECONDS;
  if (isFailing(queue) && isServed && ["no_consumer", "turn"].includes(because)) return undefined;
  // The center names the agents that have no room, for which the page has no words of its own.
  return explanationText({ because: reason.startsWith("no agent") ? "" : because, sentence: reason });
}

/** The time that a task has waited through an outage says nothing about the workers. */
const isLate = (queue: Queue) =>
  !queue.paused && Math.min(queue.oldestReadyAge, secondsSince(backSince)) > UNSERVED_SECONDS;
/** The center does not report a task that is left behind while its queue finishes others. */
const isPassedOver = (queue: Queue, workers: Worker[]) =>
  !queue.stalled &&
  isLate(queue) &&
  workers.some(({ agent, state, queues }) => agent && state === "idle" && queues.includes(queue.name));

const isGone = ({ state, agent, claims, queues, silentFor }: Worker) =>
  state === "away" || state === "offline" || (!agent && claims + queues.length === 0 && silentFor > POLL_SECONDS);

/** A cluster that has no work and has lost no worker does not miss one. */
const lacksWorkers = (queues: Queue[], { workers, next }: Workers) =>
  !next &&
  workers.every(isGone) &&
  (queues.some(isLate) || workers.some(({ agent, claims, left }) => !left && (agent || claims > 0)));

/** With three copies, one manager alone takes no task and no result. It can still hand out the tasks that it has. */
function lacksManagers(managers: Manager[], past: Past): boolean {
  const { shardsUnavailable, claimed } = center.value.data ?? {};
  if (!hasCopies() || !shardsUnavailable || managers.filter(({ up }) => up).length > 1) return false;
  return (quietFor(past, "done") ?? Infinity) >= (claimed ? UNIT_SECONDS.minute : past.step);
}

/** Some work has stopped, and no other runs. A quick queue is empty at most moments, so only the past tells of its work. */
function nothingMoves(queues: Queue[], topics: WatchedTopics | undefined, past: Past): boolean {
  return (
    (queues.some(({ flow, paused }) => flow === "stopped" && !paused) ||
      Boolean(topics?.topics.some((topic) => topic.stalled.length > 0))) &&
    queues.every(({ flow, claimed }) => flow === "stopped" || claimed === 0) &&
    // The queues beyond the listed ones may have running tasks.
    (queues.length < LIMIT_MAX || !center.value.data?.claimed) &&
    (quietFor(past, "done") ?? Infinity) >= UNIT_SECONDS.minute - past.step
  );
}

/** The loss of the page's own manager or of the center. Nothing else is known then. */
function outage(survey: CenterMember[]): Need {
  const { needs, labels } = words();
  const { error } = center.value;
  const { data, time = 0 } = own.value;
  if (error instanceof Refusal) {
    const away = data?.centerAwayFor;
    const age = away === undefined ? undefined : duration(away + secondsSince(time));
    const taking = needs.taking(!own.value.error && !data?.refusesTasks);
    // A leader that has answered for itself has an index.
    const leader = survey.find(({ role, index }) => role === "leader" && !Number(index));
    if (leader && age)
      return { look: "dead", text: needs.cutOff(leader.name), advice: needs.advice.useAnother, runbook: "no-leader" };
    const weak = survey.flatMap(({ name, state }) =>
      state === "down" || state === "doubtful" ? needs.member[state](name) : [],
    );
    if (hasElections() || survey.length > 1)
      return {
        look: "dead",
        text: `${needs.allStopped} ${needs.noLeader(age)}${taking}`,
        advice: [...weak, needs.advice.majority].join(" "),
        runbook: "no-leader",
      };
    // A page that was loaded during the outage does not know how many centers there are.
    const advice = center.value.data ? needs.advice.center : `${needs.advice.center} ${needs.advice.ifSeveral}`;
    return { look: "dead", text: `${needs.allStopped} ${needs.center(age)}${taking}`, advice, runbook: "no-leader" };
  }
  // A door on loopback, as behind a proxy, would lead to the reader's own machine.
  const reached = (page?: string) => page && (!LOOPBACK.test(page) || LOOPBACK.test(location.host));
  const others =
    knownManagers.value.data?.filter(({ name, up, page }) => up && reached(page) && name !== data?.manager) ?? [];
  const links = others.map(({ name, page, tls }) => (
    <a key={name} href={`${tls ? "https" : "http"}://${page}/${location.hash}`}>
      {labels.manager} <bdi>{name}</bdi>
    </a>
  ));
  // Only the center tells how many copies there are, and not to everybody.
  const tasks = center.value.data && (hasCopies() ? needs.advice.ownWithCopies : needs.advice.own);
  return {
    look: "dead",
    text: needs.own(data?.manager ?? location.host),
    advice: (
      <>
        {tasks} {needs.advice.startOwn} {links.length > 0 && needs.advice.others} {links}
      </>
    ),
  };
}

/** The centers that do not keep up, and what the cluster can still bear. A sole center tolerates nothing by design. */
function weakCenters(): Need[] {
  const { needs } = words();
  const { voters = 1, tolerates = 0 } = center.value.data ?? {};
  const address = toView("cluster");
  const weak = centers.value.flatMap(({ name, role, state }): Need[] => {
    if (state === "up" || state === "unknown") return [];
    const consequence = role === "standby" ? needs.advice.standby : needs.tolerates(tolerates);
    const advice = `${consequence} ${state === "down" ? needs.advice.centerDown : needs.advice.catchingUp}`;
    return [{ look: NODE_LOOKS[state], text: needs.member[state](name), advice, address, runbook: "center-down" }];
  });
  if (weak.length > 0 || voters !== 2) return weak;
  return [{ look: "held", text: needs.twoVoters, advice: needs.advice.twoVoters, address }];
}

function unfinishedRestore(): Need[] {
  const { needs } = words();
  const { advice } = needs;
  const { replicas = 1, voters = 1, missingCopies, missingCenters, restoreHold } = center.value.data ?? {};
  const found: Need[] = [];
  const add = (text: string, help: string) =>
    found.push({ look: "held", text, advice: help, address: toView("cluster"), runbook: "restore" });
  if (missingCopies) add(needs.missingCopies(replicas, replicas + missingCopies), advice.missingCopies);
  if (missingCenters) add(needs.missingCenters(voters, voters + missingCenters), advice.missingCenters);
  if (restoreHold) add(needs.restoreHold, advice.restoreHold);
  return found;
}

function shortMemory(): Need[] {
  const { memoryWarning, memoryRefusing } = center.value.data ?? {};
  if (!memoryWarning) return [];
  const { needs } = words();
  return [
    {
      look: memoryRefusing ? "dead" : "held",
      text: memoryRefusing ? needs.memoryFull : needs.memoryFilling,
      advice: memoryWarning,
      address: toView("queues"),
      runbook: "memory-full",
    },
  ];
}

/** As in the alert BatonBackupOld. */
const BACKUP_OLD_SECONDS = 30 * 3600;

function oldBackup(): Need[] {
  const { lastBackup } = center.value.data ?? {};
  const age = lastBackup ? secondsSince(lastBackup) : 0;
  if (age <= BACKUP_OLD_SECONDS) return [];
  const { needs } = words();
  return [
    {
      look: "held",
      text: needs.backupOld(duration(age)),
      advice: needs.advice.backupOld,
      address: toView("cluster"),
      runbook: "backup-old",
    },
  ];
}

function sick(daemon: Manager | CenterMember): Need {
  const need: Need = { look: "held", text: `${daemon.name}: ${problemsText(daemon)}`, address: toView("cluster") };
  if (daemon.problems?.includes("disk full")) return { ...need, runbook: "disk-full" };
  if (daemon.problems?.includes("disk slow")) return { ...need, runbook: "slow-cluster" };
  const isManager = "up" in daemon;
  return {
    ...need,
    advice: words().needs.advice.checkNetwork,
    runbook: isManager ? "manager-down" : "center-down",
  };
}

const waitsToLead = ({ name, up, drain, problems }: Manager, shards: Shard[]) =>
  up &&
  !drain &&
  !problems?.length &&
  shards.some(({ owner, leader, sealed }) => owner === name && !sealed && leader && leader !== name);

/** Moves run one at a time, so a drain also advances while another manager's shard has its turn. */
const isAnyMoving = (shards: Shard[], managers: Manager[]) =>
  shards.some(
    ({ state, movingTo }) =>
      state !== "unavailable" &&
      managers.some(({ name, up, problems }) => name === movingTo && up && !problems?.length),
  );

function failing(queue: Queue): Need {
  const { needs, dead } = words();
  const { name, retrying, lastFailure } = queue;
  const all = allFail(queue);
  return {
    look: all ? "dead" : "delayed",
    text: needs.failing(name, retrying, all ? "all" : lastFailure && "some"),
    quote: lastFailure && (lastFailure.reason || dead.noReason),
    advice: all ? needs.advice.allFail : needs.advice.someFail,
    runbook: "tasks-failing",
    address: toQueue(name),
  };
}

function stalled(queue: Queue): Need {
  const { needs, dead, queues } = words();
  const { name, flow, paused, lastFailure } = queue;
  const { duration: seconds = 0, taskId } = queue.stalled ?? {};
  const cause = stallCause(queue);
  const failure = isFailing(queue) ? lastFailure : undefined;
  const text = needs[flow === "slow" ? "slow" : "stopped"](name, duration(seconds));
  return {
    look: flow === "slow" || paused ? "held" : "dead",
    text: failure ? `${text} ${queues.lastFailure(duration(failure.age))}:` : text,
    quote: failure && (failure.reason || dead.noReason),
    advice:
      cause && taskId ? (
        <>
          <a href={toTask(taskId)}>{needs.oldestTask}</a> <bdi>{cause}</bdi>
        </>
      ) : (
        failure && needs.advice.allFail
      ),
    runbook: failure ? "tasks-failing" : "queue-stuck",
    address: toQueue(name),
  };
}

function overdue({ name, problem, nextTimes: [due] }: Schedule): Need {
  return {
    look: "dead",
    text: words().schedules.isOverdue(name, due && duration(secondsSince(due))),
    advice: problem && asSentence(problem),
    runbook: "schedule-overdue",
    address: toSchedule(name),
  };
}

function topicNeeds({ topics, gone }: WatchedTopics) {
  const { needs } = words();
  const found: Record<keyof typeof needs.topic, Need[]> = {
    gone: [],
    leaderless: [],
    sealed: [],
    stalled: [],
    lost: [],
  };
  for (const { name, shard, sealed, leader, staysLeaderless, stalled, subscriptions } of topics) {
    const add = (kind: keyof typeof found, text: string) =>
      found[kind].push({ look: "dead", text, advice: needs.advice.topic[kind], address: toTopic(name) });
    if (gone.includes(shard)) {
      add("gone", needs.topic.gone(name));
      continue;
    }
    // With one copy there is no election to wait for.
    if (hasCopies() ? staysLeaderless : !leader) add("leaderless", needs.topic.leaderless(name));
    if (sealed) add("sealed", needs.topic.sealed(name));
    for (const queue of stalled) add("stalled", needs.topic.stalled(name, queue));
    for (const { queue, lost } of subscriptions) if (lost) add("lost", needs.topic.lost(name, queue, lost));
  }
  return found;
}

function needsByKind(
  queues: Queue[],
  managers: Manager[],
  shards: Shard[],
  crew: Workers,
  groups: DeadGroup[],
  overdueSchedules: Schedule[],
  watched?: WatchedTopics,
): Need[][] {
  const { agents, needs, dead } = words();
  const { advice } = needs;
  const { auditViolations = 0, final } = center.value.data ?? {};
  // With one copy, a shard is unavailable when its manager is away, which has an item of its own.
  const { shardsDegraded = 0, shardsUnavailable = 0 } = (hasCopies() && center.value.data) || {};
  const waitingFor = ({ up, waiting }: Manager) => (up || hasCopies() ? 0 : waiting);
  const { manager = "", droppedWrites = 0, refusesTasks } = own.value.data ?? {};
  const hasDrain = managers.some(({ name, drain }) => name === manager && drain);
  const refuses = refusesTasks && (hasDrain || (hasCopies() && !center.value.data?.memoryRefusing));
  const onRefusal = hasDrain ? advice.refusesInDrain(manager) : advice.refuses;
  const topics = topicNeeds(watched ?? { topics: [], gone: [] });
  const nobody = lacksWorkers(queues, crew);
  const stranded = shardsUnavailable > 0 || managers.some(waitingFor);
  const ready = sum(queues, (queue) => queue.ready);
  const need = (look: State, text: string, advice: string, address?: string): Need => ({ look, text, advice, address });
  const tasksOf = (queue: Queue, state: State) => toTasks(term("queue", queue.name), term("state", state));
  const isToldAs = (queue: Queue, because: string) => isStalled(queue) && queue.stalled?.because === because;
  const adviceOn = (state: "dead" | "held" | "quarantined", queue: string) =>
    !watched
      ? ""
      : feeding(watched.topics, queue).length > 0 && state !== "quarantined"
        ? advice.replayed
        : advice[state];
  const tasksThatAre = (state: "held" | "quarantined") =>
    queues
      .filter((queue) => queue[state] && !isToldAs(queue, state === "held" ? "decision" : state))
      .map((queue) =>
        need(state, needs[state](queue.name, queue[state]), adviceOn(state, queue.name), tasksOf(queue, state)),
      );
  const agentsThatAre = (state: "offline" | "overloaded") =>
    crew.workers
      .filter((worker) => worker.state === state && !worker.left && !nobody)
      .map((worker) => {
        const stuck = isAgent(worker) && worker.withoutRoom;
        const help = stuck ? agents.withoutRoom(stuck) : advice[state];
        return need(NODE_LOOKS[state], needs[state](worker.name), help, toView("workers", { state }));
      });
  return [
    [...managers, ...centers.value].filter(({ problems }) => problems?.length).map(sick),
    managers
      .filter((one) => waitsToLead(one, shards))
      .map(({ name }) => need("delayed", needs.waitsToLead(name), advice.waitsToLead, toView("cluster"))),
    shortMemory(),
    withRunbook("sends-refused", refuses ? [need("dead", needs.refuses(manager), onRefusal, toView("cluster"))] : []),
    withRunbook(
      "shard-unavailable",
      shardsUnavailable
        ? [need("dead", needs.unavailable(shardsUnavailable), advice.unavailable, toView("cluster"))]
        : [],
    ),
    withRunbook(
      "manager-down",
      managers
        .filter(({ up, drain, problems }) => !up && drain !== "drained" && !problems?.length)
        .map((one) =>
          need("dead", needs.away(one.name, awayFor(one), waitingFor(one)), advice.startIt, toView("cluster")),
        ),
    ),
    withRunbook(
      "manager-down",
      shardsDegraded
        ? [need("held", needs.degraded(shardsDegraded), refuses ? "" : advice.degraded, toView("cluster"))]
        : [],
    ),
    weakCenters(),
    unfinishedRestore(),
    withRunbook(
      "audit-violation",
      auditViolations ? [need("dead", needs.violations(auditViolations), advice.violations, toView("cluster"))] : [],
    ),
    topics.gone,
    withRunbook("shard-unavailable", topics.leaderless),
    withRunbook("topic-sealed", topics.sealed),
    withRunbook("subscription-behind", topics.stalled),
    overdueSchedules.map(overdue),
    withRunbook(
      "queue-stuck",
      nobody ? [need("dead", needs.noWorkers(ready), refuses ? "" : advice.noWorkers, toView("workers"))] : [],
    ),
    queues
      .filter(({ flow }) => flow === "stopped")
      .sort((a, b) => Number(a.paused) - Number(b.paused))
      .map(stalled),
    queues.filter(({ flow }) => flow === "slow").map(stalled),
    queues
      .filter((queue) => !stranded && isPassedOver(queue, crew.workers))
      .map((queue) =>
        need("ready", needs.passedOver(queue.name, queue.ready), advice.passedOver, tasksOf(queue, "ready")),
      ),
    queues
      .filter((queue) => isFailing(queue) && !isStalled(queue))
      .sort((a, b) => Number(allFail(b)) - Number(allFail(a)) || b.retrying - a.retrying)
      .map(failing),
    withRunbook(
      "write-dropped",
      droppedWrites ? [need("dead", needs.dropped(manager, droppedWrites), advice.dropped)] : [],
    ),
    withRunbook("subscription-behind", topics.lost),
    withRunbook("tasks-quarantined", tasksThatAre("quarantined")),
    withRunbook("tasks-interrupted", tasksThatAre("held")),
    agentsThatAre("offline"),
    agentsThatAre("overloaded"),
    queues
      .filter((queue) => queue.paused && !isToldAs(queue, "paused"))
      .map(({ name, ready }) => need("held", needs.paused(name, ready), advice.paused, toQueue(name))),
    groups.map(({ queue, count, reason, varies }) => ({
      ...need("dead", needs.dead(queue, count), adviceOn("dead", queue), toView("dead")),
      runbook: "tasks-failing",
      quote: varies ? `${reason} (${dead.varies})` : reason || dead.noReason,
    })),
    oldBackup(),
    managers.flatMap(({ name, drain }) => {
      if (!drain) return [];
      const waits = drain === "draining" && !isAnyMoving(shards, managers);
      const help = waits ? advice.drainWaits(name) : advice[drain];
      return [need(NODE_LOOKS[drain], needs[drain](name), help, toView("cluster"))];
    }),
    final === false ? [need("delayed", needs.upgrade, advice.upgrade, toView("cluster"))] : [],
  ];
}

function Item({ look, text, quote, advice, address, runbook }: Need) {
  return (
    <li>
      <Mark state={look} />
      <p>
        {text} <Foreign text={quote} />
        {advice && <small>{advice}</small>}
      </p>
      {runbook && (
        <a href={`docs/runbooks/${runbook}.html`} target="_blank" rel="noopener">
          {words().needs.runbook}
        </a>
      )}
      {address && <a href={address}>{words().needs.look}</a>}
    </li>
  );
}

function List({ needs, children }: { needs?: Need[]; children?: ComponentChildren }) {
  const { title } = words().needs;
  return (
    <section class="needs" aria-label={title}>
      <h2>{title}</h2>
      {needs ? (
        <ul class="sentences">
          {needs.map((need) => (
            <Item {...need} />
          ))}
          {children}
        </ul>
      ) : (
        <Placeholder />
      )}
    </section>
  );
}

/** It lives for one outage, so it never shows the survey of an earlier one. */
const CurrentOutage = () => <List needs={[outage(useSurvey())]} />;

/** For the views that have no list of needs. */
export function Outage() {
  return center.value.error ? <CurrentOutage /> : null;
}

export function QueueNeeds({ queue }: { queue: Queue }) {
  const need = isStalled(queue) ? stalled(queue) : isFailing(queue) && failing(queue);
  return need && !center.value.error ? <List needs={[{ ...need, address: undefined }]} /> : null;
}

interface NeedsProps {
  queues?: Queue[];
  managers?: Manager[];
  workers?: Workers;
  past?: Past;
  topics: Answer<WatchedTopics>;
  /** The center is of an earlier version than the page. */
  older: boolean;
}

export function Needs({ queues, managers, workers, topics, past, older }: NeedsProps) {
  const { needs } = words();
  const dead = useDeadGroups();
  const draining = useSignal(false);
  useEffect(() => {
    draining.value = !!managers?.some(({ drain }) => drain === "draining");
  }, [managers, draining]);
  const shards = usePoll(api.shards, { every: 5, only: () => hasCopies() || draining.value });
  const late = useOverdueSchedules();
  const [unfolded, unfold] = useState(false);
  if (center.value.error) return <Outage />;
  if (!queues || !managers || !workers || !(dead.data || dead.error)) return <List />;
  const kinds = needsByKind(
    queues,
    managers,
    shards.data ?? [],
    workers,
    dead.data?.reasons ?? [],
    late.data ?? [],
    topics.data,
  );
  if (
    lacksWorkers(queues, workers) ||
    (past && (lacksManagers(managers, past) || nothingMoves(queues, topics.data, past)))
  )
    kinds.unshift([{ look: "dead", text: needs.allStopped }]);
  if (older)
    kinds.push([{ look: "delayed", text: needs.older, advice: needs.advice.older, address: toView("cluster") }]);
  const shown = kinds.flatMap((kind) => (unfolded ? kind : kind.slice(0, SHOWN_OF_A_KIND)));
  const more = kinds.flat().length - shown.length;
  const error = dead.error ?? topics.error ?? late.error;
  const isPartial = queues.length >= LIMIT_MAX;
  // The list of topics may wait for a silent leader, which must not hold back the other items.
  if (shown.length === 0 && !(topics.data && late.data) && !error) return <List />;
  return (
    <>
      <List needs={shown.length > 0 || error || isPartial ? shown : [{ look: "done", text: needs.nothing }]}>
        {more > 0 && (
          <li>
            <button type="button" onClick={() => unfold(true)}>
              {needs.more(more)}
            </button>
          </li>
        )}
      </List>
      <Trouble error={error} />
    </>
  );
}
