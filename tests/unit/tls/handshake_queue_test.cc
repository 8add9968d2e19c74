#include "common/net/tls/handshake_queue.h"

#include <deque>
#include <string>

#include "tests/support/catch.h"

namespace baton::handshake_queue_test {
namespace {

using enum HandshakeQueue::Rank;

struct HeldWorker : Worker {
  void run(Closure job, Closure done) override { jobs.emplace_back(job, done); }
  void finish_all() {
    while (!jobs.empty()) {
      const auto [job, done] = jobs.front();
      jobs.pop_front();
      job();
      done();
    }
  }
  std::deque<std::pair<Closure, Closure>> jobs;
};

TEST_CASE("a crowd neither fills the worker nor delays a daemon, and its newest goes first") {
  HeldWorker worker;
  const auto queue = std::make_shared<HandshakeQueue>(worker);
  std::string order;
  const auto add = [&](HandshakeQueue::Rank rank, char name) {
    return queue->await_turn(rank, [&, name] { queue->run([&, name] { order += name; }, [] {}); });
  };
  for (const char name : std::string("1234567")) add(kNew, name);
  add(kBegun, 'a');
  add(kDaemon, 'A');
  queue->cancel(add(kDaemon, 'X'));
  add(kBegun, 'b');
  add(kDaemon, 'B');
  CHECK(worker.jobs.size() == 4);

  worker.finish_all();

  CHECK(order == "1234ABab765");
}

}  // namespace
}  // namespace baton::handshake_queue_test
