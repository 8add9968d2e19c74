// ClusterLink: sends the requests of one backup to a manager, and repeats those that may succeed later.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "proto/backup.pb.h"

#include "backup/fetch_options.h"
#include "common/base/job_gate.h"
#include "common/net/backup_limits.h"
#include "common/net/node_context.h"
#include "common/net/request_channel.h"

namespace baton::backup {

inline constexpr Duration kRetryPause = std::chrono::milliseconds(50);
// The patience with one manager, if there is something else to try.
inline constexpr Duration kShortPatience = std::chrono::milliseconds(500);

struct Answer {
  v1::BackupAnswer head;
  std::string bytes;
};

class ClusterLink {
 public:
  using Done = std::function<void(Result<Answer>&)>;

  ClusterLink(const NodeContext& context, const FetchOptions& options);

  // Asks `manager`, or the center if that is empty. After a failure it keeps trying for `patience`.
  // `done` is posted. The error of a manager begins with its name.
  void ask(const std::string& manager, v1::BackupRequest request, Duration patience, Done done,
           Duration timeout = kBackupRequestTimeout);
  // Nothing that was asked so far is repeated or answered.
  void abandon_requests() { gate_ = std::make_unique<JobGate>(); }

 private:
  struct Question {
    v1::BackupRequest request;
    Duration patience;
    Duration timeout;
    Done done;
    std::optional<MonoTime> failing_since{};
  };

  ChannelEvents channel_events();
  void send(const std::shared_ptr<Question>& question);
  void on_error(const std::shared_ptr<Question>& question, const Status& error);
  void finish(const Question& question, Result<Answer> answer);

  Loop& loop_;
  Random random_;
  const std::uint64_t backup_ = random_.next();
  Status refusal_;  // No manager will let this client in.
  RequestChannel channel_;
  std::unique_ptr<JobGate> gate_ = std::make_unique<JobGate>();
};

}  // namespace baton::backup
