// Handlers that list, count, redrive and discard dead tasks in bulk.

#include <algorithm>
#include <functional>
#include <memory>

#include "client/admin/reason_groups.h"
#include "common/base/error_groups.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/task_fields.h"
#include "gateway/http/api/task_json.h"

namespace baton::http {
namespace {

constexpr std::size_t kGroupsMax = 200;

// Visits the dead tasks that match the filters, newest first, until the request's budget is spent.
class DeadWalk : public std::enable_shared_from_this<DeadWalk> {
 public:
  DeadWalk(Call& call, client::TaskFilter filter)
      : reply_(call.reply),
        queue_(call.fields.queue().value_or("")),
        filter_(std::move(filter)),
        deadline_(call.reply.cluster.loop.now() + kAskTimeout) {}
  virtual ~DeadWalk() = default;

  void ask() {
    reply_.cluster.admin().list_tasks(
        queue_, client::TaskState::kDead, filter_, kPageTasks, cursor_, kAskTimeout,
        [this, self = shared_from_this()](const Result<client::TaskPage>& page) {
          if (!reply_.passes(page.status())) return;
          cursor_ = page.value().next;
          seen_ += page.value().tasks.size();
          visit(page.value().tasks);
        });
  }

 protected:
  // Must call go_on() when it has finished with the tasks.
  virtual void visit(const std::vector<client::TaskInfo>& tasks) = 0;
  virtual Response summary() = 0;

  void go_on() {
    if (!cursor_.empty() && seen_ < kTasksMax && reply_.cluster.loop.now() < deadline_)
      return ask();
    reply_.exchange->respond(summary());
  }

  const Reply reply_;
  std::string cursor_;  // empty at the start and at the end

 private:
  static constexpr std::uint32_t kPageTasks = 1000;
  static constexpr std::size_t kTasksMax = 10'000;

  const std::string queue_;
  const client::TaskFilter filter_;
  const MonoTime deadline_;
  std::size_t seen_ = 0;
};

// The reason as the API shows it. Callers can filter a reason that is not UTF-8 only in this form.
std::string as_shown(std::string_view reason) {
  std::string shown;
  append_json_string(shown, reason);
  return shown;
}

class ReasonCount final : public DeadWalk {
 public:
  explicit ReasonCount(Call& call)
      : DeadWalk(call, read_filter(call)), similar_(call.fields.flag("similar").value_or(false)) {}

 private:
  void visit(const std::vector<client::TaskInfo>& tasks) override {
    for (const client::TaskInfo& task : tasks)
      groups_.add(task, similar_ ? reason_pattern(task.reason) : as_shown(task.reason));
    go_on();
  }

  Response summary() override {
    JsonWriter json;
    json.list("reasons");
    for (const client::ReasonGroups::Group& group : groups_.largest(kGroupsMax)) {
      json.object()
          .text("queue", group.queue)
          .text("reason", group.reason)
          .number("count", group.count)
          .id("example", group.example.value());
      if (similar_) json.flag("varies", group.varies);
      json.end();
    }
    return json.end().flag("more", !cursor_.empty() || groups_.size() > kGroupsMax).response();
  }

  const bool similar_;
  client::ReasonGroups groups_;
};

// It takes no other filters than queue and type, because an action on a group would not know of them.
class GroupCount final : public DeadWalk {
 public:
  explicit GroupCount(Call& call) : DeadWalk(call, filter_by_type(call.fields)) {}

 private:
  static client::TaskFilter filter_by_type(Fields& fields) {
    client::TaskFilter filter;
    filter.newest_first = true;
    filter.type = checked_text(fields, "type", fields.word("type"));
    return filter;
  }

  void visit(const std::vector<client::TaskInfo>& tasks) override {
    for (const client::TaskInfo& task : tasks) groups_.add(task, reply_.now());
    go_on();
  }

