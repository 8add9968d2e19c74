#include "center/service/event_page.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "center/core/audit/transition_rules.h"
#include "center/storage/archive/event_details.h"
#include "center/storage/archive/task_history.h"
#include "center/storage/entry_codec.h"
#include "center/storage/wire_values.h"
#include "common/base/wire/wire_agent.h"

namespace baton::center {
namespace {

// Limits the work for one page to well under a millisecond.
constexpr std::size_t kPageTransitionsMax = std::size_t{1} << 16;

// A range of the tasks of one transition.
struct TaskEvents {
  std::size_t transition = 0;
  std::uint32_t n = 0;  // Event number of the first task.
  TaskId first;
  std::uint32_t count = 0;

  [[nodiscard]] TaskEvents part(std::uint64_t skip, std::uint32_t length) const {
    return {transition, static_cast<std::uint32_t>(n + skip), TaskId(first.value() + skip), length};
  }
};

// These two visit the entry's events after the first `told` that match the filter.
template <class Visit>
void visit_matching_presences(const FeedEntry& entry, std::uint32_t told, const EventFilter& filter,
                              Visit visit) {
  if (!filter.passes_all()) return;
  for (std::uint32_t i = told; i < entry.facts.presence.size(); ++i) {
    if (filter.passes(entry.facts.presence[i])) visit(i + 1);
  }
}

template <class Visit>
void visit_matching_tasks(const FeedEntry& entry, std::uint32_t told, const EventFilter& filter,
                          Visit visit) {
  const EventFacts& facts = entry.facts;
  const auto passes = [&filter](const EventLabel& label) { return filter.passes(label); };
  if (std::ranges::none_of(facts.labels, passes)) return;
  auto last = static_cast<std::uint32_t>(facts.presence.size());
  for (std::size_t i = 0; i < entry.transitions.size(); ++i) {
    TaskEvents events{i, last + 1, entry.transitions[i].first, entry.transitions[i].count};
    last += events.count;
    if (last <= told || !filter.passes(entry.transitions[i].cause)) continue;
    if (events.n <= told) events = events.part(told + 1 - events.n, last - told);
    if (filter.task) {
      if (filter.task < events.first) continue;
      const std::uint64_t skip = filter.task.value() - events.first.value();
      if (skip >= events.count) continue;
      events = events.part(skip, 1);
    }
    if (passes(facts.labels[facts.label_of[i]])) visit(events);
  }
}

// Adds runs to a message, storing each label and party only once.
class RunWriter {
 public:
  RunWriter(v1::Events& page, const ManagerOf& manager_of) : page_(page), manager_of_(manager_of) {}

  // Returns how many events the next run may have.
  [[nodiscard]] std::uint32_t room() const {
    return bytes_ >= kEventPageBytes ? 0 : kEventPageEventsMax - events_;
  }

  void add_presence(const FeedEntry& entry, std::uint32_t n) {
    const Presence& presence = entry.facts.presence[n - 1];
    v1::EventRun& run = begin_run(entry, n, 1);
    run.set_kind(static_cast<v1::EventKind>(presence.who));
    run.set_cause(std::string(cause_of(presence)));
    if (presence.news == AgentNews::kHeartbeat) baton::to_wire(presence.load, run.mutable_load());
    run.set_party(party({presence.session, presence.consumer, presence.manager}));
    weigh(run);
  }

  // Adds one run and returns its length, which is less than all events if their details differ.
  std::uint32_t add_tasks(const FeedEntry& entry, TaskEvents events) {
    const Transition& transition = entry.transitions[events.transition];
    const EventDetails details = narrow_to_equal_details(entry, events);
    v1::EventRun& run = begin_run(entry, events.n, events.count);
    if (!details.reason.empty()) run.set_reason(details.reason);
    if (!details.name.empty()) run.set_name(details.name);
    run.set_result_bytes(details.result_bytes);
    run.set_result_cut(details.result_cut);
    run.set_writer_killed(details.writer_killed);
    run.set_priority(details.priority);
    run.set_cause(std::string(to_string(transition.cause)));
    run.set_task(events.first.value());
    run.set_from(static_cast<v1::TaskState>(transition.from));
    run.set_to(static_cast<v1::TaskState>(transition.to));
    run.set_token(transition.token.value());
    run.set_agent_lost(entry.facts.loses_agent(transition));
    const auto& outputs = entry.facts.outputs;
    const auto output =
        std::ranges::lower_bound(outputs, events.transition, {}, &NewOutput::transition);
    if (output != outputs.end() && output->transition == events.transition) {
      run.set_log_offset(output->offset);
      run.set_log_length(output->length);
    }
    run.set_label(label(entry.facts.labels[entry.facts.label_of[events.transition]]));
    if (transition.session) {
      run.set_party(party(entry.names.at(transition.session)));
    } else if (transition.from == TaskState::kNone && !is_note(transition)) {
      run.set_party(party({{}, {}, manager_of_(events.first.shard())}));
    }
    weigh(run);
    return events.count;
  }

