// Answers the queries that a manager makes for itself: resync, settle, live offsets, members and
// queue rules. None of them waits.
#pragma once

#include "proto/center.pb.h"

#include "center/core/ledger.h"

namespace baton::center {

// `asker` is unset if the manager has not registered. An unknown query gets invalid_argument.
v1::ChannelAnswer answer_manager_query(const Ledger& ledger, Incarnation asker,
                                       const v1::ChannelQuery& query);

}  // namespace baton::center
