// KeptOutput: collects a command's output. If it is too large for a result, keeps the beginning and
// the end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/limits.h"

namespace baton::exec {

class KeptOutput {
 public:
  void add(std::string_view bytes);
  // Returns the total number of bytes added.
  [[nodiscard]] std::uint64_t size() const { return size_; }

  struct Cut {
    std::string bytes;
    std::uint64_t left_out = 0;  // The number of output bytes omitted from `bytes`.
  };
  // Returns the output, cut to `bytes_max`. The middle is replaced by a line that states how many
  // bytes are missing; if that does not fit, only the beginning is returned. Never splits a UTF-8
  // character.
  // REQUIRES: bytes_max <= kResultBytesMax.
  [[nodiscard]] Cut cut(std::size_t bytes_max) const;

 private:
  static constexpr std::size_t kHalf = kResultBytesMax / 2;

  std::string begin_;  // The first kHalf bytes.
  std::string end_;    // The rest, trimmed now and then to its last kHalf bytes.
  std::uint64_t size_ = 0;
};

}  // namespace baton::exec
