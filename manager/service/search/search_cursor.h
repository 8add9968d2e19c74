// SearchCursor: all that a search remembers from one page to the next. It is pure.
//
// A client can change it at will. That moves only its own search, since every page checks rights anew.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/broker.pb.h"

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::manager {

// Where the search of one shard goes on.
struct ShardPosition {
  static constexpr WallTime kUnknown{std::numeric_limits<std::int64_t>::max()};

  // What is known about the task right below `before`.
  enum class Next : std::uint8_t {
    kUnknown,
    kCandidate,  // It passes the list's other filters.
    kHit,        // Its payload matches too, but the page had no place for it yet.
  };

  ShardId shard;
  Offset before{1};            // The tasks below it remain to be searched.
  std::uint64_t left = 0;      // At most so many of them are stored.
  WallTime newest = kUnknown;  // None of them that can be found is newer, by the ledger's times.
  Next next = Next::kUnknown;
  std::uint32_t holder = 0;  // See SearchRouter.
  bool partial = false;      // Some tasks could not be searched.

  [[nodiscard]] bool is_done() const { return before == Offset(1); }
  // The higher one is listed first, as in the ledger's own lists.
  [[nodiscard]] std::pair<WallTime, ShardId> rank() const { return {newest, shard}; }
  friend bool operator==(const ShardPosition&, const ShardPosition&) = default;
};

struct SearchCursor {
  std::uint64_t searched = 0;
  std::uint64_t total = 0;            // The tasks that were stored at the start.
  WallTime oldest{};                  // When the oldest payload that was read was stored, or 0.
  std::vector<ShardPosition> shards;  // in order

  // Fails with invalid_argument.
  static Result<SearchCursor> parse(std::string_view text);
  // Returns "" if the search is over.
  [[nodiscard]] std::string text() const;
  // `created_after` is the list's filter, beyond which nothing is looked for.
  [[nodiscard]] v1::SearchProgress progress(WallTime created_after) const;

  friend bool operator==(const SearchCursor&, const SearchCursor&) = default;
};

}  // namespace baton::manager
