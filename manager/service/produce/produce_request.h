// ProduceRequest: a PRODUCE message after parsing and validation.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "proto/broker.pb.h"

#include "common/base/ids.h"
#include "common/base/machine_time.h"
#include "common/base/task_options.h"
#include "manager/service/produce/produce_answers.h"

namespace baton::manager {

struct ProduceRequest {
  // Taken from the message.
  std::string queue;
  ProducerId producer;  // Unset if the producer does not number its tasks.
  ProducerSeq seq;
  ProducerSeq resolved_below;
  bool moved = false;
  bool from_handler = false;
  std::vector<ShardId> maybe_at;
  Duration timeout{};
  std::vector<std::string_view> payloads;
  std::vector<TaskOptions> options;               // One for all items, or one per item.
  std::map<std::size_t, ProduceOutcome> refused;  // By item. The other items are not affected.

  // Added by ProduceService.
  ProduceCaller caller;
  std::string user;
  bool is_marked = false;
  MachineTime taken;             // The time of arrival, from which delays count.
  std::set<std::size_t> waited;  // Items whose number was stored as a waiting record before.
  bool queue_ordered = false;
  bool queue_limited = false;
  Status memory;  // An error if the centers have no memory for new tasks.

  [[nodiscard]] ConnectionId connection() const { return caller.reply.connection(); }
  [[nodiscard]] bool has_copies() const;
  // Returns about how much of the log the items take.
  [[nodiscard]] std::uint64_t bytes() const;
  // Returns true if all items are alike and only their size or a full queue could refuse them.
  [[nodiscard]] bool is_plain() const {
    return options.size() == 1 && refused.empty() && waited.empty() && !waits(0);
  }
  [[nodiscard]] const TaskOptions& options_of(std::size_t item) const {
    return options.size() == 1 ? options.front() : options[item];
  }
  [[nodiscard]] ProducerSeq seq_of(std::size_t item) const {
    return ProducerSeq(seq.value() + item);
  }
  [[nodiscard]] bool ordered(std::size_t item) const {
    return queue_ordered || !options_of(item).order_key.empty();
  }
  // Returns true if the item can be confirmed only after the ledger has decided on it.
  [[nodiscard]] bool waits(std::size_t item) const {
    return moved || queue_ordered || options_of(item).waits_for_ledger() || waited.contains(item);
  }
};

// Cuts `payload` into one view per item. An error means that the message is malformed.
Result<std::vector<std::string_view>> cut_produce_payload(const v1::Produce& wire,
                                                          std::string_view payload);

// Overwrites the fields of `request` that come from the message, reusing their memory. Returns an
// error if the whole request is invalid. Items that fail `check` are listed in `request.refused`.
using OptionsCheck = std::function<Status(const TaskOptions&)>;
Status read_produce(const v1::Produce& wire, std::vector<std::string_view> payloads,
                    const OptionsCheck& check, ProduceRequest& request);

}  // namespace baton::manager
