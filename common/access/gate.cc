#include "common/access/gate.h"

#include <algorithm>
#include <vector>

#include "common/base/text/time_text.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"
#include "common/base/user_name.h"

namespace baton {
namespace {

Status not_logged_in(std::string why) { return {ErrorCode::kUnauthenticated, std::move(why)}; }

// The name has not been validated yet.
std::string printable(std::string_view queue) { return visible(utf8_cut(queue, 200)); }

std::string sentence_for(const Caller& caller, const Permit& permit) {
  std::string needs = names_of(permit.any_of, " or ");
  if (permit.on == Permit::On::kSomeQueue) {
    needs += " on a queue";
  } else if (permit.any_of != right::kAdmin) {
    needs += permit.queue.empty() ? " on all queues (*)" : " on '" + printable(permit.queue) + "'";
  }
  return "user '" + caller.user + "' may not " + std::string(permit.what) +
         ": that needs the right " + needs;
}

}  // namespace

const Caller& Caller::anybody() {
  static const Caller caller{{}, std::make_shared<const Rights>(Rights::all())};
  return caller;
}

std::function<bool(std::string_view)> Caller::sight() const {
  if (sees_all()) return {};
  return [copy = Caller{{}, rights}](std::string_view queue) { return copy.sees(queue); };
}

v1::UserInfo Caller::info() const {
  v1::UserInfo info;
  info.set_name(user);
  for (const std::string& text : rights->texts()) info.add_allow(text);
  info.set_shown(secret ? "secret" : shown.certified.empty() ? "nothing" : "certificate");
  if (secret) *info.add_secret() = info_of(*secret);
  return info;
}

v1::SecretInfo info_of(const v1::StoredSecret& secret) {
  v1::SecretInfo info;
  info.set_id(id_of_secret(secret.hash()));
  info.set_created_wall_ms(secret.created_wall_ms());
  info.set_expires_wall_ms(secret.expires_wall_ms());
  return info;
}

// ---- who ----

Result<Caller> Gate::log_in(const Shown& shown, std::string_view from) {
  Result<Caller> caller = identify(shown);
  if (caller.status().code() == ErrorCode::kUnauthenticated) {
    ++counts_.unauthenticated;
    logger_.warn("log-in refused", {kv("from", from), kv("reason", caller.status().message()),
                                    kv("hint", "see docs/runbooks/cannot-connect.md")});
  }
  return caller;
}

Status Gate::renew(Caller& caller) {
  BATON_ASSIGN_OR_RETURN(Caller now, identify(caller.shown));
  const bool keeps_all = now.user == caller.user && now.rights->cover(*caller.rights);
  caller = std::move(now);
  if (keeps_all) return {};
  return {ErrorCode::kUnavailable, "the rights of user '" + caller.user + "' have changed"};
}

Result<Caller> Gate::identify(const Shown& shown) {
  if (!options_.auth) return Caller::anybody();
  if (shown.checked_by_door) {
    BATON_ASSIGN_OR_RETURN(const Caller caller, identify({shown.secret_hash, shown.certified}));
    return Caller{caller.user, Caller::anybody().rights, shown, caller.secret};
  }
  const bool by_secret = !shown.secret_hash.empty();
  const std::string& user = shown.certified.empty() ? options_.anonymous : shown.certified;
  if (!by_secret && user.empty())
    return Status(ErrorCode::kUnauthenticated,
                  "nobody is let in without a secret or a user's certificate",
                  ErrorCause::kNoCredentials);
  if ((by_secret || user != kAdminUser) && !catalog_.version())
    return Status(ErrorCode::kUnavailable, "the center cannot be reached to learn the users",
                  ErrorCause::kCenterUnreachable);
  if (by_secret) return identify_secret(shown);
  if (auto rights = rights_of(user)) return Caller{user, std::move(rights), shown};
  if (shown.certified.empty())
    return not_known("log in: the user '" + user + "' of --anonymous does not exist");
  return not_known("the certificate is for '" + user + "', which is no user of this cluster");
}

Status Gate::not_known(std::string why) const {
  if (!catalog_.may_be_behind()) return not_logged_in(std::move(why));
  return {ErrorCode::kUnavailable,
          "this center cannot check the log-in until it has caught up with a leader"};
}

Result<Caller> Gate::identify_secret(const Shown& shown) {
  const std::string* name = catalog_.value(secret_item(shown.secret_hash));
  const v1::StoredUser user =
      name == nullptr ? v1::StoredUser() : stored(*name).value_or(v1::StoredUser());
  const auto secret = std::ranges::find(user.secret(), shown.secret_hash, &v1::StoredSecret::hash);
  if (secret == user.secret().end())
    return not_known("the secret is not known: it is wrong, or it was removed");
  Caller caller{*name, named(*name).rights, shown, *secret};
  if (!caller.has_expired(loop_.wall_now())) return caller;
  return not_logged_in("this secret of user '" + *name + "' expired at " +
                       rfc3339(secret->expires_wall_ms()));
}

Caller Gate::named(const std::string& user) {
  if (user.empty()) return Caller::anybody();
  auto rights = rights_of(user);
  return {user, rights ? std::move(rights) : std::make_shared<const Rights>()};
}

std::optional<v1::StoredUser> Gate::stored(const std::string& user) const {
  const std::string* value = catalog_.value(user_item(user));
  v1::StoredUser found;
  if (value == nullptr || !found.ParseFromString(*value)) return std::nullopt;
  return found;
}

std::shared_ptr<const Rights> Gate::rights_of(const std::string& user) {
  if (user == kAdminUser) return Caller::anybody().rights;
  if (const auto version = catalog_.version(); std::exchange(parsed_at_, version) != version)
    parsed_.clear();
  if (const auto known = parsed_.find(user); known != parsed_.end()) return known->second;
  const std::optional<v1::StoredUser> found = stored(user);
  if (!found) return nullptr;
  // Rights that only a newer Baton can read allow nothing here.
  const Result<Rights> rights =
      Rights::parse(std::vector<std::string>(found->allow().begin(), found->allow().end()));
  return parsed_[user] = std::make_shared<const Rights>(rights.ok() ? rights.value() : Rights());
}

// ---- what ----

Status Gate::check(const Caller& caller, const Permit& permit) {
  if (permit.on == Permit::On::kNothing || permit.on == Permit::On::kTask) return {};
  const RightSet held = permit.on == Permit::On::kSomeQueue ? caller.rights->on_some()
                                                            : caller.rights->on(permit.queue);
  if ((held & permit.any_of) != 0) return {};
  return refuse(caller, permit,
                permit.reads && held == 0
                    ? (permit.is_topic ? "topic '" : "queue '") + printable(permit.queue) + "'"
                    : "");
}

Status Gate::check(const Caller& caller, const Permit& permit, TaskId task,
                   std::string_view queue) {
  const RightSet held = caller.rights->on(queue);
  if ((held & permit.any_of) != 0) return {};
  Permit on_queue = permit;
  on_queue.queue = queue;
  return refuse(caller, on_queue, held == 0 ? "task " + to_string(task) : "");
}

// If `unseen` names something, the caller is not told that it exists.
Status Gate::refuse(const Caller& caller, const Permit& permit, const std::string& unseen) {
  const std::string sentence = sentence_for(caller, permit);
  ++counts_.denied;
  logger_.warn("request denied", {kv("user", caller.user), kv("reason", sentence),
                                  kv("hint", "to grant the right, see docs/guides/users.md")});
  if (unseen.empty()) return {ErrorCode::kDenied, sentence, permit.denial};
  return {ErrorCode::kNotFound,
          "there is no " + unseen + " that user '" + caller.user + "' may see"};
}

}  // namespace baton