 private:
  EventDetails narrow_to_equal_details(const FeedEntry& entry, TaskEvents& events) {
    if (!page_.detailed()) return {};
    if (decoded_.index != entry.index) {
      Result<Entry> decoded = decode_entry(entry.index, entry.encoded);
      page_.set_detailed(decoded.ok());
      if (!decoded.ok()) return {};
      decoded_ = std::move(decoded).value();
    }
    Transition one = entry.transitions[events.transition];
    one.count = 1;
    const auto details_at = [&](std::uint32_t i) {
      one.first = TaskId(events.first.value() + i);
      return details_of(decoded_, one, events.transition, &entry.facts);
    };
    EventDetails first = details_at(0);
    std::uint32_t equal = 1;
    while (equal < events.count && details_at(equal) == first) ++equal;
    events.count = equal;
    return first;
  }

  v1::EventRun& begin_run(const FeedEntry& entry, std::uint32_t n, std::uint32_t count) {
    v1::EventRun& run = *page_.add_run();
    run.set_index(entry.index.value());
    run.set_n(n);
    run.set_count(count);
    run.set_wall_ms(entry.facts.time.ms);
    events_ += count;
    return run;
  }

  std::uint32_t label(const EventLabel& text) {
    const auto [place, is_new] = labels_.try_emplace(text, labels_.size() + 1);
    if (is_new) {
      v1::EventLabel& wire = *page_.add_label();
      wire.set_queue(text.queue);
      wire.set_type(text.type);
      if (!text.user.empty()) wire.set_user(text.user);
      weigh(wire);
    }
    return static_cast<std::uint32_t>(place->second);
  }

  std::uint32_t party(const SessionName& name) {
    const auto key = std::tie(name.session, name.consumer, name.manager);
    auto place = parties_.find(key);
    if (place == parties_.end()) {
      place = parties_.emplace(key, parties_.size() + 1).first;
      v1::EventParty& wire = *page_.add_party();
      if (name.session) to_wire(name.session, wire.mutable_session());
      wire.set_consumer(name.consumer);
      wire.set_manager(name.manager);
      weigh(wire);
    }
    return static_cast<std::uint32_t>(place->second);
  }

  void weigh(const google::protobuf::MessageLite& part) {
    constexpr std::size_t kTagAndLength = 3;
    bytes_ += kTagAndLength + part.ByteSizeLong();
  }

  v1::Events& page_;
  const ManagerOf& manager_of_;
  Entry decoded_;  // Of the last run with details.
  std::map<EventLabel, std::size_t> labels_;
  std::map<std::tuple<SessionId, std::string, std::string>, std::size_t, std::less<>> parties_;
  std::uint32_t events_ = 0;
  std::size_t bytes_ = 0;
};

class EventPageMaker {
 public:
  EventPageMaker(const FeedStretch& stretch, FeedCursor after, const EventFilter& filter,
                 const ManagerOf& manager_of, Lsn until)
      : after_(after),
        filter_(filter),
        writer_(page_, manager_of),
        begin_(stretch.from(after.index)),
        end_(begin_) {
    const auto last = stretch.from(until);
    for (std::size_t seen = 0; end_ != last && seen < kPageTransitionsMax; ++end_)
      seen += end_->transitions.size() + end_->facts.presence.size();
    cursor_ = {end_ == last ? std::min(stretch.end, until) : end_->index, 0};
  }

  v1::Events make() {
    page_.set_detailed(filter_.details);
    if (filter_.sample) count();
    if (filter_.sample && presences_ + tasks_ > *filter_.sample) {
      tell_sample(*filter_.sample);
    } else {
      for (auto entry = begin_; entry != end_ && !full_; ++entry) tell_all(*entry);
    }
    page_.mutable_cursor()->set_index(cursor_.index.value());
    page_.mutable_cursor()->set_n(cursor_.n);
    return std::move(page_);
  }

 private:
  [[nodiscard]] std::uint32_t told_of(const FeedEntry& entry) const {
    return entry.index == after_.index ? after_.n : 0;
  }
  // If this is true, the entry's counts can be used without scanning its transitions.
  [[nodiscard]] bool wholly_wanted(const FeedEntry& entry) const {
    return filter_.passes_all() && filter_.stream == v1::STREAM_ALL && told_of(entry) == 0 &&
           (filter_.output || !entry.has_output);
  }

