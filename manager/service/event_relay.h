// EventRelay: passes FOLLOW of clients on to the center, and its answers back.
//
// It knows a reader only while a question is open. An answer for a client that is behind with its
// reading waits here, so that many readers on one connection do not get it cut off.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/net/server.h"
#include "manager/service/center_link.h"

namespace baton::manager {

class EventRelay {
 public:
  static constexpr std::size_t kQuestionsMax = 4096;

  EventRelay(Server& server, CenterLink& link) : server_(server), link_(link) {}

  // Not ok: not understood (see ServerHandler::on_frame).
  Status on_follow(ServerConnection& peer, const Frame& frame);
  void on_drained(ServerConnection& peer);
  void on_closed(ConnectionId peer);
  // What waits is answered as unavailable, and so is what comes.
  void drain();

 private:
  using Key = std::pair<ConnectionId, std::uint64_t>;  // with the client's request id
  struct Question {
    std::uint64_t at_center = 0;        // its request id there
    std::optional<std::string> answer;  // the metadata of EVENTS, until the client has room
  };
  using Questions = std::map<Key, Question>;

  [[nodiscard]] Status admit(const Key& key) const;
  void on_answer(const Key& key, const Status& status, std::string_view events);
  Questions::iterator forget(Questions::iterator question);

  Server& server_;
  CenterLink& link_;
  Questions questions_;
  bool draining_ = false;
};

}  // namespace baton::manager
