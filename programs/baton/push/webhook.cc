#include "programs/baton/push/webhook.h"

#include <array>
#include <cstddef>
#include <sstream>
#include <string_view>
#include <utility>

#include <nlohmann/json.hpp>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "common/base/check.h"
#include "common/base/status_macros.h"
#include "common/base/text/base64.h"
#include "common/base/text/utf8.h"
#include "common/net/tls/secret.h"
#include "programs/baton/push/text_file.h"

namespace baton::push {
namespace {

constexpr std::string_view kKeyPrefix = "whsec_";
constexpr std::size_t kSigningKeyBytesMin = 24;
constexpr std::size_t kSigningKeyBytesMax = 64;
constexpr std::size_t kKeyFileKibibytesMax = 4;

Status bad_keys(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

// The prefix is optional, as it is for the libraries that verify.
Result<std::string> parse_key(std::string_view text) {
  if (text.starts_with(kKeyPrefix)) text.remove_prefix(kKeyPrefix.size());
  Result<std::string> key = decode_base64(text);
  if (key.ok() && key.value().size() >= kSigningKeyBytesMin &&
      key.value().size() <= kSigningKeyBytesMax)
    return key;
  return bad_keys(
      "a key is whsec_ and 24 to 64 bytes in base64, on one line; make one with: "
      "echo whsec_$(openssl rand -base64 32)");
}

Result<SigningKeys> keys_in(const std::string& path) {
  BATON_ASSIGN_OR_RETURN(const std::string text, read_text_file(path, kKeyFileKibibytesMax));
  SigningKeys keys;
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    BATON_ASSIGN_OR_RETURN(keys.emplace_back(), parse_key(word));
  }
  if (keys.empty()) return bad_keys("it is empty");
  return keys;
}

std::string signature_of(const std::string& content, const std::string& key) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> code{};
  BATON_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                   reinterpret_cast<const unsigned char*>(content.data()), content.size(),
                   code.data(), nullptr) != nullptr);
  return "v1," + encode_base64(std::string(code.begin(), code.end()));
}

// A task has no content type of its own.
std::string content_type_of(const std::string& payload) {
  if (payload.find('\0') != std::string::npos || !is_utf8(payload))
    return "application/octet-stream";
  return nlohmann::json::accept(payload) ? "application/json" : "text/plain; charset=utf-8";
}

// Some decoders take + for a space, so it is encoded too.
std::string percent_encoded(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    if (c > ' ' && c <= '~' && c != '%' && c != '+') {
      encoded += c;
    } else {
      encoded += "%" + to_hex(std::string_view(&c, 1));
    }
  }
  return encoded;
}

}  // namespace

Result<SigningKeys> read_signing_keys(const std::string& path) {
  Result<SigningKeys> keys = keys_in(path);
  if (keys.ok()) return keys;
  if (path.starts_with(kKeyPrefix) || path.ends_with('='))
    return bad_keys(
        "--signing-key-file takes the path of a file with a valid key, not the key itself");
  return bad_keys("the signing key file " + path + ": " + keys.status().message());
}

std::vector<std::string> webhook_headers(const client::Delivery& task, const SigningKeys& keys,
                                         WallTime now) {
  const std::string id = to_string(task.task);
  const std::string seconds = std::to_string(now.ms / 1000);
  const std::string content = id + "." + seconds + "." + task.payload;
  std::string signatures;
  for (const std::string& key : keys) signatures += " " + signature_of(content, key);
  std::vector<std::string> headers{"content-type: " + content_type_of(task.payload),
                                   "webhook-id: " + id, "webhook-timestamp: " + seconds,
                                   "webhook-signature:" + signatures};
  const auto add = [&](const std::string& name, std::string_view value) {
    if (!value.empty()) headers.push_back(name + ": " + percent_encoded(value));
  };
  add("baton-token", std::to_string(task.token.value()));
  add("baton-attempt", std::to_string(task.attempt));
  add("baton-queue", task.queue);
  add("baton-task-uid", task.uid());
  add("baton-task-type", task.options.type);
  add("baton-task-name", task.options.name);
  add("baton-order-key", task.options.order_key);
  if (task.is_tombstone()) add("baton-tombstone", "1");
  return headers;
}

}  // namespace baton::push
