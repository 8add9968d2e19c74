#include "manager/service/shards/garbage_collector.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/base/generations.h"
#include "common/base/limits.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kQueryTimeout = std::chrono::seconds(5);
constexpr Duration kAskAgain = std::chrono::seconds(30);
constexpr Duration kAskAgainSoon = std::chrono::seconds(5);
constexpr std::size_t kQuestionsPerRound = 16;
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

}  // namespace

void GarbageCollector::tick() {
  if (!link_.is_open()) return;
  settle();
  begin_round();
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

void GarbageCollector::begin_round() {
  if (busy_ || !link_.is_open() || context_.holds_for_backup()) return;
  const MonoTime now = context_.loop.now();
  for (const auto& [shard, log] : logs_.all()) {
    if (is_topic_shard(shard)) continue;  // See TopicUpkeep.
    const LogStore::StretchNews news = log->take_stretch_news();
    for (const auto& [first, records] : news.closed) plan_.add({shard, first}, records, now);
    for (const auto& [first, tasks] : news.read) plan_.note_read({shard, first}, tasks, now);
    for (const Lsn first : news.urgent) plan_.hurry({shard, first}, now);
  }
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
  if (question->results_asked < question->stretch.results.size()) return ask(question);
  const MonoTime now = context_.loop.now();
  const bool finishing = !question->live.empty() && plan_.is_finishing(question->key(), now);
  if (worth_collecting(*question) && !finishing) {
    garbage_.push_back(question);
  } else {
    plan_.keep(question->key(), question->live_records(), now);
  }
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
    if (in_doubt || answer.result_live(static_cast<int>(i)))
      question.live_results.push_back(result);
  }
  question.results_asked += results;
  question.live_bytes += answer.has_live_bytes() ? answer.live_bytes() : question.stretch.bytes;
  return true;
}

bool GarbageCollector::worth_collecting(const Question& question) {
  const Stretch& stretch = question.stretch;
  const std::uint64_t records = stretch.to.value() - stretch.from.value() + stretch.results.size();
  if (stretch.has_damaged_batch || is_mostly_garbage(question.live_records(), records)) return true;
  // A few dropped chunks of a log can outweigh many small live records, so compare bytes too. A
  // stretch without bytes was collected before, and dropping its survivors copies nothing.
  const auto chunks_in = [](const std::vector<ResultRecordId>& results) {
    return std::ranges::count(results, RecordKind::kOutput, &ResultRecordId::kind);
  };
  return chunks_in(question.live_results) < chunks_in(stretch.results) &&
         (stretch.bytes == 0 || is_mostly_garbage(question.live_bytes, stretch.bytes));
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

void GarbageCollector::collect(const QuestionPtr& question) {
  const auto done = std::bind_front(&GarbageCollector::on_collected, this, question->key(),
                                    question->live_records() > 0);
  LogStore* log = logs_.stored(question->shard);
  log->collect(question->stretch, std::move(question->live), std::move(question->live_results),
               context_.guarded(done));
}

void GarbageCollector::on_collected(CollectionPlan::Key key, bool has_survivors,
                                    const Status& status) {
  if (status.ok()) {
    ++context_.metrics.stretches_collected;
    plan_.collected(key, has_survivors, context_.loop.now());
    on_collected_(key.first, key.second);
  } else {
    context_.logger.error(
        "collection failed",
        {kv("status", status),
         kv("hint", "garbage collection freed no space; check this manager's disk")});
    plan_.retry_at(key, context_.loop.now() + kAskAgain);
  }
  if (--collecting_ > 0) return;
  busy_ = false;
  begin_round();
}

}  // namespace baton::manager
