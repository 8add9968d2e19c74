// ChannelServer: the center's port, and the only place where it reads frames. It parses them into
// requests for ChannelService, whose replies go out through the same Server.
//
// Frames that arrive while the log is being replayed are held until start(), so that a manager need
// not reconnect.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "center/service/channel_service.h"
#include "common/net/node_context.h"
#include "common/net/server.h"

namespace baton::center {

class ChannelServer final : private ServerHandler {
 public:
  // A connection that sends more than this during the replay is closed.
  static constexpr std::size_t kHeldBytesMax = std::size_t{4} << 20;

  // The referenced objects must outlive this one.
  ChannelServer(NodeContext& context, LedgerHost& host, ServerOptions server,
                ChannelService::Options service);

  Status listen(Transport& transport) { return server_.listen(transport); }
  // Call these when leadership begins and ends. stop() closes all connections.
  void start();
  void stop(const Status& reason);
  // Stops accepting, answers the commands in flight, and closes. Calls `done` within 10 s.
  void drain(std::function<void()> done);

  [[nodiscard]] ChannelService& service() { return service_; }
  [[nodiscard]] Address address() const { return server_.address(); }
  [[nodiscard]] CenterMetrics metrics() const;

 private:
  enum class Phase : std::uint8_t { kStarting, kServing, kStopped };
  struct HeldFrame {
    v1::FrameType type;
    std::uint64_t request_id;
    std::string metadata;
  };
  struct Held {
    std::vector<HeldFrame> frames;
    std::size_t bytes = 0;
  };

  Result<v1::HelloOk> on_hello(ServerConnection& connection, const v1::Hello& hello) override;
  void on_open(ServerConnection& connection) override;
  Status on_frame(ServerConnection& connection, const Frame& frame) override;
  void on_closed(ServerConnection& connection, const Status& reason) override;

  Status dispatch(ServerConnection& connection, const Frame& frame);
  void hold(ServerConnection& connection, const Frame& frame);
  void release_held();

  Logger& logger_;
  Server server_;
  ChannelService service_;
  Phase phase_ = Phase::kStarting;
  std::map<ConnectionId, Held> held_;
  std::uint64_t cut_during_replay_ = 0;
};

}  // namespace baton::center
