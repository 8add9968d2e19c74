// EventEngine: all event readers of one client, on one connection. On the loop only.
//
// A reader has one question open at most, and its cursor moves only with an answer that it is told.
// So whatever is lost is asked again, here or at the next manager, and nothing is told twice.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "client/environment.h"
#include "client/events.h"
#include "common/net/channel.h"

namespace baton::client {

// invalid_argument as Client::read_events.
Status validate(const EventOptions& options);

class EventEngine {
 public:
  using ReaderId = std::uint64_t;

  explicit EventEngine(Environment& environment) : env_(environment) {}
  // Drops everything without a callback. Not inside a handler.
  ~EventEngine();
  EventEngine(const EventEngine&) = delete;
  EventEngine& operator=(const EventEngine&) = delete;

  // No handler runs inside these calls. A reader that is gone is ignored.
  ReaderId add(const EventOptions& options, EventHandlers handlers);
  void remove(ReaderId id);
  void set_paused(ReaderId id, bool paused);

 private:
  struct Reader;
  using ReaderPtr = std::shared_ptr<Reader>;  // who calls a handler holds one

  void connect();
  Status on_open(const v1::HelloOk& hello);
  void on_no_manager(const Status& why);
  void on_frame(const Frame& frame);

  void ask_after(const ReaderPtr& reader, Duration pause);
  void ask(const ReaderPtr& reader);
  void end_question(Reader& reader);
  void on_batch(const ReaderPtr& reader, EventBatch batch, bool from_archive);
  void on_error(const ReaderPtr& reader, const Status& why);
  void note_trouble(const ReaderPtr& reader, const Status& why);
  void refuse(const ReaderPtr& reader, const Status& why);

  Environment& env_;
  std::unique_ptr<Channel> channel_;  // while there are readers, and a moment longer
  ClusterId cluster_;                 // of its manager
  std::set<std::string> too_old_;     // addresses of managers without the feed
  Loop::TimerId idle_timer_ = 0;
  ReaderId last_id_ = 0;
  std::map<ReaderId, ReaderPtr> readers_;
  std::map<std::uint64_t, ReaderPtr> asking_;  // by request id
};

}  // namespace baton::client
