// Progress: a progress line on stderr that is redrawn in place.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "common/base/loop.h"

namespace baton::commands {

class Progress {
 public:
  // Shows nothing unless `enabled` is set and stderr is a terminal. `total` is 0 if unknown.
  Progress(Loop& loop, bool enabled, std::string what, std::uint64_t total = 0);
  // Erases the line.
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  void set(std::uint64_t done) { done_ = done; }

 private:
  void draw();
  [[nodiscard]] std::string line() const;

  Loop& loop_;
  std::string what_;
  std::uint64_t total_;
  std::uint64_t done_ = 0;
  MonoTime began_;
  Loop::TimerId timer_ = 0;  // 0 if the line is not shown.
};

}  // namespace baton::commands
