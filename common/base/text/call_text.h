// Writes a task as the call that it stands for, such as send_invoice(customer=4875).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace baton {

// call_text() needs no more of a payload than this.
inline constexpr std::uint32_t kCallPayloadBytes = 4096;

// Returns one line without control characters, in which the arguments take about `width` bytes at most.
// "…" stands for what is left out, and "***" for the value of a field that is named like a secret.
// `payload` may be only the start of a payload, and is unset if that could not be read.
std::string call_text(std::string_view type, std::optional<std::string_view> payload,
                      std::size_t width = 120);

// Returns true for names such as "password", "api_key" or "X-Auth-Token".
bool is_secret_name(std::string_view name);
// Returns true for a text such as "https://user:secret@host", "user=ada&password=x" or "Bearer x".
bool contains_secret(std::string_view text);

}  // namespace baton
