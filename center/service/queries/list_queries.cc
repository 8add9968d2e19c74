#include "center/service/queries/list_queries.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "center/service/queries/answers.h"
#include "center/service/queries/query_reply.h"
#include "center/storage/wire_values.h"
#include "common/base/hashes/key_hash.h"
#include "common/base/limits.h"
#include "common/base/wire/wire_lists.h"
#include "version.h"

namespace baton::center {
namespace {

constexpr int kChosenTasksMax = 1000;

Result<TaskPage> find_tasks(const Ledger& ledger, const v1::TaskList& query, const Caller& caller) {
  if (query.where_size() > 0) return invalid_query("only managers search payloads");
  if (query.task_size() > kChosenTasksMax) return invalid_query("task has more than 1,000 ids");
  if ((!query.newest_first() && query.task_size() == 0) || !query.queue().empty())
    BATON_RETURN_IF_ERROR(validate_queue_name(query.queue()));
  const auto is_state = [](int state) { return state >= v1::DELAYED && state <= v1::VOID; };
  if ((query.state() != v1::STATE_NONE && !is_state(query.state())) ||
      !std::all_of(query.states().begin(), query.states().end(), is_state))
    return invalid_query("there is no such task state");
  const TaskFilter filter = from_wire<TaskFilter>(query);
  const auto state = static_cast<TaskState>(query.state());
  const std::size_t limit = page_limit(query.limit());
  if (!filter.tasks.empty())
    return ledger.list_chosen(query.queue(), state, filter, caller.sight());
  if (query.newest_first())
    return ledger.list_newest(query.queue(), state, filter, query.cursor(), limit, caller.sight());
  return ledger.list_tasks(query.queue(), state, filter, query.cursor(), limit);
}

// Goes pattern by pattern, so that other queues cost nothing, and no cursor names one.
QueuePage find_queues(const Ledger& ledger, const v1::QueueList& query, const Caller& caller) {
  const std::size_t limit = page_limit(query.limit());
  if (caller.sees_all()) return ledger.list_queues(query.prefix(), query.cursor(), limit);
  std::vector<QueueView> found;
  for (const QueueRights& pattern : caller.rights->patterns()) {
    if ((pattern.rights & right::kLook) == 0 || found.size() > limit) continue;
    const std::string from = std::max({pattern.name, query.prefix(), query.cursor(),
                                       found.empty() ? std::string() : found.back().name + '\0'});
    const std::size_t room = pattern.is_prefix ? limit + 1 - found.size() : 1;
    for (QueueView& queue : ledger.list_queues(pattern.name, from, room).queues) {
      if (pattern.matches(queue.name) && queue.name.starts_with(query.prefix()))
        found.push_back(std::move(queue));
    }
  }
  std::string next = found.size() > limit ? found.back().name : "";
  found.resize(std::min(found.size(), limit));
  return {std::move(found), std::move(next)};
}

// Leaves out what is of other queues.
void narrow_to_sight(ConsumerInfo& consumer, const Caller& caller) {
  std::erase_if(consumer.queues, [&](const std::string& queue) { return !caller.sees(queue); });
  if (consumer.profile) {
    std::erase_if(consumer.profile->queues,
                  [&](const client::ServedQueue& queue) { return !caller.sees(queue.name); });
  }
  if (std::erase_if(consumer.held, [&](const auto& held) { return !caller.sees(held.queue); }) > 0)
    consumer.claims = static_cast<std::uint32_t>(consumer.held.size());
}

void add_surplus(const Ledger& ledger, const v1::QueueShow& query, v1::Answer& answer) {
  for (const TaskId task :
       ledger.find_surplus(query.queue(), query.has_ready_max() ? query.ready_max() : UINT64_MAX,
                           query.has_ready_bytes_max() ? query.ready_bytes_max() : UINT64_MAX))
    answer.mutable_queue()->add_surplus(task.value());
}

void check_claims(const Ledger& ledger, const v1::ClaimCheck& query, const Caller& caller,
                  v1::Answer& answer) {
  if (query.task_size() != query.token_size() || query.task_size() > int{kBatchItemsMax})
    return set_status(invalid_query("give at most 1,024 tasks, and a token for each"), &answer);
  for (int i = 0; i < query.task_size(); ++i) {
    const Result<TaskView> task = ledger.find(TaskId(query.task(i)));
    answer.add_current(task.ok() && task.value().state == TaskState::kClaimed &&
                       task.value().token == Token(query.token(i)) &&
                       (caller.rights->on(task.value().queue) & right::kConsume) != 0);
  }
}

}  // namespace

void ListQueries::fill(const v1::Query& query, const Caller& caller, v1::Answer& answer) const {
  switch (query.what_case()) {
    case v1::Query::kQueueShow:
      show_queue(query.queue_show().queue(), answer, &caller);
      if (caller.sees(query.queue_show().queue()))
        add_surplus(ledger(), query.queue_show(), answer);
      return;
    case v1::Query::kKeyFind:
      return answer.set_found(
          ledger().find_key(query.key_find().queue(), key_hash(query.key_find().key())).value());
    case v1::Query::kClaimCheck:
      return check_claims(ledger(), query.claim_check(), caller, answer);
    case v1::Query::kTaskList:
      return list_tasks(query.task_list(), caller, answer);
    case v1::Query::kQueueList:
      return list_queues(query.queue_list(), caller, answer);
    case v1::Query::kConsumerList:
      return list_consumers(query.consumer_list(), caller, answer);
    case v1::Query::kPastShow:
      return show_past(query.past_show(), answer);
    case v1::Query::kManagerList:
      return list_managers(answer);
    case v1::Query::kCenterStatus:
      return center_status(answer);
    case v1::Query::kCenterList:
      return centers_.list(*answer.mutable_centers());
    case v1::Query::kAuditStatus:
      return audit_status(answer);
    default:
      set_status(invalid_query("this center does not know this query"), &answer);
  }
}

void ListQueries::list_tasks(const v1::TaskList& query, const Caller& caller,
                             v1::Answer& answer) const {
  const Result<TaskPage> found = find_tasks(ledger(), query, caller);
  if (!found.ok()) return set_status(found.status(), &answer);
  const TaskPage& page = found.value();
  const std::vector<ManagerView> managers = ledger().managers(/*removed_too=*/true);
  for (const TaskView& task : page.tasks) {
    TaskView shown = task;
    if (shown.deleted) shown.payload_kept = false;
    encode_view(std::move(shown).after(host_.since_entry()), manager_of(task.task, managers),
                answer.mutable_tasks()->add_task());
  }
  answer.mutable_tasks()->set_next(page.next);
  if (answer.ByteSizeLong() <= kPageBytesForClients || page.tasks.size() < 2) return;
  if (query.task_size() > 0) {
    answer.clear_tasks();
    return set_status({ErrorCode::kTooLarge, "these tasks do not fit into one answer"}, &answer);
  }
  v1::TaskList fewer = query;
  fewer.set_limit(static_cast<std::uint32_t>(page.tasks.size() / 2));
  answer.clear_tasks();
  list_tasks(fewer, caller, answer);
}

void ListQueries::show_past(const v1::PastShow& query, v1::Answer& answer) const {
  std::optional<QueueId> queue;
  if (query.queue().empty()) {
    queue = QueueId();
  } else if (const Result<QueueDetailView> found = ledger().find_queue(query.queue()); found.ok()) {
    queue = found.value().queue.id;
  }
  const auto span = query.day() ? client::PastSpan::kDay : client::PastSpan::kHour;
  client::Past past = host_.figures().past(queue, span, loop_.now());
  past.end = loop_.wall_now();
  baton::to_wire(past, answer.mutable_past());
}

void ListQueries::list_consumers(const v1::ConsumerList& query, const Caller& caller,
                                 v1::Answer& answer) const {
  const std::size_t limit = page_limit(query.limit());
  const Result<ConsumerPage> page =
      query.agents_only()
          ? ledger().list_agents(query.name(), query.cursor(), limit, caller.sight())
          : ledger().list_consumers(query.cursor(), limit, caller.sight());
  if (!page.ok()) return set_status(page.status(), &answer);
  v1::ConsumerPage& shown = *answer.mutable_consumers();
  shown.set_next(page.value().next);
  std::size_t bytes = 0;
  for (ConsumerInfo consumer : page.value().consumers) {
    const auto& user = ledger().user_of(consumer.session);
    consumer.profile = profiles_.find(user, consumer.name, loop_.now());
    // A door keeps the session of a REST worker for a minute after its last poll.
    const std::optional<bool> left = profiles_.has_left(user, consumer.name, loop_.now());
    if (left && consumer.bearer && consumer.queues.empty()) {
      consumer.connected = false;
      consumer.has_left = *left;
    }
    if (!caller.sees_all()) narrow_to_sight(consumer, caller);
    v1::ConsumerInfo* row = shown.add_consumer();
    baton::to_wire(consumer, row);
    // The ledger has limited the page without knowing of the profiles.
    bytes += row->ByteSizeLong();
    if (bytes <= kPageBytesForClients) continue;
    shown.mutable_consumer()->RemoveLast();
    return shown.set_next(query.agents_only() ? consumer.name : to_string(consumer.session));
  }
}

void ListQueries::show_agent(const std::string& name, v1::Answer& answer) const {
  v1::ConsumerList query;
  query.set_agents_only(true);
  query.set_name(name);
  list_consumers(query, Caller::anybody(), answer);
}

void ListQueries::list_queues(const v1::QueueList& query, const Caller& caller,
                              v1::Answer& answer) const {
  QueuePage page = find_queues(ledger(), query, caller);
  for (QueueView& queue : page.queues) {
    host_.figures().fill(queue, loop_.now());
    host_.figures().explain(queue, loop_.now(), caller.sight());
    encode_view(queue, host_.since_entry(), answer.mutable_queues()->add_queue());
  }
  answer.mutable_queues()->set_next(page.next);
}

void ListQueries::show_queue(const std::string& queue, v1::Answer& answer,
                             const Caller* caller) const {
  const Result<QueueDetailView> found = ledger().find_queue(queue);
  if (!found.ok()) return set_status(found.status(), &answer);
  QueueDetailView detail = found.value();
  host_.figures().fill(detail.queue, loop_.now());
  if (caller != nullptr && caller->sees(queue)) {
    host_.figures().explain(detail.queue, loop_.now(), caller->sight());
  } else {
    detail.queue.stalled_task = {};
  }
  encode_view(detail, host_.since_entry(), answer.mutable_queue());
}

void ListQueries::list_managers(v1::Answer& answer) const {
  v1::ManagerPage* page = answer.mutable_managers();
  const auto clocks = liveness_.clock_offsets(loop_.wall_now(), loop_.now()).managers;
  for (const ManagerView& manager : ledger().managers()) {
    v1::ManagerInfo* info = page->add_manager();
    encode_view(manager, liveness_.find(manager.incarnation), info);
    connections_.add_notice(manager, *info);
    const auto clock = clocks.find(manager.incarnation);
    if (clock != clocks.end()) info->set_clock_off_ms(clock->second.count());
  }
}

void ListQueries::center_status(v1::Answer& answer) const {
  const LedgerTotals totals = ledger().totals();
  const StuckTotals stuck = ledger().stuck_totals();
  v1::CenterInfo* info = answer.mutable_center();
  to_wire(ledger().cluster(), info->mutable_cluster());
  info->set_generation(ledger().generation().value());
  info->set_index(ledger().lineage().publish(ledger().index()));
  info->set_term(host_.log().term().value());
  info->set_leader(host_.serving());
  info->set_lease_time_ms(static_cast<std::uint64_t>(totals.lease_time.count()));
  info->set_tasks_waiting(totals.waiting);
  info->set_tasks_claimed(totals.claimed);
  info->set_tasks_held(stuck.held);
  info->set_tasks_blocked(stuck.blocked);
  info->set_tasks_dead(stuck.dead);
  info->set_sessions(totals.sessions);
  info->set_memory_bytes(totals.memory_bytes);
  info->set_snapshot_index(ledger().lineage().publish(host_.snapshot_index()));
  info->set_state_hash(ledger().state_hash());
  centers_.describe(*info);
  info->set_version(kVersion);
  info->set_feature_level(level_number(ledger().rules()));
  info->set_feature_level_max(level_number(kRulesNewest));
  info->set_grants(totals.grants);
  info->set_completions(totals.completions);
  info->set_superseded(totals.superseded);
  info->set_audit_violations(host_.auditor().violations());
  info->set_clock_off_ms(liveness_.clock_offsets(loop_.wall_now(), loop_.now()).own.count());
}

void ListQueries::audit_status(v1::Answer& answer) const {
  const Auditor& auditor = host_.auditor();
  const Archive& archive = host_.archive();
  v1::AuditInfo* info = answer.mutable_audit();
  info->set_violations(auditor.violations());
  if (auditor.violations() > 0) {
    info->set_first_violation("entry " + std::to_string(auditor.first().index.value()) + ": " +
                              auditor.first().what);
  }
  info->set_checked_from(host_.audited_from().value());
  info->set_checked_entries(auditor.counts().entries);
  info->set_memory_bytes(auditor.memory_bytes());
  info->set_archive_first(archive.first_index().value());
  info->set_archive_last(archive.head().index.value());
  info->set_archive_bytes(archive.bytes());
  info->set_archive_segments(archive.segments());
  info->set_indexes_waiting(archive.indexes().waiting());
  info->set_replayable(archive.replay_base().has_value());
}

}  // namespace baton::center
