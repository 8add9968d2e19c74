// TopicUpkeep: frees the disk of one copy of a topic, whether that leads or not.
//
// It collects the stretches below the first offset. For an entity topic it also indexes the closed
// stretches, and sweeps them: it keeps only the newest event of each entity. It deletes only what a
// committed entry of the topic's own log has made garbage.
//
// A sweep goes from the oldest stretch to the newest. Below the bound of the tombstones it collects
// each that has any garbage, so no value outlives the tombstone that deleted it.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "manager/core/entity_sizes.h"
#include "manager/service/topics/topic_context.h"
#include "manager/storage/topics/entity_index.h"

namespace baton::manager {

class TopicUpkeep {
 public:
  // The referenced objects must outlive this one.
  TopicUpkeep(const TopicContext& shared, PayloadLog& log, EntityIndex& index);

  // Until this is called, every event counts as needed that retention has not dropped.
  void set_compact() { compact_ = true; }
  // Call it when the log has taken all that the leader has. It then knows of each bound to which its
  // stretches may have been swept, before the start or by a copy that has sent them. A log without
  // events does not count, because it can still be filled with such stretches (catch_up.h).
  void note_log_is_level() { knows_all_bounds_ |= log_.next_offset() > Offset(1); }
  // Call it every second or sooner.
  void go_on();
  // The last tombstone of each stretch that the last sweep has kept, oldest first.
  [[nodiscard]] const std::vector<TimedOffset>& tombstones() const { return tombstones_; }
  // Returns true if the events of the open stretch may have replaced so much that it should be closed.
  [[nodiscard]] bool awaits_open_events() const;
  void on_index_error(const Status& status);

 private:
  struct Sweep {
    Offset tombstones_from;
    Offset indexed_to;
    EntitySizes sizes{0};
    EntityIndex::Digest digest{};  // Without it, each entity is looked up.
    Lsn stretch{1};
    std::uint64_t live = 0;
    bool lacked_room = false;  // It has left out a stretch whose survivors did not fit on the disk.
    std::vector<TimedOffset> tombstones{};
    // Of the current stretch:
    Offset next{};
    std::vector<Offset> kept{};
    std::uint64_t kept_bytes = 0;
    std::uint64_t held_bytes = 0;
    std::vector<StoredEvent> expired{};
  };

  void index_next();
  void note_indexed(const EventRange& range);
  void collect_next();
  [[nodiscard]] std::optional<Stretch> next_dropped() const;
  [[nodiscard]] std::vector<ResultRecordId> needed_bounds(const Stretch& stretch) const;
  // Returns true if the disk has room for the stretch's survivors, which weigh at most `kept_bytes`.
  [[nodiscard]] bool has_room_for(const Stretch& stretch, std::uint64_t kept_bytes) const;
  void collect(const Stretch& stretch, std::vector<Offset> kept, Closure then);

  [[nodiscard]] Offset committed_bound() const;
  [[nodiscard]] bool must_store_bound() const;
  void store_bound();
  [[nodiscard]] bool is_sweep_due() const;
  void begin_sweep();
  void sweep_next();
  void find_newest(const EventRange& range);
  void sift(const EventRange& range, const std::vector<Newest>& newest);
  void end_stretch(const Stretch& stretch);
  void end_sweep();
  void pause(const Status& why);
  // Wraps a step, which is left out if this object is gone or the step before has failed.
  template <class Step>
  auto unless_failed(bool& busy, Step step);

  const TopicContext& shared_;
  PayloadLog& log_;
  EntityIndex& index_;
  bool compact_ = false;
  bool knows_all_bounds_ = false;
  bool indexing_ = false;
  bool collecting_ = false;
  MonoTime not_before_{};
  MonoTime busy_until_{};     // a moment after the last step of the index
  std::set<Lsn> to_look_at_;  // stretches that may have no event, or be damaged

  Sweep sweep_;
  // The entities and weights of the events that were indexed while it runs.
  std::vector<std::pair<std::string, std::uint64_t>> indexed_meanwhile_;
  bool has_missed_events_ = false;  // They were too many to remember.
  bool sweeps_ = false;
  // As of the last sweep:
  Offset swept_end_{1};
  std::uint64_t live_ = 0;
  MonoTime swept_at_{};
  bool lacked_room_ = false;
  // With the events that were indexed since.
  EntitySizes sizes_{shared_.logs.log_options().stretch_bytes};
  std::vector<TimedOffset> tombstones_;
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager
