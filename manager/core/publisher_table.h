// PublisherTable: remembers where a topic has stored the last request of each publisher, so that a
// repetition gets the same offsets.
//
// A publisher has one request in flight, so a new one ends all before it. In the log, an event has
// the number of its request and its place in that as one sequence number. So a new leader builds
// the same table from the log.
//
// Bounds: publishers_max publishers and spans_max spans. A full table forgets the least recently
// used publisher if that has been idle for idle_min; otherwise a new request gets retry_later.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <span>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::manager {

// Events of one request that lie side by side in the log.
struct StoredSpan {
  std::size_t item = 0;  // the place of the first in its request
  std::size_t count = 0;
  Offset offset{};
  std::uint64_t digest = 0;  // of their payloads

  void add(std::uint64_t content_hash);
  friend bool operator==(const StoredSpan&, const StoredSpan&) = default;
};

class PublisherTable {
 public:
  struct Options {
    std::size_t publishers_max = 16'384;  // A manager may lead 256 topics.
    std::size_t spans_max = std::size_t{1} << 18;
    Duration idle_min = std::chrono::seconds(60);
  };

  explicit PublisherTable(Options options) : options_(options) {}

  // REQUIRES: the request was admitted, and item < kBatchItemsMax.
  static ProducerSeq seq_of(std::uint64_t request, std::size_t item);

  // Returns what is stored of this request, in order. The events that it leaves out between were
  // refused. Returns invalid_argument if the publisher has sent a later request.
  Result<std::vector<StoredSpan>> admit(ProducerId publisher, std::uint64_t request, MonoTime now);
  // Call it in the order of the log.
  void record(ProducerId publisher, ProducerSeq first, Offset offset,
              std::span<const std::uint64_t> content_hash);

 private:
  struct Last {
    ProducerId publisher;
    std::uint64_t request = 0;
    std::vector<StoredSpan> spans{};
    MonoTime used_at{};
  };

  [[nodiscard]] bool has_room_for(ProducerId publisher, std::uint64_t request) const;
  Last& use(ProducerId publisher, std::uint64_t request);
  void forget_oldest();

  Options options_;
  std::list<Last> by_use_;  // least recently used first
  std::map<ProducerId, std::list<Last>::iterator> by_publisher_;
  std::size_t spans_ = 0;
};

}  // namespace baton::manager
