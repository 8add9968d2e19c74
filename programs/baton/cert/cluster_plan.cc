#include "programs/baton/cert/cluster_plan.h"

#include <algorithm>
#include <cctype>
#include <sstream>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text/plain_text.h"
#include "programs/baton/cert/authority.h"

namespace baton::cert {
namespace {

using enum Principal::Role;

constexpr std::size_t kHostBytesMax = 253;
constexpr std::size_t kManagerHttpPort = 8080;
constexpr std::size_t kCenterHttpPort = 8180;

Status wrong(std::string_view text, const std::string& problem) {
  return {ErrorCode::kInvalidArgument, "'" + std::string(text) + "' " + problem};
}

// Returns the form that certificates hold. Only a name may begin with "*.".
Result<std::string> parse_host(std::string_view text, bool may_be_pattern) {
  std::string host(text.starts_with('[') && text.ends_with(']') ? text.substr(1, text.size() - 2)
                                                                : text);
  for (char& c : host) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  if (Address{host, 1}.is_any()) return wrong(text, "is not an address that others can connect to");
  if (is_ip_address(host)) return host;
  if (host.ends_with('.')) host.pop_back();
  const std::string name = host.substr(may_be_pattern && host.starts_with("*.") ? 2 : 0);
  const bool is_name =
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") == std::string::npos &&
      name.find_first_not_of("0123456789.") != std::string::npos &&
      ("." + name + ".").find("..") == std::string::npos && !name.starts_with('-');
  if (is_name && name != host &&
      (name.find('.') == std::string::npos || name.find('_') != std::string::npos))
    return wrong(text,
                 "would match no host: * must be followed by at least two labels without _, as in "
                 "*.baton.example");
  if (is_name && host.size() <= kHostBytesMax) return host;
  return wrong(text, "is neither an IP address nor a host name such as baton.example");
}

// The port is 0 if there is none.
Result<Address> parse_place(std::string_view text) {
  const bool has_port = text.find("]:") != std::string_view::npos ||
                        (!text.starts_with('[') && std::ranges::count(text, ':') == 1);
  Address address{std::string(text), 0};
  if (has_port) {
    BATON_ASSIGN_OR_RETURN(address, parse_center_address(text));
  }
  BATON_ASSIGN_OR_RETURN(address.host, parse_host(address.host, /*may_be_pattern=*/false));
  return address;
}

// A machine may not have the address by which others reach it, and its own name may mean loopback.
std::string listen_on(const Address& address, std::size_t port) {
  // A name may stand for either kind of address, and [::] takes both.
  const bool is_v4 = is_ip_address(address.host) && address.host.find(':') == std::string::npos;
  const std::string host = address.is_loopback() ? address.host : is_v4 ? "0.0.0.0" : "::";
  return Address{host, static_cast<std::uint16_t>(port)}.to_string();
}

// Kubernetes takes such a name for any of its objects.
bool is_kubernetes_name(std::string_view name) {
  constexpr std::size_t kLabelBytesMax = 63;
  const auto fits = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
  };
  return !name.empty() && name.size() <= kLabelBytesMax && std::ranges::all_of(name, fits) &&
         !name.starts_with('-') && !name.ends_with('-');
}

}  // namespace

ClusterPlan::ClusterPlan(const std::string& cluster)
    : holders_{{{cluster, kUser, std::string(kAdminUser)}, std::string(kAdminUser)}} {}

Result<ClusterPlan> ClusterPlan::parse(std::string_view text) {
  std::istringstream words{std::string(text)};
  std::string kind;
  std::string value;
  if (!(words >> kind >> value) || kind != "cluster") return wrong(kind, "is not 'cluster NAME'");
  BATON_RETURN_IF_ERROR(validate_cluster_name(value));
  ClusterPlan plan(value);
  while (words >> kind) {
    if (!(words >> value)) return wrong(kind, "has no value");
    if (kind == "kubernetes") {
      plan.namespace_ = value;
      continue;
    }
    BATON_RETURN_IF_ERROR(kind == "also"      ? plan.add_common_host(value)
                          : kind == "center"  ? plan.add_daemon(kCenter, value)
                          : kind == "manager" ? plan.add_daemon(kManager, value)
                          : kind == "user" ? plan.add_user(value)
                                           : wrong(kind, "is not center, manager, user or also"));
  }
  return plan;
}

