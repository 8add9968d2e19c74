#include "client/producer/produced_answer.h"

#include <cstdint>

#include "common/base/wire/wire_runs.h"

namespace baton::client {

Status read_produced(const Frame& frame, std::size_t items, v1::Produced& produced) {
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, produced));
  std::uint64_t count = 0;
  for (const v1::ProducedRun& run : produced.run()) {
    if (run.code() == v1::OK && run.count() > 0 && !run_fits(run.first_task(), run.count()))
      return {ErrorCode::kBadFrame, "PRODUCED confirms a task without an id"};
    count += run.count();
  }
  if (count != items) return {ErrorCode::kBadFrame, "PRODUCED has the wrong number of items"};
  return {};
}

}  // namespace baton::client
