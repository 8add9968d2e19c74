#include "gateway/http/request_reader.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include <boost/beast/http/basic_parser.hpp>

#include "common/base/text/duration_text.h"
#include "common/base/text/plain_text.h"

namespace baton::http {

namespace beast = boost::beast;

namespace {

// Reads X-Forwarded-Prefix, to which each proxy adds its part. The result goes into links, so
// anything but a plain path is ignored: "//other.example" would name another host.
std::optional<std::string> prefix_in(std::string_view header) {
  constexpr std::size_t kPrefixBytesMax = 200;
  constexpr std::string_view kPathBytes = "abcdefghijklmnopqrstuvwxyz0123456789/-._~%+:@=";
  std::string prefix;
  while (!header.empty()) {
    const std::string_view part = trimmed(take_until(header, ','));
    if (!part.starts_with('/')) return std::nullopt;
    prefix += part.substr(0, part.find_last_not_of('/') + 1);
  }
  const bool plain = prefix.size() <= kPrefixBytesMax && !prefix.starts_with("//") &&
                     lower_case(prefix).find_first_not_of(kPathBytes) == std::string::npos;
  return plain ? std::optional(prefix) : std::nullopt;
}

}  // namespace

class RequestReader::Parser final : public beast::http::basic_parser<true> {
 public:
  Request request;

 private:
  using Text = beast::string_view;
  using Error = beast::error_code;
  static constexpr std::size_t kHeadersMax = 128;
  bool absolute_ = false;

  void on_request_impl(beast::http::verb, Text method, Text whole, int version, Error&) override {
    std::string_view target = whole;
    request.method = method;
    std::string_view path = take_until(target, '?');
    // In the absolute form, http://host/path, the host takes the place of Host (RFC 9112, 3.2.2).
    const std::string scheme = lower_case(path.substr(0, path.find('/') + 2));
    if (scheme == "http://" || scheme == "https://") {
      path.remove_prefix(scheme.size());
      request.headers.emplace_back("host", take_until(path, '/'));
      request.path = "/";
      absolute_ = true;
    }
    request.path += path;
    request.query = target;
    request.old_version = version < 11;
  }

  void on_field_impl(beast::http::field, Text name, Text value, Error& error) override {
    if (is_header_done()) return;  // ignore trailers
    std::string lower = lower_case(name);
    if (absolute_ && lower == "host") return;
    for (auto& [known, values] : request.headers) {
      if (known != lower) continue;
      values.append(lower == "cookie" ? "; " : ", ").append(value);
      return;
    }
    if (request.headers.size() >= kHeadersMax) error = beast::http::error::header_limit;
    request.headers.emplace_back(std::move(lower), value);
  }

  void on_header_impl(Error& error) override {
    // Beast treats an unknown encoding as "no body", but a proxy in front of us might not.
    const std::string* encoding = request.find_header("transfer-encoding");
    if (encoding != nullptr && lower_case(*encoding) != "chunked")
      error = beast::http::error::bad_transfer_encoding;
    if (const std::string* prefix = request.find_header("x-forwarded-prefix"))
      request.prefix = prefix_in(*prefix);
  }

  std::size_t on_body_impl(Text body, Error&) override {
    request.body.append(body);
    return body.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t, Text body, Error& error) override {
    return on_body_impl(body, error);
  }

  void on_response_impl(int, Text, int, Error&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, Error&) override {}
  void on_chunk_header_impl(std::uint64_t, Text, Error&) override {}
  void on_finish_impl(Error&) override {}
};

namespace {

Problem header_too_large() {
  return {{ErrorCode::kTooLarge,
           "the header has more than 128 fields or " + bytes_text(kHeaderBytesMax)},
          "Send fewer or shorter headers, and long values in the body.",
          431};
}

Problem not_http(std::string why) {
  return {wrong("this is not an HTTP/1.1 request: " + why),
          "Use http://, not https://, and %20 for a space. The baton program speaks to the port of "
          "--listen."};
}

}  // namespace

RequestReader::RequestReader(std::size_t body_bytes_max)
    : body_bytes_max_(body_bytes_max), parser_(std::make_unique<Parser>()) {
  parser_->header_limit(kHeaderBytesMax);
  parser_->body_limit(body_bytes_max);
}

RequestReader::~RequestReader() = default;

std::optional<Problem> RequestReader::read(std::string_view& bytes) {
  while (!bytes.empty() && !done()) {
    const bool in_header = !has_header();
    beast::error_code error;
    const std::size_t used =
        parser_->put(boost::asio::const_buffer(bytes.data(), bytes.size()), error);
    bytes.remove_prefix(used);
    // Beast's limit applies to each piece separately and ignores bytes between chunks.
    if (in_header) header_bytes_ += used;
    const bool needs_more = error == beast::http::error::need_more;
    if (error == beast::http::error::header_limit ||
        header_bytes_ + (needs_more ? bytes.size() : 0) > kHeaderBytesMax)
      return header_too_large();
    if (error == beast::http::error::body_limit)
      return Problem{
          {ErrorCode::kTooLarge, "the body has more than " + bytes_text(body_bytes_max_)}};
    if (needs_more) {
      const bool bare_ends = in_header && bytes.ends_with("\n\n");
      return bare_ends ? std::optional(not_http("its lines end without a carriage return"))
                       : std::nullopt;
    }
    if (error) return not_http(error.message());
  }
  if (done()) parser_->request.keep_alive = parser_->keep_alive();
  return std::nullopt;
}

bool RequestReader::has_header() const { return parser_->is_header_done(); }
bool RequestReader::done() const { return parser_->is_done(); }
Request& RequestReader::request() { return parser_->request; }

}  // namespace baton::http
