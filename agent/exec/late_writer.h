// LateWriter: whether a process was cut off because it outlasted the command that had started it.
#pragma once

#include <cstdint>

namespace baton::exec {

enum class LateWriter : std::uint8_t {
  kNone,
  kElsewhere,  // It may have been writing anything but the result.
  kOfResult,   // It still had the command's standard output.
};

}  // namespace baton::exec