std::string ClusterPlan::text() const {
  std::string text = "cluster " + holders_.front().principal.cluster + "\n";
  if (!namespace_.empty()) text += "kubernetes " + namespace_ + "\n";
  for (const std::string& host : common_hosts_) text += "also " + host + "\n";
  for (const Holder& holder : holders_) {
    if (holder.folder == kAdminUser) continue;
    const bool is_user = holder.principal.role == kUser;
    text += std::string(to_string(holder.principal.role)) + " " + holder.principal.name +
            (is_user ? "" : "=" + holder.address.to_string()) + "\n";
  }
  return text;
}

Status ClusterPlan::add_daemon(Principal::Role role, std::string_view text) {
  const std::size_t equals = text.find('=');
  const bool is_named = equals != std::string_view::npos;
  std::string name(is_named ? text.substr(0, equals) : "");
  for (std::size_t n = count(role) + 1; !is_named && (name.empty() || has(role, name)); ++n)
    name = (role == kCenter ? "c" : "m") + std::to_string(n);
  BATON_RETURN_IF_ERROR(role == kCenter ? validate_center_name(name) : validate_manager_name(name));
  if (!namespace_.empty() && !is_kubernetes_name(name))
    return wrong(name, "cannot name a pod: use lowercase letters and digits, with - between them");
  const std::string noun(to_string(role));
  if (has(role, name))
    return {ErrorCode::kConflict, "there is a " + noun + " " + name + " already"};

  Holder added{{holders_.front().principal.cluster, role, name}, {}};
  BATON_ASSIGN_OR_RETURN(added.address, parse_place(is_named ? text.substr(equals + 1) : text));
  added.folder = added.address.host;
  if (added.folder == kAdminUser || added.folder == kAuthorityFolder ||
      added.folder == kUsersFolder)
    return wrong(text, "is the name of another folder; give the host's full name or its address");
  std::ranges::replace(added.folder, ':', '_');  // scp would take it for a host.
  for (const Holder& other : holders_)
    added.place += other.principal.role == role && other.address.host == added.address.host ? 1 : 0;
  added.folder += "/" + noun + (added.place == 0 ? "" : "-" + std::to_string(added.place + 1));
  if (added.address.port == 0) {
    const std::size_t usual = role == kCenter ? kCenterPortDefault : kManagerPortDefault;
    added.address.port = static_cast<std::uint16_t>(usual + added.place);
  }
  if (std::ranges::count(holders_, added.address, &Holder::address) > 0)
    return {ErrorCode::kConflict, "there is a daemon at " + added.address.to_string() + " already"};
  holders_.push_back(std::move(added));
  return {};
}

Status ClusterPlan::add_user(const std::string& name) {
  BATON_RETURN_IF_ERROR(validate_user_name(name));
  if (!namespace_.empty() && !is_kubernetes_name(name))
    return wrong(name,
                 "cannot name a Secret: use lowercase letters and digits, with - between them");
  if (has(kUser, name))
    return {ErrorCode::kConflict, "the user " + name + " has a certificate already"};
  holders_.push_back(
      {{holders_.front().principal.cluster, kUser, name}, std::string(kUsersFolder) + "/" + name});
  return {};
}

Status ClusterPlan::add_common_host(std::string_view text) {
  BATON_ASSIGN_OR_RETURN(std::string host, parse_host(text, /*may_be_pattern=*/true));
  if (std::ranges::count(common_hosts_, host) == 0) common_hosts_.push_back(std::move(host));
  return {};
}

