#include "center/service/finalizer.h"

#include <string>
#include <utility>

#include "center/storage/restore_items.h"

namespace baton::center {

Status check_center_versions(const v1::CenterPage& centers) {
  if (centers.center().empty()) return {ErrorCode::kUnavailable, "this center no longer leads"};
  std::string names;
  for (const v1::CenterMember& center : centers.center()) {
    const bool is_known = center.feature_level_max() != 0;
    if (!is_known && center.state() == v1::CENTER_DOWN)
      return {ErrorCode::kConflict,
              "center " + center.name() + " is down: start it with the new version, or remove it"};
    if (!is_known)
      return {ErrorCode::kRetryLater,
              "the version of center " + center.name() + " is not known yet"};
    if (center.feature_level_max() < level_number(kFeatureLevelNewest))
      names += (names.empty() ? "" : ", ") + center.name();
  }
  if (names.empty()) return {};
  return {ErrorCode::kConflict, "upgrade these older centers first: " + names};
}

void Finalizer::finalize(std::function<void(const Status&)> done) {
  if (host_.ledger().rules() == kRulesNewest) return done(Status());
  if (const Status ready = check_centers(); !ready.ok()) return done(ready);
  if (const Status ready = check_managers(); !ready.ok()) return done(ready);
  raise_level(std::move(done));
}

void Finalizer::finalize_if_centers_upgraded() {
  if (host_.level() == kFeatureLevelNewest || !check_centers().ok()) return;
  if (host_.ledger().replicas() > 1 && !check_managers().ok()) return;
  raise_level([](const Status&) {});
}

Status Finalizer::check_centers() const {
  v1::CenterPage page;
  centers_.list(page);
  return check_center_versions(page);
}

void Finalizer::raise_level(std::function<void(const Status&)> done) {
  host_.raise_level();
  // Any entry would do. A tick also records this machine's wall clock, which level 1 does not.
  proposer_.push_own(timekeeper_.calendar_tick(),
                     [this, done = std::move(done)](Lsn index, const Outcome* outcome) {
                       if (outcome == nullptr)
                         return done({ErrorCode::kUnavailable, "this center no longer leads"});
                       done(Status());
                       tell_managers(index);
                     });
}

// An older manager's own upgrade could no longer be undone, and it exits if it has to copy a task
// with a newer option. One that is offline may never return, so it holds nothing up.
Status Finalizer::check_managers() const {
  std::string names;
  for (const ManagerView& manager : host_.ledger().managers()) {
    const auto connection = connections_.find_open(manager.incarnation);
    // It either reconnects or counts as offline within seconds.
    if (!connection && manager.online)
      return {ErrorCode::kRetryLater,
              "the version of manager " + manager.name + " is not known yet"};
    if (!connection || connections_.at(*connection).knows_newest_level) continue;
    names += (names.empty() ? "" : ", ") + manager.name;
  }
  if (names.empty()) return {};
  return {ErrorCode::kConflict, "upgrade or stop these older managers first: " + names};
}

void Finalizer::tell_managers(Lsn index) {
  v1::ChannelGrants message;
  message.set_index(index.value());
  message.set_feature_level(level_number(host_.ledger().rules()));
  message.set_uid_base(current_uid_base(host_.ledger()));
  for (const ManagerView& manager : host_.ledger().managers()) {
    if (const auto connection = connections_.find_open(manager.incarnation))
      outbox_.push(*connection, message);
  }
}

}  // namespace baton::center
