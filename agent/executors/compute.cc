// COMPUTE: runs a calculation in a process of its own (compute_program.h).

#include "agent/executors/calculation.h"
#include "agent/executors/compute_program.h"
#include "agent/executors/executor.h"
#include "common/base/status_macros.h"

namespace baton::agent {
namespace {

class ComputeExecutor final : public Executor {
 public:
  explicit ComputeExecutor(Millis duration) : duration_(duration) {}

  Result<ProgramPlan> plan(const std::string& payload, const std::string&) const override {
    BATON_RETURN_IF_ERROR(parse_calculation(payload).status());
    // This path still works after an upgrade has replaced the file.
    return ProgramPlan{.path = "/proc/self/exe",
                       .arguments = {kComputeProgram, std::to_string(duration_.count())},
                       .input = payload};
  }

 private:
  Millis duration_;
};

}  // namespace

MadeExecutor make_compute(const ExecutorSettings& settings) {
  return {std::make_shared<ComputeExecutor>(settings.compute_time)};
}

}  // namespace baton::agent
