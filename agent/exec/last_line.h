// LastLine: keeps the last line of a stream that is not blank, for the reason of a failure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace baton::exec {

class LastLine {
 public:
  void add(std::string_view bytes);
  // Returns UTF-8 without colours or control characters. A line of more than 256 bytes is cut, and
  // ends with "...". A carriage return ends a line too, as after a progress bar. The `folders`, which
  // differ between attempts, are removed from paths.
  [[nodiscard]] std::string text(const std::vector<std::string>& folders = {}) const;

 private:
  enum class In : std::uint8_t { kText, kEscape, kSequence, kString };
  In in_ = In::kText;
  std::string line_;
  bool line_ended_ = false;
};

}  // namespace baton::exec
