// TasksFrame: gathers deliveries into one TASKS frame, as runs if the client takes them.
//
// It copies nothing, so whatever is added must stay in place until the frame is sent.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "proto/broker.pb.h"

#include "common/base/task_uid.h"
#include "common/net/reply.h"
#include "manager/core/relay_values.h"
#include "manager/storage/stored_task.h"

namespace baton::manager {

// A grant with all that its consumer gets.
struct Parcel {
  Deliver delivery;
  StoredTask task;
  std::string checkpoint{};
};

class TasksFrame {
 public:
  TasksFrame(Outbox& outbox, std::size_t payload_bytes_max)
      : outbox_(outbox), bytes_max_(payload_bytes_max) {}

  [[nodiscard]] bool empty() const { return last_ == nullptr; }
  // Returns false if the parcel needs a new frame. An empty frame takes any parcel.
  // REQUIRES: the parcels of a frame are for one connection.
  bool add(const Parcel& parcel);
  // Sends the frame unless it is empty, and empties it.
  void send(UidBase uid_base);

 private:
  Outbox& outbox_;
  const std::size_t bytes_max_;
  v1::Tasks message_;
  std::vector<std::string_view> pieces_;
  const Parcel* last_ = nullptr;
  std::size_t tasks_ = 0;
  std::size_t bytes_ = 0;
  bool runs_ = false;
};

}  // namespace baton::manager
