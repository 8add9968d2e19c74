#include "programs/baton/chaos/chaos_transport.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "common/base/features.h"
#include "common/base/limits.h"
#include "common/base/wire/wire_uuid.h"
#include "common/net/frame.h"

namespace baton::commands {
namespace {

using Metadata = google::protobuf::MessageLite;
using Pieces = std::span<const std::string_view>;

// Requests that the wrapper makes up. It keeps their answers from the client.
constexpr std::uint64_t kChaosRequests = std::uint64_t{0xc4a05} << 44;

template <class Message>
Message parsed_as(std::string_view bytes) {
  Message message;
  return parse_metadata(bytes, message).ok() ? message : Message();
}

// Each delivery and each operation then stands by itself.
template <class Hello>
Hello without_runs(std::string_view bytes) {
  auto hello = parsed_as<Hello>(bytes);
  auto& features = *hello.mutable_feature();
  features.erase(std::remove(features.begin(), features.end(), kRuns), features.end());
  return hello;
}

class ChaosConnection final : public Connection,
                              public std::enable_shared_from_this<ChaosConnection> {
 public:
  ChaosConnection(Chaos& chaos, ConnectionPtr inner) : chaos_(chaos), inner_(std::move(inner)) {}

  void start(Events events) override {
    events_ = events;
    events.on_frame = [weak = weak_from_this()](const Frame& frame) {
      if (const auto self = weak.lock()) self->receive(frame);
    };
    events.on_closed = [weak = weak_from_this()](const Status& why) {
      const auto self = weak.lock();
      if (!self) return;
      self->is_closed_ = true;
      std::exchange(self->events_, {}).on_closed(why);
    };
    inner_->start(std::move(events));
  }

  void send(v1::FrameType type, std::uint64_t request, const Metadata& metadata,
            Pieces payload) override {
    if (!is_client_) return inner_->send(type, request, metadata, payload);
    const std::string bytes = metadata.SerializeAsString();
    if (type == v1::OPERATIONS_DONE || type == v1::ERROR) note_outcomes(type, request, bytes);
    if (request > kChaosRequests && request <= last_own_request_) return;
    if (request != 0 && request == cut_before_) {
      chaos_.count_cut();
      return close(Status());
    }
    switch (type) {
      case v1::HELLO_OK:
        return inner_->send(type, request, without_runs<v1::HelloOk>(bytes));
      case v1::TASKS:
        return deliver(parsed_as<v1::Tasks>(bytes), payload);
      case v1::WAIT_ENDED: {  // It follows the line's last delivery.
        const auto ended = parsed_as<v1::WaitEnded>(bytes);
        queues_.erase(ended.line());
        return send_at(last_due_ + Millis(1), type, request, ended, "");
      }
      default:
        return inner_->send(type, request, metadata, payload);
    }
  }

  void close(Status reason) override {
    is_closed_ = true;
    inner_->close(std::move(reason));
  }
  [[nodiscard]] std::size_t bytes_queued() const override { return inner_->bytes_queued(); }
  [[nodiscard]] std::uint64_t bytes_received() const override { return inner_->bytes_received(); }
  void pause_reading() override { inner_->pause_reading(); }
  void resume_reading() override { inner_->resume_reading(); }
  void set_frame_bytes_max(std::size_t bytes) override { inner_->set_frame_bytes_max(bytes); }
  [[nodiscard]] std::string remote_address() const override { return inner_->remote_address(); }
  [[nodiscard]] bool is_in_process() const override { return inner_->is_in_process(); }
  [[nodiscard]] Shown shown() const override { return inner_->shown(); }

 private:
  // ---- from the client ----

  void receive(const Frame& frame) {
    if (frame.type == v1::HELLO) {
      const auto hello = without_runs<v1::Hello>(frame.metadata);
      is_client_ = hello.role() == v1::ROLE_CLIENT;
      if (is_client_) return pass_on(frame.type, frame.request_id, hello);
    }
    if (!is_client_) return events_.on_frame(frame);
    const bool is_answered =
        frame.type != v1::PING && frame.type != v1::DEMAND && frame.type != v1::PRODUCER_RESOLVED;
    if (is_answered && cut_before_ == 0 && chaos_.loop.now() >= spared_until_ && chaos_.draws_cut())
      cut_before_ = frame.request_id;
    if (frame.type == v1::ATTACH)
      session_ = SessionId(from_wire(parsed_as<v1::Attach>(frame.metadata).session()));
    if (frame.type == v1::DEMAND) {
      const auto demand = parsed_as<v1::Demand>(frame.metadata);
      queues_.try_emplace(demand.line(), demand.queue());
    }
    if (frame.type == v1::HEARTBEAT && thins_heartbeat(frame)) return;
    if (frame.type == v1::OPERATIONS && holds_operations(frame)) return;
    if (!is_closed_) events_.on_frame(frame);
  }

  void pass_on(v1::FrameType type, std::uint64_t request, const Metadata& metadata,
               std::string_view payload = {}) {
    if (!is_closed_) events_.on_frame({type, request, metadata.SerializeAsString(), payload});
  }

  // The client's other claims must not suffer, so the rest of the heartbeat goes on.
  bool thins_heartbeat(const Frame& frame) {
    auto beat = parsed_as<v1::Heartbeat>(frame.metadata);
    auto& tokens = *beat.mutable_token();
    const auto kept = std::remove_if(tokens.begin(), tokens.end(),
                                     [this](std::uint64_t token) { return watch(Token(token)); });
    if (kept == tokens.end()) return false;
    tokens.erase(kept, tokens.end());
    pass_on(frame.type, frame.request_id, beat);
    return true;
  }

  // For the same reason a copy with the other operations goes ahead. When the whole request follows,
  // the ledger knows them as repetitions.
  bool holds_operations(const Frame& frame) {
    const auto all = parsed_as<v1::Operations>(frame.metadata);
    v1::Operations others;
    std::string payload;
    std::string_view rest = frame.payload;
    Token held;
    for (const v1::Operation& one : all.operation()) {
      const std::string_view own = rest.substr(0, one.length());
      rest.remove_prefix(own.size());
      const Token token(one.token());
      if (one.kind() == v1::ACK && chaos_.was_hit(TaskId(one.task()), token))
        late_acks_[one.seq()] = TaskId(one.task());
      if (watch(token) &&
          (one.kind() == v1::ACK || one.kind() == v1::RENEW || one.kind() == v1::EXTEND)) {
        held = token;
      } else {
        *others.add_operation() = one;
        payload += own;
      }
    }
    if (!held) return false;
    chaos_.doomed(held)->when_over.emplace_back([weak = weak_from_this(), all,
                                                 request = frame.request_id,
                                                 bytes = std::string(frame.payload)] {
      const auto self = weak.lock();
      if (self &&
          !self->holds_operations({v1::OPERATIONS, request, all.SerializeAsString(), bytes}))
        self->pass_on(v1::OPERATIONS, request, all, bytes);
    });
    if (others.operation_size() > 0) pass_on(v1::OPERATIONS, ++last_own_request_, others, payload);
    return true;
  }

  // ---- to the client ----

  void deliver(const v1::Tasks& tasks, Pieces pieces) {
    v1::Tasks one = tasks;
    one.clear_delivery();
    if (one.died_size() > 0) inner_->send(v1::TASKS, 0, one);
    one.clear_died();
    std::string payload;
    for (const std::string_view piece : pieces) payload += piece;
    std::size_t at = 0;
    for (const v1::Delivery& delivery : tasks.delivery()) {
      const Token token(delivery.token());
      chaos_.on_delivery(session_, queues_[delivery.line()], TaskId(delivery.task()), token);
      watch(token);
      one.clear_delivery();
      *one.add_delivery() = delivery;
      const std::size_t length = std::size_t{delivery.length()} + delivery.checkpoint_length();
      const MonoTime due = chaos_.loop.now() + chaos_.draw_delay();
      last_due_ = std::max(last_due_, due);
      send_at(due, v1::TASKS, 0, one, payload.substr(std::exchange(at, at + length), length));
    }
  }

  // Returns true for a doomed claim. Each connection that meets it ends it when its time is over,
  // since the first may be gone by then.
  bool watch(Token token) {
    const Chaos::Doomed* doomed = chaos_.doomed(token);
    if (doomed != nullptr && watched_.insert(token).second) end_at(doomed->ends, token);
    return doomed != nullptr;
  }

  // No operation shortens a lease, but TIME_OUT has the effect of its end.
  void end_at(MonoTime time, Token token) {
    chaos_.loop.call_at(time, [weak = weak_from_this(), token] {
      const auto self = weak.lock();
      if (!self) return;
      const Chaos::Doomed* doomed = self->chaos_.doomed(token);
      self->watched_.erase(token);
      if (doomed == nullptr || self->is_closed_) return;
      const std::optional<std::uint64_t> seq = self->chaos_.next_seq(self->session_);
      if (!seq) return self->chaos_.let_go(token);
      v1::Operations request;
      v1::Operation& end = *request.add_operation();
      end.set_seq(*seq);
      end.set_kind(v1::TIME_OUT);
      end.set_task(doomed->task.value());
      end.set_token(token.value());
      end.set_time_limit_ms(static_cast<std::uint64_t>(kLeaseMin.count()));
      self->ending_[++self->last_own_request_] = token;
      self->pass_on(v1::OPERATIONS, self->last_own_request_, request);
    });
  }

  void note_outcomes(v1::FrameType type, std::uint64_t request, std::string_view bytes) {
    const auto done = parsed_as<v1::OperationsDone>(type == v1::ERROR ? "" : bytes);
    if (const auto ended = ending_.extract(request)) chaos_.let_go(ended.mapped());
    for (const v1::OperationOutcome& outcome : done.outcome()) {
      if (const auto task = late_acks_.extract(outcome.seq()))
        chaos_.note_late_ack(task.mapped(), static_cast<ErrorCode>(outcome.code()));
    }
  }

  template <class Message>
  void send_at(MonoTime due, v1::FrameType type, std::uint64_t request, const Message& message,
               std::string payload) {
    chaos_.loop.call_at(due, [=, weak = std::weak_ptr(inner_), payload = std::move(payload)] {
      const std::string_view piece = payload;
      if (const ConnectionPtr inner = weak.lock()) inner->send(type, request, message, {&piece, 1});
    });
  }

  Chaos& chaos_;
  const ConnectionPtr inner_;
  const MonoTime spared_until_ = chaos_.spare_until();
  Events events_;
  bool is_client_ = false;
  bool is_closed_ = false;
  SessionId session_;
  std::uint64_t cut_before_ = 0;  // the answer to this request
  std::uint64_t last_own_request_ = kChaosRequests;
  MonoTime last_due_{};
  std::map<std::uint32_t, std::string> queues_;  // by line
  std::set<Token> watched_;
  std::map<std::uint64_t, Token> ending_;      // by request
  std::map<std::uint64_t, TaskId> late_acks_;  // by seq
};

class ChaosTransport final : public Transport {
 public:
  ChaosTransport(Chaos& chaos, Transport& inner) : chaos_(chaos), inner_(inner) {}

  void connect(const Address& address, Duration timeout,
               std::function<void(Result<ConnectionPtr>)> done) override {
    inner_.connect(address, timeout, std::move(done));
  }
  Result<std::unique_ptr<Listener>> listen(const Address& address,
                                           std::function<void(ConnectionPtr)> on_accept) override {
    return inner_.listen(
        address, [&chaos = chaos_, on_accept = std::move(on_accept)](ConnectionPtr accepted) {
          on_accept(std::make_shared<ChaosConnection>(chaos, std::move(accepted)));
        });
  }

 private:
  Chaos& chaos_;
  Transport& inner_;
};

}  // namespace

std::unique_ptr<Transport> with_chaos(Chaos& chaos, Transport& inner) {
  return std::make_unique<ChaosTransport>(chaos, inner);
}

}  // namespace baton::commands
