// Reads certificates and keys from PEM, and what Baton needs to know of a certificate.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <openssl/x509v3.h>

#include "common/base/status.h"
#include "common/base/time.h"
#include "common/net/tls/principal.h"

namespace baton {

template <auto kFree>
struct FreedBy {
  void operator()(auto* object) const { kFree(object); }
};
template <class T, auto kFree>
using Owned = std::unique_ptr<T, FreedBy<kFree>>;
using Certificate = Owned<X509, X509_free>;
using PrivateKey = Owned<EVP_PKEY, EVP_PKEY_free>;

// Returns the text of a file of up to 1 MiB, as editors save it. Fails with not_found if there is
// none, and otherwise with invalid_argument.
Result<std::string> read_pem_file(const std::string& path);

// These return invalid_argument with a message that names `path`.
// Returns at least one certificate, and none if any is damaged.
Result<std::vector<Certificate>> parse_certificates(std::string_view pem, const std::string& path);
Result<PrivateKey> parse_private_key(std::string_view pem, const std::string& path);

// Returns nothing unless the certificate has exactly one URI of a principal.
std::optional<Principal> principal_of(const X509& certificate);
// Returns its host names and addresses.
std::vector<std::string> hosts_of(const X509& certificate);
std::string subject_of(const X509& certificate);  // for people
WallTime start_of(const X509& certificate);
WallTime expiry_of(const X509& certificate);

// Returns OpenSSL's reason for this thread's last failure, and forgets it.
std::string take_openssl_reason();

}  // namespace baton
