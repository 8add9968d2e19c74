#include "common/net/tls/tls_filter.h"

#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "common/base/check.h"
#include "common/base/text/visible.h"
#include "common/net/tls/certificate.h"

namespace baton {
namespace {

// A list for ALPN. No server picks from it.
constexpr std::string_view kDaemonProtocols = "\014baton-daemon";

bool refuses_certificate(int alert) {
  return (alert >= SSL_AD_BAD_CERTIFICATE && alert <= SSL_AD_CERTIFICATE_UNKNOWN) ||
         alert == SSL_AD_UNKNOWN_CA || alert == SSL_AD_DECRYPT_ERROR ||
         alert == SSL_AD_CERTIFICATE_REQUIRED;
}

std::string as_in_certificates(std::string host) {
  host = host.substr(0, host.find('%'));  // the interface of a link-local address
  if (host.size() > 1 && host.ends_with('.')) host.pop_back();
  return host;
}

// RFC 6066 allows no address there.
void send_server_name(SSL* ssl, std::string host) {
  const Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> address(a2i_IPADDRESS(host.c_str()));
  if (!host.empty() && !address)
    SSL_ctrl(ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, host.data());
}

// Lists the hosts in the other end's certificate, also if that was refused.
std::string names_shown(const SSL* ssl) {
  constexpr std::size_t kTextBytesMax = 1024;
  const X509* shown = sk_X509_value(SSL_get0_verified_chain(ssl), 0);
  if (shown == nullptr) return "";
  std::string text;
  for (const std::string& host : hosts_of(*shown)) {
    if (text.size() > kTextBytesMax) return text + ", ...";
    text += (text.empty() ? "; it is for " : ", ") + visible(host);
  }
  return text.empty() ? "; it has no host among its alternative names" : text;
}

}  // namespace

// Lets OpenSSL read input_ and write output_, which saves the copies of its memory BIOs.
struct TlsFilter::Pipe {
  static TlsFilter& filter_of(BIO* pipe) { return *static_cast<TlsFilter*>(BIO_get_data(pipe)); }

  static int read(BIO* pipe, char* into, std::size_t room, std::size_t* count) {
    std::string_view& input = filter_of(pipe).input_;
    *count = input.copy(into, room);
    input.remove_prefix(*count);
    BIO_clear_retry_flags(pipe);
    if (*count == 0) BIO_set_retry_read(pipe);
    return *count > 0 ? 1 : 0;
  }

  static int write(BIO* pipe, const char* bytes, std::size_t size, std::size_t* count) {
    filter_of(pipe).output_.append(bytes, size);
    *count = size;
    return 1;
  }

  static long control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

  static BIO* open(TlsFilter& filter) {
    static const BIO_METHOD* const kMethod = [] {
      BIO_METHOD* method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "baton");
      BIO_meth_set_read_ex(method, read);
      BIO_meth_set_write_ex(method, write);
      BIO_meth_set_ctrl(method, control);
      return method;
    }();
    BIO* pipe = BIO_new(kMethod);
    BATON_CHECK(pipe != nullptr);
    BIO_set_data(pipe, &filter);
    BIO_set_init(pipe, 1);
    return pipe;
  }
};

TlsFilter::TlsFilter(const TlsContext& context) : ssl_(SSL_new(context.native())) {
  BATON_CHECK(ssl_ != nullptr);
  BIO* pipe = Pipe::open(*this);
  SSL_set_bio(ssl_, pipe, pipe);
  SSL_set_connect_state(ssl_);
}

TlsFilter::~TlsFilter() { SSL_free(ssl_); }

std::unique_ptr<TlsFilter> TlsFilter::accepting(const TlsContext& context, bool takes_1_2) {
  std::unique_ptr<TlsFilter> filter(new TlsFilter(context));
  SSL_set_accept_state(filter->ssl_);
  if (takes_1_2) SSL_set_min_proto_version(filter->ssl_, TLS1_2_VERSION);
  return filter;
}

