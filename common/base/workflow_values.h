// The values that workflows add to the protocol: messages, the options of a workflow's operations, and
// what its worker reads. The comments in proto/broker.proto describe the fields.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"

namespace baton {

inline constexpr std::size_t kCheckpointPiecesMax = 64;
inline constexpr std::size_t kMessageValueBytesMax = 4096;
// The limits of an inbox are twice as high for a message of a name that it has none of.
inline constexpr std::size_t kInboxMessagesMax = 256;
inline constexpr std::size_t kInboxBytesMax = std::size_t{256} << 10;

struct TaskMessage {
  std::string name{};
  std::string value{};  // JSON
  std::string
      id{};  // A repetition with the same id adds nothing. Admin makes one up if it is empty.
  bool starts = false;  // If the task cannot read it, the sender starts another under the same key.
};

// Checks the sizes and the encoding. Managers also check that the value is JSON.
Status validate_message(const TaskMessage& message);

struct WorkflowOptions {
  // A save keeps so many pieces of the checkpoint, and adds one. The next four count only with it.
  std::optional<std::uint32_t> keep{};
  std::vector<std::uint64_t> received{};
  std::vector<std::string> forget_signals{};
  bool children_read = false;
  bool cancel_children = false;

  std::optional<std::uint64_t> news{};  // Suspend, ack: the task's news as the worker has read it.
  bool cancelled = false;               // Nack: the task ends as cancelled.
  std::string
      step_failure{};  // Save, suspend: why an attempt of a step has failed, for the figures.
};

Status validate_workflow_options(const WorkflowOptions& options);

// A signal or message that a task has received.
struct Arrival {
  std::string name{};
  std::string value{};
  std::uint64_t number = 0;
  std::int64_t clock_ms = 0;
  bool starts = false;
};

struct WorkflowInfo {
  std::int64_t clock_ms = 0;
  std::uint64_t news = 0;  // counts its signals, messages and requests to cancel
  std::vector<std::uint32_t> piece_bytes{};
  std::vector<Arrival> signals{};
  std::vector<Arrival> messages{};  // unread ones, which lose their values when the task ends
  bool cancel_requested = false;
  std::uint32_t redrives = 0;
  bool forced = false;
  std::uint32_t attempt_limit = 0;
  Millis backoff_min{0};
  Millis backoff_max{0};
  bool holds_uncertain = false;
};

}  // namespace baton
