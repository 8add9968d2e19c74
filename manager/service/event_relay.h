// EventRelay: forwards FOLLOW requests of clients to the center, and returns the answers.
//
// It keeps state only for open requests. An answer is held back while its connection is behind, so
// that many readers on one connection do not get it closed as a slow reader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/net/reply.h"
#include "manager/service/center/center_link.h"

namespace baton::manager {

class EventRelay {
 public:
  static constexpr std::size_t kQuestionsMax = 4096;

  explicit EventRelay(CenterLink& link) : link_(link) {}

  Status on_follow(const v1::Follow& follow, Reply<v1::Events> reply);
  void on_drained(ConnectionId connection);
  void on_closed(ConnectionId connection);
  // Answers open and future requests with unavailable.
  void drain();

 private:
  using Key = std::pair<ConnectionId, std::uint64_t>;  // The number is the client's request id.
  struct Question {
    Reply<v1::Events> reply;
    std::uint64_t at_center = 0;        // The request id at the center.
    std::optional<std::string> answer;  // A serialized v1::Events that is being held back.
  };
  using Questions = std::map<Key, Question>;

  [[nodiscard]] Status admit(const Key& key, const v1::Follow& follow) const;
  void on_answer(const Key& key, const Status& status, std::string_view events);
  Questions::iterator forget(Questions::iterator question);

  CenterLink& link_;
  Questions questions_;
  bool draining_ = false;
};

}  // namespace baton::manager
