// Gate: finds out who a caller is, and holds it to its rights. It logs and counts what it refuses.
//
// Users are items of the catalog: user/NAME is a v1::StoredUser, and secret/HASH has the name of the
// secret's user. A manager's gate reads its own copy, and a center's the ledger. Use it on the loop.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/access/access_counts.h"
#include "common/access/permits.h"
#include "common/access/rights.h"
#include "common/base/catalog_values.h"
#include "common/base/ids.h"
#include "common/base/logger.h"
#include "common/base/loop.h"
#include "common/net/tls/secret.h"
#include "common/net/transport.h"

namespace baton {

inline constexpr std::string_view kUserItems = "user/";
inline std::string user_item(std::string_view name) { return std::string(kUserItems).append(name); }
inline std::string secret_item(std::string_view hash) { return "secret/" + to_hex(hash); }

struct Caller {
  // Whoever reaches a daemon without --auth: it has no name, and all rights.
  static const Caller& anybody();

  std::string user;
  std::shared_ptr<const Rights> rights;  // never null
  Shown shown = {};
  std::optional<v1::StoredSecret> secret = {};  // if it has logged in with one

  // Returns true if no queue can make the permit fail, so that none need be looked up.
  [[nodiscard]] bool has_everywhere(const Permit& permit) const {
    return (rights->on_all() & permit.any_of) != 0;
  }
  [[nodiscard]] bool sees(std::string_view queue) const {
    return (rights->on(queue) & right::kLook) != 0;
  }
  [[nodiscard]] bool sees_all() const { return sees({}); }
  // Returns sees() as a function that may outlive this, or an empty one if it sees all.
  [[nodiscard]] std::function<bool(std::string_view queue)> sight() const;
  [[nodiscard]] bool has_expired(WallTime now) const {
    return secret && secret->expires_wall_ms() != 0 && secret->expires_wall_ms() <= now.ms;
  }
  // Describes it to itself.
  [[nodiscard]] v1::UserInfo info() const;
};

v1::SecretInfo info_of(const v1::StoredSecret& secret);

class Gate {
 public:
  struct Options {
    bool auth = false;
    std::string anonymous = {};  // Whose rights a caller has who shows nothing. Empty: nobody's.
  };
  struct Catalog {
    std::function<std::optional<CatalogVersion>()> version;  // nothing while it is not known
    std::function<const std::string*(const std::string& name)> value;
    std::function<bool()> may_be_behind = [] { return false; };
  };

  // The referenced objects must outlive this one.
  Gate(const Loop& loop, Logger& logger, AccessCounts& counts, Catalog catalog, Options options)
      : loop_(loop),
        logger_(logger),
        counts_(counts),
        catalog_(std::move(catalog)),
        options_(std::move(options)) {}

  [[nodiscard]] bool has_auth() const { return options_.auth; }

  // Fails with unauthenticated, or with unavailable while the catalog is not known. A secret counts
  // before a certificate. `from` is for the log.
  Result<Caller> log_in(const Shown& shown, std::string_view from);
  // Gives the caller the rights that it has now. Fails with unauthenticated if it can no longer log
  // in, and with unavailable if it has lost a right. What it has open must then end.
  Status renew(Caller& caller);
  // For the center: the caller that a manager has let in. One that was removed since has no rights.
  Caller named(const std::string& user);

  // Fails with denied or not_found. A permit on a task passes, because only the center can tell.
  Status check(const Caller& caller, const Permit& permit);
  // For the center. `queue` is the task's, or empty if that is not known any more.
  Status check(const Caller& caller, const Permit& permit, TaskId task, std::string_view queue);

 private:
  Result<Caller> identify(const Shown& shown);
  [[nodiscard]] Status not_known(std::string why) const;
  Result<Caller> identify_secret(const Shown& shown);
  [[nodiscard]] std::optional<v1::StoredUser> stored(const std::string& user) const;
  std::shared_ptr<const Rights> rights_of(const std::string& user);  // null if there is none
  Status refuse(const Caller& caller, const Permit& permit, const std::string& unseen);

  const Loop& loop_;
  Logger& logger_;
  AccessCounts& counts_;
  const Catalog catalog_;
  const Options options_;
  // Of users that exist at `parsed_at_`, because the center asks for them with every ack.
  std::map<std::string, std::shared_ptr<const Rights>> parsed_;
  std::optional<CatalogVersion> parsed_at_;
};

}  // namespace baton
