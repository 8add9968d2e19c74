// FuzzInput reads the bytes of a fuzz case as a sequence of choices. FUZZ_CHECK reports a failure.
//
// Once the bytes run out every choice is 0, so each prefix of an input is a valid input.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <string_view>

namespace baton::fuzz {

class FuzzInput {
 public:
  FuzzInput(const std::uint8_t* data, std::size_t size)
      : left_(reinterpret_cast<const char*>(data), size) {}

  [[nodiscard]] bool empty() const { return left_.empty(); }
  [[nodiscard]] std::size_t size() const { return left_.size(); }

  std::uint8_t u8() { return static_cast<std::uint8_t>(number(1)); }
  std::uint16_t u16() { return static_cast<std::uint16_t>(number(2)); }
  std::uint32_t u32() { return static_cast<std::uint32_t>(number(4)); }
  std::uint64_t u64() { return number(8); }
  // Below `bound`, from one byte. REQUIRES: 0 < bound <= 256.
  std::size_t below(std::size_t bound) { return u8() % bound; }
  bool flag() { return (u8() & 1) != 0; }

  // Returns a number that is usually small and sometimes at an overflow boundary.
  std::uint64_t odd_number() {
    const std::uint8_t kind = u8();
    if (kind < 200) return kind % 20;
    switch (kind % 8) {
      case 0:
        return u64();
      case 1:
        return UINT64_MAX - below(4);
      case 2:
        return (std::uint64_t{1} << 63) - below(2);
      case 3:
        return (std::uint64_t{1} << 32) - below(3);
      case 4:
        return (std::uint64_t{1} << 44) - below(3);
      case 5:
        return u32();
      default:
        return u16();
    }
  }

  std::string_view bytes(std::size_t count) {
    const std::string_view taken = left_.substr(0, std::min(count, left_.size()));
    left_.remove_prefix(taken.size());
    return taken;
  }
  // Reads bytes with a two-byte length prefix.
  std::string_view sized() { return bytes(u16()); }
  std::string_view rest() { return bytes(left_.size()); }

 private:
  std::uint64_t number(std::size_t width) {
    const std::string_view from = bytes(width);
    std::uint64_t value = 0;
    for (std::size_t i = from.size(); i-- > 0;)
      value = value << 8 | static_cast<std::uint8_t>(from[i]);
    return value;
  }

  std::string_view left_;
};

// Ends the process so that fuzzers and sanitizers report a crash.
[[noreturn]] inline void fail(const char* file, int line, const std::string& what) {
  std::fprintf(stderr, "%s:%d: %s\n", file, line, what.c_str());
  std::abort();
}

}  // namespace baton::fuzz

// `what` is only computed when the condition does not hold.
#define FUZZ_CHECK(condition, what)                                    \
  do {                                                                 \
    if (!(condition)) ::baton::fuzz::fail(__FILE__, __LINE__, (what)); \
  } while (false)

// The entry point, called by libFuzzer or by replay_main.cc.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size);
