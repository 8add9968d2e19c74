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
    // The caller hung up. If unset, a caller that only stops sending is still answered.
    Closure on_gone = {};
    Closure on_closing = {};   // the door closes: answer now
    Closure on_writable = {};  // the caller is not behind()
  };

  Request request;
  std::string remote_host;
  std::string headers;  // added to any response
  Hooks hooks;

  // True once the response is sent or the caller is gone. The calls below then do nothing, and the
  // door may have been destroyed.
  [[nodiscard]] bool over() const { return conversation_ == nullptr; }

  void respond(Response response);
  void refuse(const Problem& problem) { respond(problem.response()); }

  // A response whose body comes piece by piece.
  void begin_stream(Response head);
  void write(std::string_view piece);
  void end_stream();
  [[nodiscard]] bool behind() const;  // the caller has much unread data

 private:
  friend class Conversation;
  Conversation* conversation_ = nullptr;
};
using ExchangePtr = std::shared_ptr<Exchange>;

}  // namespace baton::http
