// Registrar: executes the steps of the Registration state machine against the center and the store.
//
// It tells the active shard's ShardRole when a registration has succeeded or was refused, because a
// stale store would reuse task ids. For a shard with copies only the manager's life is registered, and
// the rest is up to its leader (copies/shard_lead.h).
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "manager/core/registration.h"
#include "manager/service/center/center_link.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class Registrar {
 public:
  struct Events {
    // A new log has become active. Appending to it is not allowed yet.
    std::function<void(LogStore&)> on_shard_opened;
    // Other copies of the shard vote, so its log must become a copy before it is registered.
    std::function<void(ShardId)> on_other_voters;
    std::function<void(Incarnation, Offset created_hi)> on_registered;
    std::function<void(const Status&)> on_failed;  // The process must exit with this error.
  };

  Registrar(ServiceContext& context, CenterLink& link, ShardLogs& logs, Events events);

  // Sets the address at which clients and peers reach this manager. Call it before the first
  // channel_open().
  void set_address(std::string address) { address_ = std::move(address); }

  // Call these when the link to the center opens or closes.
  void channel_open();
  void channel_closed();

  // Returns true if the active shard takes no task before it has three voters.
  [[nodiscard]] bool awaits_copies() const { return awaits_copies_; }
  // Returns true if registration has succeeded on the current channel.
  [[nodiscard]] bool registered() const { return machine_.registered(); }

  // The shard that this manager has had to give up, until log_replacement() has said why. Only the list of
  // members shows whether the center has closed it, which is routine.
  [[nodiscard]] ShardId replaced() const { return replaced_; }
  void log_replacement(bool was_closed);

 private:
  void run(const Registration::Step& step);
  void act(const Registration::Nothing&) {}
  void act(const Registration::SendEnroll& step);
  void act(const Registration::OpenShard& step);
  void act(const Registration::ReadCrc& step);
  void act(const Registration::SendRegister& step);
  void act(const Registration::SendSeal& step);
  void act(const Registration::RetryAt& step);
  void act(const Registration::Registered& step);
  void act(const Registration::Failed& step);
  void close_moved_shard(ShardId shard);
  void on_register_outcome(const v1::RegisterOutcome& outcome);
  // Sends one command. `done` is not called if the channel has changed in the meantime.
  void send(v1::ChannelCommands& commands, std::function<void(const v1::Outcome&)> done);
  // Returns the log that is being registered, or null before the first enrollment.
  [[nodiscard]] PayloadLog* log() const { return earlier_ != nullptr ? earlier_ : logs_.active(); }
  [[nodiscard]] ShardFacts facts() const;
  [[nodiscard]] ShardRole& role() const { return logs_.role(log()->shard()); }

  ServiceContext& context_;
  CenterLink& link_;
  ShardLogs& logs_;
  std::string address_;
  Events events_;
  // A shard that is sealed here, but not yet in a restored ledger. Registering it leads to its seal.
  PayloadLog* earlier_ = nullptr;
  Registration machine_;
  bool has_other_voters_ = false;
  ShardId replaced_;
  bool has_sealed_ = false;  // This process has found its shard outdated.
  bool awaits_copies_ = false;
  std::uint64_t attempt_ = 0;  // Incremented to invalidate pending callbacks.
};

}  // namespace baton::manager
