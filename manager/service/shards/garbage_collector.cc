#include "manager/service/shards/garbage_collector.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/base/generations.h"
#include "common/base/limits.h"
#include "manager/service/wire.h"
#include "manager/storage/topics/topic_log.h"

namespace baton::manager {
namespace {

constexpr Duration kQueryTimeout = std::chrono::seconds(5);
constexpr Duration kAskAgain = std::chrono::seconds(30);
constexpr Duration kAskAgainSoon = std::chrono::seconds(5);
constexpr std::size_t kQuestionsPerRound = 64;
constexpr Duration kAskFreedWhenQuiet = std::chrono::seconds(1);
constexpr std::size_t kUnansweredBatchesMax = 64;
constexpr std::size_t kSettleMax = 1024;
constexpr std::size_t kResultsPerQuery = 8192;

SettleVerdict verdict_from_wire(v1::SettleVerdict verdict) {
  if (verdict == v1::KEEP) return SettleVerdict::kKeep;
  if (verdict == v1::DROP) return SettleVerdict::kDrop;
  // This includes unknown verdicts, so that nothing is dropped by mistake.
  return SettleVerdict::kOpen;
}

// While the center was asked, the copy may have moved away, and even have come back with other stretches.
bool still_has(const PayloadLog* log, const Stretch& stretch) {
  if (log == nullptr) return false;
  const std::optional<Stretch> found = log->closed_stretch(stretch.first);
  return found && found->last == stretch.last;
}

// Returns the size of a topic's stretches whose events retention has dropped.
std::uint64_t dropped_bytes(const PayloadLog& topic) {
  const Offset first = bounds_of(topic).first;
  std::uint64_t bytes = 0;
  for (const StretchRecord& stretch : topic.stretches().all()) {
    if (stretch.to > first) break;
    bytes += stretch.bytes;
  }
  return bytes;
}

}  // namespace

void GarbageCollector::tick(DiskPressure pressure) {
  if (!link_.is_open()) return;
  plan_.set_pressure(pressure, context_.loop.now());
  settle();
  ask_freed();
  begin_round();
}

void GarbageCollector::fill_beat(v1::ChannelBeat& beat) const {
  const PayloadLog& log = *logs_.active();
  const std::vector<Lsn> in_doubt = results_.batches_in_doubt(log.shard(), kUnansweredBatchesMax);
  Lsn answered = log.durable_lsn();
  if (in_doubt.size() == kUnansweredBatchesMax) answered = std::min(answered, in_doubt.back());
  beat.set_answered_lsn(answered.value());
  for (const Lsn lsn : in_doubt) beat.add_unanswered(lsn.value());
}

DiskUse GarbageCollector::use() const {
  DiskUse use = plan_.use();
  const std::uint64_t planned = use.own();
  std::uint64_t closed = 0;
  bool lacks_room = context_.loop.now() < lacks_room_until_;
  for (const auto& [shard, log] : logs_.all()) {
    const std::uint64_t deleted = log->unreclaimed_bytes();
    (log->is_reclaiming() ? use.garbage : use.scattered) += deleted;
    lacks_room |= log->lacks_room_to_reclaim();
    const bool is_topic = is_topic_shard(shard);
    const std::uint64_t apart = is_topic ? dropped_bytes(*log) : log->open_stretch().bytes();
    const std::uint64_t bytes = logs_.bytes_of(shard);
    (is_topic ? use.topics : closed) += bytes - std::min(bytes, apart + deleted);
    if (is_topic) use.garbage += apart;
  }
  // While the center is away, the plan does not hear of new stretches.
  use.unexamined += closed - std::min(closed, planned);
  if (lacks_room) use.hold = DiskUse::Hold::kNoRoom;
  if (!link_.is_open()) use.hold = DiskUse::Hold::kCenterAway;
  if (context_.holds_for_backup()) use.hold = DiskUse::Hold::kBackup;
  return use;
}

void GarbageCollector::settle() {
  if (settling_) return;
  const std::vector<ResultKey> due = results_.due(context_.loop.now(), kSettleMax);
  if (due.empty()) return;
  v1::ChannelQuery query;
  for (const ResultKey& key : due) {
    v1::SettleItem& item = *query.mutable_settle()->add_item();
    item.set_task(key.task.value());
    item.set_token(key.token.value());
    item.set_kind(to_wire(key.kind));
    item.set_shard(key.shard.value());
    item.set_lsn(key.lsn.value());
  }
  settling_ = true;
  link_.query(
      query, kQueryTimeout, [this, due](const Status& status, const v1::ChannelAnswer& answer) {
        settling_ = false;
        const auto& verdicts = answer.settle().verdict();
        if (!status.ok() || verdicts.size() != static_cast<int>(due.size())) return;
        for (std::size_t i = 0; i < due.size(); ++i) {
          results_.settled(due[i], verdict_from_wire(answer.settle().verdict(static_cast<int>(i))),
                           context_.loop.now());
        }
        context_.metrics.results_settled += due.size();
      });
}

// A center before 0.5.0 refuses this query. The plan then finds the garbage more slowly by itself.
void GarbageCollector::ask_freed() {
  if (!ask_freed_at_ || context_.loop.now() < *ask_freed_at_) return;
  ask_freed_at_.reset();
  // No answer about a stretch will be older than this.
  if (!freed_after_) freed_after_ = link_.index_seen();
  v1::ChannelQuery query;
  query.mutable_freed()->set_after(freed_after_->value());
  for (const auto& [shard, log] : logs_.all()) {
    if (!is_topic_shard(shard)) query.mutable_freed()->add_shard(shard.value());
  }
  link_.query(query, kQueryTimeout, [this](const Status& status, const v1::ChannelAnswer& answer) {
    const bool is_quiet = answer.freed().range_size() == 0;
    ask_freed_at_ = context_.loop.now() + (is_quiet ? kAskFreedWhenQuiet : Duration(0));
    if (status.ok() && answer.has_freed()) on_freed(answer);
  });
}

void GarbageCollector::on_freed(const v1::ChannelAnswer& answer) {
  freed_after_ = Lsn(answer.index());
  if (answer.freed().incomplete()) plan_.hurry_all(context_.loop.now());
  for (const v1::FreedRange& range : answer.freed().range()) {
    const ShardId shard(range.shard());
    PayloadLog* log = is_topic_shard(shard) ? nullptr : logs_.stored(shard);
    if (log == nullptr || range.first() > range.last()) continue;
    if (range.payloads()) {
      log->note_freed(Offset(range.first()), Offset(range.last()), range.records(), range.bytes());
    } else {
      log->note_freed(Lsn(range.first()), Lsn(range.last()), range.records(), range.bytes());
    }
  }
  if (answer.freed().range_size() > 0) begin_round();
}

void GarbageCollector::take_news() {
  const MonoTime now = context_.loop.now();
  std::erase_if(planned_, [this](ShardId shard) {
    const bool has_left = logs_.stored(shard) == nullptr;
    if (has_left) plan_.forget(shard);
    return has_left;
  });
  for (const auto& [shard, log] : logs_.all()) {
    if (is_topic_shard(shard)) continue;  // See TopicUpkeep.
    planned_.insert(shard);
    const LogStore::StretchNews news = log->take_stretch_news();
    for (const Lsn first : news.closed) {
      const std::optional<Stretch> stretch = log->closed_stretch(first);
      if (!stretch) continue;
      plan_.add({shard, first}, log->disk_bytes(*stretch), stretch->tasks + stretch->results.size(),
                log->stretches().find(first)->collected, now);
    }
    for (const auto& [first, freed] : news.freed) {
      plan_.note_freed({shard, first},
                       {.tasks = freed.tasks,
                        .results = freed.results,
                        .unfinished_bytes = freed.task_bytes,
                        .result_bytes = freed.result_bytes},
                       now);
    }
    for (const Lsn first : news.urgent) plan_.hurry({shard, first}, now);
  }
}

void GarbageCollector::begin_round() {
  if (busy_ || !link_.is_open()) return;
  take_news();
  if (context_.holds_for_backup()) return;
  busy_ = true;
  questions_left_ = kQuestionsPerRound;
  ask_next();
}

void GarbageCollector::ask_next() {
  const MonoTime now = context_.loop.now();
  while (questions_left_ > 0) {
    const std::optional<CollectionPlan::Key> key = plan_.take_due(now);
    if (!key) break;
    --questions_left_;
    const PayloadLog* log = logs_.stored(key->first);
    if (log == nullptr) {  // The copy has left.
      plan_.forget(*key);
      continue;
    }
    std::optional<Stretch> stretch = log->closed_stretch(key->second);
    if (!stretch || (!log->is_copy() && !is_reported(key->first, *stretch))) {
      plan_.retry_at(*key, now + kPingInterval);
      continue;
    }
    auto question = std::make_shared<Question>();
    question->shard = key->first;
    question->stretch = std::move(*stretch);
    question->is_copy = log->is_copy();
    question->index_seen = link_.index_seen();
    ++context_.metrics.stretches_asked_about;
    return ask(question);
  }
  end_questions();
}

// The stretch must end strictly below created_hi, because registration needs the CRC of record
// created_hi - 1. For a sealed shard, only the center knows created_hi.
bool GarbageCollector::is_reported(ShardId shard, const Stretch& stretch) const {
  if (stretch.from == stretch.to) return true;
  if (logs_.stored(shard) != logs_.active()) return true;
  const auto known = created_hi_.find(shard);
  return known != created_hi_.end() && stretch.to < known->second;
}

void GarbageCollector::ask(const QuestionPtr& question) {
  const Stretch& stretch = question->stretch;
  const bool first = question->results_asked == 0;
  const std::size_t results =
      std::min(kResultsPerQuery, stretch.results.size() - question->results_asked);
  v1::ChannelQuery query;
  v1::Live& live = *query.mutable_live();
  live.set_shard(question->shard.value());
  live.set_from(stretch.from.value());
  live.set_to(first ? stretch.to.value() : stretch.from.value());
  for (std::size_t i = 0; i < results; ++i) {
    const ResultRecordId& result = stretch.results[question->results_asked + i];
    v1::SettleItem& item = *live.add_result();
    item.set_task(result.task.value());
    item.set_token(result.token.value());
    item.set_kind(to_wire(result.kind));
    item.set_shard(question->shard.value());
    item.set_lsn(result.lsn.value());
  }
  link_.query(query, kQueryTimeout,
              [this, question, results](const Status& status, const v1::ChannelAnswer& answer) {
                if (status.ok() && answer.code() == v1::OK)
                  return on_live(question, results, answer);
                on_unanswered(*question);
              });
}

void GarbageCollector::on_live(const QuestionPtr& question, std::size_t results,
                               const v1::ChannelAnswer& answer) {
  // Ignore an answer older than a ledger position already seen: it could omit a live task that the
  // ledger did not know yet.
  const bool recent = Lsn(answer.index()) >= question->index_seen;
  const bool first = question->results_asked == 0;
  if (!recent || (first && !note_tasks(*question, answer.live())) ||
      !note_results(*question, results, answer.live())) {
    return on_unanswered(*question);
  }
  note_sizes(*question, answer.live());
  if (question->results_asked < question->stretch.results.size()) return ask(question);
  if (plan_.answered(question->key(), question->sizes, question->has_open,
                     question->stretch.has_damaged_batch, context_.loop.now()))
    garbage_.push_back(question);
  ask_next();
}

void GarbageCollector::on_unanswered(const Question& question) {
  plan_.retry_at(question.key(), context_.loop.now() + kAskAgainSoon);
  end_questions();
}

bool GarbageCollector::note_tasks(Question& question, const v1::LiveAnswer& answer) const {
  const Stretch& stretch = question.stretch;
  const Offset created_hi(answer.created_hi());
  const bool is_known =
      question.is_copy ? created_hi >= stretch.to || answer.complete() : created_hi > stretch.to;
  if (stretch.from < stretch.to && !is_known) return false;
  if (answer.first_size() != answer.count_size()) return false;
  for (int i = 0; i < answer.first_size(); ++i) {
    const Offset first(answer.first(i));
    const Offset end(answer.first(i) + answer.count(i));
    if (first < stretch.from || end > stretch.to || end < first) return false;
    for (Offset offset = first; offset < end; offset = offset.next())
      question.live.push_back(offset);
  }
  return true;
}

bool GarbageCollector::note_results(Question& question, std::size_t results,
                                    const v1::LiveAnswer& answer) const {
  if (answer.result_live_size() != static_cast<int>(results)) return false;
  for (std::size_t i = 0; i < results; ++i) {
    const ResultRecordId& result = question.stretch.results[question.results_asked + i];
    const bool in_doubt =
        results_.in_doubt({result.task, result.token, result.kind, question.shard, result.lsn});
    const bool is_live = answer.result_live(static_cast<int>(i));
    if (in_doubt || is_live) question.live_results.push_back(result);
    question.has_open |= in_doubt && !is_live;
  }
  question.results_asked += results;
  return true;
}

void GarbageCollector::note_sizes(Question& question, const v1::LiveAnswer& answer) {
  CollectionPlan::Records& sizes = question.sizes;
  const std::uint64_t payloads = answer.unfinished_bytes() + answer.finished_bytes();
  sizes.tasks = question.live.size();
  sizes.results = question.live_results.size();
  sizes.unfinished_bytes += answer.unfinished_bytes();
  sizes.finished_bytes += answer.finished_bytes();
  question.has_open |= answer.open_records() > 0;
  // A center before 0.5.0 tells only the sum, and not even that if many tasks are live.
  const bool has_only_tasks = sizes.results == 0;
  (has_only_tasks ? sizes.unfinished_bytes : sizes.result_bytes) +=
      answer.live_bytes() - std::min(answer.live_bytes(), payloads);
  if (!answer.has_live_bytes() && question.stretch.tasks > 0)
    sizes.unfinished_bytes = question.stretch.bytes * sizes.tasks / question.stretch.tasks;
}

void GarbageCollector::end_questions() {
  busy_ = !garbage_.empty();
  if (!busy_) return;
  // Save the ledger position before deleting anything, so that an older ledger, which would still
  // need these records, is refused later.
  const auto on_saved = [this](const Status& status) {
    std::erase_if(garbage_, [this](const QuestionPtr& question) {
      const bool waits = context_.holds_for_backup() ||
                         !still_has(logs_.stored(question->shard), question->stretch);
      if (waits) plan_.retry_at(question->key(), context_.loop.now());
      return waits;
    });
    keep_what_fits();
    collecting_ = garbage_.size();
    busy_ = collecting_ > 0;
    for (const QuestionPtr& question : std::exchange(garbage_, {})) {
      if (status.ok()) {
        collect(question);
      } else {
        on_collected(question->key(), false, status);
      }
    }
  };
  logs_.note_ledger(link_.generation_seen(), link_.index_seen(), context_.guarded(on_saved));
}

// Survivors are written before their stretch is freed, and a write that finds no room stops the manager. So
// the stretches with the least to copy go first, and the others wait for the room that those free.
void GarbageCollector::keep_what_fits() {
  const auto to_copy = [this](const QuestionPtr& question) {
    return plan_.bytes_to_copy(question->key());
  };
  std::ranges::sort(garbage_, {}, [&](const QuestionPtr& question) {
    return std::pair(to_copy(question), question->key());
  });
  const std::uint64_t free = logs_.disk().free;
  std::uint64_t copied = 0;
  std::size_t fitting = 0;
  for (; fitting < garbage_.size(); ++fitting) {
    const std::uint64_t bytes = to_copy(garbage_[fitting]);
    // The estimate lacks options and headers.
    copied += std::min(2 * bytes, garbage_[fitting]->stretch.bytes);
    if (bytes > 0 && logs_.store().room_to_write(copied) > free) break;
  }
  const MonoTime again = context_.loop.now() + (fitting == 0 ? kAskAgainSoon : Duration(0));
  if (fitting == 0 && !garbage_.empty()) lacks_room_until_ = again + kAskAgainSoon;
  for (std::size_t i = fitting; i < garbage_.size(); ++i) plan_.retry_at(garbage_[i]->key(), again);
  garbage_.resize(fitting);
}

void GarbageCollector::collect(const QuestionPtr& question) {
  const auto done = std::bind_front(&GarbageCollector::on_collected, this, question->key(),
                                    question->stretch.bytes > 0);
  std::optional<std::uint64_t> bytes_max;
  if (!question->stretch.has_damaged_batch) bytes_max = plan_.bytes_worth_copying(question->key());
  logs_.stored(question->shard)
      ->collect_within(bytes_max, question->stretch, std::move(question->live),
                       std::move(question->live_results), context_.guarded(done));
}

void GarbageCollector::on_collected(CollectionPlan::Key key, bool was_in_log,
                                    const Result<Collector::Weight>& outcome) {
  if (outcome.ok() && outcome.value().declined) {
    plan_.declined(key, {outcome.value().bytes, outcome.value().overhead_max}, context_.loop.now());
  } else if (outcome.ok()) {
    ++context_.metrics.stretches_collected;
    if (was_in_log) context_.metrics.survivor_bytes_copied += outcome.value().bytes;
    plan_.collected(key, {outcome.value().bytes, outcome.value().overhead_max},
                    context_.loop.now());
    on_collected_(key.first, key.second);
  } else {
    context_.logger.error(
        "collection failed",
        {kv("status", outcome.status()),
         kv("hint", "garbage collection freed no space; check this manager's disk")});
    plan_.retry_at(key, context_.loop.now() + kAskAgain);
  }
  if (--collecting_ > 0) return;
  busy_ = false;
  begin_round();
}

}  // namespace baton::manager
