// Uses what the library of 0.4.0 added, as client/README.md and its headers said it is used.
//
//   user_of_0_4_0 HOST:PORT[,HOST:PORT...]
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

template <class Call>
void operate(Call&& call) {
  CHECK(called<bc::OperationResult>(call).status.ok());
}

void run_a_workflow(bc::Client& client) {
  bc::Admin& admin = client.admin();
  const auto producer = client.make_producer();
  const baton::TaskOptions options{.key = "order-7", .backoff_min = 1ms, .backoff_max = 2ms};
  CHECK(options.has_backoff());
  const baton::TaskId task = producer->produce("flows", "payload", options).get().task;
  CHECK(right(admin.find_key("flows", "order-7", kSoon)) == task);
  Inbox<bc::Claim> claims;
  const auto consumer =
      right(client.make_consumer({.queues = {"flows"}}, {.on_task = claims.callback()}));
  operate([&](auto done) { claims.take().postpone(1ms, done); });
  operate([&](auto done) { claims.take().abandon(done); });
  const bc::Progress saved{.checkpoint = "charged", .step = true, .number = 1};
  operate([&](auto done) { claims.take().suspend({.signal = "approved", .saved = saved}, done); });
  CHECK(right(admin.task(task, kSoon)).waits_for_signal == "approved");
  CHECK(right(admin.task_checkpoint(task, kSoon)) == "charged");

  const baton::Signal signal{"approved", "true"};
  CHECK(baton::validate_signal(signal).ok() && admin.signal(task, signal, kSoon).ok());
  const bc::Claim last = claims.take();
  CHECK(last.delivery().signals.at(0) == signal && !last.delivery().is_tombstone());
  operate([&](auto done) { last.ack("shipped", bc::AckOptions{}, done); });
}

void keep_a_schedule(bc::Admin& admin) {
  using Action = bc::ScheduleAction;
  const baton::Schedule report{
      .name = "report", .queue = "reports", .timing = {.cron = "@yearly"}, .app = "shop"};
  CHECK(baton::validate_schedule(report).ok());
  CHECK(right(admin.change_schedule(Action::kCreate, report, kSoon)).created);
  CHECK(!right(admin.change_schedule(Action::kSet, report, kSoon)).changed);
  CHECK(right(admin.change_schedule(Action::kPause, report, kSoon)).info.value().paused);
  CHECK(right(admin.list_schedules({.app = "shop"}, 9, "", kSoon)).schedules.size() == 1);
  const bc::ScheduleDetail detail = right(admin.show_schedule("report", 5, kSoon));
  CHECK(detail.info.next.size() == 3);
  CHECK(detail.options_of_extra_run().order_key == baton::order_key_of_schedule("report"));
  CHECK(!right(admin.change_schedule(Action::kRemove, report, kSoon)).info);
}

void replay_a_topic(bc::Client& client) {
  const auto topics = right(client.open_topics({.timeout = kSoon}));
  succeed([&](auto done) { topics->create("orders", {}, done); });
  CHECK(topics->publish("orders", {.payload = "one"}).get().confirmed());
  succeed([&](auto done) { topics->subscribe("orders", "billing", {}, done); });
  const bc::SeekRequest request{
      .topic = "orders", .queue = "billing", .to = bc::TopicStart::last(1), .discard_dead = true};
  const auto seek = [&](auto done) { bc::seek_for_replay(*topics, client.admin(), request, done); };
  CHECK(right(called<baton::Result<bc::SeekOutcome>>(seek)).dead == 0);
}

void import_an_exchange(bc::Admin& admin) {
  using Kind = bc::AmqpDefinition::Kind;
  const std::vector<bc::AmqpDefinition> definitions{
      {.name = "sales", .type = "topic"},
      {.kind = Kind::kQueue, .name = "paid"},
      {.kind = Kind::kQueueBinding, .name = "sales", .destination = "paid", .key = "*.paid"}};
  CHECK(right(admin.import_definitions(definitions, false, kSoon)) == 3);
  CHECK(right(admin.unbind("sales", "paid", "*.paid", kSoon)) == 1);
  CHECK(right(admin.remove_exchange("sales", kSoon)) == 0);
}

void administer(bc::Admin& admin) {
  CHECK(right(admin.survey_centers(kSoon)).at(0).name == "center");
  bc::Health health;
  health.disk_full = true;
  CHECK(bc::problems_of(health).at(0) == "disk full");
  CHECK(right(admin.set_repair_after(1h, kSoon)).repair_after == 1h);
  CHECK(admin.drain_manager("m2", false, kSoon).ok());
  CHECK(to_string(right(admin.list_managers(kSoon)).at(1).drain).starts_with("drain"));
  CHECK(admin.drain_manager("m2", true, kSoon).ok());
}

}  // namespace

int main(int argc, char** argv) {
  CHECK(argc == 2);
  bc::ClientOptions options;
  options.spread = true;
  std::istringstream stream(argv[1]);
  for (std::string one; std::getline(stream, one, ',');) options.managers.push_back(one);
  const auto client = right(bc::Client::open(options));
  run_a_workflow(*client);
  keep_a_schedule(client->admin());
  replay_a_topic(*client);
  import_an_exchange(client->admin());
  administer(client->admin());
  return 0;
}
