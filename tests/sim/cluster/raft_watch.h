// RaftWatch: reads what the members of groups send each other, and holds them to Raft's rules across their lives.
//
// A broken rule seldom loses a task in the same run, so the checkers of the history would miss it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "tests/sim/cluster/sim_world.h"

namespace baton::v1 {
class RaftMessage;
}  // namespace baton::v1

namespace baton::sim {

class RaftWatch {
 public:
  explicit RaftWatch(SimWorld& world) : world_(world) {}

  // `life` counts the starts of the daemon on `host`.
  void sent(const std::string& host, std::uint64_t life, v1::FrameType type,
            const google::protobuf::MessageLite& frame);
  // The daemon on `host` may have forgotten its term and its entries. It must still not vote twice.
  // `group` limits that to one of its groups.
  void forget(const std::string& host, std::optional<std::uint64_t> group = {});

 private:
  using Pair = std::pair<std::uint64_t, std::uint64_t>;
  struct Member {
    std::string host;
    std::uint64_t life = 0;
    std::uint64_t term = 0;                        // the highest that it has told
    std::uint64_t term_before = 0;                 // the same, of its earlier lives
    std::map<std::uint64_t, std::uint64_t> votes;  // by term
    Pair acknowledged;                             // term and index
    Pair acknowledged_before;
  };
  // Returns the rule that the message breaks, or null.
  const char* judge(std::uint64_t life, const v1::RaftMessage& message);

  SimWorld& world_;
  std::map<Pair, Member> members_;  // by group and id
  std::map<Pair, Pair> leaders_;    // id and life, by group and term
  bool failed_ = false;
};

}  // namespace baton::sim
