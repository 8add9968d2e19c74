// T12: sends arbitrary requests about topics to a whole manager with a whole center, from a client and
// as forwarded by another manager. Each must be answered once and in time, no offset may name two
// payloads, and both daemons must live and start again.
//
// The topics "t" and "e" (an entity topic) exist, and the queue "q" has subscribed to both.
//
//   input: steps, each an u8 and what it needs:
//     0-3 a client's TopicRequest sized | payload sized     4 the same from a manager
//     5 time passes, u8 x 10 ms | 6 the manager is killed and starts again | 7 likewise the center
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "proto/topics.pb.h"

#include "manager/service/manager_parts.h"
#include "tests/fuzz/raw_connection.h"
#include "tests/sim/cluster/sim_boot.h"
#include "tests/support/sim_env.h"

namespace baton::fuzz {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kStepsMax = 32;
constexpr std::uint32_t kTimeoutMaxMs = 3'000;  // A longer wait would only cost time.

sim::BootOptions boot_options() {
  return {.stretch_bytes = 2'000, .snapshot_log_bytes = 20'000, .tombstone_life = 1s};
}

class Daemon {
 public:
  Daemon(sim::SimScheduler& scheduler, sim::SimNetwork& network, std::string host, sim::Boot boot)
      : scheduler_(scheduler), network_(network), host_(std::move(host)), boot_(std::move(boot)) {}
  ~Daemon() { kill(); }
  Daemon(const Daemon&) = delete;
  Daemon& operator=(const Daemon&) = delete;

  void start() {
    kill();
    Life& life = life_.emplace(scheduler_, network_, host_);
    const auto fails = [this](const Status& why) {
      FUZZ_CHECK(false, host_ + ": " + why.to_string());
    };
    auto booted = boot_(
        {life.loop, life.worker, life.transport, env, logger_, scheduler_.random().next()}, fails);
    if (!booted.ok()) fails(booted.status());
    life.node = std::move(booted).value();
  }
  void kill() {
    if (!life_) return;
    life_->loop.kill();
    network_.crash(host_, sim::Death::kProcess);
    env.stop();
    life_.reset();
    env.restart_after_kill();
  }
  // Returns null unless a manager runs here.
  [[nodiscard]] const manager::ManagerParts* manager() const {
    return life_ ? life_->node.manager : nullptr;
  }

  sim::SimEnv env;

 private:
  struct Life {
    Life(sim::SimScheduler& scheduler, sim::SimNetwork& network, const std::string& host)
        : loop(scheduler, host), transport(network, loop, host) {}

    sim::SimLoop loop;
    sim::SimWorker worker{loop, sim::SimWorker::Mode::kInline};
    sim::SimTransport transport;
    sim::RunningNode node;
  };

  sim::SimScheduler& scheduler_;
  sim::SimNetwork& network_;
  const std::string host_;
  const sim::Boot boot_;
  QuietLogger logger_;
  std::optional<Life> life_;
};

class Story {
 public:
  using Disks = std::pair<sim::SimDisk, sim::SimDisk>;

  explicit Story(const Disks* disks) {
    network_.set_quality({20us, 20us});
    if (disks != nullptr) center_.env.disk() = disks->first.copy();
    if (disks != nullptr) manager_.env.disk() = disks->second.copy();
    center_.start();
    start_manager();
  }

  Disks make_topics() {
    v1::TopicRequest request;
    v1::TopicChange& change = *request.mutable_change();
    change.set_queue("q");
    for (const bool compact : {false, true}) {
      request.set_topic(compact ? "e" : "t");
      change.set_compact(compact);
      for (const v1::TopicAction action : {v1::TOPIC_CREATE, v1::TOPIC_SUBSCRIBE}) {
        change.set_action(action);
        FUZZ_CHECK(ask(request).code() == v1::OK, "no topics: " + last_.message());
      }
    }
    manager_.kill();
    center_.kill();
    return {center_.env.disk().copy(), manager_.env.disk().copy()};
  }

  void run(FuzzInput in) {
    for (std::size_t i = 0; i < kStepsMax && !in.empty(); ++i) {
      step(in);
      scheduler_.run_for(2ms);
    }
    await_answers();
    scheduler_.run_for(1200ms);  // for retention and subscriptions
    center_.start();
    start_manager();
    v1::TopicRequest request;
    request.mutable_read()->mutable_start()->set_first(true);
    request.mutable_read()->set_limit(4096);
    for (const char* topic : {"t", "e"}) {
      request.set_topic(topic);
      const v1::ErrorCode code = ask(request).code();
      FUZZ_CHECK(code == v1::OK || code == v1::NOT_FOUND, "it cannot be read: " + last_.message());
    }
  }

 private:
  struct Asked {
    v1::TopicRequest request;
    std::string payload;
    std::uint32_t shard = 0;  // as it was when the request was sent
  };

  void step(FuzzInput& in) {
    const std::size_t what = in.below(8);
    if (what == 5) return scheduler_.run_for(in.u8() * 10ms);
    if (what == 6) return start_manager();
    if (what == 7) return center_.start();
    v1::TopicRequest request;
    const bool is_readable = parse_metadata(in.sized(), request).ok();
    const std::string_view payload = in.sized();
    if (is_readable) send(what == 4 ? peer_ : client_, std::move(request), payload);
  }

