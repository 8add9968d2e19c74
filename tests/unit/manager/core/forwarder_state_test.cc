// Walks the table in forwarder_state.h: every input in every state.
#include "manager/core/forwarder_state.h"

#include "tests/support/catch.h"

namespace forwarder_state_test {

using namespace baton;
using namespace baton::manager;
using namespace std::chrono_literals;
using enum ForwarderState::State;
using Facts = ForwarderState::Facts;

constexpr MonoTime kNow(1h);
constexpr ShardId kOld(1);
constexpr ShardId kNew(2);

ForwarderState forwarder_in(ForwarderState::State state) {
  ForwarderState forwarder;
  forwarder.advance(
      {.shard = kOld, .is_closing = state == kChanging, .disk_is_low = state == kLacking}, kNow);
  REQUIRE(forwarder.at(kNow) == state);
  return forwarder;
}

TEST_CASE("each input takes a forwarder from each state to the next in its table") {
  const struct {
    const char* input;
    Facts facts;
    ForwarderState::State from_storing, from_changing, from_lacking;
  } rows[] = {
      {"closed", {.shard = kNew, .is_closing = true}, kChanging, kChanging, kChanging},
      {"drained", {.shard = kNew, .is_drained = true}, kLacking, kChanging, kLacking},
      {"low disk", {.shard = kNew, .disk_is_low = true}, kLacking, kChanging, kLacking},
      {"sick, no lead",
       {.shard = kNew, .was_sick = true, .can_store = false},
       kLacking,
       kChanging,
       kLacking},
      {"no lead", {.shard = kNew, .can_store = false}, kStoring, kChanging, kLacking},
      {"sick, but stores", {.shard = kNew, .was_sick = true}, kStoring, kStoring, kStoring},
      {"stores", {.shard = kNew}, kStoring, kStoring, kStoring},
      {"stores in the same shard", {.shard = kOld}, kStoring, kChanging, kStoring},
  };
  for (const auto& row : rows) {
    CAPTURE(row.input);
    const auto next_from = [&row](ForwarderState::State state) {
      ForwarderState forwarder = forwarder_in(state);
      const bool has_closed = forwarder.advance(row.facts, kNow);
      CHECK(has_closed == row.facts.is_closing);
      return forwarder.at(kNow);
    };
    CHECK(next_from(kStoring) == row.from_storing);
    CHECK(next_from(kChanging) == row.from_changing);
    CHECK(next_from(kLacking) == row.from_lacking);
  }
}

TEST_CASE("clients wait for the next shard for five seconds after the first news of the closing") {
  ForwarderState forwarder = forwarder_in(kChanging);
  CHECK_FALSE(forwarder.advance({.shard = kOld, .is_closing = true}, kNow + 4s));
  CHECK(forwarder.at(kNow + 4999ms) == kChanging);
  CHECK(forwarder.at(kNow + 5s) == kLacking);
}

}  // namespace forwarder_state_test
