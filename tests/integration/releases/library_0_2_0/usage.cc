// Uses everything that the library of 0.2.0 added, as client/README.md and its headers said it is used.
//
//   user_of_0_2_0 HOST:PORT[,HOST:PORT...]
//
// Ends with 0 when all did what those headers promised; otherwise it says which line did not.
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <memory>
#include <mutex>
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
void operate(Call&& call) {
  CHECK(called<bc::OperationResult>(call).status.ok());
}

std::unique_ptr<bc::Client> open(const std::string& managers, std::string name) {
  bc::ClientOptions options{.managers = {}, .name = std::move(name)};
  std::istringstream stream(managers);
  for (std::string one; std::getline(stream, one, ',');) options.managers.push_back(one);
  return right(bc::Client::open(options));
}

// An agent with one slot.
struct Agent {
  Agent(const std::string& managers, std::string name) : client(open(managers, std::move(name))) {
    consumer = right(client->make_consumer(
        {.queues = {"sums"},
         .cut_off = baton::CutOff::kFinish,
         .agent = baton::AgentProfile{.slots = 1, .types = {"sum"}, .labels = {"gpu"}}},
        {.on_task = claims.callback(),
         .on_superseded = lost.callback(),
         .on_uncertain = [](const bc::Claim&) {},
         .measure_load = [] { return baton::AgentLoad{.cpu_percent = 10, .free_slots = 1}; },
         .on_orders = orders.callback()}));
    CHECK(orders.take() == baton::AgentOrders());
  }

  std::unique_ptr<bc::Client> client;
  Inbox<bc::Claim> claims;
  Inbox<bc::Claim> lost;
  Inbox<baton::AgentOrders> orders;
  std::unique_ptr<bc::Consumer> consumer;
};

void set_queues(bc::Admin& admin) {
  const baton::QueueChange change{.keep = baton::KeepFinished::kAll,
                                  .output_bytes = 100,
                                  .cut_off = baton::CutOff::kFinish,
                                  .failed_keys = baton::FailedKeys::kFree,
                                  .strategy = baton::Strategy::kLeastLoad,
                                  .log_bytes = 200};
  CHECK(change.needs_agents() && admin.set_queue("sums", change, kSoon).ok());
  const baton::QueueSettings now = right(admin.show_queue("sums", kSoon)).settings;
  CHECK(now.output_bytes == 100 && now.cut_off == baton::CutOff::kFinish &&
        now.failed_keys == baton::FailedKeys::kFree &&
        now.strategy == baton::Strategy::kLeastLoad && now.log_bytes == 200);

  const baton::QueueChange pause{.paused = true, .paused_for = 1h};
  CHECK(baton::validate_pause(pause).ok() && admin.set_queue("spare", pause, kSoon).ok());
  CHECK(right(admin.show_queue("spare", kSoon)).info.paused);
  CHECK(admin.remove_queue("spare", kSoon).ok());
  CHECK(called<baton::Status>([&](auto done) {
          admin.remove_queue("spare", kSoon, done);
        }).code() == baton::ErrorCode::kNotFound);

  const bc::CenterInfo center = right(admin.finalize(kSoon));
  CHECK(center.feature_level >= 5 && center.feature_level == center.feature_level_max);
  right(called<baton::Result<bc::CenterInfo>>([&](auto done) { admin.finalize(kSoon, done); }));
}

baton::TaskId produce(bc::Client& client) {
  const baton::TaskOptions options{.type = "sum",
                                   .max_expiries = 3,
                                   .name = "a long sum",
                                   .max_total_attempts = 9,
                                   .labels = {"gpu"}};
  CHECK(options.needs_task_search());
  const auto producer = client.make_producer();
  const auto outcome = called<bc::ProduceOutcome>(
      [&](auto done) { producer->produce("sums", "1 2", options, done); });
  CHECK(outcome.confirmed());
  CHECK(to_string(right(client.admin().explain_task(outcome.task, kSoon)).because) == "no_agent");
  return outcome.task;
}

void find_running(bc::Admin& admin, baton::TaskId task) {
  bc::TaskFilter filter;
  filter.newest_first = true;
  filter.states = {bc::TaskState::kClaimed};
  filter.type = "sum";
  filter.name_has = "long";
  filter.created_after = baton::WallTime{1};
  filter.started = true;
  const auto found = right(admin.list_tasks("", bc::TaskState::kNone, filter, 9, "", kSoon)).tasks;
  CHECK(found.size() == 1 && found[0].task == task && found[0].started &&
        found[0].name == "a long sum" && found[0].labels == std::vector<std::string>{"gpu"});

  const auto consumers = right(admin.list_consumers(9, "", kSoon)).consumers;
  CHECK(consumers.size() == 1 && consumers[0].name == "ada" &&
        consumers[0].held.at(0).task == task);
  const auto ada = right(admin.list_agents("ada", 9, "", kSoon)).consumers.at(0).agent.value();
  CHECK(ada.state == baton::AgentState::kBusy && ada.load.cpu_percent == 10 &&
        ada.profile.slots == 1);
  using Page = baton::Result<bc::ConsumerPage>;
  right(called<Page>([&](auto done) { admin.list_consumers(9, "", kSoon, done); }));
  right(called<Page>([&](auto done) { admin.list_agents("", 9, "", kSoon, done); }));
}

