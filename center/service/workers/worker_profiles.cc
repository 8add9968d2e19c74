#include "center/service/workers/worker_profiles.h"

#include <algorithm>
#include <vector>

#include "common/base/limits.h"
#include "common/base/text/utf8.h"

namespace baton::center {
namespace {

using client::ServedQueue;
using client::WorkerProfile;

constexpr std::size_t kTypesOfWorkerMax = 1024;
constexpr std::size_t kNamesBytesMax = std::size_t{48} << 10;
// About what a node of a map takes besides its texts.
constexpr std::size_t kWorkerBytes = 256;
constexpr std::size_t kQueueBytes = 128;
constexpr std::size_t kTypeBytes = 80;

Status bad_profile(const char* what) { return {ErrorCode::kInvalidArgument, what}; }

bool is_short_text(std::string_view text) {
  return text.size() <= kTaskTextBytesMax && is_utf8(text);
}

Status check_profile(const WorkerProfile& profile) {
  if (!is_short_text(profile.host) || !is_short_text(profile.software))
    return bad_profile("a worker's host and software have at most 200 bytes of UTF-8 each");
  if (profile.queues.size() > kSessionLinesMax)
    return bad_profile("a worker serves at most 64 queues");
  std::size_t types = 0;
  std::size_t bytes = 0;
  for (const ServedQueue& queue : profile.queues) {
    BATON_RETURN_IF_ERROR(validate_queue_name(queue.name));
    types += queue.types.size();
    bytes += queue.name.size();
    for (const std::string& type : queue.types) {
      if (!is_short_text(type)) return bad_profile("a type has at most 200 bytes of UTF-8");
      bytes += type.size();
    }
  }
  if (types > kTypesOfWorkerMax) return bad_profile("a worker announces at most 1,024 types");
  return bytes > kNamesBytesMax
             ? bad_profile("the names of a worker's queues and types have over 48 KiB")
             : Status();
}

WorkerProfiles::Served served_by(const Caller& caller, const std::vector<ServedQueue>& queues) {
  WorkerProfiles::Served served;
  for (const ServedQueue& queue : queues) {
    if ((caller.rights->on(queue.name) & right::kConsume) == 0) continue;
    WorkerProfiles::Handlers& handlers = served[queue.name];
    handlers.types.insert(queue.types.begin(), queue.types.end());
    handlers.types.erase("");  // A handler for the tasks without a type.
    handlers.any_type |= queue.any_type;
  }
  return served;
}

std::size_t bytes_of(const WorkerProfiles::Served& served) {
  std::size_t bytes = kQueueBytes;
  for (const auto& [queue, handlers] : served) {
    bytes += kQueueBytes + queue.size();
    for (const std::string& type : handlers.types) bytes += kTypeBytes + type.size();
  }
  return bytes;
}

std::size_t bytes_of(const WorkerProfile& profile) {
  return profile.host.size() + profile.software.size();
}

std::size_t bytes_of(const std::pair<std::string, std::string>& key) {
  return kWorkerBytes + key.first.size() + key.second.size();
}

Status no_room_for_profile() {
  return {ErrorCode::kRetryLater, "the center has no room for the profiles of more workers"};
}

}  // namespace

bool WorkerProfiles::charge(const std::string& user, std::size_t bytes) {
  const auto own = bytes_of_user_.find(user);
  const std::size_t used = own == bytes_of_user_.end() ? 0 : own->second;
  // Without --auth nobody has a name, and there is nobody to leave room for.
  if (bytes_ + bytes > kBytesMax || (!user.empty() && used + bytes > kBytesMax / 4)) return false;
  bytes_ += bytes;
  bytes_of_user_[user] += bytes;
  return true;
}

void WorkerProfiles::refund(const std::string& user, std::size_t bytes) {
  bytes_ -= bytes;
  std::size_t& own = bytes_of_user_[user];
  own -= bytes;
  if (own == 0) bytes_of_user_.erase(user);
}

void WorkerProfiles::drop_profile(Worker& worker) {
  if (!worker.group) return;
  const Groups::iterator group = *worker.group;
  const auto& [user, served] = group->first;
  const bool is_last = --group->second == 0;
  refund(user, bytes_of(worker.profile) + (is_last ? bytes_of(served) : 0));
  if (is_last) groups_.erase(group);
  worker.group.reset();
  std::exchange(worker.profile, {});  // An assignment would keep the memory of the texts.
}

Status WorkerProfiles::announce(const Caller& caller, const std::string& name,
                                std::optional<WorkerProfile> profile, MonoTime now) {
  if (name.empty() || name.size() > kConsumerNameBytesMax)
    return bad_profile("a worker's name has 1 to 200 bytes");
  if (profile) BATON_RETURN_IF_ERROR(check_profile(*profile));
  expire(now);
  const Key key(caller.user, name);
  if (!workers_.contains(key) && !charge(caller.user, bytes_of(key)))
    return profile ? no_room_for_profile() : Status();
  Worker& worker = workers_[key];
  drop_profile(worker);
  worker.heard = now;
  worker.left = !profile;
  next_expiry_ = std::min(next_expiry_, now + kProfileKept);
  if (!profile) return {};

  std::pair list(caller.user, served_by(caller, std::exchange(profile->queues, {})));
  if (!charge(caller.user,
              bytes_of(*profile) + (groups_.contains(list) ? 0 : bytes_of(list.second)))) {
    // It must count as a worker of which nothing is known, and not as one that has left.
    refund(caller.user, bytes_of(key));
    workers_.erase(key);
    return no_room_for_profile();
  }
  const auto group = groups_.try_emplace(std::move(list)).first;
  ++group->second;
  worker = {now, std::move(*profile), group};
  return {};
}

void WorkerProfiles::expire(MonoTime now) {
  if (now < next_expiry_) return;
  MonoTime next = MonoTime::max();
  for (auto at = workers_.begin(); at != workers_.end();) {
    Worker& worker = at->second;
    if (now - worker.heard >= kProfileKept) drop_profile(worker);
    if (now - worker.heard >= kNameKept) {
      refund(at->first.first, bytes_of(at->first));
      at = workers_.erase(at);
      continue;
    }
    next = std::min(next, worker.heard + (worker.group ? kProfileKept : kNameKept));
    ++at;
  }
  // However many workers go, this search runs only once a second.
  next_expiry_ = std::max(next, now + std::chrono::seconds(1));
}

WorkerProfiles::Standing WorkerProfiles::standing_of(std::string_view user,
                                                     std::string_view name) const {
  const auto found = workers_.find(std::pair(user, name));
  if (found == workers_.end()) return Standing::kUnknown;
  return found->second.group ? Standing::kAnnounced : Standing::kGone;
}

std::optional<bool> WorkerProfiles::has_left(std::string_view user, std::string_view name,
                                             MonoTime now) const {
  const auto found = workers_.find(std::pair(user, name));
  if (found == workers_.end()) return std::nullopt;
  const Worker& worker = found->second;
  return worker.left || now - worker.heard >= kProfileKept ? std::optional(worker.left)
                                                           : std::nullopt;
}

std::optional<WorkerProfile> WorkerProfiles::find(std::string_view user, std::string_view name,
                                                  MonoTime now) const {
  const auto found = workers_.find(std::pair(user, name));
  if (found == workers_.end()) return std::nullopt;
  const Worker& worker = found->second;
  if (!worker.group || now - worker.heard >= kProfileKept) return std::nullopt;
  WorkerProfile profile = worker.profile;
  for (const auto& [queue, handlers] : (*worker.group)->first.second)
    profile.queues.push_back(
        {queue, {handlers.types.begin(), handlers.types.end()}, handlers.any_type});
  return profile;
}

}  // namespace baton::center
