// Words a warning of the server in the chosen language, by its kind and its facts.
import { factsOf, type Warning } from "../../live/status";
import { problemsText } from "../../parts/state";
import { words } from "..";
import { en } from "../en";
import { duration, withDurations } from "../format";
import type { Sentences } from "./sentences";

type Worded = [text: string, advice?: string];

const together = (...parts: (string | false | undefined)[]) => parts.filter(Boolean).join(" ");

/** The center's explanations are in English, except for the few that the page has words for. */
function causeText(cause: string): string {
  const [because = ""] = Object.entries(en.because).find(([, english]) => english === cause) ?? [];
  return words().because[because] ?? withDurations(cause);
}

function translations(warning: Warning, say: Sentences): Record<string, () => Worded> {
  const { agents, labels, queues, schedules } = words();
  const { advice } = say;
  const { text, count, names, has } = factsOf(warning);
  const [queue, manager, center, topic] = [text("queue"), text("manager"), text("center"), text("topic")];
  const n = count("count");
  const age = has("seconds") ? duration(count("seconds")) : undefined;
  const ofType = (subject: string) => (has("type") ? `${subject} (${text("type")})` : subject);
  const outage = (sentence: string) => `${say.allStopped} ${sentence}${say.taking(!has("refuses"))}`;
  const loss = (sentence: string) =>
    together(
      sentence,
      count("waiting") > 0 && say.waitingFor(count("waiting")),
      count("degraded") > 0 && say.degraded(count("degraded")),
    );
  const sick = (): Worded => [
    `${manager || center}: ${problemsText({ problems: names("problems") })}`,
    advice.checkNetwork,
  ];
  const weak = (state: keyof Sentences["member"]) => (): Worded => [
    say.member[state](center),
    together(
      has("standby") ? advice.standby : say.tolerates(count("tolerates")),
      state === "down" ? advice.centerDown : advice.catchingUp,
    ),
  ];
  const stalled = (how: "stopped" | "slow") => (): Worded => [
    together(
      say[how](queue, age ?? "?"),
      has("failure_seconds") && `${ofType(queues.lastFailure(duration(count("failure_seconds"))))}:`,
    ),
    has("cause") ? `${say.oldestTask} ${causeText(text("cause"))}` : advice.allFail,
  ];
  const agent = (state: "offline" | "overloaded") => (): Worded => [
    say[state](text("agent")),
    has("without_room") ? agents.withoutRoom(count("without_room")) : advice[state],
  ];
  const onRerun = (state: "held" | "dead") => (has("subscribed") ? advice.replayed : advice[state]);
  return {
    center_away: () => [outage(say.center(age)), together(advice.center, has("never_reached") && advice.ifSeveral)],
    no_leader: () => [
      outage(say.noLeader(age)),
      together(...names("down").map(say.member.down), ...names("doubtful").map(say.member.doubtful), advice.majority),
    ],
    leader_unreachable: () => [say.cutOff(center), advice.useAnother],
    all_stopped: () => [say.allStopped],
    disk_full: sick,
    disk_slow: sick,
    manager_cut_off: sick,
    center_cut_off: sick,
    waits_to_lead: () => [say.waitsToLead(manager), advice.waitsToLead],
    memory_full: () => [say.memoryFull],
    memory_filling: () => [say.memoryFilling],
    sends_refused: () => [say.refuses(manager), has("draining") ? advice.refusesInDrain(manager) : advice.refuses],
    shards_unavailable: () => [say.unavailable(n), advice.unavailable],
    host_down: () => [
      loss(
        say.host(text("host"), age, [
          ...names("managers").map((name) => `${labels.manager} ${name}`),
          ...names("centers").map((name) => `${labels.center} ${name}`),
          ...(count("workers") > 0 ? [say.workers(count("workers"))] : []),
        ]),
      ),
      together(has("tolerates") && say.tolerates(count("tolerates")), advice.host),
    ],
    manager_down: () => [loss(say.away(manager, age ?? "?")), advice.startIt],
    shards_degraded: () => [say.degraded(n), advice.degraded],
    center_down: weak("down"),
    center_doubtful: weak("doubtful"),
    center_behind: weak("behind"),
    two_voters: () => [say.twoVoters, advice.twoVoters],
    missing_copies: () => [say.missingCopies(n, count("wanted")), advice.missingCopies],
    missing_centers: () => [say.missingCenters(n, count("wanted")), advice.missingCenters],
    restore_hold: () => [say.restoreHold, advice.restoreHold],
    audit_violation: () => [say.violations(n), advice.violations],
    topic_gone: () => [say.topic.gone(topic), advice.topic.gone],
    topic_leaderless: () => [say.topic.leaderless(topic), advice.topic.leaderless],
    topic_sealed: () => [say.topic.sealed(topic), advice.topic.sealed],
    subscription_stalled: () => [say.topic.stalled(topic, queue), advice.topic.stalled],
    schedule_overdue: () => [schedules.isOverdue(text("schedule"), age)],
    no_workers: () => [say.noWorkers(n), advice.noWorkers],
    unknown_function: () => [say.unknown(text("type"), queue, n), advice.unknown],
    queue_stopped: stalled("stopped"),
    queue_slow: stalled("slow"),
    passed_over: () => [say.passedOver(queue, n), advice.passedOver],
    queue_failing: () => [
      say.failing(
        has("types") ? say.inQueue(text("types"), queue) : queue,
        n,
        warning.quote ? (has("all") ? "all" : "some") : undefined,
      ),
      has("all") ? advice.allFail : advice.someFail,
    ],
    write_dropped: () => [say.dropped(manager, n), advice.dropped],
    events_lost: () => [say.topic.lost(topic, queue, n), advice.topic.lost],
    tasks_quarantined: () => [say.quarantined(queue, n), advice.quarantined],
    tasks_held: () => [say.held(queue, n), onRerun("held")],
    agent_offline: agent("offline"),
    agent_overloaded: agent("overloaded"),
    queue_paused: () => [say.paused(queue, n), advice.paused],
    tasks_dead: () => [say.dead(ofType(queue), n), onRerun("dead")],
    backup_old: () => [say.backupOld(age ?? "?"), advice.backupOld],
    manager_draining: () => [say.draining(manager), has("waits") ? advice.drainWaits(manager) : advice.draining],
    manager_drained: () => [say.drained(manager), advice.drained],
    upgrade_unfinished: () => [say.upgrade, advice.upgrade],
  };
}

/** The server's English stays where there is no translation. It also decides whether there is any advice. */
export function worded(warning: Warning): Pick<Warning, "text" | "quote" | "advice"> {
  const { needs, dead } = words();
  const [text = warning.text, advice = warning.advice && withDurations(warning.advice)] =
    (needs.sentences && translations(warning, needs.sentences)[warning.kind]?.()) ?? [];
  return { text, quote: warning.facts.no_reason ? dead.noReason : warning.quote, advice: warning.advice && advice };
}
