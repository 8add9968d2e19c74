#include "programs/baton/archive/detail_lookup.h"

#include <utility>

namespace baton::archive {
namespace {

constexpr std::size_t kOpenResultsMax = 128;
// For queries that may search the center's archive, and for results of unknown size.
constexpr std::size_t kOpenQueriesMax = 32;

std::string history_from(const client::Event& event) {
  return "@" + std::to_string(event.cursor.index);
}

}  // namespace

template <class T, class Use>
client::Admin::Callback<T> DetailLookup::answer(Use use) {
  ++open_;
  return [this, use](Result<T> found) {
    const ErrorCode code = found.status().code();
    if (!found.ok() && code != ErrorCode::kNotFound && code != ErrorCode::kDataLoss)
      failure_ = found.status();
    if (failure_.ok()) use(std::move(found));
    --open_;
    advance();
  };
}

void DetailLookup::take(Page& page, Done done) {
  page_ = &page;
  done_ = std::move(done);
  taken_.clear();
  taken_.reserve(page.events.size());
  keeps_all_.clear();
  if (page.kept_from != 0 || !page.detailed) named_from_.clear();
  open_max_ = page.detailed ? kOpenResultsMax : kOpenQueriesMax;
  result_bytes_ = 0;
  failure_ = Status();
  advance();
}

void DetailLookup::advance() {
  while (failure_.ok() && !page_->events.empty() && open_ < open_max_ &&
         result_bytes_ < kBatchResultBytes) {
    taken_.push_back({std::move(page_->events.front())});
    page_->events.pop_front();
    ask(taken_.back());
  }
  if (open_ > 0) return;
  const Done done = std::exchange(done_, {});
  failure_.ok() ? done(std::exchange(taken_, {})) : done(failure_);
}

void DetailLookup::ask(DetailedEvent& event) {
  if (event.kind == client::EventKind::kAgent) return ask_profile(event);
  if (event.cause == "purged") return;  // It leaves neither a reason nor a name.
  if (!page_->detailed) return ask_older_center(event);
  if (event.from == client::TaskState::kNone)
    named_from_.try_emplace(event.task.shard(), event.task);
  if (event.result_bytes > 0) return ask_result(event);
  if (!lacks_name(event)) return;
  if (event.cause == "ack") return ask_name_if_kept(event);
  if (event.ends_task()) ask_name(event);
}

void DetailLookup::ask_older_center(DetailedEvent& event) {
  if (event.cause == "ack") return ask_result(event);
  if (event.ends_attempt() || event.ends_task()) ask_history(event, history_from(event));
  if (event.ends_task()) ask_name(event);
}

void DetailLookup::ask_result(DetailedEvent& event) {
  const auto use = [this, &event](Result<client::TaskResult> found) {
    if (found.status().code() == ErrorCode::kNotFound) {
      event.result_missing = page_->detailed ? "not_kept" : "unknown";
      if (page_->detailed) return;
      // Only the history knows whether there ever was a result.
      ask_history(event, history_from(event));
      return ask_name_if_kept(event);
    }
    if (found.ok()) {
      if (!page_->detailed) result_bytes_ += found.value().result.size();
      event.result = std::move(found).value();
    } else {
      event.result_missing = "lost";
    }
    if (lacks_name(event)) ask_name(event);
  };
  result_bytes_ += event.result_bytes;
  admin_.task_result(event.task, timeout_, answer<client::TaskResult>(use));
}

bool DetailLookup::lacks_name(const DetailedEvent& event) const {
  const auto first = named_from_.find(event.task.shard());
  return first == named_from_.end() || event.task < first->second;
}

// Asks for one record at a time, because the center would search all later history to fill a page.
void DetailLookup::ask_history(DetailedEvent& event, const std::string& cursor) {
  const auto use = [this, &event](const Result<client::HistoryPage>& page) {
    if (!page.ok() || page.value().events.empty()) return;
    const client::HistoryEvent& record = page.value().events.front();
    if (record.index != event.cursor.index) return;
    if (record.cause == event.cause && record.token == event.token) {
      event.reason = record.reason;
      event.result_missing = record.result_bytes > 0 ? "not_kept" : "";
    } else if (!page.value().next.empty()) {
      ask_history(event, page.value().next);
    }
  };
  admin_.task_history(event.task, 1, cursor, timeout_, answer<client::HistoryPage>(use));
}

// Most tasks without a result are forgotten at once. Asking for one makes the center search in vain.
void DetailLookup::ask_name_if_kept(DetailedEvent& event) {
  if (event.queue.empty()) return;
  if (const auto known = keeps_all_.find(event.queue); known != keeps_all_.end()) {
    if (known->second) ask_name(event);
    return;
  }
  const auto use = [this, &event](const Result<client::QueueDetail>& queue) {
    keeps_all_[event.queue] = queue.ok() && queue.value().settings.keep == KeepFinished::kAll;
    ask_name_if_kept(event);
  };
  open_max_ = kOpenQueriesMax;
  admin_.show_queue(event.queue, timeout_, answer<client::QueueDetail>(use));
}

void DetailLookup::ask_name(DetailedEvent& event) {
  const auto use = [&event](const Result<client::TaskInfo>& task) {
    if (!task.ok() || task.value().queue.empty()) return;
    event.name = task.value().name;
    event.priority = task.value().priority;
  };
  open_max_ = kOpenQueriesMax;
  admin_.task(event.task, timeout_, answer<client::TaskInfo>(use));
}

void DetailLookup::ask_profile(DetailedEvent& event) {
  const auto use = [&event](const Result<client::ConsumerPage>& page) {
    if (!page.ok()) return;
    for (const client::ConsumerInfo& consumer : page.value().consumers) {
      if (consumer.agent) event.profile = consumer.agent->profile;
    }
  };
  admin_.list_agents(event.consumer, 1, "", timeout_, answer<client::ConsumerPage>(use));
}

}  // namespace baton::archive
