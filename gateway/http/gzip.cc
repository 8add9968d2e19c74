#include "gateway/http/gzip.h"

#include <boost/beast/http/rfc7230.hpp>
#include <zlib.h>

#include "common/base/status.h"

namespace baton::http {

bool accepts_gzip(const Request& request) {
  for (const auto& [coding, parameters] :
       boost::beast::http::ext_list(request.header("accept-encoding"))) {
    if (lower_case(coding) != "gzip") continue;
    for (const auto& [name, value] : parameters) {
      if (name == "q") return value.find_first_not_of("0.") != std::string_view::npos;
    }
    return true;
  }
  return false;
}

std::string gzip(std::string_view bytes, int level) {
  constexpr int kWithGzipHeader = MAX_WBITS + 16;
  z_stream stream{};
  BATON_CHECK(deflateInit2(&stream, level, Z_DEFLATED, kWithGzipHeader, 8, Z_DEFAULT_STRATEGY) ==
              Z_OK);
  std::string packed(deflateBound(&stream, bytes.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  BATON_CHECK(deflate(&stream, Z_FINISH) == Z_STREAM_END);
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  return packed;
}

}  // namespace baton::http
