#include "manager/service/status/gathering.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/wire/wire_lists.h"
#include "manager/service/status/report.h"

namespace baton::manager::warnings {
namespace {

constexpr std::uint32_t kRowsOfPage = 1'000;
constexpr std::uint32_t kWorkersOfPage = 500;
constexpr int kPagesMax = 10;
constexpr Duration kLookAgainAfter = std::chrono::milliseconds(200);
constexpr std::size_t kDeadTasksMax = 10'000;
constexpr int kDeadPagesMax = 100;  // They may be short or empty.
// Equal counts do not prove that the same tasks are dead.
constexpr Duration kDeadTasksKept = std::chrono::minutes(1);
// While tasks keep dying, this bounds the share of the center's time that reading them takes.
constexpr Duration kPauseForDeadTask = std::chrono::milliseconds(1);
constexpr std::size_t kDeadTasksWithoutPause = 100;

template <class Row, class Rows>
void append(std::vector<Row>& all, const Rows& page) {
  all.insert(all.end(), page.begin(), page.end());
}

// It lives for as long as a question is open.
class Gathering : public std::enable_shared_from_this<Gathering> {
 public:
  using Done = std::function<void(std::optional<client::StatusReport>)>;

  Gathering(ServiceContext& context, const Sources& sources, Caller caller, Facts facts,
            std::shared_ptr<Memory> memory, Done done)
      : context_(context),
        sources_(sources),
        caller_(std::move(caller)),
        facts_(std::move(facts)),
        memory_(std::move(memory)),
        done_(std::move(done)) {}

  void start() {
    timer_ = context_.call_after(kGatherTime, [self = shared_from_this()] { self->finish(); });
    ++open_;
    if (facts_.sees_all) ask_about_cluster();
    ask_about_work();
    list_topics("", kPagesMax);
    context_.post([self = shared_from_this()] { self->on_answered(); });
  }

 private:
  // Takes a page. If there is another, it sets the query's cursor and returns true.
  using Take = std::function<bool(const v1::Answer&, v1::Query&)>;

  void ask(v1::Query query, Take take, int pages = kPagesMax) {
    ++open_;
    auto on_page = [self = shared_from_this(), query, take = std::move(take), pages](
                       const Status& status, const v1::Answer& answer) mutable {
      if (!self->done_) return;
      self->has_center_ |= status.ok();
      const bool has_more = status.ok() && take(answer, query);
      if (has_more && pages > 1) self->ask(query, take, pages - 1);
      // What a center is too old to have needs no attention.
      const bool failed = !status.ok() && status.code() != ErrorCode::kUnsupportedVersion;
      self->facts_.partial |= failed || (has_more && pages == 1);
      self->on_answered();
    };
    sources_.ask(query, caller_.user, kGatherTime, std::move(on_page));
  }

  template <class Message>
  void ask_once(Message* (v1::Query::*choose)(), std::function<void(const v1::Answer&)> take) {
    v1::Query query;
    (query.*choose)();
    ask(query, [take = std::move(take)](const v1::Answer& answer, v1::Query&) {
      take(answer);
      return false;
    });
  }

  void ask_about_cluster() {
    using Query = v1::Query;
    ask_once(&Query::mutable_center_status,
             [this](const auto& answer) { facts_.center = answer.center(); });
    ask_once(&Query::mutable_center_list,
             [this](const auto& answer) { append(facts_.centers, answer.centers().center()); });
    ask_once(&Query::mutable_manager_list,
             [this](const auto& answer) { append(facts_.managers, answer.managers().manager()); });
    ask_once(&Query::mutable_past_show,
             [this](const auto& answer) { facts_.past = answer.past(); });
    Query shards;
    shards.mutable_shard_list();
    ask(shards, [this](const v1::Answer& answer, Query& next) {
      append(facts_.shards, answer.shards().shard());
      next.mutable_shard_list()->set_after(answer.shards().next());
      return answer.shards().next() != 0;
    });
  }

  void ask_about_work() {
    v1::Query query;
    query.mutable_queue_list()->set_limit(kRowsOfPage);
    ask(query, [this](const v1::Answer& answer, v1::Query& next) {
      append(facts_.queues, answer.queues().queue());
      next.mutable_queue_list()->set_cursor(answer.queues().next());
      facts_.has_all_queues = answer.queues().next().empty();
      if (facts_.has_all_queues || facts_.queues.size() >= std::size_t{kPagesMax} * kRowsOfPage)
        review_dead();
      return !facts_.has_all_queues;
    });
    query.mutable_consumer_list()->set_limit(kWorkersOfPage);
    ask(query, [this](const v1::Answer& answer, v1::Query& next) {
      append(facts_.workers, answer.consumers().consumer());
      next.mutable_consumer_list()->set_cursor(answer.consumers().next());
      facts_.has_all_workers = answer.consumers().next().empty();
      return !facts_.has_all_workers;
    });
    query.mutable_schedule_list()->set_overdue(true);
    ask(query, [this](const v1::Answer& answer, v1::Query& next) {
      append(facts_.overdue, answer.schedules().schedule());
      next.mutable_schedule_list()->set_cursor(answer.schedules().next());
      return !answer.schedules().next().empty();
    });
    ask_once(&v1::Query::mutable_type_list,
             [this](const auto& answer) { append(facts_.types, answer.types().type()); });
  }

