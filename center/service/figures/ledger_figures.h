// LedgerFigures: what a center derives from the entries that it applies, outside of the ledger.
//
// The past and the progress go by the ledger's real time, at followers and in a replay too. So a center
// that takes the lead has the same charts as the last leader, as far back as its start reaches.
#pragma once

#include <chrono>
#include <optional>
#include <utility>

#include "center/service/figures/freed_log.h"
#include "center/service/figures/past_keeper.h"
#include "center/service/figures/queue_failures.h"
#include "center/service/figures/queue_progress.h"
#include "center/service/figures/type_keeper.h"

namespace baton::center {

class LedgerFigures {
 public:
  // The ledger must outlive this object. `now` is always this machine's time.
  LedgerFigures(const Ledger& ledger, MonoTime now) : ledger_(ledger), applied_at_(now) {
    past_.start(time_);
  }

  // REQUIRES: `effects` are those of the ledger's last entry.
  void add(const Effects& effects, MonoTime now) {
    // At level 1 the ledger's time stands still while nothing ticks.
    time_ =
        ledger_.rules() == Rules::k1 ? time_at(now) : time_ + (ledger_.real_time() - real_time_);
    real_time_ = ledger_.real_time();
    applied_at_ = now;
    failures_.add(ledger_, effects, now);
    past_.add(effects, time_);
    progress_.add(effects, time_);
    if (!effects.types.empty()) types_.add(effects, since_start(time_));
    freed_.add(ledger_.index(), effects.freed);
  }
  // Failures are counters of the leader's metrics, which must not report those of another leader.
  void begin_term() {
    failures_ = {};
    types_.begin_term();
  }

  // Sets the fields of `view` that tell of failures and of its flow.
  void fill(QueueView& view, MonoTime now) const {
    failures_.fill(view, now);
    progress_.fill(view, time_at(now));
  }
  // Adds why a queue that fill() has found stalled is so.
  void explain(QueueView& view, MonoTime now, const Ledger::Sees& sees) const {
    progress_.explain(view, std::chrono::floor<Millis>(now - applied_at_), sees);
  }
  // See PastKeeper::read().
  [[nodiscard]] client::Past past(std::optional<QueueId> queue, client::PastSpan span,
                                  MonoTime now) const {
    return past_.read(queue, span, time_at(now));
  }
  [[nodiscard]] FreedLog& freed() { return freed_; }

  [[nodiscard]] TypeKeeper& types() { return types_; }
  // Returns `now` as the time by which types() goes.
  [[nodiscard]] Millis type_time(MonoTime now) const { return since_start(time_at(now)); }

 private:
  static Millis since_start(MonoTime time) { return std::chrono::floor<Millis>(time - MonoTime()); }
  [[nodiscard]] MonoTime time_at(MonoTime now) const { return time_ + (now - applied_at_); }

  const Ledger& ledger_;
  // These three are as of the last entry.
  MonoTime applied_at_;
  Millis real_time_ = ledger_.real_time();
  MonoTime time_{};
  QueueFailures failures_;
  PastKeeper past_{ledger_};
  QueueProgress progress_{ledger_, time_};
  TypeKeeper types_{ledger_};
  FreedLog freed_{ledger_.index()};
};

}  // namespace baton::center
