// Publishing: takes the messages of one channel, and returns or confirms them.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "gateway/amqp/channel/channel_state.h"

namespace baton::amqp {

class Publishing {
 public:
  explicit Publishing(ChannelState& channel);
  ~Publishing() { stop(); }
  Publishing(const Publishing&) = delete;
  Publishing& operator=(const Publishing&) = delete;

  Refusal on(const BasicPublish& method);
  Refusal on(const ConfirmSelect& method);
  // Takes a frame that is no method.
  Refusal on_content(const Frame& frame);
  [[nodiscard]] bool expects_content() const { return stage_ != Stage::kIdle; }
  // Sends the confirms that are due. It also happens by itself, once a turn.
  void confirm();
  [[nodiscard]] bool has_confirms() const { return confirms_; }
  // Stores the messages of the transaction. `each` gets the outcome of each.
  void commit(const Outbox::Done& each);
  void roll_back();
  // Drops what has not come whole or is not committed, and confirms nothing more.
  void stop();

 private:
  enum class Stage : std::uint8_t { kIdle, kHeader, kBody };
  enum class Outcome : std::uint8_t { kOpen, kAck, kNack };
  struct Routed {
    Message message;
    Routes routes;
    bool mandatory = false;
  };

  Refusal on_header(std::string_view payload);
  Refusal check_rights(const Message& message) const;
  Refusal check_properties(Message& message) const;
  Refusal publish(Message message);
  Refusal keep_for_commit(Routed routed);
  void store(Routed routed, Outbox::Done done);
  void on_unroutable(const Routed& routed);
  void on_outcome(std::uint64_t number, const Status& status);

  ChannelState& channel_;
  Stage stage_ = Stage::kIdle;
  Message message_;
  bool mandatory_ = false;
  std::size_t body_bytes_ = 0;  // as announced

  std::deque<Routed> uncommitted_;
  std::size_t uncommitted_bytes_ = 0;

  bool confirms_ = false;
  std::uint64_t confirmed_ = 0;   // Messages count from 1 after confirm.select.
  std::deque<Outcome> outcomes_;  // of the following ones
  client::TurnTimer turns_;
};

}  // namespace baton::amqp
