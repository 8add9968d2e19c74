// ProduceAnswers: sends the outcomes of produced items as PRODUCED, late if producers are paced.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <vector>

#include "proto/broker.pb.h"

#include "common/base/ids.h"
#include "common/net/reply.h"
#include "manager/service/service_context.h"

namespace baton::manager {

// The usual retry delay. A full disk or table does not recover quickly.
inline constexpr std::uint32_t kProduceRetryAfterMs = 500;

// The outcome of `count` consecutive items.
struct ProduceOutcome {
  std::size_t count = 0;
  ErrorCode code = ErrorCode::kOk;
  TaskId first{};
  std::string message{};
  std::uint32_t retry_after_ms = 0;
  bool waits = false;  // The items are stored, but the ledger has yet to decide on them.
  bool duplicate = false;
  v1::TaskState state = v1::STATE_NONE;
  ErrorCause cause = ErrorCause::kOther;
};

// Returns the outcome of one item that is refused. `retry_after_ms` applies if a retry can help.
inline ProduceOutcome refused_item(const Status& error, std::uint32_t retry_after_ms = 0) {
  return {.count = 1,
          .code = error.code(),
          .message = error.message(),
          .retry_after_ms = is_retriable(error.code()) ? retry_after_ms : 0,
          .cause = error.cause()};
}

// Where the answer to a PRODUCE goes, and when the request arrived.
struct ProduceCaller {
  Reply<v1::Produced> reply{};
  MonoTime arrived{};
  MonoTime confirm_from{};  // See SurplusPacer.
};

class ProduceAnswers {
 public:
  explicit ProduceAnswers(ServiceContext& context) : context_(context) {}

  // Sends the answer and counts its items in the metrics, unless the connection is closed. An answer
  // that confirms a task is held until `caller.confirm_from`.
  void send(const ProduceCaller& caller, std::span<const ProduceOutcome> runs, ShardId shard);
  void send_held() { send_due(MonoTime::max()); }
  [[nodiscard]] bool idle() const { return held_.empty(); }

 private:
  struct Held {
    ProduceCaller caller;
    std::vector<ProduceOutcome> runs;
    ShardId shard;
  };

  void send_now(const ProduceCaller& caller, std::span<const ProduceOutcome> runs, ShardId shard);
  void send_due_later();
  void send_due(MonoTime now);

  ServiceContext& context_;
  std::deque<Held> held_;  // A timer is set while it has any.
  MonoTime warn_from_{};
  v1::Produced answer_;  // Reused to avoid allocations.
};

}  // namespace baton::manager
