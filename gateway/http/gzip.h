// gzip for responses that are large.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "gateway/http/message.h"

namespace baton::http {

// Less than this fits a packet or two anyway.
inline constexpr std::size_t kGzipBytesMin = 2048;
// Compressing holds the loop for about 30 ms per MiB. Beyond the first size it is done only while
// the loop has time, and beyond the second never.
inline constexpr std::size_t kGzipBytesMaxIfBusy = std::size_t{128} << 10;
inline constexpr std::size_t kGzipBytesMax = std::size_t{2} << 20;

bool accepts_gzip(const Request& request);
// `level`: 1 is quick, 9 is small.
std::string gzip(std::string_view bytes, int level);

}  // namespace baton::http
