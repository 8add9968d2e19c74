// A sweep repeats one scenario, injecting a fault at each disk operation in turn.
//
// After a kill or a power cut, the store must open with all confirmed data, accept writes, and
// survive another power cut. The recovery is also interrupted at each of its operations, and
// repeating it must give the same state.
//
// Each kind of I/O error is injected both once and permanently. The store must report the error and
// its location, acknowledge no later request and write nothing more. After a restart on a healthy
// disk, all confirmed data must be there. After a read error the store may continue or stop, but
// must lose nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "tests/recovery/figures.h"
#include "tests/recovery/points.h"
#include "tests/recovery/store_machine.h"

namespace baton::recovery {

using MakeMachine = std::function<std::unique_ptr<StoreMachine>()>;

Figures sweep(const std::string& scenario, const MakeMachine& make, const PointOptions& options);

}  // namespace baton::recovery
