// SearchPage makes one page of a list with `where`, by merging the hits of all shards, newest first.
//
// Each shard repeats three things:
//   1. The ledger names its next candidate: the newest remaining task that passes the list's other
//      filters and the user's rights. That skips what cannot be listed, and tells the time that
//      payloads which have outlived their stretch no longer have.
//   2. One manager searches a step backwards from there.
//   3. The ledger describes those of the hits that are candidates.
// A hit is listed once no other shard can have a newer one. The page waits for all that it has asked
// for, so nothing runs after its answer. Hits that it has no place for are found again by the next.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "proto/center.pb.h"
#include "proto/peer.pb.h"

#include "common/access/gate.h"
#include "manager/service/center/center_link.h"
#include "manager/service/search/search_cursor.h"
#include "manager/service/search/search_router.h"
#include "manager/service/service_context.h"

namespace baton::manager {

class SearchPage : public std::enable_shared_from_this<SearchPage> {
 public:
  // `done` gets what the center would answer to a list. It is called once, at about half a second or
  // half of `timeout`. REQUIRES: `list` is valid, except perhaps for its cursor.
  SearchPage(ServiceContext& context, CenterLink& link, SearchRouter& router, v1::TaskList list,
             const Caller& caller, Duration timeout, CenterLink::AnswerDone done);

  void start();
  void fail(const Status& status);

 private:
  struct Hit {
    v1::TaskInfo task;
    std::uint64_t searched = 0;  // The payloads between the hit before it and this one.
  };
  struct Lane {
    ShardPosition at;
    std::deque<Hit> hits{};  // They lie between `at` and `then`.
    Offset then{};           // where its last step has ended
    std::uint64_t left_then = 0;
    std::uint64_t searched_then = 0;  // The payloads after the last hit.
    std::uint32_t hits_max = 0;       // of its last step
    bool busy = false;
  };
  using LedgerDone = std::function<void(const v1::TaskPage&)>;

  // The first page.
  void find_end(Lane& lane);
  void await_ledger(Lane& lane, MonoTime until);
  void find_first_candidates();

  void go_on();
  void list_hits();
  void move_to_hit(Lane& lane);
  [[nodiscard]] std::vector<Lane*> lanes_newest_first();
  void find_candidate(Lane& lane);
  void search(Lane& lane);
  void check_hits(Lane& lane, const v1::PeerSearched& found);
  void take_step(Lane& lane, const v1::PeerSearched& found, const v1::TaskPage& listed);
  void end_step(Lane& lane);
  void note_oldest(std::int64_t wall_ms);
  void occupy(Lane& lane);
  void release(Lane& lane);
  void ask_ledger(const v1::TaskList& list, LedgerDone done);
  void finish();

  ServiceContext& context_;
  CenterLink& link_;
  SearchRouter& router_;
  v1::TaskList filter_;  // the list without its conditions, cursor and limit
  const std::string user_;
  const std::uint32_t limit_;
  const Duration timeout_;
  CenterLink::AnswerDone done_;  // null once it is answered
  v1::PeerSearch step_;          // what all steps have in common
  MonoTime ends_at_;

  SearchCursor cursor_;
  std::vector<Lane> lanes_;  // never resized after start()
  std::size_t busy_ = 0;
  bool finds_ends_ = false;
  bool is_full_ = false;
  std::size_t bytes_ = 0;
  v1::ChannelAnswer answer_;
};

}  // namespace baton::manager
