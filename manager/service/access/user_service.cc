#include "manager/service/access/user_service.h"

#include <algorithm>
#include <utility>

#include "common/base/usual_errors.h"
#include "manager/service/access/user_changes.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Millis kChangeTimeoutDefault = std::chrono::seconds(5);
constexpr Millis kChangeTimeoutMax = std::chrono::seconds(60);

// Says what was done, for the log.
std::string text_of(const v1::UserChange& change) {
  if (change.action() == v1::USER_REMOVE) return "removed";
  if (change.action() == v1::USER_ADD_SECRET)
    return "secret " + id_of_secret(change.secret_hash()) + " added";
  if (change.action() == v1::USER_REMOVE_SECRET) return "secret " + change.secret_id() + " removed";
  std::string text = change.action() == v1::USER_ADD ? "added, allowed" : "now allowed";
  for (const std::string& right : change.allow()) text += " " + right;
  return change.allow().empty() ? text + " nothing" : text;
}

}  // namespace

Status UserService::on_query(const v1::Query& query, Reply<v1::Answer> reply) {
  const Caller& caller = context_.caller_of(reply.connection());
  if (query.has_user_change()) {
    const Millis timeout = query.timeout_ms() == 0
                               ? kChangeTimeoutDefault
                               : std::min(Millis(query.timeout_ms()), kChangeTimeoutMax);
    const Status status = write(
        std::make_shared<Change>(Change{query, reply, caller.user, context_.loop.now() + timeout}));
    if (!status.ok()) reply.fail(status);
    return {};
  }
  Result<v1::UserPage> page = v1::UserPage();
  if (query.has_who_am_i()) {
    *page.value().add_user() = caller.info();
  } else {
    page = catalog_.version() ? list_users(catalog_.entries(), query.user_list())
                              : center_unreachable();
  }
  v1::Answer answer;
  if (page.ok()) answer.mutable_users()->Swap(&page.value());
  page.ok() ? reply(answer) : reply.fail(page.status());
  return {};
}

Status UserService::write(const std::shared_ptr<Change>& change) {
  if (!catalog_.follows()) return center_unreachable();
  BATON_RETURN_IF_ERROR(link_.require(needs::kCatalog));
  const auto& allow = change->query.user_change().allow();
  const Result<Rights> rights = Rights::parse(std::vector(allow.begin(), allow.end()));
  if (rights.ok() && rights.value().has_metrics())
    BATON_RETURN_IF_ERROR(link_.require(needs::kMetricsRight));
  const Duration left = change->deadline - context_.loop.now();
  if (changing_ >= kChangingMax || left < Millis(1))
    return {ErrorCode::kRetryLater, "too many users are being changed at once"};
  v1::ChannelQuery query;
  v1::CatalogWrite& request = *query.mutable_catalog_write();
  BATON_ASSIGN_OR_RETURN(
      *request.mutable_write(),
      plan_user_change(catalog_.entries(), change->query.user_change(), context_.loop.wall_now()));
  if (request.write().item().empty()) {
    change->reply(v1::Answer());
    return {};
  }
  *request.mutable_stamp() = change->query.stamp();
  ++changing_;
  link_.query(query, left, std::bind_front(&UserService::on_written, this, change));
  return {};
}

void UserService::on_written(const std::shared_ptr<Change>& change, const Status& status,
                             const v1::ChannelAnswer& answer) {
  --changing_;
  if (status.ok() && answer.answer().revision() != 0) return change->reply(answer.answer());
  Status outcome = status.ok() ? status_from_wire(answer) : status;
  if (outcome.ok()) {
    const v1::UserChange& done = change->query.user_change();
    ++context_.metrics.user_changes;
    context_.logger.info("user changed", {kv("user", done.name()), kv("change", text_of(done)),
                                          kv("by", change->by)});
    return change->reply(v1::Answer());
  }
  // Another change came first. Its push is here by now, or before the next answer.
  if (outcome.code() == ErrorCode::kConflict && change->reply.is_open()) outcome = write(change);
  if (!outcome.ok()) change->reply.fail(outcome);
}

}  // namespace baton::manager
