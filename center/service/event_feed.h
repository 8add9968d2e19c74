// EventFeed: answers FOLLOW requests from recent entries in memory or from the archive.
//
// A request has a cursor and gets one answer. The feed keeps no state for a reader between
// requests, so a slow reader delays nobody. Without readers, nothing is kept in memory and entries
// cost nothing. Waiting requests are checked together, at most once per kWakeEvery, in one pass
// over the new transitions. Runs on the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <utility>

#include "center/service/event_page.h"
#include "center/storage/archive/feed_lookups.h"

namespace baton::center {

class EventFeed {
 public:
  static constexpr Millis kWakeEvery{20};
  static constexpr Millis kWaitMax = std::chrono::seconds(60);
  static constexpr Millis kMemoryUnaskedMax = std::chrono::seconds(60);
  static constexpr std::size_t kMemoryBytes = std::size_t{32} << 20;
  static constexpr std::size_t kQuestionsMax = 16'384;

  using Key = std::pair<ConnectionId, std::uint64_t>;  // The connection and the request id.
  struct Asker {
    // Called once, unless the request is cancelled. Must not call the feed.
    std::function<void(const Result<v1::Events>&)> answer;
    // Returns false while the connection has a backlog. More events would delay its grants.
    std::function<bool()> has_room;
    std::function<bool(std::string_view queue)> sees = {};  // See EventFilter.
  };

  // The referenced objects must outlive this one.
  EventFeed(Loop& loop, Worker& worker, leveldb::Env& env, Archive& archive, ManagerOf manager_of,
            std::size_t memory_bytes_max = kMemoryBytes);
  ~EventFeed();

  // Call this before serving. A reader is told of a gap at each restore that it passes.
  void set_lineage(Lineage lineage) { lineage_ = std::move(lineage); }
  // Call this for every entry, right after appending it to the archive.
  void add(const AppliedEntry& applied);

  // On an error no answer follows. Fails with invalid_argument for an invalid filter, a key in use
  // or a cursor beyond the ledger, and with retry_later if there are too many requests. The answer
  // itself may be data_loss.
  Status follow(Key key, const v1::Follow& request, Asker asker);
  void cancel(Key key);
  void cancel_all(ConnectionId connection);

  // Returns true if the ledger has not come as far as the cursor.
  [[nodiscard]] bool is_beyond(const v1::EventCursor& cursor) const;
  // Returns true if a reader has recently asked for the heartbeats of agents.
  [[nodiscard]] bool wants_heartbeats() const { return loop_.now() < heartbeats_until_; }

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
    FeedCursor after;  // If its index is unset, the start is looked up by `since`.
    WallTime since;
    Loop::TimerId wait = 0;  // Nonzero while the request may still wait for events.
    List* list = nullptr;    // The list that contains the request.
    bool after_gap = false;  // A restore has lost the entries between its cursor and `after`.
    std::uint32_t last = 0;  // If not 0, it asks for this many events up to `after`.
  };

  struct Start {
    FeedCursor after;
    bool after_gap = false;
  };

  [[nodiscard]] Result<Start> start_of(const v1::Follow& request) const;
  [[nodiscard]] bool is_in_memory(const Question& question) const;
  void move(Place question, List& to);
  void schedule();
  void wake();
  void serve();
  void serve_from_memory(Place question);
  void read_archive();
  void on_found(const Result<FeedLookups::Found>& found);
  [[nodiscard]] v1::Events page_of(const FeedStretch& stretch, const Question& question,
                                   bool gap = false) const;
  void answer(Place question, const Result<v1::Events>& page);

  Loop& loop_;
  Archive& archive_;
  const ManagerOf manager_of_;
  const std::size_t memory_bytes_max_;
  FeedLookups lookups_;
  Lineage lineage_;
  MonoTime heartbeats_until_{};

  FeedStretch memory_;  // Ends with the last applied entry.
  std::size_t memory_bytes_ = 0;
  WallTime now_;                      // The time of that entry, or 0 if it has none.
  std::optional<MonoTime> asked_at_;  // Time of the last request. Unset while nothing is kept.

  std::map<Key, Place> questions_;
  List due_;           // Ready to be served.
  List waiting_;       // Waiting for events.
  List crowded_;       // Waiting for room on their connection.
  List behind_;        // Waiting to read the archive.
  List reading_;       // The one request that is reading the archive.
  bool news_ = false;  // A request in waiting_ has not seen the newest entry.
  bool serve_posted_ = false;
  Loop::TimerId wake_timer_ = 0;
  MonoTime woken_at_{};
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
