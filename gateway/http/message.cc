#include "gateway/http/message.h"

#include <algorithm>
#include <charconv>
#include <ostream>  // Boost 1.81 uses it without including it

#include <boost/beast/http/status.hpp>

namespace baton::http {

const std::string* Request::find_header(std::string_view name) const {
  for (const auto& [candidate, value] : headers) {
    if (candidate == name) return &value;
  }
  return nullptr;
}

std::string_view Request::header(std::string_view name) const {
  const std::string* value = find_header(name);
  return value == nullptr ? std::string_view() : *value;
}

void add_header(std::string& headers, std::string_view name, std::string_view value) {
  headers.append(name).append(": ");
  for (const char c : value) headers += static_cast<unsigned char>(c) < ' ' ? ' ' : c;
  headers += "\r\n";
}

std::string_view reason_phrase(int status) {
  return boost::beast::http::obsolete_reason(static_cast<boost::beast::http::status>(status));
}

std::string percent_decoded(std::string_view text, bool plus_is_space) {
  std::string decoded;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char* digits = text.data() + at + 1;
    unsigned byte = 0;
    if (text[at] == '%' && at + 2 < text.size() &&
        std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      decoded += static_cast<char>(byte);
      at += 2;
    } else {
      decoded += plus_is_space && text[at] == '+' ? ' ' : text[at];
    }
  }
  return decoded;
}

std::string_view unquoted(std::string_view text) {
  const bool quoted = text.size() >= 2 && text.starts_with('"') && text.ends_with('"');
  return quoted ? text.substr(1, text.size() - 2) : text;
}

}  // namespace baton::http
