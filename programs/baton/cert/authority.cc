#include "programs/baton/cert/authority.h"

#include <algorithm>
#include <utility>

#include <arpa/inet.h>
#include <openssl/bn.h>
#include <openssl/pem.h>

#include "common/base/check.h"

namespace baton::cert {
namespace {

constexpr Millis kAuthorityLife = std::chrono::days(3650);
constexpr Millis kBackdated = std::chrono::days(1);  // for machines whose clocks are behind
constexpr int kSerialBits = 127;
constexpr int kCommonNameBytesMax = 64;

PrivateKey new_key() {
  PrivateKey key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  BATON_CHECK(key != nullptr);
  return key;
}

Certificate new_certificate(const std::string& common_name, EVP_PKEY& key, WallTime now,
                            WallTime until) {
  Certificate made(X509_new());
  const Owned<BIGNUM, BN_free> serial(BN_new());
  BATON_CHECK(made && serial && BN_rand(serial.get(), kSerialBits, 0, 0) == 1);
  X509_set_version(made.get(), X509_VERSION_3);
  BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(made.get()));
  // A short certificate must not begin with most of its lifetime gone, or it would raise an alert.
  const auto backdated_ms = std::min<std::int64_t>(kBackdated.count(), until.ms - now.ms);
  ASN1_TIME_set(X509_getm_notBefore(made.get()), (now.ms - backdated_ms) / 1000);
  ASN1_TIME_set(X509_getm_notAfter(made.get()), until.ms / 1000);
  X509_NAME_add_entry_by_NID(X509_get_subject_name(made.get()), NID_commonName, MBSTRING_ASC,
                             reinterpret_cast<const unsigned char*>(common_name.data()),
                             std::min(static_cast<int>(common_name.size()), kCommonNameBytesMax),
                             -1, 0);
  X509_set_pubkey(made.get(), &key);
  return made;
}

// The values are in the notation of OpenSSL's config files.
void sign(X509& certificate, X509& issuer, EVP_PKEY& issuer_key,
          std::vector<std::pair<int, std::string>> extensions) {
  X509_set_issuer_name(&certificate, X509_get_subject_name(&issuer));
  X509V3_CTX context{};
  X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
  extensions.emplace_back(NID_subject_key_identifier, "hash");
  if (&issuer != &certificate) extensions.emplace_back(NID_authority_key_identifier, "keyid");
  for (const auto& [type, value] : extensions) {
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_conf_nid(nullptr, &context, type, value.c_str()));
    BATON_CHECK(extension && X509_add_ext(&certificate, extension.get(), -1) == 1);
  }
  BATON_CHECK(X509_sign(&certificate, &issuer_key, nullptr) > 0);
}

std::string take_text(BIO& memory) {
  std::string text(BIO_ctrl_pending(&memory), '\0');
  BIO_read(&memory, text.data(), static_cast<int>(text.size()));
  return text;
}

KeyPair as_pem(const X509& certificate, const EVP_PKEY& key) {
  const Owned<BIO, BIO_free> memory(BIO_new(BIO_s_mem()));
  BATON_CHECK(PEM_write_bio_X509(memory.get(), &certificate) == 1);
  std::string first = take_text(*memory);
  BATON_CHECK(PEM_write_bio_PrivateKey(memory.get(), &key, nullptr, nullptr, 0, nullptr, nullptr) ==
              1);
  return {std::move(first), take_text(*memory)};
}

}  // namespace

Authority Authority::found(const std::string& cluster, WallTime now) {
  Authority authority;
  authority.key_ = new_key();
  // The time tells it from its successor.
  authority.certificate_ =
      new_certificate("Baton authority " + std::to_string(now.ms) + " of " + cluster,
                      *authority.key_, now, {now.ms + kAuthorityLife.count()});
  sign(*authority.certificate_, *authority.certificate_, *authority.key_,
       {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
        {NID_key_usage, "critical,keyCertSign"}});
  return authority;
}

Result<Authority> Authority::read(const std::string& folder) {
  const std::string certificate_path = folder + "/ca.crt";
  const std::string key_path = folder + "/ca.key";
  BATON_ASSIGN_OR_RETURN(const std::string certificates, read_pem_file(certificate_path));
  BATON_ASSIGN_OR_RETURN(const std::string key, read_pem_file(key_path));
  Authority authority;
  BATON_ASSIGN_OR_RETURN(authority.key_, parse_private_key(key, key_path));
  BATON_ASSIGN_OR_RETURN(auto all, parse_certificates(certificates, certificate_path));
  for (Certificate& certificate : all) {
    if (X509_check_private_key(certificate.get(), authority.key_.get()) != 1) continue;
    authority.certificate_ = std::move(certificate);
    return authority;
  }
  return Status(ErrorCode::kInvalidArgument, key_path + " is not the key of " + certificate_path);
}

KeyPair Authority::issue(const Principal& principal, const std::vector<std::string>& hosts,
                         WallTime now, Millis valid_for) const {
  std::string names = "URI:" + principal.uri();
  for (const std::string& host : hosts) names += (is_ip_address(host) ? ",IP:" : ",DNS:") + host;
  const PrivateKey key = new_key();
  const Certificate certificate =
      new_certificate(std::string(to_string(principal.role)) + " " + principal.name, *key, now,
                      std::min(WallTime{now.ms + valid_for.count()}, expires()));
  const bool serves = principal.role != Principal::Role::kUser;
  sign(*certificate, *certificate_, *key_,
       {{NID_basic_constraints, "critical,CA:FALSE"},
        {NID_key_usage, "critical,digitalSignature"},
        {NID_ext_key_usage, serves ? "serverAuth,clientAuth" : "clientAuth"},
        {NID_subject_alt_name, names}});
  return as_pem(*certificate, *key);
}

KeyPair Authority::own() const { return as_pem(*certificate_, *key_); }

bool is_ip_address(const std::string& host) {
  in6_addr ignored{};
  return ::inet_pton(host.find(':') == std::string::npos ? AF_INET : AF_INET6, host.c_str(),
                     &ignored) == 1;
}

}  // namespace baton::cert
