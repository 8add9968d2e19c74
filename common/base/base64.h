// Base64 (RFC 4648), for bytes inside JSON.
#pragma once

#include <string>
#include <string_view>

#include "common/base/status.h"

namespace baton {

std::string encode_base64(std::string_view bytes);
// Standard alphabet with padding; invalid_argument for anything else.
Result<std::string> decode_base64(std::string_view text);

}  // namespace baton
