// Principal: whom a certificate is for, as its URI baton://CLUSTER/ROLE/NAME says.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "common/base/user_name.h"

namespace baton {

struct Principal {
  enum class Role : std::uint8_t { kCenter, kManager, kUser };

  // The name that the certificates of one cluster share. It is not the id that the ledger draws,
  // because certificates are made before there is a ledger.
  std::string cluster;
  Role role = Role::kUser;
  std::string name;

  [[nodiscard]] std::string uri() const;
  friend bool operator==(const Principal&, const Principal&) = default;
};

std::string_view to_string(Principal::Role role);
// Returns nothing for any other URI, and for a name that nobody can have.
std::optional<Principal> parse_principal(std::string_view uri);
// Returns invalid_argument unless the name has 1 to 63 of A-Z a-z 0-9 - _ and single inner dots.
Status validate_cluster_name(std::string_view name);

}  // namespace baton
