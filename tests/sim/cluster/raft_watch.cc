#include "tests/sim/cluster/raft_watch.h"

#include <algorithm>

#include "proto/replica.pb.h"

namespace baton::sim {

void RaftWatch::sent(const std::string& host, std::uint64_t life, v1::FrameType type,
                     const google::protobuf::MessageLite& frame) {
  if (type != v1::RAFT) return;
  for (const v1::RaftMessage& message : dynamic_cast<const v1::RaftFrame&>(frame).message()) {
    members_[{message.log(), message.from()}].host = host;
    const char* broken = judge(life, message);
    if (broken != nullptr && !std::exchange(failed_, true))
      world_.fail(broken + (": " + host + " in term " + std::to_string(message.term()) +
                            " of group " + std::to_string(message.log())));
  }
}

void RaftWatch::forget(const std::string& host, std::optional<std::uint64_t> group) {
  for (auto& [id, member] : members_) {
    if (member.host != host || id.first != group.value_or(id.first)) continue;
    member.term = member.term_before = 0;
    member.acknowledged = member.acknowledged_before = {};
  }
}

const char* RaftWatch::judge(std::uint64_t life, const v1::RaftMessage& message) {
  const std::uint64_t term = message.term();
  Member& member = members_[{message.log(), message.from()}];
  if (std::exchange(member.life, life) != life) {
    member.term_before = member.term;
    member.acknowledged_before = member.acknowledged;
  }
  member.term = std::max(member.term, term);
  if (term < member.term_before) return "a term is forgotten";

  if (message.has_appended() && !message.appended().rejected())
    member.acknowledged = std::max(member.acknowledged, {term, message.appended().index()});
  // Only a later leader may cut the log. Within a life, a standing may be overtaken.
  if (message.has_log_status() && term == member.acknowledged_before.first &&
      message.log_status().last_index() < member.acknowledged_before.second)
    return "an acknowledged entry is forgotten";

  const bool asks = message.has_vote() && !message.vote().pre_vote();
  if (asks || (message.voted().granted() && !message.voted().pre_vote())) {
    const std::uint64_t chosen = asks ? message.from() : message.to();
    if (member.votes.try_emplace(term, chosen).first->second != chosen)
      return "two votes in one term";
  }
  const Pair leader(message.from(), life);
  if (message.has_append() &&
      leaders_.try_emplace({message.log(), term}, leader).first->second != leader)
    return "two leaders in one term";
  return nullptr;
}

}  // namespace baton::sim