  Response summary() override {
    JsonWriter json;
    json.list("groups");
    for (const client::ErrorGroup& group : groups_.largest(kGroupsMax, cursor_.empty())) {
      json.object()
          .text("group", to_string(group.id))
          .text("queue", group.queue)
          .text_if_any("type", group.type)
          .text_if_any("fingerprint", group.fingerprint)
          .number("count", group.id.count)
          .time("firstAt", group.first)
          .time("lastAt", group.last)
          .id("example", group.example.value())
          .text("reason", group.reason)
          .flag("varies", group.varies)
          .end();
    }
    return json.end().flag("more", !cursor_.empty() || groups_.size() > kGroupsMax).response();
  }

  client::ErrorGroups groups_;
};

class DeadAction final : public DeadWalk {
 public:
  DeadAction(Call& call, TaskAction action)
      : DeadWalk(call, read_filter(call)),
        action_(forced_if(call.fields.flag("force").value_or(false), action)),
        dry_run_(call.fields.flag("dryRun").value_or(false)) {
    if (const auto reason = call.fields.text("exactReason")) exact_reason_ = as_shown(*reason);
    if (const auto group = call.fields.word("group"))
      group_ = call.fields.judged("group", client::parse_error_group_id(*group));
    cursor_ = call.fields.cursor();
  }

 private:
  void visit(const std::vector<client::TaskInfo>& tasks) override {
    std::vector<TaskId> ids;
    for (const client::TaskInfo& task : tasks) {
      if (exact_reason_ && *exact_reason_ != as_shown(task.reason)) continue;
      if (group_ && (matched_ + ids.size() == group_->count || !group_->covers(task))) continue;
      ids.push_back(task.task);
      if (task.overtaken) ++overtaken_;
    }
    matched_ += ids.size();
    if (group_ && matched_ == group_->count) cursor_.clear();
    if (dry_run_ || ids.empty()) return go_on();
    reply_.cluster.admin().act(
        action_, std::move(ids), "", kAskTimeout,
        [this, self = shared_from_this()](const Result<std::vector<client::ActOutcome>>& acted) {
          if (!reply_.passes(acted.status())) return;
          for (const client::ActOutcome& outcome : acted.value())
            changed_ += outcome.status.ok() ? 1U : 0U;
          go_on();
        });
  }

  Response summary() override {
    JsonWriter json;
    json.number("matched", matched_).number("changed", changed_);
    if (overtaken_ > 0) json.number("overtaken", overtaken_);
    return json.flag("dryRun", dry_run_).text_if_any("next", cursor_).response();
  }

  const TaskAction action_;
  const bool dry_run_;
  std::optional<std::string> exact_reason_;
  std::optional<client::ErrorGroupId> group_;
  std::uint64_t matched_ = 0;
  std::uint64_t changed_ = 0;
  std::uint64_t overtaken_ = 0;
};

}  // namespace

Status list_dead(Call& call) {
  const std::string queue = call.fields.queue().value_or("");
  const client::TaskFilter filter = read_filter(call);
  const Paging paging(call.fields);
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().list_tasks(queue, client::TaskState::kDead, filter, paging.limit, paging.cursor,
                          kAskTimeout, std::bind_front(reply_with_task_page, call.reply));
  return {};
}

Status list_dead_reasons(Call& call) {
  const auto walk = std::make_shared<ReasonCount>(call);
  BATON_RETURN_IF_ERROR(call.fields.check());
  walk->ask();
  return {};
}

Status list_dead_groups(Call& call) {
  const auto walk = std::make_shared<GroupCount>(call);
  BATON_RETURN_IF_ERROR(call.fields.check());
  walk->ask();
  return {};
}

Status act_on_dead(Call& call, TaskAction action) {
  const auto walk = std::make_shared<DeadAction>(call, action);
  BATON_RETURN_IF_ERROR(call.fields.check());
  walk->ask();
  return {};
}

}  // namespace baton::http
