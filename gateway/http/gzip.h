// gzip for responses that are large.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "gateway/http/message.h"

namespace baton::http {

// Less than this fits a packet or two anyway.
inline constexpr std::size_t kGzipBytesMin = 2048;

bool accepts_gzip(const Request& request);
// `level`: 1 is quick, 9 is small.
std::string gzip(std::string_view bytes, int level);

}  // namespace baton::http