  void start_manager() {
    manager_.start();
    asked_.clear();
    const manager::ManagerParts& parts = *manager_.manager();
    FUZZ_CHECK(
        scheduler_.run_until(
            [&parts] { return parts.registrar.registered() && parts.catalog.follows(); }, 10s),
        "the manager does not register");
    const Address address = sim::manager_address("m1");
    const Uuid cluster = parts.logs.identity().cluster;
    FUZZ_CHECK(client_.connect(address, make_hello(v1::ROLE_CLIENT)) &&
                   peer_.connect(address, make_hello(v1::ROLE_MANAGER, cluster, "m2", {8, 8})),
               "a HELLO is refused");
  }

  [[nodiscard]] std::uint32_t shard_of(const std::string& name) const {
    const manager::Topics& topics = manager_.manager()->held_topics.catalog();
    return topics.contains(name) ? topics.at(name).shard.value() : 0;
  }

  void send(RawConnection& over, v1::TopicRequest request, std::string_view payload) {
    if (request.timeout_ms() == 0 || request.timeout_ms() > kTimeoutMaxMs)
      request.set_timeout_ms(kTimeoutMaxMs);
    const std::uint32_t shard =
        &over == &peer_ ? request.route().shard() : shard_of(request.topic());
    // A manager's word for the kind of a topic is taken.
    if (&over == &peer_) request.mutable_route()->set_compact(shard == shard_of("e"));
    over.send(v1::TOPIC_REQUEST, ++last_id_, request, payload);
    asked_[last_id_] = {std::move(request), std::string(payload), shard};
  }

  void await_answers() {
    FUZZ_CHECK(scheduler_.run_until([this] { return asked_.empty(); }, Millis(kTimeoutMaxMs) + 1s),
               "no answer to " + asked_.begin()->second.request.ShortDebugString());
  }

  const v1::TopicAnswer& ask(const v1::TopicRequest& request) {
    send(client_, request, "");
    await_answers();
    return last_;
  }

  void hear(const RawFrame& frame) {
    if (frame.type == v1::HELLO_OK) return;
    const auto asked = asked_.extract(frame.request);
    FUZZ_CHECK(!asked.empty(), "an answer that nobody asked for");
    FUZZ_CHECK(frame.type == v1::TOPIC_ANSWER && frame.parse(last_), "an answer of another kind");
    if (last_.code() != v1::OK) return;
    if (asked.mapped().request.has_publish()) check_published(asked.mapped());
    std::string_view payload = frame.payload;
    std::uint64_t before = 0;
    for (const v1::TopicEvent& event : last_.event()) {
      FUZZ_CHECK(event.offset() > std::exchange(before, event.offset()), "events out of order");
      note(asked.mapped(), event.offset(), take(payload, event.length()));
    }
    FUZZ_CHECK(payload.empty(), "an answer with bytes of no event");
  }

  void check_published(const Asked& asked) {
    const auto& events = asked.request.publish().event();
    std::string_view payload = asked.payload;
    auto event = events.begin();
    for (const v1::PublishedRun& run : last_.published()) {
      for (std::uint32_t i = 0; i < run.count(); ++i, ++event) {
        FUZZ_CHECK(event != events.end(), "more outcomes than events");
        const std::string_view bytes = take(payload, event->length());
        if (run.code() == v1::OK) note(asked, run.offset() + i, bytes);
      }
    }
    FUZZ_CHECK(event == events.end(), "fewer outcomes than events");
  }

  static std::string_view take(std::string_view& payload, std::size_t length) {
    FUZZ_CHECK(length <= payload.size(), "an event without its bytes");
    return std::exchange(payload, payload.substr(length)).substr(0, length);
  }

  void note(const Asked& asked, std::uint64_t offset, std::string_view payload) {
    FUZZ_CHECK(offset > 0, "an event at offset 0");
    if (asked.shard == 0) return;  // The topic was just being created.
    FUZZ_CHECK(payloads_.try_emplace({asked.shard, offset}, payload).first->second == payload,
               "two payloads have one offset");
  }

  sim::SimScheduler scheduler_{1};
  sim::SimNetwork network_{scheduler_};
  Daemon center_{scheduler_, network_, "center", sim::boot_center(boot_options())};
  Daemon manager_{scheduler_, network_, "m1", sim::boot_manager("m1", boot_options())};
  std::map<std::uint64_t, Asked> asked_;
  std::uint64_t last_id_ = 1;
  v1::TopicAnswer last_;
  std::map<std::pair<std::uint32_t, std::uint64_t>, std::string> payloads_;  // by shard and offset
  RawConnection client_{scheduler_, network_, "client", std::bind_front(&Story::hear, this)};
  RawConnection peer_{scheduler_, network_, "m2", std::bind_front(&Story::hear, this)};
};

}  // namespace
}  // namespace baton::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using baton::fuzz::Story;
  static const Story::Disks kDisks = Story(nullptr).make_topics();
  Story(&kDisks).run(baton::fuzz::FuzzInput(data, size));
  return 0;
}
