// GarbageCollector: asks the ledger which records are still needed, and deletes the rest.
//
// A closed stretch of a log becomes a candidate once the ledger knows all of its tasks. The ledger
// lists its live offsets and results. If enough is garbage, they are copied and the stretch is dropped.
// CollectionPlan says when to ask and what is enough, from the center's hints about what it has freed.
// The answers of one round share one save of the ledger's position.
//
// A result whose ack may still be applied counts as live. Records at or above created_hi are never
// collected, nor is the one just below it, whose CRC the next registration of a sole copy needs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "proto/center.pb.h"

#include "manager/core/collection_plan.h"
#include "manager/core/result_watch.h"
#include "manager/service/center/center_link.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class GarbageCollector {
 public:
  using OnCollected = std::function<void(ShardId, Lsn first)>;
  GarbageCollector(ServiceContext& context, ShardLogs& logs, CenterLink& link, ResultWatch& results,
                   OnCollected on_collected)
      : context_(context),
        logs_(logs),
        link_(link),
        results_(results),
        on_collected_(std::move(on_collected)) {}

  // Call a few times a second while registered. At most one query of each kind is in flight.
  void tick(DiskPressure pressure);
  // Tells the center which records of the active shard no operation can refer to any more.
  void fill_beat(v1::ChannelBeat& beat) const;
  // Returns what takes the room in this manager's shards and topics.
  [[nodiscard]] DiskUse use() const;
  // Returns true from the first query of a round to the end of its last collection.
  [[nodiscard]] bool busy() const { return busy_; }
  // Records the latest created_hi that the ledger returned for `shard`.
  void set_created_hi(ShardId shard, Offset created_hi) { created_hi_[shard] = created_hi; }

 private:
  // A copy of the stretch from the time of the first query, and the answers so far. A stretch with
  // many results needs several queries.
  struct Question {
    ShardId shard;
    Stretch stretch;
    bool is_copy = false;
    Lsn index_seen;  // Answers older than this are ignored.
    std::size_t results_asked = 0;
    std::vector<Offset> live;
    std::vector<ResultRecordId> live_results;
    CollectionPlan::Records sizes;  // of the live records
    bool has_open = false;

    [[nodiscard]] CollectionPlan::Key key() const { return {shard, stretch.first}; }
  };
  using QuestionPtr = std::shared_ptr<Question>;

  void settle();
  void ask_freed();
  void on_freed(const v1::ChannelAnswer& answer);
  void take_news();
  void begin_round();
  void ask_next();
  [[nodiscard]] bool is_reported(ShardId shard, const Stretch& stretch) const;
  void ask(const QuestionPtr& question);
  void on_live(const QuestionPtr& question, std::size_t results, const v1::ChannelAnswer& answer);
  // Both return false if the answer does not match the question.
  bool note_tasks(Question& question, const v1::LiveAnswer& answer) const;
  bool note_results(Question& question, std::size_t results, const v1::LiveAnswer& answer) const;
  static void note_sizes(Question& question, const v1::LiveAnswer& answer);
  void on_unanswered(const Question& question);
  void end_questions();
  void keep_what_fits();
  void collect(const QuestionPtr& question);
  void on_collected(CollectionPlan::Key key, bool was_in_log,
                    const Result<Collector::Weight>& outcome);

  ServiceContext& context_;
  ShardLogs& logs_;
  CenterLink& link_;
  ResultWatch& results_;
  const OnCollected on_collected_;
  std::map<ShardId, Offset> created_hi_;
  CollectionPlan plan_;
  std::set<ShardId> planned_;
  std::optional<Lsn> freed_after_;                    // The hints up to this index have come.
  std::optional<MonoTime> ask_freed_at_{MonoTime{}};  // Unset while an answer is awaited.
  MonoTime lacks_room_until_{};
  std::size_t questions_left_ = 0;    // In this round.
  std::vector<QuestionPtr> garbage_;  // What this round will collect.
  std::size_t collecting_ = 0;
  bool busy_ = false;
  bool settling_ = false;
};

}  // namespace baton::manager
