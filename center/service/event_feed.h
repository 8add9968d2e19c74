// EventFeed: answers FOLLOW, from the newest entries in memory or from the archive.
//
// A question has a cursor and gets one answer; the feed keeps nothing of a reader in between, so a
// slow one holds nothing up. While nobody asks, the memory stays empty and an entry costs nothing.
// Questions that wait for events are looked at together, at most every kWakeEvery, with one pass over
// the new transitions for all of them. On the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <utility>

#include "center/service/event_page.h"
#include "center/storage/feed_lookups.h"

namespace baton::center {

class EventFeed {
 public:
  static constexpr Millis kWakeEvery{20};
  static constexpr Millis kWaitMax = std::chrono::seconds(60);
  static constexpr Millis kMemoryUnaskedMax = std::chrono::seconds(60);
  static constexpr std::size_t kMemoryBytes = std::size_t{32} << 20;
  static constexpr std::size_t kQuestionsMax = 16'384;

  using Key = std::pair<ConnectionId, std::uint64_t>;  // connection and request id
  struct Asker {
    // Once, unless the question is cancelled. Must not call the feed.
    std::function<void(const Result<v1::Events>&)> answer;
    // False while its connection has much to send: grants go the same way.
    std::function<bool()> has_room;
  };

  // What is referred to outlives the feed.
  EventFeed(Loop& loop, Worker& worker, leveldb::Env& env, Archive& archive, ManagerOf manager_of,
            std::size_t memory_bytes_max = kMemoryBytes);
  ~EventFeed();

  // Every entry, right after the archive got it.
  void add(const AppliedEntry& applied);

  // Not ok: no answer follows. invalid_argument: a wrong filter, a key that is in use, a cursor that
  // the ledger has not reached; retry_later: too many questions. The answer may be data_loss.
  Status follow(Key key, const v1::Follow& request, Asker asker);
  void cancel(Key key);
  void cancel_all(ConnectionId connection);

  [[nodiscard]] std::size_t questions() const { return questions_.size(); }
  [[nodiscard]] std::size_t memory_bytes() const { return memory_bytes_; }

 private:
  struct Question;
  using List = std::list<Question>;
  using Place = List::iterator;
  struct Question {
    Key key;
    Asker asker;
    EventFilter filter;
    FeedCursor after;  // no index: the archive finds it by `since`
    WallTime since;
    Loop::TimerId wait = 0;  // while it may wait for events
    List* list = nullptr;    // that it stands in
  };

  [[nodiscard]] Result<FeedCursor> start_of(const v1::Follow& request) const;
  void move(Place question, List& to);
  void schedule();
  void wake();
  void serve();
  void serve_from_memory(Place question);
  void read_archive();
  void on_found(const Result<FeedLookups::Found>& found);
  [[nodiscard]] v1::Events page_of(const FeedStretch& stretch, const Question& question) const;
  void answer(Place question, const Result<v1::Events>& page);

  Loop& loop_;
  Archive& archive_;
  const ManagerOf manager_of_;
  const std::size_t memory_bytes_max_;
  FeedLookups lookups_;

  FeedStretch memory_;  // ends with the entry that was applied last
  std::size_t memory_bytes_ = 0;
  std::optional<MonoTime> asked_at_;  // none: so long ago that nothing is kept

  std::map<Key, Place> questions_;
  List due_;           // to be served now
  List waiting_;       // for events
  List crowded_;       // for room on their connection
  List behind_;        // for their turn at the archive
  List reading_;       // the one whose turn it is
  bool news_ = false;  // somebody in waiting_ has not seen the newest entry
  bool serve_posted_ = false;
  Loop::TimerId wake_timer_ = 0;
  MonoTime woken_at_{};
  JobGate gate_;  // last: closes before anything above goes
};

}  // namespace baton::center
