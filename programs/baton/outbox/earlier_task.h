// Finds out whether a row may be sent again to a queue with failed_keys=free.
//
// There, a key stops a second task only until the first one fails. So a row whose task exists
// counts as confirmed without being sent. A row whose key has a failed or forgotten task is refused, because that
// task may be the row's own, or an older one that the row is meant to replace.
#pragma once

#include <functional>
#include <string>

#include "client/admin.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "programs/baton/outbox/tables.h"

namespace baton::outbox {

// Returns the row with `has_task` set, with an error in place of its options, or unchanged.
// REQUIRES: the row's options are ok.
void check_earlier_task(client::Admin& admin, const std::string& queue, Row row, Duration timeout,
                        std::function<void(Result<Row>)> done);

}  // namespace baton::outbox