// The task is handed over from ada to bob, and then taken from him at once.
void move_about(bc::Admin& admin, const std::string& managers, baton::TaskId task) {
  Agent ada(managers, "ada");
  const bc::Claim first = ada.claims.take();
  CHECK(first.delivery().options.name == "a long sum");
  operate([&](auto done) { first.report_start(done); });
  find_running(admin, task);
  called<bool>([&](auto done) {
    first.write_log(baton::LogStream::kStdout, "one", [done] { done(true); });
  });
  first.write_log(baton::LogStream::kStderr, "two");

  Agent bob(managers, "bob");
  baton::Status asked;
  for (const auto end = std::chrono::steady_clock::now() + kSoon;
       std::chrono::steady_clock::now() < end;) {
    asked = admin.migrate(task, {.to = "bob", .token = first.delivery().token}, kSoon);
    if (asked.code() != baton::ErrorCode::kConflict) break;  // bob has asked for a task
  }
  CHECK(asked.ok() && right(admin.task(task, kSoon)).migrating_to == "bob");
  CHECK(ada.orders.take().hand_over == std::vector{first.delivery().token});
  operate([&](auto done) { first.save({.checkpoint = "half"}, done); });
  operate([&](auto done) { first.hand_over(done); });

  const bc::Claim second = bob.claims.take();
  CHECK(second.delivery().checkpoint == "half");
  CHECK(called<baton::Status>([&](auto done) {
          admin.migrate(task, {.now = true}, kSoon, done);
        }).ok());
  CHECK(bob.lost.take().lost_cause() == baton::LostCause::kMigrated);
  operate([&](auto done) { ada.claims.take().ack("3", done); });

  CHECK(admin.set_agent("bob", baton::AgentAction::kDrain, kSoon).ok());
  CHECK(bob.orders.take().draining);
  CHECK(called<baton::Status>([&](auto done) {
          admin.set_agent("nobody", baton::AgentAction::kRecover, kSoon, done);
        }).code() == baton::ErrorCode::kNotFound);
}

void read_log_and_history(bc::Admin& admin, baton::TaskId task) {
  const baton::LogPage log =
      right(admin.task_log({.task = task, .live = true, .wait = 1ms}, kSoon));
  CHECK(log.ended && !log.more && log.pieces.size() == 2);
  CHECK(log.pieces[0].has_text() && log.pieces[0].text == "one" && log.pieces[0].attempt == 1);
  const auto rest = right(called<baton::Result<baton::LogPage>>([&](auto done) {
    admin.task_log({.task = task, .from = log.pieces[0].end()}, kSoon, done);
  }));
  CHECK(rest.pieces.at(0).text == "two" && rest.pieces[0].kind == baton::LogPiece::Kind::kStderr);

  int from_checkpoint = 0;
  const auto history = right(admin.task_history(task, 100, "@1", kSoon)).events;
  for (const bc::HistoryEvent& event : history) {
    from_checkpoint += event.from_checkpoint;
    if (event.to == bc::TaskState::kDone) CHECK(event.result_bytes == 1);
  }
  CHECK(from_checkpoint == 2);
}

void read_events(bc::Client& client, baton::TaskId task) {
  const bc::EventCursor start = right(bc::parse_event_cursor("1"));
  CHECK(to_string(start) == "1.0");
  Inbox<bc::EventBatch> batches;
  const auto reader = right(client.read_events(
      {.after = start, .queue = "sums", .type = "sum", .task = task, .output = true},
      {.on_events = batches.callback(),
       .on_link = [](const baton::Status&) {},
       .on_refused = [](const baton::Status& status) { CHECK(status.ok()); }}));
  reader->pause();
  reader->resume();
  std::vector<bc::Event> events;
  const auto is_done = [&] { return !events.empty() && events.back().to == bc::TaskState::kDone; };
  while (!is_done()) {
    for (const bc::Event& event : batches.take().events) {
      if (!is_done()) events.push_back(event);
    }
  }
  std::uint32_t written = 0;
  for (const bc::Event& event : events) written += event.log_length;
  CHECK(written == 6 && events[0].cause == "created" && events[0].kind == bc::EventKind::kTask);
  CHECK(events.back().consumer == "ada" && events.back().cursor > events[0].cursor);
  CHECK(client.read_events({.after = start, .since = baton::WallTime{1}}, {}).status().code() ==
        baton::ErrorCode::kInvalidArgument);
}

}  // namespace

int main(int argc, char** argv) {
  CHECK(argc == 2);
  static_assert(baton::is_migration(baton::TaskAction::kMigrateNow));
  const auto client = open(argv[1], "user");
  set_queues(client->admin());
  const baton::TaskId task = produce(*client);
  move_about(client->admin(), argv[1], task);
  read_log_and_history(client->admin(), task);
  read_events(*client, task);
  return 0;
}
