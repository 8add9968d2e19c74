// Replica: this center's copy of the ledger, and all that keeps it in step with the other centers'.
//
// It has no log and no ledger while its directory is empty, and for a moment no ledger when it has
// caught up by a transfer. It serves the connections of other centers, but knows nothing of managers.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "center/service/center_metrics.h"
#include "center/service/ledger_host.h"
#include "center/service/replicas/catch_up_receiver.h"
#include "center/service/replicas/catch_up_sender.h"
#include "center/service/replicas/configuration_keeper.h"
#include "center/service/replicas/fellows.h"
#include "center/service/replicas/outage_clock.h"
#include "common/net/server.h"

namespace baton::center {

class Replica final : public ServerHandler {
 public:
  // What follows from the directory and the context is filled in.
  struct Options {
    Fellows::Options fellows;
    GroupLog::Options log;
    LedgerHost::Options host;
  };
  struct Events {
    Closure on_review;   // may_serve() may have become true, or another center leads.
    Closure on_stopped;  // It no longer leads.
    std::function<void(const Effects&)> on_applied;  // Only while it leads.
    std::function<void(const Effects&)> on_entry;    // Also while it follows or replays.
    Closure on_host_ends;
    std::function<void(const Status&)> on_failed;
  };

  // The referenced objects must outlive this one.
  Replica(const NodeContext& context, DurableEnv& env, CenterDirectory& directory, Random& random,
          Options options, Events events)
      : context_(context),
        env_(env),
        directory_(directory),
        random_(random),
        options_(std::move(options)),
        events_(std::move(events)) {}

  // Reads the ledger, unless the directory is empty. Blocks. `outbox` has the accepted connections.
  Status open(Outbox& outbox);
  void start(const Address& listen);
  // Call it about once a second.
  void write_out_archive();
  // Calls `done`, now or later, once it has handed over the lead or cannot.
  void leave(Closure done);
  // The process is going to exit for that reason.
  void stop(const Status& why);

  // Both may return null.
  [[nodiscard]] LedgerHost* host() { return host_.get(); }
  [[nodiscard]] const RaftGroup* group() const { return log_ ? &log_->group() : nullptr; }
  [[nodiscard]] Fellows& fellows() { return *fellows_; }
  // REQUIRES: it has a group.
  [[nodiscard]] ConfigurationKeeper& keeper() { return *keeper_; }
  [[nodiscard]] CatchUpSender& sender() { return *sender_; }
  // Returns true if it leads, and all founders have joined.
  [[nodiscard]] bool may_serve() const;
  // Returns true while it needs, fetches or loads another center's snapshot.
  [[nodiscard]] bool is_catching_up() const;
  // Returns "" if it leads, or keeps up with a leader.
  [[nodiscard]] std::string why_no_quorum() const;
  // Adds what its hosts have counted.
  void count(CenterMetrics& metrics) const;

  Result<v1::HelloOk> on_hello(ServerConnection& connection, const v1::Hello& hello) override;
  void on_open(ServerConnection& connection) override;
  Status on_frame(ServerConnection& connection, const Frame& frame) override;
  void on_closed(ServerConnection& connection, const Status& reason) override;

 private:
  Status open_log();
  Status check_name(const RaftGroup& group, bool restores);
  Status open_host(std::optional<LedgerHost::Loaded> loaded);
  void start_host();
  void end_host();
  void go_on_if(const Status& opened);
  void on_serving();
  void on_entry(const Effects& effects);
  void on_review();
  [[nodiscard]] Status check_cluster() const;
  Status follow_ledger();

  const NodeContext& context_;
  DurableEnv& env_;
  CenterDirectory& directory_;
  Random& random_;
  Options options_;
  const Events events_;
  Outbox* outbox_ = nullptr;
  CenterMetrics counted_;  // by earlier hosts
  // Each uses only those above it.
  std::unique_ptr<Fellows> fellows_;
  std::shared_ptr<GroupLog> log_;
  std::unique_ptr<OutageClock> clock_;
  std::unique_ptr<ConfigurationKeeper> keeper_;
  std::unique_ptr<LedgerHost> host_;
  std::unique_ptr<CatchUpSender> sender_;
  std::unique_ptr<CatchUpReceiver> receiver_;
};

}  // namespace baton::center