  void list_topics(const std::string& cursor, int pages) {
    ++open_;
    sources_.list_topics(cursor, caller_, [self = shared_from_this(), pages](const auto& page) {
      if (!self->done_) return;
      append(self->topics_, page.topic());
      self->facts_.has_all_topics = page.code() == v1::OK && page.next().empty();
      !page.next().empty() && pages > 1 ? self->list_topics(page.next(), pages - 1)
                                        : self->take_topics();
      self->on_answered();
    });
  }

  // Reads the dead tasks again if their counts have changed.
  void review_dead() {
    for (const v1::QueueInfo& queue : facts_.queues) {
      if (queue.dead() != 0) dead_.counts[queue.name()] = queue.dead();
    }
    const Memory::DeadTasks& known = memory_->dead;
    const Duration age = context_.loop.now() - known.at;
    const Duration pause = known.read <= kDeadTasksWithoutPause
                               ? Duration(0)
                               : kPauseForDeadTask * static_cast<std::int64_t>(known.read);
    if (dead_.counts.empty() || memory_->reads_dead) return;
    if (age < (known.counts == dead_.counts ? kDeadTasksKept : pause)) return;
    memory_->reads_dead = true;
    ++open_;
    read_dead("", kDeadPagesMax);
  }

  // It goes on after the deadline, so that the next report has the groups.
  void read_dead(const std::string& cursor, int pages) {
    v1::Query query;
    v1::TaskList& list = *query.mutable_task_list();
    list.set_state(v1::DEAD);
    list.set_newest_first(true);
    list.set_limit(kRowsOfPage);
    list.set_cursor(cursor);
    sources_.ask(
        query, caller_.user, kGatherTime,
        [self = shared_from_this(), pages](const Status& status, const v1::Answer& answer) {
          self->on_dead(status, answer.tasks(), pages - 1);
        });
  }

  void on_dead(const Status& status, const v1::TaskPage& page, int pages_left) {
    if (status.ok()) {
      for (const v1::TaskInfo& task : page.task())
        groups_.add(baton::from_wire<client::TaskInfo>(task), facts_.now);
      dead_.read += static_cast<std::size_t>(page.task_size());
      dead_.is_whole = page.next().empty();
      if (!dead_.is_whole && dead_.read < kDeadTasksMax && pages_left > 0)
        return read_dead(page.next(), pages_left);
      dead_.groups = groups_.largest(kWarningsOfKindMax, dead_.is_whole);
      dead_.more_groups = groups_.size() - dead_.groups.size();
      dead_.at = context_.loop.now();
      memory_->dead = dead_;
    }
    memory_->reads_dead = false;
    facts_.partial |= !status.ok();
    on_answered();
  }

  // The groups may be older than the counts. Those of a queue that is empty or hidden by now are left out.
  void take_dead() {
    if (dead_.counts.empty()) return;
    const Memory::DeadTasks& known = memory_->dead;
    facts_.dead = known.groups;
    std::erase_if(facts_.dead,
                  [&](const auto& group) { return !dead_.counts.contains(group.queue); });
    facts_.more_dead_groups = known.more_groups;
    facts_.partial |= !known.is_whole || facts_.dead.empty();
  }

  void take_topics() {
    for (v1::TopicInfo& topic : topics_) {
      auto& subscriptions = *topic.mutable_subscription();
      const auto is_hidden = [&](const auto& one) { return !caller_.sees(one.queue()); };
      subscriptions.erase(std::remove_if(subscriptions.begin(), subscriptions.end(), is_hidden),
                          subscriptions.end());
    }
    facts_.topics = memory_->topics.look(std::exchange(topics_, {}), context_.loop.now());
    if (!memory_->topics.is_in_doubt()) return;
    ++open_;
    context_.call_after(kLookAgainAfter, [self = shared_from_this()] {
      if (self->done_) self->list_topics("", kPagesMax);
      self->on_answered();
    });
  }

  Draft make_draft() {
    take_dead();
    facts_.partial |= open_ > 0 || !facts_.has_all_topics;
    return draft_report(facts_);
  }

  void on_answered() {
    if (--open_ > 0 || !done_) return;
    if (report_ || !has_center_) return finish();
    Draft draft = make_draft();
    report_ = std::move(draft.report);
    ++open_;
    for (auto& [place, list] : draft.lookups) {
      v1::Query query;
      *query.mutable_task_list() = std::move(list);
      ask(query, [this, place](const v1::Answer& answer, v1::Query&) {
        if (report_ && answer.tasks().task_size() > 0)
          report_->warnings[place].task = TaskId(answer.tasks().task(0).task());
        return false;
      });
    }
    if (--open_ == 0) finish();
  }

  void finish() {
    if (!done_) return;
    context_.loop.cancel(timer_);
    if (!report_ && has_center_) report_ = make_draft().report;
    std::exchange(done_, nullptr)(std::move(report_));
  }

  ServiceContext& context_;
  const Sources& sources_;
  const Caller caller_;
  Facts facts_;
  const std::shared_ptr<Memory> memory_;
  Done done_;  // null once it was called
  Loop::TimerId timer_ = 0;
  int open_ = 0;
  bool has_center_ = false;
  std::vector<v1::TopicInfo> topics_;
  Memory::DeadTasks dead_;
  client::ErrorGroups groups_;
  std::optional<client::StatusReport> report_;  // Set while its warnings get their tasks.
};

}  // namespace

void gather(ServiceContext& context, const Sources& sources, const Caller& caller, Facts facts,
            std::shared_ptr<Memory> memory,
            std::function<void(std::optional<client::StatusReport>)> done) {
  std::make_shared<Gathering>(context, sources, caller, std::move(facts), std::move(memory),
                              std::move(done))
      ->start();
}

}  // namespace baton::manager::warnings
