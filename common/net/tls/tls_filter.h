// TlsFilter: one end of a TLS connection, as a filter over bytes. It knows no socket.
//
// It may be used on any thread, but on one at a time. A failure is final.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "common/net/tls/principal.h"
#include "common/net/tls/tls_context.h"

struct ssl_st;  // NOLINT(readability-identifier-naming): OpenSSL's

namespace baton {

class TlsFilter {
 public:
  // The most that decrypt() yields beyond the size of its input: the rest of an earlier record.
  static constexpr std::size_t kRecordBytesMax = std::size_t{16} << 10;

  // All three speak only TLS 1.3, unless `takes_1_2` is set.
  static std::unique_ptr<TlsFilter> accepting(const TlsContext& context, bool takes_1_2 = false);
  // A client verifies that the certificate is for `host`.
  static std::unique_ptr<TlsFilter> of_client(const TlsContext& context, std::string host);
  // A daemon looks at principal() instead, because it often knows only the other's address.
  // Both send a host name as SNI, by which a proxy may route.
  static std::unique_ptr<TlsFilter> of_daemon(const TlsContext& context, std::string host = {});
  ~TlsFilter();
  TlsFilter(const TlsFilter&) = delete;
  TlsFilter& operator=(const TlsFilter&) = delete;

  // These look at the first bytes of a connection. REQUIRES: there is at least one.
  static bool is_tls(std::string_view first_bytes);
  // This is the sender's own word, so it may decide only who is served first.
  static bool claims_to_be_daemon(std::string_view first_bytes);

  // Goes on with the handshake, which can take milliseconds. Removes from `input` what it has
  // used: everything, unless the handshake ends. Fails with unauthenticated if either end refuses
  // the other's certificate. A client learns of its own refusal only from decrypt().
  Status shake_hands(std::string_view& input);
  [[nodiscard]] bool is_established() const { return established_; }
  [[nodiscard]] const std::optional<Principal>& principal() const { return principal_; }

  struct Decrypted {
    std::size_t bytes = 0;
    bool ended = false;  // after these bytes the other end has closed
    Status failure = {};
  };
  // REQUIRES, for these three: it is established. `into` has room for `input` and kRecordBytesMax.
  Decrypted decrypt(std::string_view input, std::span<char> into);
  Status encrypt(std::string_view plain);
  void end();

  // What has to be sent. The owner removes it. After a failure it tells the other end why.
  [[nodiscard]] std::string& output() { return output_; }

 private:
  struct Pipe;

  explicit TlsFilter(const TlsContext& context);
  Status fail();

  ssl_st* const ssl_;
  std::string_view input_;  // only during a call
  std::string output_;
  std::optional<Principal> principal_;
  Status failure_;
  bool established_ = false;
};

// As TlsContext::make(), but a daemon's context also shakes hands with itself. Nothing else finds
// out that TLS 1.3 does not take a curve, or that an authority is too weak.
Result<TlsContext::Ptr> tried_context(TlsFiles files, Principal::Role role);

}  // namespace baton
