#include "manager/service/search/search_service.h"

#include <utility>

#include "common/base/field_match.h"
#include "common/base/usual_errors.h"
#include "common/base/wire/wire_status.h"
#include "manager/service/search/search_page.h"
#include "manager/service/search/task_matcher.h"

namespace baton::manager {

Status SearchService::admit(const v1::TaskList& list) {
  if (!list.task().empty())
    return {ErrorCode::kInvalidArgument, "where and task exclude each other"};
  BATON_RETURN_IF_ERROR(client::validate_field_matches(conditions_in(list.where())));
  if (!members_.is_current()) return center_unreachable();
  std::erase_if(pages_, [](const auto& page) { return page.expired(); });
  if (pages_.size() < kPagesMax) return {};
  return {ErrorCode::kRetryLater, "this manager is already serving 16 searches"};
}

void SearchService::list(const v1::TaskList& list, const Caller& caller, Duration timeout,
                         CenterLink::AnswerDone done) {
  if (const Status admitted = admit(list); !admitted.ok()) return done(admitted, {});
  const auto page = std::make_shared<SearchPage>(context_, link_, router_, list, caller, timeout,
                                                 std::move(done));
  pages_.push_back(page);
  // The last list may lack a manager that has just joined or come back.
  v1::ChannelQuery query;
  query.mutable_members();
  link_.query(query, timeout, [this, page](Status status, const v1::ChannelAnswer& answer) {
    if (status.ok()) status = status_from_wire(answer);
    if (!status.ok()) return page->fail(status);
    duties_.take_members(answer.members());
    page->start();
  });
}

}  // namespace baton::manager
