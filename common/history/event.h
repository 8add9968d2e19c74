// Event: one entry of a history.
//
// An operation consists of an invoke event and a later end event. If the process dies in between,
// the outcome counts as unknown. Something that just happens to a process, such as a delivery, is a
// single event with outcome kOk. A state query (a "look") is an operation, or a single event if it
// is atomic.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace baton::check {

enum class Action : std::uint8_t {
  kProduce,   // invoke: producer, number, content. ok: task
  kGrant,     // the ledger granted a claim; recorded in ledger order if the ledger is visible
  kDelivery,  // a consumer got a claim: task, token, attempt, lease, and the payload's item
  kAck,
  kNack,
  kRelease,
  kExtend,
  kState,  // a state query. ok: the state and, if known, the token that completed the task
};
inline constexpr std::uint8_t kActions = 8;
std::string_view to_string(Action action);

enum class Outcome : std::uint8_t {
  kInvoke,
  kOk,
  // Refused, and will never take effect. For ack, nack, release and extend, use this only if the
  // claim is over (claim_superseded, not_found), and record other refusals as unknown.
  kFail,
  kUnknown,  // may have had its effect, or may have it later
};
inline constexpr std::uint8_t kOutcomes = 4;
std::string_view to_string(Outcome outcome);

// The states that matter to a checker.
enum class FinalState : std::uint8_t {
  kNotFound,
  kWaiting,
  kClaimed,
  kDone,
  kDead,
  kQuarantined,
  kOther,
  kCancelled,
};
inline constexpr std::uint8_t kFinalStates = 8;
std::string_view to_string(FinalState state);

struct Event {
  Duration at{0};
  Action action = Action::kProduce;
  Outcome outcome = Outcome::kOk;
  FinalState state = FinalState::kNotFound;
  std::uint32_t attempt = 0;
  // For a delivery, the minimum duration of the claim unless a recorded operation ends it. For an
  // extend, the requested lease. 0 means unknown: the claim may end at any time.
  std::uint32_t lease_ms = 0;
  std::uint64_t operation = 0;  // ties an invoke to its end; 0 for single events
  std::uint64_t process = 0;    // the actor; for claims, a number that identifies the session
  TaskId task;
  Token token;
  // The produced item. The pair permanently identifies one task and is embedded in its payload.
  std::uint64_t producer = 0;
  std::uint64_t number = 0;
  std::uint64_t content = 0;  // hash of the payload

  friend bool operator==(const Event&, const Event&) = default;
};
// "12.345678s ack ok process 3 task 17592186044417 token 9"
std::string to_string(const Event& event);

// True for ack, nack, release and extend.
bool is_claim_operation(Action action);
// True for a delivery and a grant.
bool is_claim(Action action);

// A measurement of one resource of one process.
struct ResourceSample {
  Duration at{0};
  std::uint64_t process = 0;
  std::string what;  // "resident_bytes", "open_files", "disk_bytes", "sessions", ...
  std::uint64_t value = 0;
  std::uint64_t cap = 0;  // if 0, there is no fixed limit but usage must level off

  friend bool operator==(const ResourceSample&, const ResourceSample&) = default;
};

}  // namespace baton::check
