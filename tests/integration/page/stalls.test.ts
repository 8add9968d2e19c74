// What the overview takes for a standstill of a topic or a subscription.
import assert from "node:assert/strict";
import { it } from "node:test";
import type { Subscription, Topic } from "../../../web/src/api/types.ts";
import { stallWatcher } from "../../../web/src/topics/stalls.ts";

const LAGGING = { queue: "q", match: [], ahead: 9, position: 1, lag: 3, lost: 0, unfinished: 0 };
const TOPIC = { name: "t", shard: 7, compact: false, keepAge: 0, keepBytes: 0, sealed: false, leader: "m1" };

/** The verdict after each of these answers, which come 5 s apart. */
function verdicts(...answers: (Partial<Subscription> & Partial<Topic>)[]): string {
  const watch = stallWatcher();
  const seen = answers.flatMap((changes, index) =>
    watch([{ ...TOPIC, ...changes, subscriptions: [{ ...LAGGING, ...changes }] }], index * 5000),
  );
  return seen.map(({ staysLeaderless, stalled }) => (staysLeaderless ? "L" : stalled.join() || "-")).join("");
}

it("a subscription is stalled after 10 s at one position, and until it moves", () => {
  assert.equal(verdicts({}, {}, {}, {}, { position: 2 }), "--qq-");
  assert.equal(verdicts({}, { position: 2 }, { position: 3 }), "---");
});

it("the time counts only while it lags and its queue has nothing to do", () => {
  assert.equal(verdicts({ lag: 0 }, { lag: 0 }, {}), "---");
  assert.equal(verdicts({}, { unfinished: 1 }, {}, {}, {}), "----q");
});

it("a topic that was created anew starts afresh", () => {
  assert.equal(verdicts({}, {}, { shard: 8 }), "---");
});

it("an election is not the lack of a leader", () => {
  const none = { leader: undefined, lag: undefined };
  assert.equal(verdicts(none, { lag: 0 }, none, none, none), "----L");
});
