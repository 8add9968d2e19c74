// WorkerProfiles: what the workers have announced to this leader, by user and name.
//
// Workers of one user that serve the same queues and types share one list of them. All profiles take at
// most kBytesMax, and those of one user a quarter of that, which is enough for 10,000 similar workers.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "common/access/gate.h"
#include "common/base/application_values.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::center {

class WorkerProfiles {
 public:
  static constexpr Millis kProfileKept = std::chrono::seconds(35);
  // The sessions of a REST worker are listed for up to 7 minutes after its last request.
  static constexpr Millis kNameKept = std::chrono::minutes(10);
  // Workers announce themselves every 10 s, so each has had two chances by then.
  static constexpr Millis kAllHeardAfter = std::chrono::seconds(25);
  static constexpr std::size_t kBytesMax = std::size_t{16} << 20;

  struct Handlers {
    std::set<std::string> types;
    bool any_type = false;

    friend auto operator<=>(const Handlers&, const Handlers&) = default;
  };
  using Served = std::map<std::string, Handlers>;  // by queue
  // The number of workers for each user and list.
  using Groups = std::map<std::pair<std::string, Served>, std::uint32_t>;

  enum class Standing : std::uint8_t { kUnknown, kAnnounced, kGone };

  // `now` is when this center began to lead.
  explicit WorkerProfiles(MonoTime now) : started_(now) {}

  // Without a profile the worker is leaving. Fails with invalid_argument beyond the limits of
  // WorkerAnnounce, and with retry_later if there is no room; the worker then has no profile.
  Status announce(const Caller& caller, const std::string& name,
                  std::optional<client::WorkerProfile> profile, MonoTime now);
  // Drops what is too old. The next three need that first.
  void expire(MonoTime now);
  [[nodiscard]] const Groups& groups() const { return groups_; }
  [[nodiscard]] Standing standing_of(std::string_view user, std::string_view name) const;
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

  [[nodiscard]] std::optional<client::WorkerProfile> find(std::string_view user,
                                                          std::string_view name,
                                                          MonoTime now) const;
  // Returns true if the worker has said that it is leaving, and false if it has fallen silent. Returns
  // nothing if it has a profile, or never had one.
  [[nodiscard]] std::optional<bool> has_left(std::string_view user, std::string_view name,
                                             MonoTime now) const;
  [[nodiscard]] bool has_heard_all(MonoTime now) const { return now - started_ >= kAllHeardAfter; }

 private:
  using Key = std::pair<std::string, std::string>;  // user and name
  struct Worker {
    MonoTime heard{};
    client::WorkerProfile profile{};          // without its queues
    std::optional<Groups::iterator> group{};  // unset once it is gone
    bool left = false;
  };

  void drop_profile(Worker& worker);
  // Returns false, and charges nothing, if there is no room.
  bool charge(const std::string& user, std::size_t bytes);
  void refund(const std::string& user, std::size_t bytes);

  const MonoTime started_;
  std::map<Key, Worker, std::less<>> workers_;
  Groups groups_;
  std::map<std::string, std::size_t> bytes_of_user_;
  std::size_t bytes_ = 0;
  MonoTime next_expiry_{};  // Nothing expires before this.
};

}  // namespace baton::center
