// Exchange: one request, and the way back for its answer. A handler keeps it until it has answered.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "common/base/loop.h"
#include "gateway/http/message.h"
#include "gateway/http/problem.h"

namespace baton::http {

class Conversation;

class Exchange {
 public:
  // For handlers that wait long. All are dropped when the exchange is over.
  struct Hooks {
    Closure on_gone =
        {};  // the caller has hung up. Without it, one that only stops sending is answered
    Closure on_closing = {};   // the door closes: answer now
    Closure on_writable = {};  // the caller is not behind()
  };

  Request request;
  std::string remote_host;
  std::string headers;  // for whichever response it gets
  Hooks hooks;

  // Answered, or nobody listens any more: the calls below do nothing, and the door may be gone.
  [[nodiscard]] bool over() const { return conversation_ == nullptr; }

  void respond(Response response);
  void refuse(const Problem& problem) { respond(problem.response()); }

  // A response whose body comes piece by piece.
  void begin_stream(Response head);
  void write(std::string_view piece);
  void end_stream();
  [[nodiscard]] bool behind() const;  // much of what was written is unread

 private:
  friend class Conversation;
  Conversation* conversation_ = nullptr;
};
using ExchangePtr = std::shared_ptr<Exchange>;

}  // namespace baton::http
