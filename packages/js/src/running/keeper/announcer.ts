// Tells the cluster what this worker is and which functions it has. That is only shown to people, so no failure here matters.
import { hostname } from "node:os";
import { Cluster, type Manager } from "../../transport/cluster.js";
import { sleep } from "../../values/timers.js";
import { now } from "../../values/values.js";
import type { KeeperData, ServedQueue } from "./messages.js";

/** build.mjs takes it from package.json. */
declare const PACKAGE_VERSION: string;

const INTERVAL = 10;
const AFTER_OUTAGE = 2;
/** Clusters up to 0.4.0 refuse the route. */
const AFTER_REFUSAL = 300;
const PATIENCE = 4;
const LEAVING_PATIENCE_MS = 250;

export class Announcer {
  readonly #data: KeeperData;
  readonly #session: Cluster;
  /** It follows the session's manager with connections of its own, so that its failures do not move the session. */
  readonly #cluster: Cluster;
  #manager: Manager | undefined;
  #serves: ServedQueue[];
  #dueAt = 0;
  #isAsking = false;
  #mayBeKnown = true;
  #isLeaving = false;
  /** The cluster was told that the worker stops, or there is no point in waiting for that. */
  hasLeft = false;

  constructor(data: KeeperData, session: Cluster) {
    this.#data = data;
    this.#session = session;
    this.#cluster = new Cluster({ ...data.settings, spread: false });
    this.#serves = data.serves;
  }

  change(serves: ServedQueue[]): void {
    this.#serves = serves;
    if (this.#mayBeKnown) this.#dueAt = 0;
  }

  async tick(): Promise<void> {
    if (this.#isAsking || this.#isLeaving || now() < this.#dueAt) return;
    const { bun, deno, node } = process.versions;
    const software = `baton-client ${PACKAGE_VERSION} (${bun ? `Bun ${bun}` : deno ? `Deno ${deno}` : `Node.js ${node}`})`;
    this.#isAsking = true;
    this.#dueAt = now() + INTERVAL;
    const { problem } = await this.#post({ host: hostname(), software, concurrency: this.#data.concurrency, serves: this.#serves });
    this.#isAsking = false;
    this.#mayBeKnown = !problem;
    if (problem) this.#dueAt = now() + (problem.retryable ? AFTER_OUTAGE : AFTER_REFUSAL);
  }

  /** Without an answer, the cluster forgets the worker a little later. Only the first call counts. */
  leave(then: () => void): void {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    void Promise.race([this.#mayBeKnown && this.#post({ leaving: true }), sleep(LEAVING_PATIENCE_MS)]).then(() => {
      this.hasLeft = true;
      then();
    });
  }

  #post(members: object) {
    const { url } = this.#session.current;
    if (this.#manager?.url !== url) this.#manager = { url, idle: [], avoidUntil: 0 };
    const body = JSON.stringify({ worker: this.#data.claimant.worker, ...members });
    return this.#cluster.tryOnce({ method: "POST", path: "/workers/announce", body }, PATIENCE, this.#manager);
  }
}
