// FakeManager is a manager scripted by the test. ClientWorld connects a client to several of them
// in simulated time.
//
// A fake manager answers HELLO and PING itself and stores all other frames for expect().
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "proto/broker.pb.h"

#include "client/embedded.h"
#include "common/net/frame.h"
#include "tests/support/catch.h"
#include "tests/support/sim_loop.h"
#include "tests/support/sim_network.h"
#include "tests/support/sim_scheduler.h"

namespace baton::client {

using namespace std::chrono_literals;

// A frame that a fake manager received.
struct Received {
  v1::FrameType type = v1::FRAME_NONE;
  std::uint64_t request_id = 0;
  std::string metadata;
  std::string payload;
  ConnectionPtr connection;

  template <class Message>
  [[nodiscard]] Message as() const {
    Message message;
    REQUIRE(parse_metadata(metadata, message).ok());
    return message;
  }
  // Replies on the same connection with the same request id.
  void answer(v1::FrameType with, const google::protobuf::MessageLite& message,
              std::string_view bytes = {}) const;
  void refuse(v1::ErrorCode code, std::uint32_t retry_after_ms = 0) const;
  // Sends an unsolicited frame on the same connection.
  void push(v1::FrameType with, const google::protobuf::MessageLite& message,
            std::string_view bytes = {}) const;
};

class FakeManager {
 public:
  FakeManager(sim::SimScheduler& scheduler, sim::SimNetwork& network, const std::string& name,
              std::uint32_t shard);
  ~FakeManager();
  FakeManager(const FakeManager&) = delete;
  FakeManager& operator=(const FakeManager&) = delete;

  // Waits for the next frame of this type and removes it. Fails the test after 10 s.
  Received expect(v1::FrameType type);
  // Returns true if a frame of this type is stored.
  [[nodiscard]] bool has(v1::FrameType type) const;
  [[nodiscard]] std::size_t count(v1::FrameType type) const;
  [[nodiscard]] std::size_t connections() const { return connections_.size(); }
  [[nodiscard]] std::size_t greeted() const { return greeted_; }
  [[nodiscard]] const v1::Hello& last_hello() const { return last_hello_; }
  [[nodiscard]] std::string address() const { return name_ + ":7101"; }

  // Closes all connections as if the manager had crashed, but keeps listening.
  void drop_connections();
  // Refuses connections from now on.
  void stop_listening() { listener_.reset(); }
  void listen();
  void say_goodbye();
  // Adds a feature to later handshakes. A manager without features looks like version 0.1.0.
  void announce(std::string_view feature) { features_.emplace_back(feature); }
  // What later handshakes start from.
  [[nodiscard]] v1::HelloOk& greeting() { return greeting_; }
  // Leaves every HELLO unanswered from now on.
  void fall_silent() { is_silent_ = true; }
  void set_shard(std::uint32_t shard) { shard_ = shard; }
  void set_payload_bytes_max(std::uint64_t bytes) { payload_bytes_max_ = bytes; }

 private:
  void accept(const ConnectionPtr& connection);
  void on_frame(const ConnectionPtr& connection, const Frame& frame);

  sim::SimScheduler& scheduler_;
  const std::string name_;
  sim::SimLoop loop_;
  sim::SimTransport transport_;
  std::unique_ptr<Listener> listener_;
  std::uint32_t shard_;
  std::uint64_t payload_bytes_max_ = std::uint64_t{1} << 20;
  std::vector<ConnectionPtr> connections_;
  std::size_t greeted_ = 0;
  v1::Hello last_hello_;
  v1::HelloOk greeting_;
  bool is_silent_ = false;
  std::vector<std::string> features_;
  std::deque<Received> received_;
};

class SilentLog final : public Logger {
 public:
  void write(LogLevel, std::string_view, std::span<const LogField>) override {}
  [[nodiscard]] bool enabled(LogLevel) const override { return false; }
};

// A client with `managers` fake managers m1, m2, ... that store in shards 1, 2, ...
class ClientWorld {
 public:
  explicit ClientWorld(std::size_t managers = 1, std::uint64_t seed = 1,
                       const std::string& name = "test");
  ~ClientWorld();
  ClientWorld(const ClientWorld&) = delete;
  ClientWorld& operator=(const ClientWorld&) = delete;

  [[nodiscard]] Client& client() { return *client_; }
  [[nodiscard]] FakeManager& manager(std::size_t i = 1) { return *managers_.at(i - 1); }
  [[nodiscard]] EmbeddedContext context() { return {*loop_, *transport_, logger_}; }
  [[nodiscard]] MonoTime now() const { return loop_->now(); }
  void run_for(Duration length) { scheduler_.run_for(length); }
  // Runs until `done` returns true. Fails the test if that takes longer than `limit`.
  void run_until(const std::function<bool()>& done, Duration limit = 10s) {
    REQUIRE(scheduler_.run_until(done, limit));
  }

 private:
  sim::SimScheduler scheduler_;
  sim::SimNetwork network_{scheduler_};
  SilentLog logger_;
  std::vector<std::unique_ptr<FakeManager>> managers_;
  std::unique_ptr<sim::SimLoop> loop_;
  std::unique_ptr<sim::SimTransport> transport_;
  std::unique_ptr<Client> client_;
};

// ---- typical answers of a manager -----------------------------------------------------------

// Confirms all items of the request, with consecutive ids from `first_task`.
v1::Produced stored(const Received& produce, std::uint64_t first_task, std::uint32_t shard);
// Refuses all items with `code`.
v1::Produced refused(const Received& produce, v1::ErrorCode code, std::uint32_t retry_after_ms = 0);
v1::Attached attached(const Received& attach, const std::vector<std::uint64_t>& kept = {});
v1::OperationsDone done(const Received& operations, v1::ErrorCode code = v1::OK);

}  // namespace baton::client
