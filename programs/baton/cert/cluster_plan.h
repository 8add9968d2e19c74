// ClusterPlan: the daemons and users that an authority has certificates for, and their config files.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "common/net/tls/principal.h"
#include "common/net/transport.h"

namespace baton::cert {

// One who gets a certificate.
struct Holder {
  Principal principal;
  std::string folder;     // below --out: "admin", "users/NAME", "HOST/center", "HOST/manager-2"
  Address address = {};   // only a daemon has one
  std::size_t place = 0;  // how many daemons of its role were on its host before it
};

class ClusterPlan {
 public:
  // Begins with the user admin. REQUIRES: the name is valid.
  explicit ClusterPlan(const std::string& cluster);
  // The inverse of text().
  static Result<ClusterPlan> parse(std::string_view text);
  [[nodiscard]] std::string text() const;

  // These return invalid_argument or conflict, and then change nothing.
  // `text` is [NAME=]HOST[:PORT].
  Status add_daemon(Principal::Role role, std::string_view text);
  Status add_user(const std::string& name);
  // Adds a name by which clients reach every manager.
  Status add_common_host(std::string_view text);

  // Adds the daemons and names of deploy/kubernetes in that namespace.
  Status add_kubernetes(const std::string& space);

  [[nodiscard]] const std::string& kubernetes_namespace() const { return namespace_; }  // or ""
  [[nodiscard]] const std::vector<Holder>& holders() const { return holders_; }
  [[nodiscard]] std::size_t count(Principal::Role role) const;
  [[nodiscard]] std::vector<std::string> hosts_of(const Holder& holder) const;
  // REQUIRES: it is a daemon.
  [[nodiscard]] std::string config_of(const Holder& holder) const;

 private:
  [[nodiscard]] bool has(Principal::Role role, const std::string& name) const;
  [[nodiscard]] std::string centers(bool with_names) const;

  std::vector<Holder> holders_;
  std::vector<std::string> common_hosts_;
  std::string namespace_;
};

inline constexpr std::string_view kAuthorityFolder = "authority";
inline constexpr std::string_view kUsersFolder = "users";

}  // namespace baton::cert
