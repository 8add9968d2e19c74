// What the client library costs: the CPU time of this process for producing, claiming and acking a
// task, with 4 producers, 4 consumers and 256-byte payloads. It uses only the public interface.
//
//   baton_library_bench HOST:PORT [TASKS [WAY [WINDOW]]]
//
// Prints a line for each way of using the library (kWays), or only for WAY unless that is "all".
// WINDOW is the number of tasks in flight for each producer and consumer, 64 by default.
#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <future>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <unistd.h>

#include "client/baton.h"

namespace {

using namespace baton::client;

constexpr std::size_t kPairs = 4;

enum class Producing { kFromCallbacks, kFromThreads, kWithFutures };
enum class Acking { kInHandler, kInHandlerWithPrefetch, kOnWorker };

struct Way {
  const char* name;
  Producing producing;
  Acking acking;
};
constexpr std::array kWays{
    Way{"callbacks", Producing::kFromCallbacks, Acking::kInHandler},
    Way{"prefetch", Producing::kFromCallbacks, Acking::kInHandlerWithPrefetch},
    Way{"threads", Producing::kFromThreads, Acking::kOnWorker},
    Way{"futures", Producing::kWithFutures, Acking::kInHandler},
};

[[noreturn]] void fail(const std::string& why) {
  std::fprintf(stderr, "%s\n", why.c_str());
  std::_Exit(1);
}

void require(const baton::Status& status) {
  if (!status.ok()) fail(status.to_string());
}

class Cycle {
 public:
  Cycle(Client& client, const Way& way, std::size_t tasks, std::size_t window)
      : client_(client), way_(way), tasks_(tasks), window_(window) {}

  // Returns when all tasks are confirmed and their acks are answered.
  void run() {
    std::vector<std::unique_ptr<Producer>> producers;
    std::vector<std::unique_ptr<Consumer>> consumers;
    std::vector<std::jthread> threads;
    if (way_.acking == Acking::kOnWorker)
      threads.emplace_back([this](const std::stop_token& stop) { work(stop); });
    for (std::size_t i = 0; i < kPairs; ++i) {
      consumers.push_back(make_consumer());
      producers.push_back(client_.make_producer({.unresolved_items_max = window_}));
      const std::size_t share = (tasks_ + i) / kPairs;
      threads.emplace_back(
          [this, share, producer = producers.back().get()] { produce(*producer, share); });
    }
    all_acked_.get_future().wait();
    for (const auto& producer : producers) producer->close();
  }

 private:
  void produce(Producer& producer, std::size_t share) {
    std::vector<std::future<ProduceOutcome>> outcomes;
    for (std::size_t i = 1; i <= share; ++i) {
      if (way_.producing == Producing::kFromCallbacks) {
        produce_chain(producer);
        if (i == window_) return;
      } else if (way_.producing == Producing::kFromThreads) {
        producer.produce(queue_, payload_,
                         [](const ProduceOutcome& made) { require(made.status); });
      } else {
        outcomes.push_back(producer.produce(queue_, payload_));
        if (outcomes.size() < window_ && i < share) continue;
        for (; !outcomes.empty(); outcomes.pop_back()) require(outcomes.back().get().status);
      }
    }
  }

  void produce_chain(Producer& producer) {
    producer.produce(queue_, payload_, [this, &producer](const ProduceOutcome& made) {
      require(made.status);
      if (kPairs * window_ + confirmed_++ < tasks_) produce_chain(producer);
    });
  }

  std::unique_ptr<Consumer> make_consumer() {
    const std::size_t open = way_.acking == Acking::kInHandlerWithPrefetch ? 1 : window_;
    auto made = client_.make_consumer(
        {.queues = {queue_},
         .concurrency = open,
         .prefetch_max = window_ - open,
         .wait_max = std::chrono::minutes(1)},
        {.on_task = [this](Claim claim) { on_task(std::move(claim)); },
         .on_end =
             [](const ConsumerSummary& end) { fail("no tasks came: " + end.status.to_string()); }});
    require(made.status());
    return std::move(made).value();
  }

  void on_task(Claim claim) {
    if (way_.acking != Acking::kOnWorker) return ack(claim);
    std::unique_lock lock(mutex_);
    for_worker_.push_back(std::move(claim));
    if (for_worker_.size() > 1) return;
    lock.unlock();
    has_work_.notify_one();
  }

  void work(const std::stop_token& stop) {
    for (std::vector<Claim> claims;; claims.clear()) {
      std::unique_lock lock(mutex_);
      if (!has_work_.wait(lock, stop, [this] { return !for_worker_.empty(); })) return;
      claims.swap(for_worker_);
      lock.unlock();
      for (const Claim& claim : claims) ack(claim);
    }
  }

  void ack(const Claim& claim) {
    if (claim.delivery().payload != payload_) fail("a payload is not the one that was sent");
    claim.ack({}, [this](const OperationResult& result) {
      require(result.status);
      if (++acked_ == tasks_) all_acked_.set_value();
    });
  }

  Client& client_;
  const Way way_;
  const std::size_t tasks_;
  const std::size_t window_;
  const std::string queue_ = std::string(way_.name, 4) + "-" + std::to_string(::getpid());
  const std::string payload_ = std::string(256, 'x');

  // Used on the client's thread.
  std::size_t confirmed_ = 0;
  std::size_t acked_ = 0;
  std::promise<void> all_acked_;

  std::mutex mutex_;
  std::condition_variable_any has_work_;
  std::vector<Claim> for_worker_;
};

void measure(const std::string& manager, const Way& way, std::size_t tasks, std::size_t window) {
  const auto client = Client::open({.managers = {manager}});
  require(client.status());
  const auto began = std::chrono::steady_clock::now();
  const std::clock_t cpu_before = std::clock();
  Cycle(*client.value(), way, tasks, window).run();
  const double cpu = static_cast<double>(std::clock() - cpu_before) / CLOCKS_PER_SEC;
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  const auto count = static_cast<double>(tasks);
  std::printf("%-9s %8.0f tasks/s %6.2f us of CPU per task\n", way.name, count / took.count(),
              cpu * 1e6 / count);
}

// Returns 0 if the text is not a number.
std::size_t number(std::string_view text) {
  std::size_t value = 0;
  return std::from_chars(text.begin(), text.end(), value).ptr == text.end() ? value : 0;
}

}  // namespace

int main(int argc, char** argv) {
  const std::size_t tasks = argc > 2 ? number(argv[2]) : 400'000;
  const std::string_view name = argc > 3 ? argv[3] : "all";
  const std::size_t window = argc > 4 ? number(argv[4]) : 64;
  const auto chosen = [name](const Way& way) { return name == "all" || name == way.name; };
  if (argc < 2 || argc > 5 || tasks == 0 || window == 0 || std::ranges::none_of(kWays, chosen)) {
    std::fputs(
        "usage: baton_library_bench HOST:PORT [TASKS [all|callbacks|prefetch|threads|futures "
        "[WINDOW]]]\n",
        stderr);
    return 2;
  }
  for (const Way& way : kWays) {
    if (chosen(way)) measure(argv[1], way, tasks, window);
  }
}
