#include "common/net/tls/principal.h"

#include <algorithm>

#include "common/base/limits.h"

namespace baton {
namespace {

constexpr std::string_view kScheme = "baton://";
constexpr std::size_t kClusterNameBytesMax = 63;  // the longest label of a host name

// Removes the text up to the first slash, and the slash.
std::string_view take_segment(std::string_view& path) {
  const std::string_view segment = path.substr(0, path.find('/'));
  path.remove_prefix(std::min(segment.size() + 1, path.size()));
  return segment;
}

}  // namespace

std::string Principal::uri() const {
  return std::string(kScheme) + cluster + "/" + std::string(to_string(role)) + "/" + name;
}

std::string_view to_string(Principal::Role role) {
  if (role == Principal::Role::kCenter) return "center";
  return role == Principal::Role::kManager ? "manager" : "user";
}

std::optional<Principal> parse_principal(std::string_view uri) {
  if (!uri.starts_with(kScheme)) return std::nullopt;
  uri.remove_prefix(kScheme.size());
  const std::string_view cluster = take_segment(uri);
  const std::string_view word = take_segment(uri);
  const Status name = word == "user" ? validate_user_name(uri) : validate_manager_name(uri);
  if (!validate_cluster_name(cluster).ok() || !name.ok()) return std::nullopt;
  using enum Principal::Role;
  for (const Principal::Role role : {kCenter, kManager, kUser}) {
    if (word == to_string(role)) return Principal{std::string(cluster), role, std::string(uri)};
  }
  return std::nullopt;
}

Status validate_cluster_name(std::string_view name) {
  // It is the host of a URI, and Go refuses a certificate in which that has an empty label.
  const bool has_empty_label = ("." + std::string(name) + ".").find("..") != std::string::npos;
  if (name.size() <= kClusterNameBytesMax && validate_manager_name(name).ok() &&
      name.find_first_of(":/+") == std::string_view::npos && !has_empty_label)
    return {};
  return {ErrorCode::kInvalidArgument,
          "a cluster's name is 1 to 63 bytes of A-Z a-z 0-9 - _, with single dots between"};
}

}  // namespace baton
