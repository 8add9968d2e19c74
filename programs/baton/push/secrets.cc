#include "programs/baton/push/secrets.h"

#include <algorithm>
#include <charconv>

#include "common/base/text/base64.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton::push {
namespace {

// Shorter words of a header or URL, such as a version, would also match much that is no secret.
constexpr std::size_t kSecretWordBytesMin = 4;
constexpr std::size_t kSecretPathPartBytesMin = 8;

std::string_view without_scheme(std::string_view url) {
  const std::size_t end = url.find_first_of(":/?#@");
  return end != std::string_view::npos && url.substr(end).starts_with("://") ? url.substr(end + 3)
                                                                             : url;
}

std::string percent_decoded(std::string_view text) {
  std::string decoded;
  for (; !text.empty(); text.remove_prefix(1)) {
    auto byte = static_cast<unsigned char>(text.front());
    unsigned char escaped = 0;
    if (byte == '%' && text.size() >= 3 &&
        std::from_chars(text.data() + 1, text.data() + 3, escaped, 16).ptr == text.data() + 3) {
      byte = escaped;
      text.remove_prefix(2);
    }
    decoded += static_cast<char>(byte);
  }
  return decoded;
}

}  // namespace

void Secrets::add_url(std::string_view url) {
  url = without_scheme(url);
  const std::size_t host_end = std::min(url.find_first_of("/?#"), url.size());
  // Error pages repeat the path and the query, in which many services expect their key.
  std::string_view query = url.substr(host_end, url.find('#', host_end) - host_end);
  const auto add = [this](std::string_view part) {
    if (part.size() < kSecretWordBytesMin) return;
    secrets_.emplace_back(part);
    secrets_.push_back(percent_decoded(part));
  };
  std::string_view path = take_until(query, '?');
  add(path);
  while (!path.empty()) {
    if (const std::string_view part = take_until(path, '/'); part.size() >= kSecretPathPartBytesMin)
      add(part);
  }
  while (!query.empty()) {
    const std::string_view field = take_until(query, '&');
    add(field.substr(field.find('=') + 1));  // This is the whole field if it has no name.
  }

  const std::size_t at = url.substr(0, host_end).rfind('@');
  if (at == std::string_view::npos) return;
  std::string_view password = url.substr(0, at);
  const std::string_view user = take_until(password, ':');
  secrets_.push_back(encode_base64(percent_decoded(user) + ":" + percent_decoded(password)));
  // Some services take a key as the user's name, without a password.
  if (password.empty()) password = user;
  secrets_.emplace_back(password);
  secrets_.push_back(percent_decoded(password));
}

void Secrets::add_header_value(std::string_view value) {
  while (!value.empty()) {
    const std::string_view word = value.substr(0, value.find_first_of(" \t,;=\""));
    if (word.size() >= kSecretWordBytesMin) secrets_.emplace_back(word);
    value.remove_prefix(std::min(word.size() + 1, value.size()));
  }
}

// A secret is hidden even if the cut goes through it, or if it overlaps another.
std::string Secrets::quote(std::string_view text, std::size_t bytes_max) const {
  std::string quoted;
  std::size_t hidden_until = 0;
  for (std::size_t at = 0, end = utf8_cut(text, bytes_max).size(); at < end; ++at) {
    const bool was_hidden = at < hidden_until;
    for (const std::string& secret : secrets_) {
      if (text.substr(at).starts_with(secret))
        hidden_until = std::max(hidden_until, at + secret.size());
    }
    if (at >= hidden_until) {
      quoted += text[at];
    } else if (!was_hidden) {
      quoted += "***";
    }
  }
  return std::string(trimmed(visible(quoted)));
}

bool has_stray_at_sign(std::string_view url) {
  url = without_scheme(url);
  const std::size_t at = url.rfind('@');
  return at != std::string_view::npos && url.find_first_of("/?#@") < at;
}

}  // namespace baton::push