std::unique_ptr<TlsFilter> TlsFilter::of_client(const TlsContext& context, std::string host) {
  std::unique_ptr<TlsFilter> filter(new TlsFilter(context));
  host = as_in_certificates(std::move(host));
  X509_VERIFY_PARAM* wanted = SSL_get0_param(filter->ssl_);
  if (X509_VERIFY_PARAM_set1_ip_asc(wanted, host.c_str()) == 1) return filter;
  // The subject is free text, which a company may let its users choose.
  X509_VERIFY_PARAM_set_hostflags(
      wanted, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  // Without a name OpenSSL would check none, and a leading dot would match every name below it.
  if (host.empty() || host.starts_with('.') ||
      X509_VERIFY_PARAM_set1_host(wanted, host.data(), host.size()) != 1)
    filter->failure_ = {ErrorCode::kInvalidArgument, "no certificate can have this host name"};
  send_server_name(filter->ssl_, std::move(host));
  return filter;
}

std::unique_ptr<TlsFilter> TlsFilter::of_daemon(const TlsContext& context, std::string host) {
  std::unique_ptr<TlsFilter> filter(new TlsFilter(context));
  send_server_name(filter->ssl_, as_in_certificates(std::move(host)));
  SSL_set_alpn_protos(filter->ssl_, reinterpret_cast<const unsigned char*>(kDaemonProtocols.data()),
                      kDaemonProtocols.size());
  return filter;
}

bool TlsFilter::is_tls(std::string_view first_bytes) {
  return first_bytes.front() == SSL3_RT_HANDSHAKE;
}

bool TlsFilter::claims_to_be_daemon(std::string_view first_bytes) {
  return first_bytes.find(kDaemonProtocols) != std::string_view::npos;
}

Status TlsFilter::shake_hands(std::string_view& input) {
  if (!failure_.ok()) return failure_;
  ERR_clear_error();
  input_ = input;
  const int result = SSL_do_handshake(ssl_);
  input = std::exchange(input_, {});
  if (result != 1) return SSL_get_error(ssl_, result) == SSL_ERROR_WANT_READ ? Status() : fail();
  established_ = true;
  if (const X509* shown = SSL_get0_peer_certificate(ssl_)) principal_ = principal_of(*shown);
  return {};
}

TlsFilter::Decrypted TlsFilter::decrypt(std::string_view input, std::span<char> into) {
  Decrypted result{.failure = failure_};
  input_ = input;
  while (result.failure.ok() && !result.ended && (!input_.empty() || SSL_pending(ssl_) > 0)) {
    BATON_CHECK(result.bytes < into.size());
    ERR_clear_error();
    std::size_t count = 0;
    const int read =
        SSL_read_ex(ssl_, into.data() + result.bytes, into.size() - result.bytes, &count);
    result.bytes += count;
    const int error = SSL_get_error(ssl_, read);
    result.ended = error == SSL_ERROR_ZERO_RETURN;
    if (error != SSL_ERROR_NONE && error != SSL_ERROR_WANT_READ && !result.ended)
      result.failure = fail();
  }
  input_ = {};
  return result;
}

Status TlsFilter::encrypt(std::string_view plain) {
  if (!failure_.ok()) return failure_;
  std::size_t count = 0;
  return SSL_write_ex(ssl_, plain.data(), plain.size(), &count) == 1 ? Status() : fail();
}

void TlsFilter::end() {
  if (failure_.ok() && (SSL_get_shutdown(ssl_) & SSL_SENT_SHUTDOWN) == 0) SSL_shutdown(ssl_);
  ERR_clear_error();
}

Status TlsFilter::fail() {
  const int alert = ERR_GET_REASON(ERR_peek_last_error()) - SSL_AD_REASON_OFFSET;
  const std::string reason = take_openssl_reason();
  if (const long verdict = SSL_get_verify_result(ssl_); verdict != X509_V_OK) {
    const bool is_for_others =
        verdict == X509_V_ERR_HOSTNAME_MISMATCH || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH;
    failure_ = {ErrorCode::kUnauthenticated,
                std::string("the other end's certificate does not pass: ") +
                    X509_verify_cert_error_string(verdict) +
                    (is_for_others ? names_shown(ssl_) : "")};
  } else if (refuses_certificate(alert)) {
    failure_ = {
        ErrorCode::kUnauthenticated,
        std::string("the other end refuses our certificate: ") + SSL_alert_desc_string_long(alert)};
  } else {
    failure_ = {ErrorCode::kUnavailable, "TLS failed: " + reason};
  }
  return failure_;
}

Result<TlsContext::Ptr> tried_context(TlsFiles files, Principal::Role role) {
  constexpr int kFlightsMax = 6;
  BATON_ASSIGN_OR_RETURN(TlsContext::Ptr context, TlsContext::make(std::move(files), role));
  if (role == Principal::Role::kUser) return context;
  auto turn = TlsFilter::of_daemon(*context);
  auto other = TlsFilter::accepting(*context);
  for (int flights = 0; flights < kFlightsMax; ++flights, turn.swap(other)) {
    const std::string flight = std::exchange(other->output(), {});
    std::string_view input = flight;
    const Status shaken = turn->is_established() ? Status() : turn->shake_hands(input);
    if (shaken.ok()) continue;
    return Status(
        ErrorCode::kInvalidArgument,
        context->files().directory +
            "/tls.crt or its authority has a key that TLS 1.3 does not take: " + shaken.message());
  }
  return context;
}

}  // namespace baton
