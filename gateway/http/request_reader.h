// RequestReader: one request out of a connection's bytes, by Beast's parser and within limits.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

#include "gateway/http/message.h"
#include "gateway/http/problem.h"

namespace baton::http {

inline constexpr std::size_t kHeaderBytesMax = std::size_t{32} << 10;

class RequestReader {
 public:
  explicit RequestReader(std::size_t body_bytes_max);
  ~RequestReader();

  // Consumes the front of `bytes`. Pass the rest again when more has arrived. After a problem the
  // start of the next request is unknown.
  std::optional<Problem> read(std::string_view& bytes);

  [[nodiscard]] bool has_header() const;
  [[nodiscard]] bool done() const;
  [[nodiscard]] Request& request();  // may be incomplete

 private:
  class Parser;
  const std::size_t body_bytes_max_;
  const std::unique_ptr<Parser> parser_;
  std::size_t header_bytes_ = 0;
};

}  // namespace baton::http
