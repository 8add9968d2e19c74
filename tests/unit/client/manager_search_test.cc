// Which manager a client uses if it spreads, or meets a draining one.
#include <map>

#include "tests/unit/client/fake_manager.h"

namespace baton::client::manager_search_test {

// Five managers that name each other.
class FiveManagers : public ClientWorld {
 public:
  static constexpr std::size_t kAll = 5;

  FiveManagers() : ClientWorld(kAll) {
    for (std::size_t own = 0; own < kAll; ++own) {
      for (std::size_t i = 0; i < kAll; ++i)
        manager(own + 1).greeting().add_manager(manager((own + i) % kAll + 1).address());
    }
  }

  void start_client(std::vector<std::string> given, bool spread) {
    producer_.reset();
    own_ =
        open_embedded(context(), {.managers = std::move(given), .seed = ++seed_, .spread = spread})
            .value();
    producer_ = own_->make_producer();
  }

  // Produces a task, and returns the number of the manager that gets it.
  std::size_t manager_used(Duration within = 10s) {
    producer_->produce("q", "x", [](const ProduceOutcome&) {});
    std::size_t used = 0;
    run_until(
        [&] {
          for (std::size_t i = 1; i <= kAll; ++i) used = manager(i).has(v1::PRODUCE) ? i : used;
          return used != 0;
        },
        within);
    const Received request = manager(used).expect(v1::PRODUCE);
    request.answer(v1::PRODUCED, stored(request, 1, static_cast<std::uint32_t>(used)));
    run_for(100ms);
    return used;
  }

  void stop(std::size_t number) {
    manager(number).stop_listening();
    manager(number).drop_connections();
    run_for(100ms);
  }

 private:
  std::uint64_t seed_ = 0;
  std::unique_ptr<Client> own_;
  std::unique_ptr<Producer> producer_;
};

TEST_CASE_METHOD(FiveManagers, "clients spread evenly, however many addresses they were given") {
  std::vector<std::string> given;
  for (std::size_t count = 1; count <= kAll; ++count) {
    given.push_back(manager(count).address());
    std::map<std::size_t, int> clients;
    for (int i = 0; i < 200; ++i) {
      start_client(given, true);
      ++clients[manager_used()];
    }
    for (std::size_t i = 1; i <= kAll; ++i) CHECK(clients[i] == Approx(40).margin(18));
  }
}

TEST_CASE_METHOD(FiveManagers, "by default a client uses only its own list, in order") {
  start_client({"m3:7101", "m2:7101"}, false);
  CHECK(manager_used() == 3);
  stop(3);
  CHECK(manager_used() == 2);
  stop(2);
  run_for(30s);
  CHECK(manager(1).greeted() + manager(4).greeted() + manager(5).greeted() == 0);
}

TEST_CASE_METHOD(FiveManagers, "useless addresses delay a client by half a second at most") {
  const bool draining = GENERATE(false, true);
  manager(1).greeting().set_draining(draining);
  manager(1).greeting().add_manager("not an address");
  manager(2).fall_silent();
  manager(3).fall_silent();
  manager(4).stop_listening();
  manager(5).greeting().mutable_cluster()->set_lo(7);
  for (int i = 0; i < 20; ++i) {
    start_client({"m1:7101"}, !draining);
    CHECK(manager_used(600ms) == 1);
  }
}

TEST_CASE_METHOD(FiveManagers, "a client that has left a draining manager can use all the others") {
  start_client({"m1:7101"}, false);
  CHECK(manager_used() == 1);
  manager(1).greeting().set_draining(true);
  manager(1).say_goodbye();
  run_for(1s);
  const std::size_t next = manager_used();
  REQUIRE(next != 1);
  stop(1);
  stop(next);
  CHECK(manager_used() != next);
}

TEST_CASE_METHOD(FiveManagers, "a client leaves a draining manager for one of its own list first") {
  manager(1).greeting().set_draining(true);
  manager(2).greeting().set_draining(true);
  start_client({"m1:7101", "m2:7101", "m4:7101"}, false);
  CHECK(manager_used() == 4);
}

}  // namespace baton::client::manager_search_test
