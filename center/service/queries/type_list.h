// Joins the figures of the types with what the workers know, for the query TypeList and for the metrics.
#pragma once

#include <vector>

#include "center/core/ledger.h"
#include "center/service/figures/type_keeper.h"
#include "center/service/figures/type_metrics.h"
#include "center/service/workers/type_coverage.h"
#include "common/base/application_values.h"

namespace baton::center {

// Returns a page that fits into a frame, with `end` unset. If not all types fit, those with figures go
// first. If `sees` is set, it chooses the queues. `now` is the keeper's time.
client::TypePage list_types(const Ledger& ledger, TypeKeeper& keeper, const TypeCoverage& coverage,
                            const client::TypeFilter& filter, const Ledger::Sees& sees, Millis now);

// Returns the types that have a place.
std::vector<TypeMetrics> measure_types(const Ledger& ledger, TypeKeeper& keeper,
                                       const TypeCoverage& coverage, Millis now);

}  // namespace baton::center
