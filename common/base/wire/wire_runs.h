// Runs: consecutive items that are alike, written as one message with a `count`.
//
// A run is only a way of writing. Writers fold single values into runs if the receiver has announced
// kRuns. Readers first check the counts with count_items(), and then unfold them again.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/base/ids.h"
#include "common/base/status.h"

namespace baton {

// Returns how many items a message stands for.
template <class Message>
std::uint32_t run_size(const Message& wire) {
  return std::max<std::uint32_t>(wire.count(), 1);
}

template <class Messages>
std::size_t sum_of_run_sizes(const Messages& messages) {
  std::size_t items = 0;
  for (const auto& wire : messages) items += run_size(wire);
  return items;
}

// Returns the id of item `i` of a run.
template <class Id>
constexpr Id id_in_run(Id first, std::uint32_t i) {
  return Id(first.value() + i);
}

// Return true if `count` ids from `first` on are all valid. REQUIRES: count > 0.
constexpr bool run_fits(std::uint64_t first, std::uint32_t count) {
  return first != 0 && count - 1 <= UINT64_MAX - first;
}
constexpr bool run_fits(TaskId first, std::uint32_t count) {
  return first.valid() && count - 1 <= kOffsetMax - first.offset().value();
}

// Return true if `next` may come after `last` in a run.
template <class Id>
constexpr bool id_follows(Id last, Id next) {
  return run_fits(last.value(), 2) && next == id_in_run(last, 1);
}
constexpr bool id_follows(TaskId last, TaskId next) {
  return run_fits(last, 2) && next == id_in_run(last, 1);
}

// Returns how many items the messages stand for. Fails with invalid_argument if they are more than
// `items_max`, or if `is_valid_run` rejects a message that stands for several.
template <class Messages, class IsValidRun>
Result<std::size_t> count_items(const char* field, const Messages& messages, std::size_t items_max,
                                IsValidRun is_valid_run) {
  std::uint64_t items = 0;
  for (const auto& wire : messages) {
    if (wire.count() > 1 && !is_valid_run(wire))
      return Status(ErrorCode::kInvalidArgument, std::string(field) + " has an invalid run");
    items += run_size(wire);
  }
  if (items <= items_max) return static_cast<std::size_t>(items);
  return Status(ErrorCode::kInvalidArgument, std::string(field) + " has " + std::to_string(items) +
                                                 " items, the limit is " +
                                                 std::to_string(items_max));
}

// Writes `value` as a new message, or as one more item of the last message if it continues
// `previous`, the value written before it. Pass null for the first value, and for every value if the
// receiver takes no runs.
template <class Value, class Messages>
void add_item(const Value* previous, const Value& value, Messages* out) {
  if (previous == nullptr || !continues_run(*previous, value)) return to_wire(value, out->Add());
  auto* run = out->Mutable(out->size() - 1);
  run->set_count(run_size(*run) + 1);
}

template <class Values, class Messages>
void add_items(const Values& values, bool runs, Messages* out) {
  const typename Values::value_type* previous = nullptr;
  for (const auto& value : values) {
    add_item(previous, value, out);
    if (runs) previous = &value;
  }
}

// Appends the `count` values of the run that starts with `first`.
template <class Value, class Values>
void unfold_run(const Value& first, std::uint32_t count, Values& out) {
  for (std::uint32_t i = 0; i < count; ++i) advance_in_run(out.emplace_back(first), i);
}

// ---- runs of payloads: `lengths` has one size for each, unless all have the size `length` ----

template <class Message>
bool has_valid_lengths(const Message& run) {
  return run.lengths_size() == 0 || static_cast<std::uint32_t>(run.lengths_size()) == run.count();
}

template <class Message>
std::uint32_t length_in_run(const Message& run, std::uint32_t i) {
  return run.count() > 1 && run.lengths_size() > 0 ? run.lengths(static_cast<int>(i))
                                                   : run.length();
}

// Adds an item whose payload has `length` bytes.
template <class Message>
void lengthen_run(std::uint32_t length, Message* run) {
  const std::uint32_t before = run_size(*run);
  run->set_count(before + 1);
  if (run->lengths_size() == 0) {
    if (length == run->length()) return;
    run->mutable_lengths()->Resize(static_cast<int>(before), run->length());
    run->clear_length();
  }
  run->add_lengths(length);
}

}  // namespace baton
