// RaftMesh: the links of one daemon to the other replicas, which all of its Raft groups share.
//
// Each daemon dials each other one. A request goes over the sender's connection, and its answer comes
// back on the same. What the groups send to a daemon in one turn shares a frame, and one timer drives
// all heartbeats, so an idle group costs no frame of its own. A message may be lost, but not overtaken.
//
// A name has one process at a time: another one is refused while the first is heard. Runs on the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "proto/replica.pb.h"

#include "common/base/job_gate.h"
#include "common/net/channel.h"
#include "common/net/reply.h"
#include "common/raft/disk_health.h"
#include "common/raft/send_window.h"
#include "common/storage/batch_envelope.h"

namespace baton {

class RaftMesh {
 public:
  static constexpr int kHeartbeatsPerTimeout = 6;
  static constexpr Duration kVisitQuietEvery = std::chrono::seconds(1);

  class Group {
   public:
    virtual ~Group() = default;
    // `batches` are those of an append.
    virtual void on_message(const std::string& sender, const v1::RaftMessage& message,
                            std::span<const std::string_view> batches) = 0;
    // Requests to that daemon get through from now on. Earlier ones may be lost.
    virtual void on_reached(const std::string& name) = 0;
    // That daemon has closed its connection, as when it is killed.
    virtual void on_lost(const std::string& name) = 0;
    // Returns false if the group is quiet. It is then called only every kVisitQuietEvery, until it gets
    // a message, wake() is called, or any link is not steady.
    virtual bool on_heartbeat() = 0;
    // See ask_for_room().
    virtual void on_room() = 0;
  };
  struct Options {
    std::string name;
    Duration election_timeout = kElectionTimeoutDefault;
    v1::Role role = v1::ROLE_CENTER;  // or ROLE_COPY, between managers
  };
  struct Events {
    // A frame of the daemons' own. Must not change the mesh.
    std::function<Status(const std::string& sender, const Frame&)> on_frame = [](auto&&...) {
      return Status();
    };
    std::function<void(const std::string& name)> on_reached = [](auto&&) {};
    // The next frames of that name come from a new process. Must not change the mesh.
    std::function<void(const std::string& name)> on_new_process = [](auto&&) {};
    Closure on_heartbeat = [] {};
    // The others keep hearing another process of this name.
    std::function<void(const Status&)> on_replaced = [](auto&&) {};
  };
  using Addresses = std::map<std::string, std::vector<Address>>;

  // `outbox` has the accepted connections. The referenced objects must outlive the mesh.
  RaftMesh(Loop& loop, Transport& transport, Logger& logger, Outbox& outbox, std::uint64_t seed,
           Options options, Events events);
  ~RaftMesh();

  // Groups talk only between daemons of one cluster. A change begins all links anew.
  void set_cluster(ClusterId cluster);
  // Sets whom to dial. A daemon's addresses are tried in turn.
  void set_peers(const Addresses& peers);
  void attach(std::uint32_t log, Group& group) {
    groups_[log] = &group;
    wake(log);
  }
  void detach(std::uint32_t log) {
    groups_.erase(log);
    awake_.erase(log);
  }
  // REQUIRES: the group is attached.
  void wake(std::uint32_t log) { awake_.insert(log); }
  [[nodiscard]] bool is_quiet(std::uint32_t log) const {
    return !awake_.contains(log) && groups_.contains(log);
  }

  [[nodiscard]] Duration election_timeout() const { return options_.election_timeout; }
  // The time for elections. It stands still while this process does, so that a pause of its own is not
  // taken for the silence of others.
  [[nodiscard]] MonoTime now() const;
  // Returns true if that daemon answers at its address, even if it has no cluster yet.
  [[nodiscard]] bool answers(const std::string& name) const;
  // Returns true if requests of groups get through.
  [[nodiscard]] bool reaches(const std::string& name) const;
  // Returns when the last heartbeat of that daemon's link came. Only managers send those.
  [[nodiscard]] MonoTime last_heartbeat(const std::string& name) const;
  // Returns true if that daemon is reached, and the heartbeats of its link were on time at the last look.
  [[nodiscard]] bool is_steady(const std::string& name) const;
  // Returns true if an attempt to reach that daemon has failed, and none has succeeded since.
  [[nodiscard]] bool misses(const std::string& name) const;
  // Returns true if another daemon has a connection to this one's port.
  [[nodiscard]] bool is_reached() const;
  // Returns where the daemon answered last, and as which host it sees this one.
  [[nodiscard]] std::optional<Address> address_of(const std::string& name) const;
  [[nodiscard]] std::string host_seen_by(const std::string& name) const;
  [[nodiscard]] std::vector<std::string> linked() const;