  // These two visit the events that follow the cursor and match the filter.
  template <class Visit>
  void visit_presences(const FeedEntry& entry, Visit visit) const {
    visit_matching_presences(entry, told_of(entry), filter_, visit);
  }
  template <class Visit>
  void visit_tasks(const FeedEntry& entry, Visit visit) const {
    visit_matching_tasks(entry, told_of(entry), filter_, visit);
  }

  void tell_all(const FeedEntry& entry) {
    const auto end_before = [&](std::uint32_t n) {
      if (!std::exchange(full_, true)) cursor_ = {entry.index, n - 1};
    };
    visit_presences(entry, [&](std::uint32_t n) {
      writer_.room() > 0 ? writer_.add_presence(entry, n) : end_before(n);
    });
    visit_tasks(entry, [&](const TaskEvents& events) {
      std::uint32_t told = 0;
      while (told < events.count && writer_.room() > 0) {
        const std::uint32_t fit = std::min(events.count - told, writer_.room());
        told += writer_.add_tasks(entry, events.part(told, fit));
      }
      if (told < events.count) end_before(events.n + told);
    });
  }

  void count() {
    for (auto entry = begin_; entry != end_; ++entry) {
      visit_presences(*entry, [this](std::uint32_t) { ++presences_; });
      if (wholly_wanted(*entry)) {
        for (std::size_t i = 0; i < untold_.size(); ++i) untold_[i] += entry->counts[i];
        continue;
      }
      visit_tasks(*entry, [&](const TaskEvents& events) {
        untold_[counted_at(entry->transitions[events.transition])] += events.count;
      });
    }
    for (const std::uint64_t events : untold_) tasks_ += events;
  }

  void tell_sample(std::uint64_t size) {
    std::uint64_t presences_left = std::min(size, presences_);
    picks_ = size - presences_left;
    for (auto entry = begin_; entry != end_; ++entry) {
      visit_presences(*entry, [&](std::uint32_t n) {
        if (presences_left > 0 && writer_.room() > 0) {
          --presences_left;
          writer_.add_presence(*entry, n);
        } else {
          ++untold_[static_cast<std::size_t>(TaskState::kNone)];
        }
      });
      pick_tasks(*entry);
    }
    for (std::size_t state = 0; state < untold_.size(); ++state) {
      if (untold_[state] == 0) continue;
      v1::SkippedEvents& skipped = *page_.add_skipped();
      skipped.set_to(static_cast<v1::TaskState>(state));
      skipped.set_count(untold_[state]);
    }
  }

  // Returns the zero-based position of the next task event to sample, or tasks_ if the sample is
  // complete. The last pick is the newest event.
  [[nodiscard]] std::uint64_t next_pick() const {
    return picked_ < picks_ && writer_.room() > 0 ? (picked_ + 1) * tasks_ / picks_ - 1 : tasks_;
  }

  void pick_tasks(const FeedEntry& entry) {
    if (wholly_wanted(entry) && next_pick() >= passed_ + entry.task_events) {
      passed_ += entry.task_events;
      return;
    }
    visit_tasks(entry, [&](const TaskEvents& events) {
      for (; next_pick() < passed_ + events.count; ++picked_) {
        writer_.add_tasks(entry, events.part(next_pick() - passed_, 1));
        --untold_[counted_at(entry.transitions[events.transition])];
      }
      passed_ += events.count;
    });
  }

  const FeedCursor after_;
  const EventFilter& filter_;
  v1::Events page_;
  RunWriter writer_;
  const std::deque<FeedEntry>::const_iterator begin_;
  std::deque<FeedEntry>::const_iterator end_;
  FeedCursor cursor_;
  bool full_ = false;

  // Used only for sampling.
  std::uint64_t presences_ = 0;  // Matching presence events.
  std::uint64_t tasks_ = 0;      // Matching task events.
  std::uint64_t passed_ = 0;     // Task events scanned so far.
  std::uint64_t picks_ = 0;      // Task events to include.
  std::uint64_t picked_ = 0;     // Task events included so far.
  EventCounts untold_{};
};

// Adds events to a page from the newest to the oldest.
class PastWriter {
 public:
  PastWriter(v1::Events& page, std::uint32_t count, const EventFilter& filter,
             const ManagerOf& manager_of)
      : filter_(filter), writer_(page, manager_of), left_(count) {}

