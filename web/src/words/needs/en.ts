// What needs attention, in English.
import { counted, number } from "../format";

const tasks = (n: number) => counted(n, "task", "tasks");
const deadTasks = (n: number) => counted(n, "dead task", "dead tasks");

export const needs = {
  title: "Needs attention",
  nothing: "Nothing needs attention.",
  allStopped: "All work has stopped.",
  runbook: "Runbook",
  look: "Show",
  more: (n: number) => `And ${number(n)} more.`,
  center: (age?: string) =>
    `${age ? `The center has been unreachable for ${age}.` : "The center does not answer."} No task can start.`,
  own: (name: string) => `Manager ${name}, which serves this page, does not answer.`,
  noLeader: (age?: string) => `No leading center ${age ? `has answered for ${age}` : "answers"}. No task can start.`,
  taking: (takes: boolean): string =>
    takes ? " New tasks are still accepted." : " This manager accepts no new tasks.",
  draining: (name: string) => `Manager ${name} is being drained.`,
  drained: (name: string) => `Manager ${name} is drained.`,
  backupOld: (age: string) => `The last backup is ${age} old.`,
  refuses: (name: string) => `Manager ${name} takes no new tasks.`,
  cutOff: (name: string) => `${name} leads, but this manager cannot reach it.`,
  waitsToLead: (name: string) => `Manager ${name} stores no new tasks until it leads its shard again.`,
  member: {
    down: (name: string) => `Center ${name} is down.`,
    behind: (name: string) => `Center ${name} is behind.`,
    doubtful: (name: string) => `Center ${name} may have lost entries, and does not vote.`,
  },
  tolerates: (n: number): string =>
    n ? `${counted(n, "more center", "more centers")} may fail.` : "The ledger stops if one more center fails.",
  twoVoters: "Only two centers vote, so neither may fail.",
  missingCopies: (now: number, then: number) =>
    `Since the restore, each payload has fewer copies than at the backup: ${now} instead of ${then}.`,
  missingCenters: (now: number, then: number) =>
    `Since the restore, fewer centers vote than at the backup: ${now} instead of ${then}.`,
  restoreHold: "Schedules and the retention of topics are on hold since the restore.",
  memoryFilling: "A center is running out of memory, so new tasks may soon be refused.",
  memoryFull: "New tasks are refused until a center has memory for them.",
  stopped: (queue: string, age: string) => `Queue ${queue} has stopped: it has finished no task for ${age}.`,
  slow: (queue: string, age: string) => `Queue ${queue} is slow: it has finished no task for ${age}.`,
  oldestTask: "Its oldest task:",
  noWorkers: (n: number) =>
    `No worker is connected, so nothing runs.${n ? ` ${counted(n, "task is", "tasks are")} ready.` : ""}`,
  failing: (queue: string, n: number, failed?: "all" | "some") => {
    const retrying = n ? [`${counted(n, "task is", "tasks are")} retrying`] : [];
    const reason = failed ? [failed === "all" ? "all recent attempts failed:" : "the latest failure:"] : [];
    return `${queue}: ${[...retrying, ...reason].join("; ")}${failed ? "" : "."}`;
  },
  dropped: (name: string, n: number) =>
    `Manager ${name} dropped ${counted(n, "unfinished write", "unfinished writes")} at a start.`,
  upgrade: "The upgrade is not finished.",
  older: "The center is older than this page, and does not tell which work fails.",
  topic: {
    gone: (topic: string) => `Topic ${topic} has lost its last copy.`,
    leaderless: (topic: string) => `Topic ${topic} has no leader.`,
    sealed: (topic: string) => `Topic ${topic} is sealed, and takes no more events.`,
    stalled: (topic: string, queue: string) =>
      `The subscription of ${queue} to ${topic} stands still, although the queue has nothing to do.`,
    lost: (topic: string, queue: string, n: number) =>
      `The subscription of ${queue} to ${topic} has lost ${counted(n, "event", "events")}.`,
  },
  advice: {
    topic: {
      gone: "Its events are gone. Remove the topic and create it again.",
      leaderless: "Nobody can publish to it or read it. Start the managers that have its copies.",
      sealed:
        "Its remaining events can be read. Copy them into a new topic, switch the clients over, and remove the old topic.",
      stalled:
        "The next event may be larger than the queue's max_bytes: raise that limit, or seek past the event. The log of the topic's leader has the reason.",
      lost: "The events were dropped or damaged before the subscription read them. Raise the topic's limits or add workers. To clear the count, seek to the current position.",
    },
    older: "Upgrade the center to see failures, rates and past events.",
    center: "Start the center again, or check the network to it. No task is lost while it is down.",
    ifSeveral: "If there are several centers, more than half of them must run.",
    majority:
      "More than half of the centers must run and reach each other. Start them, or check the network. No task is lost meanwhile.",
    standby: "It is a standby and does not vote, so the work does not depend on it.",
    centerDown: "Start it again, or check the network to it.",
    catchingUp: "It catches up by itself. If it stays behind, check its disk and its log.",
    twoVoters: "Add a third: baton center add NAME HOST:PORT",
    missingCopies: "The loss of one disk would lose tasks. Ask for three copies: baton center set --replicas 3",
    missingCenters: "Add the other centers: baton center add NAME HOST:PORT",
    restoreHold: "No schedule creates a task, and no topic deletes an event. End the hold: baton backup release",
    own: "The tasks that it stores wait for it.",
    startOwn: "Start it again, or check your network.",
    ownWithCopies: "The other managers serve its tasks if their shard has a majority.",
    others: "Other managers serve this page too:",
    useAnother: "Use another manager.",
    checkNetwork: "It is running. Check the network between the two.",
    waitsToLead: "After a full or slow disk, that takes a minute.",
    startIt: "Start it again on its data directory.",
    draining: "It takes no new tasks, and its data is moving to the other managers.",
    drainWaits: (name: string) => `The drain is waiting. “baton manager drain ${name} --wait” says why.`,
    refusesInDrain: (name: string) =>
      `It has been told to drain, and cannot pass tasks to another manager. Check the other managers, or run “baton manager drain ${name} --cancel”.`,
    drained: "It holds no data any more. Remove it with “baton manager remove”.",
    backupOld: "Check the job that takes the backups.",
    refuses:
      "It cannot store results either. Check that its disk has space and that the other managers run. Its shard needs two of three copies, or all three at the first start. Its disk may also be slow, or was full or slow within the last minute. See: baton manager ls",
    unavailable:
      "Such a shard accepts no new tasks, and its stored tasks may have to wait. Start the missing managers. If one is gone for good and another is doubtful, restart that one with --trust-tail: what only the lost machine had is lost. If two disks are lost, read the runbook before you run: baton shard recover SHARD",
    degraded:
      "Such a shard may stop if one more manager fails. Start the missing manager, free space on a full disk, or wait for the copies to catch up.",
    violations: "Baton may have broken a guarantee. Keep a copy of the center's data directory, and report the bug.",
    noWorkers: "New tasks are still accepted and stored. Start a worker to run them.",
    passedOver: "Check that an agent serves the tasks' types and labels, and check the queue's limits.",
    allFail: "Pause the queue while you fix the cause, so that no task uses up its attempts.",
    someFail: "Each task is retried until it has no attempts left. If the error is permanent, fix it before then.",
    dropped:
      "Confirmed tasks may be lost. Inspect the files in dropped/ in the manager's data directory, then remove them.",
    quarantined: "Send these tasks again, then discard the quarantined tasks.",
    held: "Check whether their work was done. Then resume the tasks, or mark them as done or dead.",
    offline: "Its tasks are offered to other workers. Start it again on its machine.",
    overloaded: "Reduce the load on its machine. If it was marked as overloaded by hand, press Recover.",
    paused: "It still accepts tasks. Resume it to let them run.",
    dead: "They are kept. Redrive them once the cause is fixed, or discard them.",
    replayed:
      "If the subscription has replayed their events, end these tasks: running them would corrupt the replayed state. Otherwise, run them again once the cause is fixed.",
    upgrade: "The newest features are off. When you are sure that you will not roll back, run: baton center finalize",
  },
  violations: (n: number) => `The audit found ${counted(n, "violation", "violations")}.`,
  away: (name: string, age: string, n: number) =>
    `Manager ${name} has been unreachable for ${age}.${n ? ` ${counted(n, "task waits", "tasks wait")} for it.` : ""}`,
  unavailable: (n: number) => `${counted(n, "shard has", "shards have")} no majority of copies.`,
  degraded: (n: number) => `${counted(n, "shard has", "shards have")} a missing or unhealthy copy.`,
  quarantined: (queue: string, n: number) => `${tasks(n)} in ${queue} cannot run: the payload is missing or damaged.`,
  held: (queue: string, n: number) => `${counted(n, "task is", "tasks are")} held in ${queue} until you decide.`,
  dead: (queue: string, n: number) => `${deadTasks(n)} in ${queue}:`,
  paused: (queue: string, n: number) => `Queue ${queue} is paused with ${tasks(n)} ready.`,
  passedOver: (queue: string, n: number) =>
    `${counted(n, "task waits", "tasks wait")} in ${queue} although an agent is idle.`,
  offline: (name: string) => `Agent ${name} is offline.`,
  overloaded: (name: string) => `Agent ${name} is overloaded and gets no new tasks.`,
};
