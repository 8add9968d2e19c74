#include "common/net/tls/secret.h"

#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <system_error>

#include <openssl/evp.h>
#include <openssl/rand.h>

#include "common/base/check.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/text_decoder.h"

namespace baton {
namespace {

constexpr std::string_view kSecretPrefix = "baton_";
constexpr std::string_view kHexDigits = "0123456789abcdef";
constexpr std::size_t kSecretRandomBytes = 32;
constexpr std::size_t kSecretFileBytesMax = 4096;

Status unusable_secret(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

Result<std::string> read_small_file(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"),
                                                             std::fclose);
  std::string bytes(kSecretFileBytesMax + 1, '\0');
  if (file) bytes.resize(std::fread(bytes.data(), 1, bytes.size(), file.get()));
  if (!file || std::ferror(file.get()) != 0)
    return unusable_secret("it cannot be read: " + std::generic_category().message(errno));
  if (bytes.size() > kSecretFileBytesMax) return unusable_secret("it has more than 4 KiB");
  std::string text;
  TextDecoder decoder;
  BATON_RETURN_IF_ERROR(decoder.add(bytes, text));
  BATON_RETURN_IF_ERROR(decoder.end(text));
  return text;
}

}  // namespace

std::string make_secret() {
  std::array<unsigned char, kSecretRandomBytes> bytes{};
  BATON_CHECK(RAND_priv_bytes(bytes.data(), bytes.size()) == 1);
  return std::string(kSecretPrefix) + to_hex(std::string(bytes.begin(), bytes.end()));
}

std::string hash_of_secret(std::string_view secret) {
  std::array<unsigned char, kSecretHashBytes> hash{};
  BATON_CHECK(
      EVP_Digest(secret.data(), secret.size(), hash.data(), nullptr, EVP_sha256(), nullptr) == 1);
  return {hash.begin(), hash.end()};
}

std::string to_hex(std::string_view bytes) {
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    text += kHexDigits[byte >> 4];
    text += kHexDigits[byte & 15];
  }
  return text;
}

Result<std::string> parse_secret(std::string_view text) {
  text = trimmed(text);
  if (text.empty()) return unusable_secret("it is empty");
  if (text.size() == kSecretPrefix.size() + 2 * kSecretRandomBytes &&
      text.starts_with(kSecretPrefix) &&
      text.find_first_not_of(kHexDigits, kSecretPrefix.size()) == std::string_view::npos)
    return std::string(text);
  return unusable_secret(
      "a secret is baton_ and 64 hex digits, as `baton secret add` prints it, and nothing else");
}

Result<std::string> read_secret_file(const std::string& path) {
  const Result<std::string> text = read_small_file(path);
  Result<std::string> secret = text.ok() ? parse_secret(text.value()) : text;
  if (secret.ok()) return secret;
  // A long run of hex digits may be a secret that was given instead of its file.
  const std::size_t prefix = path.rfind(kSecretPrefix);
  if (prefix != std::string::npos &&
      path.substr(0, path.find_first_not_of(kHexDigits, prefix + kSecretPrefix.size())).size() >
          prefix + kSecretRandomBytes)
    return unusable_secret("give the path of a file that has the secret, not the secret itself");
  return unusable_secret("the secret file " + path + ": " + secret.status().message());
}

}  // namespace baton
