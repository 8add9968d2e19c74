#include "common/base/task_uid.h"

#include <algorithm>

#include "common/base/hashes/key_hash.h"

namespace baton {
namespace {

std::string sixteen_hex_digits(std::uint64_t number) {
  std::string digits(16, '0');
  for (auto digit = digits.rbegin(); number != 0; ++digit, number >>= 4)
    *digit = "0123456789abcdef"[number & 15];
  return digits;
}

}  // namespace

UidBase uid_base_of(ClusterId founded_as) {
  Hash64 hash;
  hash.add(founded_as.hi);
  hash.add(founded_as.lo);
  return std::max<UidBase>(hash.value(), 1);
}

std::string uid_of_task(UidBase base, TaskId task) {
  return sixteen_hex_digits(base) + "-" + to_string(task);
}

// The second part is longer than any id, so no run has the uid of another task.
std::string uid_of_run(UidBase base, std::string_view schedule, WallTime time) {
  const Uuid hash = key_hash(std::string(schedule) + "@" + std::to_string(time.ms));
  return sixteen_hex_digits(base) + "-" + sixteen_hex_digits(hash.hi) + sixteen_hex_digits(hash.lo);
}

}  // namespace baton
