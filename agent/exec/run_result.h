// RunResult: the result of a command that has succeeded, and what is missing from it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "agent/exec/kept_output.h"
#include "agent/exec/late_writer.h"
#include "client/consumer.h"

namespace baton::exec {

struct RunResult {
  std::string bytes;
  std::string content_type;  // Empty unless `bytes` is known to be all of the output.
  // Bytes are left out, or a killed writer still had the output. A limit of 0 does not count, since
  // it discards output on purpose.
  bool result_cut = false;
  bool writer_killed = false;
  std::uint64_t left_out = 0;
  std::string cut_note;  // A sentence for people about the bytes that are left out.

  [[nodiscard]] client::AckOptions ack_options() const {
    return {.content_type = content_type, .result_cut = result_cut, .writer_killed = writer_killed};
  }
};

// REQUIRES: bytes_max <= kResultBytesMax.
RunResult result_of(const KeptOutput& output, std::size_t bytes_max, LateWriter late,
                    const std::string& content_type);

}  // namespace baton::exec