  // Every frame tells the other daemon how this one's disk is.
  void set_disk_full(bool full) { disk_.set_full(full, loop_.now()); }
  void on_synced(const Worker* worker, Duration took);
  // A group that has unfinished writes calls this at each heartbeat.
  void note_writing() { is_writing_ = true; }
  // It also calls a disk slow while no sync ends at all.
  [[nodiscard]] v1::Health health() const;
  // Returns "disk full", "disk slow" or "".
  [[nodiscard]] std::string_view sickness() const;
  // Returns false if that daemon, which may be this one, has been sick within the last minute.
  [[nodiscard]] bool is_well(const std::string& name) const;
  // Returns true if that daemon is well and, unless this disk is full, syncs five times as fast.
  [[nodiscard]] bool is_healthier(const std::string& name) const;

  // Returns how many of the `wanted` bytes a group may send to that daemon now. If that is 0, the group gets
  // on_room() when it is its turn. Other messages never wait, and so go ahead of the entries that do.
  // REQUIRES: reaches(name).
  std::size_t ask_for_room(const std::string& name, std::uint32_t log, std::size_t wanted);
  // Both drop the message if there is no link.
  void send(const std::string& name, v1::RaftMessage message,
            std::span<const BatchPtr> batches = {});
  template <class Message>
  void tell(const std::string& name, const Message& message) {
    const Link* link = find(name);
    if (link == nullptr) return;
    if (link->is_dialled()) return link->channel->send(frame_type_of(message), 0, message);
    if (link->accepted != 0) outbox_.push(link->accepted, message);
  }

  // For connections of other processes that are no links: fills in and checks whom a HELLO is for.
  void introduce(const std::string& to, v1::Hello& hello) const;
  [[nodiscard]] Status check(const v1::Hello& hello) const;

  // The accepted connections, as in ServerHandler. `name` is that of their HELLO.
  Result<v1::HelloOk> on_hello(ConnectionId id, const v1::Hello& hello, const std::string& address);
  Status on_frame(ConnectionId id, const std::string& name, const Frame& frame);
  void on_closed(ConnectionId id, const std::string& name);

 private:
  struct Pending {
    v1::RaftFrame frame;
    std::vector<BatchPtr> batches;
    std::size_t bytes = 0;
  };
  struct Link {
    std::vector<Address> addresses;
    std::unique_ptr<Channel> channel;  // null if it is not dialled
    ConnectionId accepted = 0;
    // Whether the other end had the cluster when each of the two connections began.
    bool dialled_member = false;
    bool accepted_member = false;
    Uuid life;
    MonoTime heard_at{};
    MonoTime heartbeat_at = MonoTime::min();
    bool is_steady = false;
    std::optional<ErrorCode> missed;  // why the last attempt failed
    std::optional<Address> reached_at;
    std::string seen_host;
    // As its last frame told. A daemon of 0.3.0 tells neither.
    std::optional<Duration> last_sync;
    bool was_sick = false;
    SendWindow window;
    // The groups that have found no room, and the value of window.sent() at which it is their turn.
    std::map<std::uint32_t, std::uint64_t> waiting;
    // The last `sent_bytes` on the accepted connection, and the last that was reported back.
    std::uint64_t received_bytes = 0;
    std::uint64_t reported_bytes = 0;
    Pending requests;
    Pending answers;

    [[nodiscard]] bool is_dialled() const { return channel && channel->is_open(); }
    // A receipt travels with the next answer, unless the sender's window may be about to fill.
    [[nodiscard]] bool owes_receipt() const {
      return received_bytes - reported_bytes >= SendWindow::kBytesMin / 2;
    }
  };

  [[nodiscard]] const Link* find(const std::string& name) const;
  [[nodiscard]] Duration heartbeat_interval() const;
  [[nodiscard]] Duration dead_after() const;
  [[nodiscard]] std::string noun() const {
    return options_.role == v1::ROLE_CENTER ? "center" : "manager";
  }
  void dial(const std::string& name, Link& link);
  Status on_dialled(const std::string& name, const v1::HelloOk& answer);
  void on_dial_failed(const std::string& name, const Status& why);
  void drop_accepted(Link& link, const char* why);
  Status receive(const std::string& name, const Frame& frame, bool from_member);
  void share_room(Link& link);
  void flush(Link& link);
  void flush_later();
  void arm();
  void heartbeat();
  void call_groups();

  Loop& loop_;
  Transport& transport_;
  Logger& logger_;
  Outbox& outbox_;
  Random random_;
  const Options options_;
  const Events events_;
  const Uuid life_;
  ClusterId cluster_;
  DiskHealth disk_;
  bool is_writing_ = false;
  Duration hangs_for_{0};  // So long some group has been writing, and no sync has ended.
  std::map<const Worker*, MonoTime> synced_at_;
  std::map<std::string, Link> links_;
  std::map<std::uint32_t, Group*> groups_;
  std::set<std::uint32_t> awake_;
  MonoTime visit_quiet_at_{};
  v1::RaftFrame received_;  // kept for its memory
  bool flush_posted_ = false;
  Loop::TimerId timer_ = 0;
  MonoTime heartbeat_due_{};
  Duration slept_{0};
  std::optional<MonoTime> replaced_since_;
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton
