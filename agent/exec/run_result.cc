#include "agent/exec/run_result.h"

#include <utility>

namespace baton::exec {

RunResult result_of(const KeptOutput& output, std::size_t bytes_max, LateWriter late,
                    const std::string& content_type) {
  KeptOutput::Cut cut = output.cut(bytes_max);
  RunResult result;
  result.bytes = std::move(cut.bytes);
  result.left_out = cut.left_out;
  result.result_cut = cut.left_out > 0 ? bytes_max > 0 : late == LateWriter::kOfResult;
  result.writer_killed = late != LateWriter::kNone;
  if (cut.left_out > 0 && bytes_max > 0) {
    result.cut_note = "its output of " + std::to_string(output.size()) +
                      " bytes is more than the " + std::to_string(bytes_max) +
                      " that its queue keeps: " + std::to_string(cut.left_out) + " are left out";
  }
  if (cut.left_out == 0 && !result.result_cut) result.content_type = content_type;
  return result;
}

}  // namespace baton::exec
