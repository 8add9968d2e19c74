// ConnectionState: what the channels of one connection share, and the sending of their frames.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "gateway/amqp/broker/broker.h"
#include "gateway/amqp/routing/names.h"
#include "gateway/amqp/wire/frames.h"
#include "gateway/byte_stream.h"

namespace baton::amqp {

struct ConnectionState {
  // Beyond this much unread output, nothing is delivered.
  static constexpr std::size_t kBehindBytes = std::size_t{1} << 20;
  // And beyond this, no frame is handled. A client that does not read while it publishes must get far,
  // or both ends would wait.
  static constexpr std::size_t kUnreadBytesMax = 2 * kPayloadBytesHardMax;
  // After so much work, which takes about a millisecond, the rest of the manager gets a turn. A frame, a
  // kibibyte and a step of routing count as one each.
  static constexpr std::size_t kWorkPerTurn = 2048;

  template <class Method>
  void send(std::uint16_t channel, const Method& method, const Message* content = nullptr) {
    frames.clear();
    write_method(frames, channel, method);
    if (content != nullptr)
      write_content(frames, channel, content->properties, content->body, frame_bytes_max);
    stream->write(frames);
    has_sent = true;
    if (frames.size() > frame_bytes_max) std::string().swap(frames);
  }
  // After true, the channels hear when the client has caught up.
  bool is_behind() {
    const bool is = stream->bytes_queued() > kBehindBytes;
    was_behind |= is;
    return is;
  }
  // After true, the connection gets another turn.
  [[nodiscard]] bool must_yield() const {
    if (work_done >= kWorkPerTurn) wake();
    return work_done >= kWorkPerTurn;
  }
  [[nodiscard]] bool is_clogged() const { return stream->bytes_queued() > kUnreadBytesMax; }
  [[nodiscard]] std::string name_of(std::string_view client_name) const {
    return baton_name(vhost, client_name);
  }

  Broker& broker;
  const std::shared_ptr<ByteStream> stream;
  v1::Holder holder;  // as the owner of exclusive queues
  Pending pending;
  // Closes the connection. Takes the id of the method that caused it, or 0.
  const std::function<void(const Refusal&, std::uint32_t method)> fail;
  const Closure wake;  // Makes the connection look whether it can go on.

  // Settled by the handshake.
  std::size_t frame_bytes_max = 8192;
  std::string name{};  // for people
  std::string vhost{};
  Caller caller{};
  bool is_py_amqp = false;
  bool takes_cancel = false;
  LoginPtr login{};
  std::shared_ptr<Outbox> outbox{};

  bool has_exclusive_queues = false;
  bool was_behind = false;
  std::uint64_t messages_added = 0;  // It has published or given back so many.
  std::size_t work_done = 0;         // since its last turn
  std::size_t backlog_bytes = 0;     // of frames that wait for their channel
  std::size_t unfinished_bytes = 0;  // of messages that are incomplete or not committed
  bool has_sent = false;             // since the last look at the heartbeat
  std::string frames{};              // reused
};

}  // namespace baton::amqp
