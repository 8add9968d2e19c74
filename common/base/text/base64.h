// Base64 (RFC 4648), for bytes inside JSON.
#pragma once

#include <string>
#include <string_view>

#include "common/base/status.h"

namespace baton {

std::string encode_base64(std::string_view bytes);
// Accepts the standard alphabet with padding. Returns invalid_argument for anything else.
Result<std::string> decode_base64(std::string_view text);

}  // namespace baton
