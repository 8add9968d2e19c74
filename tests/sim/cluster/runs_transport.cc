#include "tests/sim/cluster/runs_transport.h"

#include <algorithm>
#include <string>

#include "proto/center.pb.h"
#include "proto/peer.pb.h"

#include "common/base/wire/wire_features.h"
#include "common/net/frame.h"

namespace baton::sim {
namespace {

using google::protobuf::MessageLite;

template <class Messages>
bool has_count(const Messages& items) {
  return std::any_of(items.begin(), items.end(), [](const auto& item) { return item.count() > 0; });
}

// A manager that forwards a client's frame does not give it its type.
template <class Message>
const Message& typed(const MessageLite& message, Message&& parsed) {
  if (const auto* own = dynamic_cast<const Message*>(&message)) return *own;
  BATON_CHECK(parsed.ParseFromString(message.SerializeAsString()));
  return parsed;
}

bool holds_run(v1::FrameType type, const MessageLite& message) {
  switch (type) {
    case v1::TASKS:
      return has_count(typed(message, v1::Tasks()).delivery());
    case v1::OPERATIONS:
      return has_count(typed(message, v1::Operations()).operation());
    case v1::OPERATIONS_DONE:
      return has_count(typed(message, v1::OperationsDone()).outcome());
    case v1::CHANNEL_GRANTS:
      return has_count(dynamic_cast<const v1::ChannelGrants&>(message).grant());
    case v1::PEER_FETCHED:
      return has_count(dynamic_cast<const v1::PeerFetched&>(message).item());
    case v1::CHANNEL_COMMANDS:
      for (const auto& command : dynamic_cast<const v1::ChannelCommands&>(message).command()) {
        if (has_count(command.operations().operation())) return true;
      }
      return false;
    case v1::CHANNEL_OUTCOMES:
      for (const auto& outcome : dynamic_cast<const v1::ChannelOutcomes&>(message).outcome()) {
        if (has_count(outcome.operations().outcome())) return true;
      }
      return false;
    default:
      return false;
  }
}

template <class Hello>
Hello as_known(Hello hello, bool has_runs) {
  const auto found = std::find(hello.feature().begin(), hello.feature().end(), kRuns);
  if (!has_runs && found != hello.feature().end()) hello.mutable_feature()->erase(found);
  return hello;
}

class WatchedConnection final : public Connection {
 public:
  WatchedConnection(ConnectionPtr inner, bool has_runs, RunsTransport::OnRun on_run,
                    RunsTransport::OnSent on_sent)
      : inner_(std::move(inner)),
        has_runs_(has_runs),
        on_run_(std::move(on_run)),
        on_sent_(std::move(on_sent)) {}

  void start(Events events) override {
    // The inner connection may still deliver frames when this one is gone.
    events.on_frame = [has_runs = has_runs_, announced = announced_,
                       on_frame = events.on_frame](Frame frame) {
      std::string metadata;
      const auto rewrite = [&](auto hello) {
        BATON_CHECK(parse_metadata(frame.metadata, hello).ok());
        hello = as_known(hello, has_runs);
        *announced = announces(hello, kRuns);
        frame.metadata = metadata = hello.SerializeAsString();
      };
      if (frame.type == v1::HELLO) rewrite(v1::Hello());
      if (frame.type == v1::HELLO_OK) rewrite(v1::HelloOk());
      on_frame(frame);
    };
    inner_->start(std::move(events));
  }

  void send(v1::FrameType type, std::uint64_t request, const MessageLite& message,
            std::span<const std::string_view> payload) override {
    if (type == v1::HELLO)
      return inner_->send(type, request,
                          as_known(dynamic_cast<const v1::Hello&>(message), has_runs_));
    if (type == v1::HELLO_OK)
      return inner_->send(type, request,
                          as_known(dynamic_cast<const v1::HelloOk&>(message), has_runs_));
    if (on_sent_) on_sent_(type, message);
    if (holds_run(type, message)) on_run_(type, *announced_);
    inner_->send(type, request, message, payload);
  }

  void close(Status reason) override { inner_->close(std::move(reason)); }
  [[nodiscard]] std::size_t bytes_queued() const override { return inner_->bytes_queued(); }
  [[nodiscard]] std::uint64_t bytes_received() const override { return inner_->bytes_received(); }
  void pause_reading() override { inner_->pause_reading(); }
  void resume_reading() override { inner_->resume_reading(); }
  void set_frame_bytes_max(std::size_t bytes) override { inner_->set_frame_bytes_max(bytes); }
  [[nodiscard]] std::string remote_address() const override { return inner_->remote_address(); }
  [[nodiscard]] bool is_in_process() const override { return inner_->is_in_process(); }

 private:
  const ConnectionPtr inner_;
  const bool has_runs_;
  const RunsTransport::OnRun on_run_;
  const RunsTransport::OnSent on_sent_;
  const std::shared_ptr<bool> announced_ = std::make_shared<bool>(false);  // By the other end.
};

}  // namespace

void RunsTransport::connect(const Address& address, Duration timeout,
                            std::function<void(Result<ConnectionPtr>)> done) {
  inner_.connect(address, timeout, [this, done = std::move(done)](Result<ConnectionPtr> made) {
    if (made.ok())
      made.value() =
          std::make_shared<WatchedConnection>(made.value(), has_runs_, on_run_, on_sent_);
    done(std::move(made));
  });
}

Result<std::unique_ptr<Listener>> RunsTransport::listen(
    const Address& address, std::function<void(ConnectionPtr)> on_accept) {
  return inner_.listen(address, [this, on_accept = std::move(on_accept)](ConnectionPtr accepted) {
    on_accept(
        std::make_shared<WatchedConnection>(std::move(accepted), has_runs_, on_run_, on_sent_));
  });
}

}  // namespace baton::sim
