// The TLS of a program that may start at any moment, also while its certificate is being renewed.
#pragma once

#include <functional>
#include <memory>

#include "common/net/tls/tls.h"

namespace baton {

// Returns what `load` does, but tries it again for up to a second. The files are replaced one after
// the other, and a program that starts in between has no earlier ones to go on with.
Result<std::shared_ptr<Tls>> await_tls(const std::function<Result<std::shared_ptr<Tls>>()>& load);

}  // namespace baton