Status ClusterPlan::add_kubernetes(const std::string& space) {
  if (!is_kubernetes_name(space))
    return wrong(
        space,
        "is not a valid namespace: use up to 63 lowercase letters and digits, with - between them");
  namespace_ = space;
  const std::string domain = "." + space + ".svc";
  for (const Principal::Role role : {kCenter, kManager}) {
    const std::string set = "baton-" + std::string(to_string(role));
    for (const char* number : {"-0", "-1", "-2"}) {
      const std::string pod = set + number;
      BATON_RETURN_IF_ERROR(
          add_daemon(role, joined(std::vector<std::string>{pod, "=", pod, ".", set, domain}, "")));
    }
  }
  return {};
}

std::size_t ClusterPlan::count(Principal::Role role) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      holders_, [role](const Holder& holder) { return holder.principal.role == role; }));
}

bool ClusterPlan::has(Principal::Role role, const std::string& name) const {
  const Principal wanted{holders_.front().principal.cluster, role, name};
  return std::ranges::count(holders_, wanted, &Holder::principal) > 0;
}

std::vector<std::string> ClusterPlan::hosts_of(const Holder& holder) const {
  if (holder.principal.role == kUser) return {};
  std::vector<std::string> hosts{holder.address.host};
  const auto add = [&hosts](const std::vector<std::string>& more) {
    for (const std::string& host : more) {
      if (std::ranges::count(hosts, host) == 0) hosts.push_back(host);
    }
  };
  // These are not kept in the plan, so that renewing also gives them to an older cluster.
  if (!namespace_.empty()) {
    const auto add_service = [&](const std::string& name) {
      const std::string in_space = name + "." + namespace_;
      add({name, in_space, in_space + ".svc", in_space + ".svc.cluster.local"});
    };
    const std::string set = "baton-" + std::string(to_string(holder.principal.role));
    if (holder.principal.role == kManager) add_service("baton");
    add_service(set);
    add_service(holder.principal.name + "." + set);
  }
  if (holder.principal.role == kManager) add(common_hosts_);
  add({"localhost", "127.0.0.1", "::1"});  // for work on the machine, and for tunnels
  return hosts;
}

std::string ClusterPlan::centers(bool with_names) const {
  std::vector<std::string> all;
  for (const Holder& holder : holders_) {
    if (holder.principal.role != kCenter) continue;
    all.push_back((with_names ? holder.principal.name + "=" : "") + holder.address.to_string());
  }
  return joined(all, ",");
}

std::string ClusterPlan::config_of(const Holder& holder) const {
  const bool is_center = holder.principal.role == kCenter;
  const std::string stem = holder.folder.substr(holder.folder.find('/') + 1);
  std::string text =
      "# baton-" + std::string(to_string(holder.principal.role)) + " --config " + stem + ".toml\n";
  const auto set = [&text](const std::string& flag, const std::string& value) {
    if (!value.empty()) text += flag + " = \"" + value + "\"\n";
  };
  set("name", holder.principal.name);
  set("data", "/var/lib/baton/" + stem);
  set("listen", listen_on(holder.address, holder.address.port));
  set("http",
      listen_on(holder.address, (is_center ? kCenterHttpPort : kManagerHttpPort) + holder.place));
  if (is_center) {
    if (count(kCenter) > 1) set("peers", centers(/*with_names=*/true));
    set("replicas", count(kManager) >= 3 ? "3" : "1");
  } else {
    std::vector<std::string> names = hosts_of(holder);
    std::erase_if(names, [](const std::string& host) {
      return is_ip_address(host) || host == "localhost" || host.starts_with('*');
    });
    set("http-name", joined(names, ","));
    set("advertise", holder.address.to_string());
    set("center", centers(/*with_names=*/false));
  }
  set("tls-dir", stem);
  return text + "auth = true\n";
}

}  // namespace baton::cert
