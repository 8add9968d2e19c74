// ChannelServer: the center's port. It passes the connections of other centers on, and parses the
// frames of managers into requests for the ChannelService of this term.
//
// Only a serving leader accepts a manager. Any other center leaves the HELLO unanswered while it
// replays its log or an election is under way, and otherwise answers not_leader.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "center/service/channel_service.h"
#include "common/net/node_context.h"
#include "common/net/server.h"

namespace baton::center {

class ChannelServer final : private ServerHandler {
 public:
  // What a center that does not serve knows.
  struct Whereabouts {
    ClusterId cluster;   // Unset while its directory is empty.
    std::string leader;  // Empty unless another center leads.
    std::vector<std::string> centers;
    std::size_t voters = 0;
    v1::CenterPage page{};  // Empty if this center leads.
  };

  // `centers` gets the connections of ROLE_CENTER. The referenced objects must outlive this one.
  ChannelServer(NodeContext& context, ServerOptions server, ServerHandler& centers,
                std::function<Whereabouts()> whereabouts);

  Status listen(Transport& transport) { return server_.listen(transport); }
  // Call these when serving begins and ends. stop() closes the connections of managers.
  void start(LedgerHost& host, Centers& centers, ChannelService::Options options);
  void stop(const Status& reason);
  // Call it before the host of the last start() is destroyed. REQUIRES: stop() was called.
  void forget_host() { service_.reset(); }
  // Looks again at the HELLOs that wait.
  void review();
  // Stops accepting, answers the commands in flight, and closes. Calls `done` within 10 s.
  void drain(std::function<void()> done);

  // Returns null unless it serves.
  [[nodiscard]] ChannelService* service() { return host_ != nullptr ? service_.get() : nullptr; }
  [[nodiscard]] Outbox& outbox() { return server_; }
  [[nodiscard]] Address address() const { return server_.address(); }
  [[nodiscard]] const CenterMetrics& metrics() const { return metrics_; }

 private:
  Result<v1::HelloOk> on_hello(ServerConnection& connection, const v1::Hello& hello) override;
  void on_open(ServerConnection& connection) override;
  Status on_frame(ServerConnection& connection, const Frame& frame) override;
  void on_closed(ServerConnection& connection, const Status& reason) override;

  Status turn_away(ServerConnection& connection, const v1::Hello& hello);
  Status dispatch(ServerConnection& connection, const Frame& frame);

  Loop& loop_;
  Logger& logger_;
  ServerHandler& centers_;
  const std::function<Whereabouts()> whereabouts_;
  Server server_;
  CenterMetrics metrics_;
  LedgerHost* host_ = nullptr;  // Set while it serves.
  // It outlives its term, because stop() may be called from within it.
  std::unique_ptr<ChannelService> service_;
  v1::ChannelBeat beat_;  // kept for its memory
  std::set<ConnectionId> served_;
  std::vector<ConnectionId> waiting_;
  ConnectionId confirmed_ = 0;  // A barrier has just passed for its HELLO.
  bool draining_ = false;
};

}  // namespace baton::center
