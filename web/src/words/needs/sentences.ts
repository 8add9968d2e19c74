// What a language other than English needs in order to word the server's warnings. An age is worded already.
type Named = (name: string) => string;
type Counted = (count: number) => string;
type NamedAndCounted = (name: string, count: number) => string;
type NamedWithAge = (name: string, age: string) => string;

export interface Sentences
  extends Record<"allStopped" | "twoVoters" | "restoreHold" | "memoryFilling" | "memoryFull", string>,
    Record<"oldestTask" | "upgrade", string>,
    Record<"draining" | "drained" | "refuses" | "cutOff" | "waitsToLead" | "offline" | "overloaded", Named>,
    Record<"tolerates" | "noWorkers" | "violations" | "unavailable" | "degraded" | "waitingFor" | "workers", Counted>,
    Record<"dropped" | "quarantined" | "held" | "dead" | "paused" | "passedOver", NamedAndCounted>,
    Record<"stopped" | "slow" | "away", NamedWithAge>,
    Record<"center" | "noLeader", (age?: string) => string>,
    Record<"missingCopies" | "missingCenters", (now: number, then: number) => string> {
  taking: (takes: boolean) => string;
  backupOld: (age: string) => string;
  host: (name: string, age: string | undefined, lost: string[]) => string;
  member: Record<"down" | "behind" | "doubtful", Named>;
  failing: (subject: string, retrying: number, failed?: "all" | "some") => string;
  inQueue: (types: string, queue: string) => string;
  unknown: (type: string, queue: string, count: number) => string;
  topic: Record<"gone" | "leaderless" | "sealed", Named> & {
    stalled: (topic: string, queue: string) => string;
    lost: (topic: string, queue: string, count: number) => string;
  };
  advice: Record<Advice, string> &
    Record<"drainWaits" | "refusesInDrain", Named> & { topic: Record<keyof Sentences["topic"], string> };
}

type Advice = OnCenters | OnManagers | OnCluster | OnWorkers | OnTasks;
type OnCenters = "center" | "ifSeveral" | "majority" | "standby" | "centerDown" | "catchingUp" | "twoVoters";
type OnManagers = "useAnother" | "checkNetwork" | "waitsToLead" | "host" | "startIt" | "refuses" | "dropped";
type OnCluster = OnRestore | "draining" | "drained" | "unavailable" | "degraded" | "violations" | "upgrade";
type OnRestore = "missingCopies" | "missingCenters" | "restoreHold" | "backupOld";
type OnWorkers = "noWorkers" | "unknown" | "passedOver" | "offline" | "overloaded";
type OnTasks = "allFail" | "someFail" | "quarantined" | "held" | "paused" | "dead" | "replayed";
