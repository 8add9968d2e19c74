// The rows that show task types and their figures, as JSON and as the cells of a table.
#pragma once

#include <vector>

#include "common/base/application_values.h"
#include "programs/baton/kit/output.h"

namespace baton::commands {

Json figures_json(const client::TypeFigures& figures);
// The counts, and the percentiles rounded under the keys "wait" and "run".
Json figures_cells(const client::TypeFigures& figures);

// Leaves out the steps. `now` is the end of the page.
Json type_json(const client::TypeInfo& type, WallTime now);
Json type_cells(const client::TypeInfo& type);

void print_type_table(Output& out, const std::vector<client::TypeInfo>& types);

}  // namespace baton::commands