  // Adds the entry's events up to number `last`. Returns the number of the newest that found no room,
  // or 0.
  std::uint32_t add(const FeedEntry& entry, std::uint32_t last) {
    std::vector<TaskEvents> runs;
    visit_matching_tasks(entry, 0, filter_, [&](const TaskEvents& events) {
      if (events.n <= last)
        runs.push_back(events.part(0, std::min(events.count, last - events.n + 1)));
    });
    for (; !runs.empty(); runs.pop_back()) {
      for (TaskEvents& events = runs.back(); events.count > 0;) {
        if (room() == 0) return events.n + events.count - 1;
        // Details could cut a longer run short at the wrong end.
        const std::uint32_t fit = filter_.details ? 1 : std::min(events.count, room());
        events.count -= fit;
        left_ -= writer_.add_tasks(entry, events.part(events.count, fit));
      }
    }
    std::vector<std::uint32_t> presences;
    visit_matching_presences(entry, 0, filter_, [&](std::uint32_t n) {
      if (n <= last) presences.push_back(n);
    });
    for (; !presences.empty(); presences.pop_back(), --left_) {
      if (room() == 0) return presences.back();
      writer_.add_presence(entry, presences.back());
    }
    return 0;
  }

 private:
  [[nodiscard]] std::uint32_t room() const { return std::min(left_, writer_.room()); }

  const EventFilter& filter_;
  RunWriter writer_;
  std::uint32_t left_;
};

bool creates_task(const FeedEntry& entry, TaskId task) {
  return task && std::ranges::any_of(entry.transitions, [task](const Transition& transition) {
           return transition.from == TaskState::kNone && !is_note(transition) &&
                  concerns(transition, task);
         });
}

}  // namespace

bool EventFilter::passes(const Presence& presence) const {
  if (stream == v1::STREAM_ALL) return heartbeats || presence.news != AgentNews::kHeartbeat;
  return stream == v1::STREAM_HEARTBEAT && presence.who == Presence::Who::kAgent;
}

bool EventFilter::passes(Cause cause) const {
  if (stream == v1::STREAM_ALL) return output || cause != Cause::kOutput;
  if (cause == Cause::kOutput) return stream == v1::STREAM_LOG;
  return stream == (cause == Cause::kGranted ? v1::STREAM_DISPATCH : v1::STREAM_STATUS);
}

v1::Events make_event_page(const FeedStretch& stretch, FeedCursor after, const EventFilter& filter,
                           const ManagerOf& manager_of, const Lineage& lineage) {
  v1::Events page =
      EventPageMaker(stretch, after, filter, manager_of, lineage.end_of(after.index)).make();
  const std::uint64_t jump = lineage.publish(after.index) - after.index.value();
  for (v1::EventRun& run : *page.mutable_run()) run.set_index(run.index() + jump);
  page.mutable_cursor()->set_index(page.cursor().index() + jump);
  return page;
}

v1::Events make_past_page(const FeedStretch& stretch, FeedCursor upto, std::uint32_t count,
                          Lsn oldest, const EventFilter& filter, const ManagerOf& manager_of,
                          const Lineage& lineage) {
  v1::Events page;
  page.set_detailed(filter.details);
  PastWriter writer(page, count, filter, manager_of);
  FeedCursor cursor = upto;
  bool created = false;
  std::size_t seen = 0;
  auto entry = stretch.from(upto.n == 0 ? upto.index : upto.index.next());
  bool full = false;
  while (entry != stretch.entries.begin() && !full && !created && seen < kPageTransitionsMax) {
    --entry;
    cursor = {entry->index, writer.add(*entry, entry->index == upto.index ? upto.n : UINT32_MAX)};
    full = cursor.n != 0;
    created = !full && creates_task(*entry, filter.task);
    seen += entry->transitions.size() + entry->facts.presence.size();
  }
  if (entry == stretch.entries.begin() && !full)
    cursor = std::min(cursor, FeedCursor{stretch.first, 0});

  std::reverse(page.mutable_run()->pointer_begin(), page.mutable_run()->pointer_end());
  for (v1::EventRun& run : *page.mutable_run()) run.set_index(lineage.publish(Lsn(run.index())));
  const bool at_oldest = cursor <= FeedCursor{oldest, 0};
  page.set_caught_up(created || at_oldest);
  if (at_oldest && !created && oldest > Lsn(1)) page.set_kept_from(lineage.publish(oldest));
  page.mutable_cursor()->set_index(lineage.publish(cursor.index));
  page.mutable_cursor()->set_n(cursor.n);
  page.mutable_end()->set_index(lineage.publish(upto.index));
  page.mutable_end()->set_n(upto.n);
  return page;
}

}  // namespace baton::center
