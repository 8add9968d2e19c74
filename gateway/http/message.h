// Requests and responses as values, with a few text helpers.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/text/plain_text.h"

namespace baton::http {

struct Request {
  std::string method;
  std::string path;                                          // as it came, percent-encoded
  std::string query;                                         // the same, without the "?"
  std::vector<std::pair<std::string, std::string>> headers;  // names in lower case, each once
  std::string body;
  bool keep_alive = false;
  bool old_version = false;  // HTTP/1.0
  // What a proxy has cut from the front of the path, if it says so: "/baton", or empty.
  std::optional<std::string> prefix;

  // Null when there is none.
  [[nodiscard]] const std::string* find_header(std::string_view name) const;
  // Empty when there is none.
  [[nodiscard]] std::string_view header(std::string_view name) const;
};

inline constexpr std::string_view kJsonType = "application/json";
inline constexpr std::string_view kTextType = "text/plain; charset=utf-8";
inline constexpr std::string_view kBytesType = "application/octet-stream";

struct Response {
  int status = 200;
  std::string_view content_type = {};  // always a constant: users never choose it
  std::string body = {};
  std::string headers = {};  // lines, made by add_header()
  std::string_view caching = "no-store";
  bool gzipped = false;  // the body is compressed already
};

// Control characters in the value become spaces, so that no text can begin another header.
void add_header(std::string& headers, std::string_view name, std::string_view value);
std::string_view reason_phrase(int status);

std::string_view unquoted(std::string_view text);  // The value of a header may be quoted.
// A "%" without two hex digits stays as it is.
std::string percent_decoded(std::string_view text, bool plus_is_space);

}  // namespace baton::http
