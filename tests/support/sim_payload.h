// Self-identifying payloads: "<producer>/<number>:" followed by arbitrary bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/random.h"

namespace baton::sim {

struct PayloadName {
  std::uint64_t producer = 0;
  std::uint64_t number = 0;
};

std::string make_payload(PayloadName name, std::size_t bytes_max, Random& random);
// Returns nullopt if the payload does not start with a name.
std::optional<PayloadName> parse_payload(std::string_view payload);
// Returns the offsets at which payload names start in a file's bytes.
std::vector<std::size_t> payload_places(std::string_view bytes);
// Returns a hash of the whole payload.
std::uint64_t content_of(std::string_view payload);

}  // namespace baton::sim
