// Uses everything that the library of 0.3.0 added, as client/README.md and its headers said it is used.
//
//   user_of_0_3_0 HOST:PORT[,HOST:PORT...]
//
// Ends with 0 when all did what those headers promised; otherwise it says which line did not.
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <baton.h>

using namespace std::chrono_literals;
namespace bc = baton::client;

#define CHECK(condition)                                                   \
  do {                                                                     \
    if (!(condition)) {                                                    \
      std::fprintf(stderr, "%s:%d: %s\n", __FILE__, __LINE__, #condition); \
      std::_Exit(1);                                                       \
    }                                                                      \
  } while (false)

namespace {

constexpr baton::Duration kSoon = 30s;

template <class T>
T right(baton::Result<T> result) {
  if (!result.ok()) std::fprintf(stderr, "%s\n", result.status().to_string().c_str());
  CHECK(result.ok());
  return std::move(result).value();
}

// What handlers and callbacks are called with, in order.
template <class T>
class Inbox {
 public:
  auto callback() {
    return [this](T value) {
      const std::lock_guard lock(mutex_);
      values_.push_back(std::move(value));
      arrived_.notify_one();
    };
  }
  T take() {
    std::unique_lock lock(mutex_);
    CHECK(arrived_.wait_for(lock, kSoon, [this] { return !values_.empty(); }));
    T value = std::move(values_.front());
    values_.pop_front();
    return value;
  }

 private:
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::deque<T> values_;
};

template <class T, class Call>
T called(Call&& call) {
  Inbox<T> inbox;
  call(inbox.callback());
  return inbox.take();
}

template <class Call>
void succeed(Call&& call) {
  CHECK(called<baton::Status>(call).ok());
}

void use_an_entity_topic(bc::Topics& topics) {
  succeed([&](auto done) { topics.create("prices", {.compact = true}, done); });
  const bc::NewEvent tea{.payload = "3", .entity = "tea", .if_offset = baton::Offset()};
  CHECK(topics.has_room(1) && topics.publish("prices", tea).get().confirmed());
  CHECK(topics.publish("prices", tea).get().status.code() == baton::ErrorCode::kConflict);
  using Value = baton::Result<std::optional<bc::TopicEvent>>;
  const auto get = [&](auto done) { topics.get("prices", "tea", done); };
  CHECK(right(called<Value>(get)).value().payload == "3");
  CHECK(topics.publish("prices", {.entity = "tea", .deleted = true}).get().confirmed());
  CHECK(!right(called<Value>(get)));
  succeed([&](auto done) { topics.remove("prices", done); });
}

void publish_and_subscribe(bc::Topics& topics) {
  succeed([&](auto done) { topics.create("orders", {.keep_age = 1h}, done); });
  succeed([&](auto done) { topics.set("orders", {.keep_bytes = 1U << 30}, done); });
  const bc::NewEvent paid{.payload = "one", .subject = "eu.paid"};
  const auto publish = [&](auto done) { topics.publish("orders", paid, done); };
  const bc::TopicStart start = bc::TopicStart::at(called<bc::PublishOutcome>(publish).offset);
  succeed([&](auto done) { topics.subscribe("orders", "billing", {.ahead = 5}, done); });
  succeed([&](auto done) { topics.seek("orders", "billing", start, true, done); });
  const auto show = [&](auto done) { topics.show("orders", done); };
  CHECK(right(called<baton::Result<bc::TopicInfo>>(show)).subscriptions.at(0).ahead == 5);
  succeed([&](auto done) { topics.unsubscribe("orders", "billing", done); });
  const auto list = [&](auto done) { topics.list(done); };
  CHECK(right(called<baton::Result<std::vector<bc::TopicInfo>>>(list)).size() == 1);

  Inbox<bc::TopicBatch> batches;
  const bc::ReadOptions options{.from = right(bc::parse_topic_start("first", {})), .match = {"#"}};
  const auto reader = right(topics.read("orders", options, {.on_events = batches.callback()}));
  reader->pause();
  reader->resume();
  bc::TopicBatch batch = batches.take();
  while (batch.events.empty()) batch = batches.take();
  CHECK(batch.events[0].payload == "one" && batch.events[0].subject == "eu.paid");
}

void work_on_a_task(bc::Client& client) {
  bc::Admin& admin = client.admin();
  const auto producer = client.make_producer();
  const baton::TaskId task = producer->produce("timed", "payload", {.headers = "head"}).get().task;
  Inbox<bc::Claim> claims;
  const auto consumer =
      right(client.make_consumer({.queues = {"timed"}}, {.on_task = claims.callback()}));
  const bc::Claim first = claims.take();
  CHECK(right(admin.task_payload_start(task, 3, kSoon)) == "pay");
  CHECK(right(admin.task_content(task, 0, kSoon)).headers == "head");
  CHECK(called<bc::OperationResult>([&](auto done) { first.time_out(2s, done); }).status.ok());
  claims.take().ack("part", bc::AckOptions{.result_cut = true, .writer_killed = true}, {});
  CHECK(right(admin.wait_task(task, kSoon)).writer_killed);
  CHECK(right(admin.task_result(task, kSoon)).cut);
  CHECK(right(admin.show_past("timed", bc::PastSpan::kHour, kSoon)).step == 10s);

  Inbox<bc::EventBatch> batches;
  const bc::EventStream stream = right(bc::parse_event_stream("status"));
  const bc::EventOptions options{.task = task, .details = true, .stream = stream, .last = 1};
  const auto reader = right(client.read_events(options, {.on_events = batches.callback()}));
  CHECK(batches.take().events.at(0).result_cut);
}

void administer(bc::Admin& admin, const std::string& manager) {
  const bc::Centers centers = right(admin.list_centers(kSoon));
  CHECK(to_string(centers.at(0).role) == "leader" && to_string(centers.at(0).state) == "up");
  CHECK(bc::can_stop(centers, "center").code() == baton::ErrorCode::kConflict);
  CHECK(admin.add_center("center", manager, kSoon).status().code() == baton::ErrorCode::kConflict);
  CHECK(!admin.remove_center("center", kSoon).ok());
  CHECK(right(admin.transfer_lead("center", kSoon)).size() == 1);
  CHECK(right(admin.set_replicas(1, kSoon)).replicas == 1);
  const bc::Shards shards = right(admin.list_shards(kSoon));
  CHECK(to_string(shards.at(0).state) == "ok");
  CHECK(!bc::can_stop(right(admin.list_managers(kSoon)), shards, "m1").ok());
  CHECK(!admin.recover_shard(shards.at(0).shard, true, kSoon).ok());
  CHECK(right(admin.list_exchanges("amq.topic", kSoon)).at(0).type == "topic");
}

void manage_a_user(bc::Admin& admin) {
  CHECK(right(admin.who_am_i(kSoon)).shown == "nothing");
  CHECK(admin.add_user("shop", {"admin"}, kSoon).ok());
  CHECK(admin.set_user("shop", {"look:mail"}, kSoon).ok());
  const bc::NewSecret secret = right(admin.add_secret("shop", 1h, kSoon));
  const bc::UserInfo user = right(admin.list_users("shop", kSoon)).at(0);
  CHECK(user.allow.at(0) == "look:mail" && user.secrets.at(0).id == secret.id);
  CHECK(admin.remove_secret("shop", secret.id, kSoon).ok());
  CHECK(admin.remove_user("shop", kSoon).ok());
}

}  // namespace

int main(int argc, char** argv) {
  CHECK(argc == 2);
  bc::ClientOptions options;
  std::istringstream stream(argv[1]);
  for (std::string one; std::getline(stream, one, ',');) options.managers.push_back(one);
  const auto client = right(bc::Client::open(options));
  work_on_a_task(*client);
  const auto topics = right(client->open_topics({.timeout = kSoon}));
  use_an_entity_topic(*topics);
  publish_and_subscribe(*topics);
  administer(client->admin(), options.managers[0]);
  manage_a_user(client->admin());
  return 0;
}
