#include "common/net/tls/certificate.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <utility>

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "common/base/text/text_decoder.h"

namespace baton {
namespace {

constexpr std::uintmax_t kPemBytesMax = 1 << 20;  // A system's bundle of authorities has 200 KiB.

Status bad_file(const std::string& path, const std::string& problem) {
  return {ErrorCode::kInvalidArgument, path + " " + problem};
}

Owned<BIO, BIO_free> reader_of(std::string_view pem) {
  ERR_clear_error();
  return Owned<BIO, BIO_free>(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
}

// Without it OpenSSL would ask at the terminal.
int no_passphrase(char*, int, int, void*) { return -1; }

// Returns the bytes of the alternative names of this type.
std::vector<std::string> names_of(const X509& certificate, int wanted) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> all(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    int type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all.get(), i), &type);
    if (type != wanted) continue;
    const auto* text = static_cast<const ASN1_STRING*>(value);
    const unsigned char* bytes = ASN1_STRING_get0_data(text);
    names.emplace_back(bytes, bytes + ASN1_STRING_length(text));
  }
  return names;
}

WallTime wall_time_of(const ASN1_TIME* written) {
  std::tm time{};
  if (ASN1_TIME_to_tm(written, &time) != 1) return {};
  return {std::int64_t{::timegm(&time)} * 1000};
}

}  // namespace

Result<std::string> read_pem_file(const std::string& path) {
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(path, error);  // fails for a pipe too
  if (error == std::errc::no_such_file_or_directory)
    return Status(ErrorCode::kNotFound, path + " is missing");
  if (error) return bad_file(path, "cannot be read: " + error.message());
  if (size > kPemBytesMax) return bad_file(path, "has more than 1 MiB");
  std::ifstream file(path, std::ios::binary);
  if (!file) return bad_file(path, std::string("cannot be read: ") + std::strerror(errno));
  std::string bytes(size, '\0');
  file.read(bytes.data(), static_cast<std::streamsize>(size));
  bytes.resize(static_cast<std::size_t>(file.gcount()));
  TextDecoder decoder;
  std::string text;
  if (decoder.add(bytes, text).ok() && decoder.end(text).ok()) return text;
  return bad_file(path, "is not text");
}

Result<std::vector<Certificate>> parse_certificates(std::string_view pem, const std::string& path) {
  // The reader would skip it without a word.
  if (pem.find("-----BEGIN TRUSTED CERTIFICATE-----") != std::string_view::npos)
    return bad_file(path, "has a TRUSTED CERTIFICATE; remove it, or put a plain one in its place");
  const auto reader = reader_of(pem);
  std::vector<Certificate> certificates;
  while (X509* next = PEM_read_bio_X509(reader.get(), nullptr, no_passphrase, nullptr))
    certificates.emplace_back(next);
  const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  const std::string reason = take_openssl_reason();
  if (!at_end) return bad_file(path, "has a damaged certificate: " + reason);
  if (certificates.empty())
    return bad_file(path, "has no certificate in PEM form (-----BEGIN CERTIFICATE-----)");
  return certificates;
}

Result<PrivateKey> parse_private_key(std::string_view pem, const std::string& path) {
  PrivateKey key(PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, no_passphrase, nullptr));
  ERR_clear_error();
  if (key) return key;
  return bad_file(path, pem.find("ENCRYPTED") != std::string_view::npos
                            ? "has a passphrase; `openssl pkey` removes it"
                            : "has no private key in PEM form (-----BEGIN PRIVATE KEY-----)");
}

std::optional<Principal> principal_of(const X509& certificate) {
  std::optional<Principal> found;
  for (const std::string& uri : names_of(certificate, GEN_URI)) {
    std::optional<Principal> principal = parse_principal(uri);
    if (principal && std::exchange(found, principal)) return std::nullopt;
  }
  return found;
}

std::vector<std::string> hosts_of(const X509& certificate) {
  std::vector<std::string> hosts = names_of(certificate, GEN_DNS);
  for (const std::string& bytes : names_of(certificate, GEN_IPADD)) {
    if (bytes.size() != sizeof(in_addr) && bytes.size() != sizeof(in6_addr)) continue;
    const int family = bytes.size() == sizeof(in_addr) ? AF_INET : AF_INET6;
    std::string text(INET6_ADDRSTRLEN, '\0');
    hosts.emplace_back(::inet_ntop(family, bytes.data(), text.data(), INET6_ADDRSTRLEN));
  }
  return hosts;
}

std::string subject_of(const X509& certificate) {
  std::array<char, 256> text{};
  X509_NAME_oneline(X509_get_subject_name(&certificate), text.data(), text.size());
  return text.data();
}

WallTime start_of(const X509& certificate) {
  return wall_time_of(X509_get0_notBefore(&certificate));
}
WallTime expiry_of(const X509& certificate) {
  return wall_time_of(X509_get0_notAfter(&certificate));
}

std::string take_openssl_reason() {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return reason == nullptr ? "unknown reason" : reason;
}

}  // namespace baton
