// TlsContext: the files of a --tls-dir at one moment, checked and ready for handshakes.
//
// A context never changes, so any thread may use it. Changed files make a new one.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "common/base/status.h"
#include "common/base/time.h"
#include "common/net/tls/principal.h"

struct ssl_ctx_st;  // NOLINT(readability-identifier-naming): OpenSSL's

namespace baton {

struct TlsFiles {
  std::string directory;
  std::string authorities;                 // ca.crt
  std::optional<std::string> certificate;  // tls.crt; a client needs none
  std::optional<std::string> key;          // tls.key

  // Blocks. Returns invalid_argument if ca.crt is missing, or a file cannot be read.
  static Result<TlsFiles> read(const std::string& directory);
  friend bool operator==(const TlsFiles&, const TlsFiles&) = default;
};

// When a certificate is valid. Of two, the lesser ends first.
struct Validity {
  WallTime from;
  WallTime until;
  friend bool operator<(const Validity& a, const Validity& b) { return a.until < b.until; }
};

class TlsContext {
 public:
  using Ptr = std::shared_ptr<const TlsContext>;

  // Returns invalid_argument with the name of the file that is wrong. A daemon's certificate must
  // also name its `role`, and pass with its own authorities at both ends of a link. If only the
  // time is wrong, which may be the clock's fault, the error is unavailable.
  static Result<Ptr> make(TlsFiles files, Principal::Role role);

  [[nodiscard]] const TlsFiles& files() const { return files_; }
  [[nodiscard]] ssl_ctx_st* native() const { return native_.get(); }

  [[nodiscard]] WallTime expires() const { return validity_.until; }  // if it has a certificate
  // Fails as a daemon with the same ca.crt would for this caller. REQUIRES: it has a certificate.
  [[nodiscard]] Status check_as_caller() const;

  // These are for daemons.
  [[nodiscard]] const Principal& principal() const { return principal_; }
  [[nodiscard]] Validity validity() const { return validity_; }
  // Returns that of the authority above the certificate that expires first.
  [[nodiscard]] Validity authority_validity() const { return authority_validity_; }
  // Returns why the daemon is not ready, or "" while its certificate and all issuers are valid.
  [[nodiscard]] std::string problem_at(WallTime now) const;

 private:
  TlsContext() = default;
  [[nodiscard]] std::string path(const char* file) const { return files_.directory + "/" + file; }
  Status trust_authorities();
  Status use_own_pair();
  Status check_daemon(Principal::Role role);
  // Returns the validity of the authority that expires first.
  [[nodiscard]] Result<Validity> check_chain(int purpose) const;

  TlsFiles files_;
  std::shared_ptr<ssl_ctx_st> native_;
  Principal principal_;
  Validity validity_;
  Validity authority_validity_;
};

}  // namespace baton
