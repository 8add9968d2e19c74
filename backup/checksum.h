// Checksum: the SHA-256 of a file of a backup.
//
// A CRC would not do. The files consist of records that end in their own CRC, so two intact files
// with records of the same sizes would have the same one.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <openssl/types.h>

namespace baton::backup {

class Checksum {
 public:
  Checksum();

  void add(std::string_view bytes);
  // Returns 32 bytes. Call it once.
  [[nodiscard]] std::string finish();

 private:
  std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context_;
};

}  // namespace baton::backup
