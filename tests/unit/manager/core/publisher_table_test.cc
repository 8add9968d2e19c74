#include "manager/core/publisher_table.h"

#include <array>
#include <vector>

#include "tests/support/catch.h"

namespace baton::manager::publisher_table_test {
namespace {

using namespace std::chrono_literals;
using Places = std::vector<std::array<std::uint64_t, 3>>;  // item, count, offset

constexpr MonoTime kNow{100s};

ProducerId publisher(std::uint64_t number) { return ProducerId(Uuid{1, number}); }

void store(PublisherTable& table, std::uint64_t who, std::uint64_t request, std::size_t item,
           std::size_t count, std::uint64_t offset) {
  table.record(publisher(who), PublisherTable::seq_of(request, item), Offset(offset),
               std::vector<std::uint64_t>(count, 7));
}

Places stored(PublisherTable& table, std::uint64_t who, std::uint64_t request) {
  const Result<std::vector<StoredSpan>> spans = table.admit(publisher(who), request, kNow);
  REQUIRE(spans.ok());
  Places places;
  for (const StoredSpan& span : spans.value())
    places.push_back({span.item, span.count, span.offset.value()});
  return places;
}

ErrorCode code_of(PublisherTable& table, std::uint64_t who, std::uint64_t request, MonoTime now) {
  return table.admit(publisher(who), request, now).status().code();
}

TEST_CASE("a repeated request finds its events, around the refused ones and those of others") {
  PublisherTable table({});
  store(table, 1, 5, 0, 2, 10);
  store(table, 1, 5, 2, 1, 12);
  store(table, 1, 5, 4, 1, 13);
  store(table, 2, 1, 0, 1, 14);
  store(table, 1, 5, 5, 3, 15);

  CHECK(stored(table, 1, 5) == Places{{0, 3, 10}, {4, 1, 13}, {5, 3, 15}});
  CHECK(stored(table, 1, 6).empty());
  CHECK(code_of(table, 1, 5, kNow) == ErrorCode::kInvalidArgument);
  CHECK(code_of(table, 3, 0, kNow) == ErrorCode::kInvalidArgument);
  CHECK(code_of(table, 3, std::uint64_t{1} << 53, kNow) == ErrorCode::kInvalidArgument);
}

TEST_CASE("earlier requests in the log take no room from other publishers") {
  PublisherTable table({.spans_max = 3});
  store(table, 1, 1, 0, 1, 1);
  for (std::uint64_t i = 2; i < 2000; ++i) store(table, 2 + i % 2, i, 0, 1, i);

  CHECK(stored(table, 1, 1) == Places{{0, 1, 1}});
}

TEST_CASE("a request with many gaps pushes no active publisher out, and the next must wait") {
  PublisherTable table({.spans_max = 3});
  CHECK(stored(table, 1, 1).empty());
  store(table, 1, 1, 0, 1, 1);
  CHECK(stored(table, 2, 1).empty());
  for (std::size_t i = 0; i < 512; ++i) store(table, 2, 1, 2 * i, 1, 2 + i);

  CHECK(stored(table, 1, 1) == Places{{0, 1, 1}});
  CHECK(code_of(table, 1, 2, kNow) == ErrorCode::kRetryLater);
  CHECK(code_of(table, 1, 2, kNow + 60s) == ErrorCode::kOk);
}

TEST_CASE("a full table takes a new publisher only in place of one that has been idle") {
  PublisherTable table({.publishers_max = 2});
  for (const std::uint64_t who : {1U, 2U, 3U}) store(table, who, 1, 0, 1, who);
  CHECK(stored(table, 3, 1) == Places{{0, 1, 3}});
  CHECK(stored(table, 2, 1) == Places{{0, 1, 2}});

  CHECK(code_of(table, 4, 1, kNow + 59s) == ErrorCode::kRetryLater);
  CHECK(code_of(table, 4, 1, kNow + 60s) == ErrorCode::kOk);
  CHECK(stored(table, 2, 1) == Places{{0, 1, 2}});
}

}  // namespace
}  // namespace baton::manager::publisher_table_test
