// OperationSender: packs queued operations into OPERATIONS requests and matches the answers to them.
//
// It tracks the requests in flight on one connection. Its owner, a Session or BearerOperations, does
// the I/O and decides which outcomes are retried.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string_view>
#include <vector>

#include "proto/broker.pb.h"

#include "client/consumer/operation_queue.h"
#include "client/gathering.h"
#include "common/compat/needs.h"
#include "common/net/frame.h"

namespace baton::client {

class OperationSender {
 public:
  // Sends one request and returns its id.
  using Send = std::function<std::uint64_t(const v1::Operations&,
                                           std::span<const std::string_view> payload)>;
  using OnOutcome = std::function<void(OpSeq, const OperationResult&)>;

  // `queue` must outlive this object. `timeout` is how long a request may stay unanswered.
  OperationSender(OperationQueue& queue, Duration timeout) : queue_(queue), timeout_(timeout) {}

  // Sends all operations that the queue has ready, with at most `bytes_max` of payload per request.
  // An ack whose result is larger becomes a nack, and a plain save loses a checkpoint that is larger.
  // `features` are those that the manager has announced on this connection.
  void flush(std::size_t bytes_max, const PeerFeatures& features, MonoTime now, const Send& send);

  // Reads an OPERATIONS_DONE frame and calls `on_outcome` once for each operation of the request that
  // it answers. The request's other operations are queued again. A malformed frame returns an error
  // and changes nothing. REQUIRES: awaits(frame.request_id).
  Status on_done(const Frame& frame, const OnOutcome& on_outcome);
  // Forgets a request and returns the numbers of its operations. REQUIRES: awaits(request).
  std::vector<OpSeq> take(std::uint64_t request);
  // Forgets all requests. Their operations stay in the queue.
  void connection_lost() { requests_.clear(); }

  [[nodiscard]] bool in_flight() const { return !requests_.empty(); }
  [[nodiscard]] bool awaits(std::uint64_t request) const { return requests_.contains(request); }
  // Returns until when further operations should wait for an answer (gathering.h).
  [[nodiscard]] MonoTime gathers_until() const { return gather_until(requests_); }
  // Returns when the oldest request times out, or MonoTime::max() if there is none.
  [[nodiscard]] MonoTime answer_due() const;

 private:
  struct Request {
    std::vector<OpSeq> seqs;  // ascending
    MonoTime sent_at;
  };

  void send_request(std::span<PendingOperation* const> operations, bool runs, MonoTime now,
                    const Send& send);

  OperationQueue& queue_;
  const Duration timeout_;
  std::map<std::uint64_t, Request> requests_;  // by request id, oldest first
};

}  // namespace baton::client
