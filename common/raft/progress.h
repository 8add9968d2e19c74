// Progress: what a leader knows about one follower's log, and what it has sent there (Raft thesis,
// section 3.5). It lasts for one term, and does no I/O.
//
// The leader either replicates or probes. While it replicates, it sends entries without waiting for
// answers. After a rejection or a new connection it probes: it sends only heartbeats, until the
// follower accepts one and so proves that it has the entry before `next`. Unlike in etcd, a term begins
// with replicating, and a follower that needs a snapshot is probed while it fetches one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "common/base/check.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/raft/fill_budget.h"
#include "common/storage/batch_envelope.h"

namespace baton {

struct Progress {
  // The follower has synced the leader's log up to here. It never exceeds the leader's last entry,
  // and it only rises, unless the follower turns out to have lost entries. It is then 0 again.
  Lsn match;
  // The first entry that has not been sent. Invariant: match < next <= the leader's last entry + 1.
  Lsn next;
  // Rises with each probe. Answers repeat it, so that a rejection of an append from before the probe
  // is ignored, and only an answer to the probe itself ends the probing.
  std::uint64_t round = 1;
  // Invariant: nothing is in flight while this is set.
  bool probing = false;
  // Entries are being read from the disk for this follower. There is at most one such read.
  bool reading = false;
  // What that read has found, until it is sent. Invariant: consecutive entries of the leader's log.
  std::vector<BatchPtr> loaded;
  // It gets no entries before this time, because it has dropped some for lack of room.
  MonoTime paused_until{};
  // Counts only while it is a learner.
  FillBudget budget;
  // The follower's last answer said that its tail is in doubt, so it would not vote.
  bool doubtful = false;
  // The newest read request that it has answered. It only rises, and never exceeds the leader's.
  std::uint64_t read_request = 0;
  // When it last answered in this term, on the mesh's clock.
  std::optional<MonoTime> heard_at;
  // How long it has lately taken to store an append and answer.
  Duration answer_time{};
  // Since when it lacks an entry that is held back, because quicker voters make a majority.
  std::optional<MonoTime> deferred_since;

  struct Inflight {
    Lsn last;
    std::size_t bytes = 0;
    MonoTime sent_at{};
  };
  // The unanswered appends. Invariant: their last entries rise, and match < last < next.
  std::deque<Inflight> inflight;
  // Invariant: the sum of their bytes.
  std::size_t inflight_bytes = 0;

  // The entries from `next` through `last` were sent.
  void sent(Lsn last, std::size_t bytes, MonoTime now) {
    BATON_CHECK(!probing && next <= last);
    inflight.push_back({last, bytes, now});
    inflight_bytes += bytes;
    budget.sent(bytes);
    next = last.next();
    std::erase_if(loaded, [last](const BatchPtr& entry) { return entry->lsn() <= last; });
  }

  // The follower has stored the log through `index`. That holds whichever round the answer is from.
  void accepted(Lsn index, std::uint64_t answered_round, MonoTime now) {
    match = std::max(match, index);
    next = std::max(next, index.next());
    if (answered_round == round) probing = false;
    for (; !inflight.empty() && inflight.front().last <= index; inflight.pop_front()) {
      inflight_bytes -= inflight.front().bytes;
      answer_time += (now - inflight.front().sent_at - answer_time) / 4;
    }
  }

  // Counts all that is in flight as lost.
  void probe_from(Lsn index) {
    BATON_CHECK(match < index);
    next = index;
    ++round;
    probing = true;
    loaded.clear();
    inflight.clear();
    inflight_bytes = 0;
  }
};

}  // namespace baton
