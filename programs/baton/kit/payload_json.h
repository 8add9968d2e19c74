// Stores bytes in JSON: valid UTF-8 as a string under `key`, anything else as base64 under
// `key_base64`.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "common/base/status.h"

namespace baton::commands {

using Json = nlohmann::ordered_json;

// Adds `key` or `key_base64` to `object`.
void put_bytes(Json& object, const std::string& key, std::string_view bytes);
// The inverse of put_bytes(). `object` must contain one of the two keys and nothing else.
Result<std::string> take_bytes(const Json& object, const std::string& key);

}  // namespace baton::commands
