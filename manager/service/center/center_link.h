// CenterLink: the manager's channel to the center.
//
// It connects to the center that leads and carries commands and queries, each of which is answered or failed
// exactly once. It repeats nothing: after a lost channel the owner of a command (SessionRelay,
// CreatedReporter) resends it. If all centers belong to another cluster or their ledgers went back,
// the manager must exit, because that ledger does not describe this store.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proto/center.pb.h"
#include "proto/events.pb.h"

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/compat/needs.h"
#include "common/net/transport.h"
#include "manager/service/center/center_dialer.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class CenterLink {
 public:
  struct Events {
    std::function<void()> on_open;    // An acceptable center answered HELLO.
    std::function<void()> on_closed;  // Called after all open requests have failed.
    std::function<void(const v1::ChannelGrants&)> on_grants;
    // level() has become known or has changed. Called before anything that depends on it.
    std::function<void()> on_level;
    // The center does not match this data directory. The process must exit with this error.
    std::function<void(const Status&)> on_foreign;
  };

  CenterLink(ServiceContext& context, Transport& transport, ShardLogs& logs,
             std::vector<Address> centers, std::uint64_t seed, Events events);

  void start();
  void stop();
  [[nodiscard]] bool is_open() const { return dialer_.is_open(); }
  [[nodiscard]] v1::CenterPage leaderless_centers() const { return dialer_.leaderless_centers(); }
  // Returns how long the channel has not been open, or nothing if it is.
  [[nodiscard]] std::optional<Duration> away_for() const {
    return is_open() ? std::nullopt : std::optional<Duration>(context_.loop.now() - lost_at_);
  }
  // Returns true if there are several centers, and the last one was lost so recently that they may
  // still be electing the next.
  [[nodiscard]] bool expects_leader() const;
  [[nodiscard]] std::size_t centers_known() const { return dialer_.named().size(); }
  // Takes the leader's list of the centers, and keeps it for the next start.
  void note_centers(const google::protobuf::RepeatedPtrField<std::string>& addresses);
  // Sets the address of the HTTP door, which every later HELLO tells the center.
  void set_page(const Address& page) { page_ = page.to_string(); }
  // Drops the connection and looks for the center again.
  void reconnect(const Status& reason) { channel().reconnect(reason); }
  // The same when nothing has failed, so it logs no warning.
  void register_again(const char* why);

  // Sets the incarnation that send() puts into every frame. send_before_registration() omits it.
  void set_incarnation(Incarnation incarnation) { incarnation_ = incarnation; }
  [[nodiscard]] Incarnation incarnation() const { return incarnation_; }

  // `done` receives ok and one outcome per command, or an error for the whole frame. The error is
  // unavailable if the channel is not open or closes first; in the latter case the commands may
  // have been applied.
  using OutcomesDone = std::function<void(const Status&, const v1::ChannelOutcomes&)>;
  void send(v1::ChannelCommands& commands, OutcomesDone done);
  void send_before_registration(v1::ChannelCommands& commands, OutcomesDone done);

  // `done` receives ok and the answer, whose own code may be an error. Without an answer it
  // receives the center's refusal, unavailable or deadline_exceeded.
  using AnswerDone = std::function<void(const Status&, const v1::ChannelAnswer&)>;
  void query(v1::ChannelQuery& query, Duration timeout, AnswerDone done);

  // `done` receives ok and a serialized v1::Events, the center's refusal, or unavailable. Returns
  // an id for cancel_follow(), after which `done` is not called. REQUIRES: is_open().
  using EventsDone = std::function<void(const Status&, std::string_view events)>;
  std::uint64_t follow(const v1::Follow& question, EventsDone done);
  void cancel_follow(std::uint64_t request);

  // Passes a client's request on. `done` receives ok and the answer, the center's refusal, or
  // unavailable. REQUIRES: is_open().
  using FrameDone = std::function<void(const Status&, const Frame&)>;
  std::uint64_t forward(v1::FrameType type, v1::FrameType answer_type,
                        const google::protobuf::MessageLite& request, FrameDone done);

  void send_beat(const v1::ChannelBeat& beat);

  // Returns the address of the current or last connection attempt.
  [[nodiscard]] Address address() const { return channel().address(); }
  // Returns this manager's host as the center sees it. Empty before the first HELLO_OK, and with a
  // 0.1.0 center.
  [[nodiscard]] const std::string& seen_host() const { return seen_host_; }

  // What the most recently reached center announced.
  [[nodiscard]] const PeerFeatures& features() const { return features_; }
  // The cluster's feature level. It is known before the first registration succeeds.
  [[nodiscard]] FeatureLevel level() const { return level_.value_or(FeatureLevel::k1); }
  // Returns unsupported_version, with advice, if the center's program is too old for the need.
  // Enough for a query, which the center itself checks against the level.
  [[nodiscard]] Status require_program(const Need& need) const;
  // The same, and also if the level is too low.
  [[nodiscard]] Status require(const Need& need) const {
    if (!need) return {};
    BATON_RETURN_IF_ERROR(require_program(need));
    return check_level(level(), need);
  }

  // The version of the catalog, as told with the registration and by every push since.
  [[nodiscard]] CatalogVersion catalog_version() const { return catalog_version_; }

  // The highest ledger position seen in any answer.
  [[nodiscard]] Generation generation_seen() const { return generation_; }
  [[nodiscard]] Lsn index_seen() const { return index_; }

 private:
  struct PendingQuery {
    AnswerDone done;
    Loop::TimerId timer = 0;
  };

  [[nodiscard]] Channel& channel() const { return dialer_.channel(); }
  CenterDialer::Events dialer_events();
  void fill_hello(v1::Hello& hello);
  Status on_hello_ok(const v1::HelloOk& hello);
  void on_frame(const Frame& frame);
  void on_outcomes(const Frame& frame);
  void on_answer(const Frame& frame);
  void on_error(const Frame& frame);
  void on_channel_closed(const Status& reason);
  void on_attempt_failed(const Status& reason);
  void tell_unreachable(const Status& reason);
  void finish_query(std::uint64_t request, const Status& status, const v1::ChannelAnswer& answer);
  void finish_forwarded(std::uint64_t request, const Status& status, const Frame& answer = {});
  void note_position(Generation generation, Lsn index);
  void note_level(std::uint32_t number, Lsn index);

  ServiceContext& context_;
  ShardLogs& logs_;
  Events events_;
  const Protection protection_;
  CenterDialer dialer_;
  Duration election_timeout_ = kElectionTimeoutDefault;
  MonoTime lost_at_ = context_.loop.now();
  std::string page_;
  std::string seen_host_;
  PeerFeatures features_;
  std::optional<FeatureLevel> level_;
  CatalogVersion catalog_version_ = 0;
  Incarnation incarnation_;
  Generation generation_;
  Lsn index_;
  bool stopped_ = false;
  bool closes_on_purpose_ = false;
  bool unreachable_ = false;  // Whether the current outage has been logged.
  MonoTime unreachable_told_{};
  std::map<std::uint64_t, OutcomesDone> commands_;
  std::map<std::uint64_t, PendingQuery> queries_;
  std::map<std::uint64_t, FrameDone> forwarded_;
  v1::ChannelOutcomes outcomes_;  // Reused to avoid allocations.
  v1::ChannelGrants grants_;
};

}  // namespace baton::manager
