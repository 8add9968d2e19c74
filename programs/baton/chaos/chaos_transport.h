// Wraps the transport of a manager, and does to its clients' connections what a Chaos decides.
//
// The doors are such clients. Links between daemons are left alone. A client sees nothing that the
// protocol does not allow: it might be slow, or stand still itself.
#pragma once

#include <memory>

#include "common/net/transport.h"
#include "programs/baton/chaos/chaos.h"

namespace baton::commands {

// Both arguments must outlive the result and its connections.
std::unique_ptr<Transport> with_chaos(Chaos& chaos, Transport& inner);

}  // namespace baton::commands
