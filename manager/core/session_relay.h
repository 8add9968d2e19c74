// SessionRelay: connects the sessions of this manager's clients to the ledger.
//
// It forwards requests and hands out grants; only the ledger decides about claims. It also hides
// losses of the channel to the center: it resends commands (UnansweredCommands), restates credit,
// and recovers lost grants (GrantSequence).
//
// While the center is away, operations wait. Heartbeats, attaches and new lines fail at once, so
// that the client can try another manager.
//
// Bounds: one session per connection; kSessionLinesMax lines and kSessionOutcomesMax unanswered
// operations per session. The server limits the connections.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "manager/core/grant_sequence.h"
#include "manager/core/relay_values.h"
#include "manager/core/unanswered_commands.h"

namespace baton::manager {

class SessionRelay {
 public:
  // ---- client requests, already validated by the service ----
  void attach(ConnectionId connection, std::uint64_t request, AttachSession attach);
  // Ends the connection's session. The ledger takes back all claims that are not in `attach.held`.
  // If the center is away, the command waits for it.
  void leave(ConnectionId connection, std::uint64_t request, AttachSession attach);
  // Returns the session that the connection has attached or is attaching, if any.
  [[nodiscard]] SessionId session_of(ConnectionId connection) const;
  // Returns how many operations of that session are unanswered.
  [[nodiscard]] std::size_t operations_open(ConnectionId connection) const;
  // Overwrites `demand.session` and `demand.conn_epoch` with the connection's.
  void demand(ConnectionId connection, std::uint64_t request, SessionDemand demand);
  void end_wait(ConnectionId connection, std::uint64_t request, LineId line,
                bool after_demand = false);
  void operations(ConnectionId connection, std::uint64_t request, OpSeq answered_through,
                  std::vector<Operation> operations);
  void heartbeat(ConnectionId connection, std::uint64_t request, std::vector<Token> tokens,
                 std::optional<AgentLoad> load = {});
  void closed(ConnectionId connection);
  // Prepares for shutdown: ends all lines and refuses new sessions and lines. Claims and operations
  // continue.
  void drain();

  // ---- the channel ----
  // Call after registering. All unanswered commands become unsent. Grants are held back until the
  // caller has sent resync_items() to the ledger and passed the answer to resynced().
  void channel_up();
  void channel_down();
  [[nodiscard]] bool is_up() const { return up_; }
  // Returns the sessions that still need a resync.
  [[nodiscard]] std::vector<ResyncItem> resync_items() const;
  void resynced(std::vector<ResyncResult> results);
  void granted(std::span<const Grant> grants);
  // Notifies the sessions that are still attached with the same conn_epoch.
  void lost(std::span<const LostClaim> claims);
  // Wakes the agent if it is connected here. If it is not, its next heartbeat brings the orders.
  void wake(SessionId session);

  // Returns the commands to send, in order, or none while the channel is down. A reference returned
  // by command() is valid until the next non-const call.
  std::vector<CommandId> take_unsent();
  [[nodiscard]] const RelayCommand& command(CommandId id) const { return commands_.command(id); }

  // Record the ledger's answers. Ids that are already answered are ignored.
  void attach_answered(CommandId id, AttachOutcome outcome);
  void operations_answered(CommandId id, std::vector<OperationOutcome> outcomes);
  void heartbeat_answered(CommandId id, HeartbeatOutcome outcome);
  void answered(CommandId id, const Status& status);  // For all other kinds of command.

  // ---- delivery ----
  void delivered(const Grant& grant);
  // Tells the client that the number died, because the claim was lost before delivery.
  void lost_undelivered(const Grant& grant);
  // Gives the grant back and tells the client, if connected, that the number died.
  void undeliverable(const Grant& grant, GiveBackReason reason);

  // Returns the effects to perform, in order.
  std::vector<RelayEffect> take_effects();
  [[nodiscard]] bool has_effects() const { return !effects_.empty(); }

  [[nodiscard]] std::size_t sessions() const { return sessions_.size(); }
  [[nodiscard]] std::size_t unanswered() const { return commands_.size(); }
  // Leaves out bearer sessions, whose claims are ended by other sessions.
  [[nodiscard]] const ClaimCounts& claims() const { return claims_; }

 private:
  struct Line {
    SessionDemand demand;
    std::uint64_t request = 0;
    bool dirty = true;     // The newest total has not been forwarded on this channel.
    bool known = false;    // Demand was forwarded at least once, so the ledger may have the line.
    bool refused = false;  // The ledger refused the newest total; the client will restate it.
    std::size_t undelivered = 0;
  };
  // A line that the client ended and whose last grants are still being delivered.
  struct EndingLine {
    std::uint64_t request = 0;
    std::size_t undelivered = 0;
    bool forwarded = false;  // The end was forwarded on this channel.
    bool answered = false;
  };
  struct Session {
    ConnectionId connection = 0;  // 0 if the client has gone and the resync is still pending.
    ConnEpoch conn_epoch;
    std::string user;
    bool bearer = false;
    bool agent = false;
    bool attached = false;
    std::map<LineId, Line> lines;
    std::map<LineId, EndingLine> ending;
    LineId highest_line;
    // The client's stated total plus the ledger's raises since. Never exceeds what the client
    // allows.
    std::uint64_t credit_total = 0;
    OpSeq raised_through;  // credit_total includes the raises of operations up to this one,
    std::set<OpSeq> raised_beyond;  // and of these, which have overtaken others.
    GrantSequence grants;
    bool lines_dirty = false;  // The session is in dirty_.
    std::size_t operations_open = 0;
    ClaimCounts claims;
  };

  Session* find(ConnectionId connection);
  Session* find(SessionId session, ConnEpoch conn_epoch);
  void count_claims(Session& session, ClaimCounts counts);
  void give_back(const Grant& grant, GiveBackReason reason);
  void forget_requests(ConnectionId connection);
  void demand_refused(const SessionDemand& demand, ConnectionId connection, std::uint64_t request,
                      const Status& status);
  static bool note_anticipated(Session& session, const SessionOperations& command,
                               const std::vector<OperationOutcome>& outcomes);
  void mark_lines(SessionId id, Session& session);
  void flush_lines();
  void receive(Session& session, const Grant& grant);
  void resync_in_part(Session& session, const std::vector<Grant>& claims);
  void resync_session(Session& session, ResyncResult& result);
  void announce_died(const Session& session, std::vector<GrantNumber> numbers);
  void settle_line(Session& session, LineId line);
  void delivery_over(Session& session, LineId line);
  void orphan(Session& session);
  void end_session(SessionId session);
  template <class T>
  void tell(T&& effect) {
    effects_.emplace_back(std::forward<T>(effect));
  }

  bool up_ = false;
  bool draining_ = false;
  std::map<SessionId, Session> sessions_;
  std::unordered_map<ConnectionId, SessionId> connections_;  // It is never iterated.
  ClaimCounts claims_;                                       // The sum over all sessions.

  UnansweredCommands commands_;
  std::vector<SessionId> dirty_;  // Sessions with demand or line ends to forward.

  std::vector<RelayEffect> effects_;
};

}  // namespace baton::manager
