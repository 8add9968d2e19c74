#include "backup/checksum.h"

#include <array>

#include <openssl/evp.h>

#include "common/base/check.h"

namespace baton::backup {

// The calls of OpenSSL fail only if memory is exhausted or the library is broken.
Checksum::Checksum() : context_(EVP_MD_CTX_new(), EVP_MD_CTX_free) {
  BATON_CHECK(context_ != nullptr);
  BATON_CHECK(EVP_DigestInit_ex(context_.get(), EVP_sha256(), nullptr) == 1);
}

void Checksum::add(std::string_view bytes) {
  BATON_CHECK(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1);
}

std::string Checksum::finish() {
  std::array<unsigned char, 32> hash{};
  BATON_CHECK(EVP_DigestFinal_ex(context_.get(), hash.data(), nullptr) == 1);
  return {hash.begin(), hash.end()};
}

}  // namespace baton::backup
