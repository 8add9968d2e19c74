#include "common/net/tls/tls_context.h"

#include <algorithm>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "common/net/tls/certificate.h"

namespace baton {
namespace {

constexpr int kReadsMax = 3;
constexpr int kIssuersMax = 8;             // Authorities may have signed each other.
constexpr long kChainBytesMax = 32 << 10;  // what a stranger can make us parse
// Browsers offer only certificates of the authorities that we name. A system's bundle is too long.
constexpr std::size_t kAuthoritiesNamedMax = 8;
// The first is the fastest with AES instructions, and strong enough for the keys' curve.
constexpr const char* kCiphers =
    "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
// Only those with forward secrecy and authenticated encryption.
constexpr const char* kCiphersOf12 = "ECDHE+AESGCM:ECDHE+CHACHA20";

Status unusable(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

Result<TlsFiles> read_once(const std::string& directory) {
  Result<std::string> authorities = read_pem_file(directory + "/ca.crt");
  if (!authorities.ok()) return unusable(authorities.status().message());
  TlsFiles files{directory, std::move(authorities).value(), {}, {}};
  for (const auto& [name, text] :
       {std::pair("/tls.crt", &files.certificate), std::pair("/tls.key", &files.key)}) {
    Result<std::string> read = read_pem_file(directory + name);
    if (read.ok()) {
      *text = std::move(read).value();
    } else if (read.status().code() != ErrorCode::kNotFound) {
      return read.status();
    }
  }
  return files;
}

// Keeps the system's choice of key exchanges, except for those in finite fields. With one of them any
// caller could take a hundred times the processor time of a curve.
void refuse_finite_fields(SSL_CTX* context) {
  static const auto kUsual = SSL_CTX_get_security_callback(context);
  SSL_CTX_set_security_callback(context, [](const SSL* ssl, const SSL_CTX* of, int question,
                                            int bits, int nid, void* other, void* data) {
    const bool is_group =
        (static_cast<unsigned>(question) & SSL_SECOP_OTHER_TYPE) == SSL_SECOP_OTHER_CURVE;
    if (is_group && nid >= NID_ffdhe2048 && nid <= NID_ffdhe8192) return 0;
    return kUsual(ssl, of, question, bits, nid, other, data);
  });
}

void configure(SSL_CTX* context) {
  refuse_finite_fields(context);
  SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
  SSL_CTX_set_ciphersuites(context, kCiphers);
  SSL_CTX_set_cipher_list(context, kCiphersOf12);
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
  // A resumed session would outlive a change of the authorities.
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_max_cert_list(context, kChainBytesMax);
  // A server asks for a certificate, and goes on without one. What that allows is admission.h's.
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
}

Validity validity_of(const X509& certificate) {
  return {start_of(certificate), expiry_of(certificate)};
}

// Looks at the authority and at the trusted ones above it.
Validity first_end_from(X509* authority, X509_STORE_CTX& trusted) {
  Validity end = validity_of(*authority);
  Certificate above;
  for (int i = 0; i < kIssuersMax && X509_self_signed(authority, 0) != 1; ++i) {
    if (X509_STORE_CTX_get1_issuer(&authority, &trusted, authority) != 1) break;
    above.reset(authority);
    end = std::min(end, validity_of(*above));
  }
  ERR_clear_error();
  return end;
}

}  // namespace

// A link may be swapped between two of the files, so they are read until they stay the same.
Result<TlsFiles> TlsFiles::read(const std::string& directory) {
  Result<TlsFiles> files = read_once(directory);
  for (int reads = 1; reads < kReadsMax; ++reads) {
    const Result<TlsFiles> before = std::exchange(files, read_once(directory));
    if (before.ok() && files.ok() && before.value() == files.value()) break;
  }
  return files;
}

Result<TlsContext::Ptr> TlsContext::make(TlsFiles files, Principal::Role role) {
  // A client's thread may still run when its program exits.
  OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);
  const std::shared_ptr<TlsContext> context(new TlsContext());
  context->files_ = std::move(files);
  context->native_.reset(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  if (!context->native_) return Status(ErrorCode::kInternal, "OpenSSL: " + take_openssl_reason());
  configure(context->native());
  BATON_RETURN_IF_ERROR(context->trust_authorities());
  const bool is_daemon = role != Principal::Role::kUser;
  if (is_daemon || context->files_.certificate || context->files_.key)
    BATON_RETURN_IF_ERROR(context->use_own_pair());
  if (is_daemon) BATON_RETURN_IF_ERROR(context->check_daemon(role));
  return Ptr(context);
}

Status TlsContext::check_as_caller() const { return check_chain(X509_PURPOSE_SSL_CLIENT).status(); }

std::string TlsContext::problem_at(WallTime now) const {
  if (now < std::min(validity_, authority_validity_).until) return "";
  return "this daemon's certificate or its issuer has expired";
}

Status TlsContext::trust_authorities() {
  BATON_ASSIGN_OR_RETURN(const auto all, parse_certificates(files_.authorities, path("ca.crt")));
  X509_STORE* store = SSL_CTX_get_cert_store(native());
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);  // ca.crt need not be a company's root.
  for (const Certificate& authority : all) {
    X509_STORE_add_cert(store, authority.get());
    if (all.size() <= kAuthoritiesNamedMax) SSL_CTX_add_client_CA(native(), authority.get());
  }
  return {};
}

Status TlsContext::use_own_pair() {
  if (!files_.certificate) return unusable(path("tls.crt") + " is missing");
  if (!files_.key) return unusable(path("tls.key") + " is missing");
  BATON_ASSIGN_OR_RETURN(const auto chain,
                         parse_certificates(*files_.certificate, path("tls.crt")));
  BATON_ASSIGN_OR_RETURN(const PrivateKey key, parse_private_key(*files_.key, path("tls.key")));
  if (X509_check_private_key(chain.front().get(), key.get()) != 1) {
    ERR_clear_error();
    return unusable(path("tls.key") + " is not the key of the first certificate in " +
                    path("tls.crt"));
  }
  validity_ = validity_of(*chain.front());
  bool taken = SSL_CTX_use_cert_and_key(native(), chain.front().get(), key.get(), nullptr, 1) == 1;
  for (std::size_t i = 1; taken && i < chain.size(); ++i)
    taken = SSL_CTX_add1_chain_cert(native(), chain[i].get()) == 1;
  return taken ? Status() : unusable(path("tls.crt") + " is refused: " + take_openssl_reason());
}

Status TlsContext::check_daemon(Principal::Role role) {
  const X509& own = *SSL_CTX_get0_certificate(native());
  const std::optional<Principal> named = principal_of(own);
  if (!named || named->role != role) {
    return unusable(path("tls.crt") + " needs one URI baton://CLUSTER/" +
                    std::string(to_string(role)) + "/NAME among its alternative names" +
                    (named ? ", but has " + named->uri() : ""));
  }
  principal_ = *named;
  BATON_RETURN_IF_ERROR(check_chain(X509_PURPOSE_SSL_SERVER).status());
  BATON_ASSIGN_OR_RETURN(authority_validity_, check_chain(X509_PURPOSE_SSL_CLIENT));
  return {};
}

Result<Validity> TlsContext::check_chain(int purpose) const {
  STACK_OF(X509)* between = nullptr;
  SSL_CTX_get0_chain_certs(native(), static_cast<void*>(&between));
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
  X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(native()),
                      SSL_CTX_get0_certificate(native()), between);
  X509_STORE_CTX_set_purpose(check.get(), purpose);
  if (X509_verify_cert(check.get()) != 1) {
    ERR_clear_error();
    const int error = X509_STORE_CTX_get_error(check.get());
    const bool by_clock =
        error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID;
    const char* uses =
        principal_.name.empty() ? "; it needs clientAuth" : "; it needs serverAuth and clientAuth";
    return Status{by_clock ? ErrorCode::kUnavailable : ErrorCode::kInvalidArgument,
                  path("tls.crt") + " does not pass with " + path("ca.crt") + ": " +
                      X509_verify_cert_error_string(error) +
                      (X509_STORE_CTX_get_error_depth(check.get()) > 0 ? ", at an authority" : "") +
                      (error == X509_V_ERR_INVALID_PURPOSE ? uses : "")};
  }
  const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(check.get());
  const int top = sk_X509_num(chain) - 1;
  Validity first = first_end_from(sk_X509_value(chain, top), *check);
  for (int i = 1; i < top; ++i) first = std::min(first, validity_of(*sk_X509_value(chain, i)));
  // That chain ends at the first authority in ca.crt. A client may need all that we send.
  for (int i = 0; i < sk_X509_num(between); ++i)
    first = std::min(first, first_end_from(sk_X509_value(between, i), *check));
  return first;
}

}  // namespace baton
