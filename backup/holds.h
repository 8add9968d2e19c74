// Holds: takes, renews and ends the holds of one backup (docs/internals/backups.md, "The hold").
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "backup/cluster_link.h"

namespace baton::backup {

class Holds {
 public:
  using Names = std::set<std::string>;

  // `on_failed` may be called at any time before release(). The referenced objects
  // must outlive this one.
  Holds(Loop& loop, ClusterLink& link, const FetchOptions& options,
        std::function<void(const Status&)> on_failed)
      : loop_(loop), link_(link), options_(options), on_failed_(std::move(on_failed)) {}

  // Holds the center, and every manager that is up and can be reached. It may be called again for newcomers.
  void take(const Closure& then) { take_until(loop_.now() + options_.patience, then); }
  // Makes sure of the holds of the managers from which those that were read have caught up.
  void confirm(const Closure& then);
  // Abandons all requests of the link, and asks everybody once to end the hold.
  void release(const Closure& then);

  void note_online(const v1::BackupAnswer& of_center) {
    online_ = {of_center.online().begin(), of_center.online().end()};
  }
  void note_senders(const v1::BackupAnswer& of_manager) {
    senders_.insert(of_manager.caught_up_from().begin(), of_manager.caught_up_from().end());
  }
  [[nodiscard]] const Names& online() const { return online_; }
  [[nodiscard]] bool has(const std::string& manager) const { return held_.contains(manager); }
  // Returns why the manager has refused to begin a hold, or ok. It then counts as one that is down.
  [[nodiscard]] Status refusal_of(const std::string& manager) const {
    return refusals_.contains(manager) ? refusals_.at(manager) : Status();
  }
  // Returns true if a manager has come up since take().
  [[nodiscard]] bool has_newcomer() const;

 private:
  [[nodiscard]] v1::BackupRequest request(bool renews) const;
  void take_until(MonoTime deadline, const Closure& then);
  void hold_managers(const Closure& then);
  void renew_later();

  Loop& loop_;
  ClusterLink& link_;
  const FetchOptions& options_;
  const std::function<void(const Status&)> on_failed_;
  Names online_;
  Names online_at_take_;
  // In the next three, the empty name stands for the center.
  Names asked_;
  Names held_;
  Names renewing_;
  Names senders_;
  Names confirmed_;
  std::map<std::string, Status> refusals_;
  JobGate gate_;
};

}  // namespace baton::backup
