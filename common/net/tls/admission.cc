#include "common/net/tls/admission.h"

#include <utility>

namespace baton {
namespace {

// Never denied: a center that all others deny takes itself for replaced, and exits.
Status not_admitted(std::string why) { return {ErrorCode::kUnauthenticated, std::move(why)}; }

std::string shown(const Proof& proof) {
  return proof.principal ? "the certificate is for " + proof.principal->uri()
                         : "no certificate with a baton:// URI was shown";
}

Status admit_daemon(const std::string& cluster, const Proof& proof, v1::Role role,
                    std::optional<std::string_view> name) {
  Principal wanted{cluster,
                   role == v1::ROLE_CENTER ? Principal::Role::kCenter : Principal::Role::kManager,
                   std::string(name.value_or("NAME"))};
  const std::string uri = wanted.uri();
  if (!name && proof.principal) wanted.name = proof.principal->name;
  if (proof.principal == wanted) return {};
  return not_admitted("this link needs the certificate of " + uri + "; " + shown(proof));
}

}  // namespace

Status admit(const Protection& protection, const std::string& cluster, const Proof& proof,
             v1::Role role, std::optional<std::string_view> name) {
  if (!protection.tls) return {};
  if (!proof.encrypted && !protection.tls_optional)
    return {ErrorCode::kUnauthenticated,
            "this port takes only TLS: connect with --tls-dir, or by https:// or amqps://",
            ErrorCause::kTlsMismatch};
  if (role == v1::ROLE_CLIENT || (!proof.encrypted && !protection.auth)) return {};
  return admit_daemon(cluster, proof, role, name);
}

std::string certified_by(const std::string& cluster, const std::optional<Principal>& principal) {
  if (!principal) return {};
  const bool is_user = principal->cluster == cluster && principal->role == Principal::Role::kUser;
  return is_user ? principal->name : principal->uri();
}

}  // namespace baton
