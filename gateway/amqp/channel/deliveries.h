// Deliveries: the messages that one channel has handed out, until their claims are ended.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "client/door/receiver.h"
#include "gateway/amqp/channel/channel_state.h"

namespace baton::amqp {

class Deliveries {
 public:
  using End = client::Receiver::End;
  struct Handed {
    std::uint64_t tag = 0;
    bool redelivered = false;
    Message message;
  };

  explicit Deliveries(ChannelState& channel) : channel_(channel) {}

  // Returns nothing if the task is not for the client, and has then ended its claim. With `no_ack` it
  // is ended too. The receiver must live as long as it has open claims.
  std::optional<Handed> hand_out(client::Receiver& receiver, client::Delivery task,
                                 const QueuePtr& queue, bool no_ack);
  // Ends one delivery, or with `multiple` all up to it; the tag 0 then means all.
  // In a transaction, that waits for the commit.
  Refusal settle(std::uint64_t tag, bool multiple, End how);
  // Ends all at once, except for those that wait for a commit.
  void end_all(End how);
  // `each` gets the outcome of each delivery that was settled in the transaction.
  void commit(const std::function<void(const Status&)>& each);
  void roll_back() { open_.merge(uncommitted_); }

 private:
  struct Open {
    client::Receiver* receiver = nullptr;
    TaskId task;
    Token token;
    QueuePtr queue;
    bool is_last_try = false;  // by x-delivery-limit
    End at_commit = End::kAck;
  };

  void end(const Open& open, End how, std::string_view reason,
           const std::function<void(const Status&)>& tell = {});

  ChannelState& channel_;
  std::uint64_t last_tag_ = 0;
  std::map<std::uint64_t, Open> open_;
  std::map<std::uint64_t, Open> uncommitted_;
};

}  // namespace baton::amqp
