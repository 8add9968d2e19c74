// Helpers for files kept outside the KvStore: numbered names and format versions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/base/status.h"

namespace baton {

// Returns "DIRECTORY/PREFIX00000000000000000042". The names sort in numeric order.
std::string numbered_path(const std::string& directory, std::string_view prefix, Lsn number);

// Accepts versions 1 to `newest`. Otherwise returns unsupported_version, naming `what` and both
// versions.
Status check_format_version(const std::string& what, std::uint8_t version, std::uint8_t newest);

}  // namespace baton
