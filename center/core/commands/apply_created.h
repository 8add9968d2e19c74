// Applies the commands that report new tasks and the progress of their producers.
#pragma once

#include "center/core/tables/work.h"

namespace baton::center {

CreatedOutcome apply_created(Work& work, Sender sender, const Created& command);
SimpleOutcome apply_producer_done(Work& work, const ProducerDone& command);

}  // namespace baton::center
