// COMPUTE: runs a calculation in a process of its own (compute_program.h).

#include "agent/executors/calculation.h"
#include "agent/executors/compute_program.h"
#include "agent/executors/executor.h"
#include "common/base/status_macros.h"

namespace baton::agent {
namespace {

class ComputeExecutor final : public Executor {
 public:
  Result<ProgramPlan> plan(const std::string& payload, const std::string&) const override {
    BATON_RETURN_IF_ERROR(parse_calculation(payload).status());
    // This path still works after an upgrade has replaced the file.
    return ProgramPlan{.path = "/proc/self/exe", .arguments = {kComputeProgram}, .input = payload};
  }
};

}  // namespace

MadeExecutor make_compute(const ExecutorSettings&) { return {std::make_shared<ComputeExecutor>()}; }

}  // namespace baton::agent
