// QueryReply: the callback that answers one query, and helpers for building the answer.
#pragma once

#include <cstddef>
#include <cstdint>

#include "proto/center.pb.h"

#include "center/core/effects.h"
#include "common/base/ids.h"
#include "common/base/limits.h"
#include "common/base/status.h"
#include "common/net/reply.h"

namespace baton::center {

// The largest frame between a manager and the center. It carries many commands but no payloads.
inline constexpr std::size_t kChannelFrameBytesMax = std::size_t{4} << 20;
inline constexpr std::size_t kListRowsMax = 1000;
// A page of this size fits in any manager's frames to its clients, whatever its --payload-max.
inline constexpr std::size_t kPageBytesForClients = frame_bytes_max_of(0) - kFrameMetadataBytesMax;

class QueryReply {
 public:
  explicit QueryReply(Reply<v1::ChannelAnswer> reply) : reply_(reply) {}

  [[nodiscard]] bool is_open() const { return reply_.is_open(); }
  // Sends the answer, or too_large if it does not fit in a frame.
  void operator()(const v1::ChannelAnswer& answer) const;
  // Answers a client's query with an error.
  void refuse(const Status& status) const;
  // The same for a change that ChangeOrder has refused.
  void refuse_overtaken(const Status& status, Lsn index, std::uint64_t revision) const;

 private:
  Reply<v1::ChannelAnswer> reply_;
};

// The answer to a client's query carries its index and status twice: once for the manager, and once
// in the inner message that the manager forwards. These two functions set both.
v1::ChannelAnswer client_answer_at(Lsn index);
void set_client_status(const Status& status, v1::ChannelAnswer& answer);

// Returns the status of one of the center's own commands with a simple outcome; see OwnDone.
Status status_of_own(const Outcome* outcome);

inline Status invalid_query(const char* what) { return Status(ErrorCode::kInvalidArgument, what); }
// Returns the number of rows for a page. Asking for 0 gives the maximum.
std::size_t page_limit(std::uint32_t asked);

}  // namespace baton::center
