// Checker: makes the payloads of a load and checks those that come back.
//
// A payload is the task's number, the time at which it was due, and random bytes that depend on
// both. They cannot be compressed, and another process can check them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/hashes/hash64.h"
#include "common/base/random.h"
#include "common/base/time.h"

namespace baton::load {

struct Stamp {
  std::uint64_t number;
  Duration due;  // on the monotonic clock
};

class Checker {
 public:
  static constexpr std::size_t kBytesMin = 2 * sizeof(Stamp);

  // REQUIRES: bytes >= kBytesMin.
  explicit Checker(std::size_t bytes) : bytes_(bytes), noise_(kStarts + bytes, '\0') {
    Random random(1);
    for (char& c : noise_) c = static_cast<char>(random.next());
  }

  void append_payload(const Stamp& stamp, std::string& out) const {
    out.append(reinterpret_cast<const char*>(&stamp), sizeof stamp).append(body_of(stamp));
  }

  // The tasks numbered below `count` should each arrive once.
  void expect(std::uint64_t count) { seen_.resize(count); }

  // Returns the stamp of an intact task that arrives for the first time.
  std::optional<Stamp> check(std::string_view payload) {
    Stamp stamp{};
    if (payload.size() == bytes_) std::memcpy(&stamp, payload.data(), sizeof stamp);
    if (payload.size() != bytes_ || stamp.number >= seen_.size() ||
        payload.substr(sizeof stamp) != body_of(stamp)) {
      ++corrupted_;
      return std::nullopt;
    }
    if (seen_[stamp.number]) {
      ++duplicated_;
      return std::nullopt;
    }
    seen_[stamp.number] = true;
    ++arrived_;
    return stamp;
  }

  [[nodiscard]] std::uint64_t missing() const { return seen_.size() - arrived_; }
  [[nodiscard]] std::uint64_t duplicated() const { return duplicated_; }
  [[nodiscard]] std::uint64_t corrupted() const { return corrupted_; }

 private:
  static constexpr std::size_t kStarts = 1 << 19;

  [[nodiscard]] std::string_view body_of(const Stamp& stamp) const {
    const auto hash = hash64(hash64(stamp.number) ^ static_cast<std::uint64_t>(stamp.due.count()));
    return std::string_view(noise_).substr(hash % kStarts, bytes_ - sizeof stamp);
  }

  std::size_t bytes_;
  std::string noise_;
  std::vector<bool> seen_;
  std::uint64_t arrived_ = 0;
  std::uint64_t duplicated_ = 0;
  std::uint64_t corrupted_ = 0;
};

}  // namespace baton::load
