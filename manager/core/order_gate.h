// OrderGate: prevents a producer's ordered items from overtaking one that was refused.
//
// After a refusal, the producer's later ordered items on that connection are refused too. The gate
// opens when the item has been sent again and decided, or when the producer gives its number up
// (resolved_below). Lower numbers always pass.
//
// A producer without an id has no sequence numbers, so its refusal affects only the same request.
//
// Bounds: kProducersMax producers per connection; beyond that the oldest refusal is dropped. The
// server limits the connections.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "common/base/ids.h"
#include "manager/core/relay_values.h"

namespace baton::manager {

class OrderGate {
 public:
  static constexpr std::size_t kProducersMax = 64;

  // Call at the start of each request.
  void begin(ConnectionId connection, ProducerId producer, ProducerSeq resolved_below) {
    open_if(connection, producer,
            [&](ProducerSeq refused) { return !producer || refused < resolved_below; });
  }
  // Records that these items were accepted or permanently refused.
  void decided(ConnectionId connection, ProducerId producer, ProducerSeq first, std::size_t count) {
    open_if(connection, producer, [&](ProducerSeq refused) {
      return first <= refused && refused.value() - first.value() < count;
    });
  }
  // Records that the producer knows the outcome of all lower numbers.
  void resolved(ConnectionId connection, ProducerId producer, ProducerSeq below) {
    open_if(connection, producer, [&](ProducerSeq refused) { return refused < below; });
  }
  // Records that an ordered item was refused but may be accepted later.
  void refused(ConnectionId connection, ProducerId producer, ProducerSeq seq) {
    std::vector<Closed>& closed = closed_[connection];
    const auto found = find(closed, producer);
    if (found != closed.end()) {
      found->seq = std::min(found->seq, seq);
      return;
    }
    if (closed.size() >= kProducersMax) closed.erase(closed.begin());
    closed.push_back({producer, seq});
  }
  // Returns the refused number that higher numbers must not overtake, if any.
  [[nodiscard]] std::optional<ProducerSeq> closed_at(ConnectionId connection,
                                                     ProducerId producer) const {
    const auto found = closed_.find(connection);
    if (found == closed_.end()) return {};
    const auto entry = std::find_if(found->second.begin(), found->second.end(),
                                    [&](const Closed& one) { return one.producer == producer; });
    if (entry == found->second.end()) return {};
    return entry->seq;
  }
  // Call when the connection has closed.
  void forget(ConnectionId connection) { closed_.erase(connection); }

  [[nodiscard]] std::size_t connections() const { return closed_.size(); }

 private:
  struct Closed {
    ProducerId producer;
    ProducerSeq seq;
  };

  static std::vector<Closed>::iterator find(std::vector<Closed>& closed, ProducerId producer) {
    return std::find_if(closed.begin(), closed.end(),
                        [&](const Closed& one) { return one.producer == producer; });
  }

  template <class Opens>
  void open_if(ConnectionId connection, ProducerId producer, Opens opens) {
    const auto found = closed_.find(connection);
    if (found == closed_.end()) return;
    const auto entry = find(found->second, producer);
    if (entry == found->second.end() || !opens(entry->seq)) return;
    found->second.erase(entry);
    if (found->second.empty()) closed_.erase(found);
  }

  std::map<ConnectionId, std::vector<Closed>> closed_;
};

}  // namespace baton::manager
