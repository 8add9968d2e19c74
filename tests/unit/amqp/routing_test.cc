// Names, arguments, plans and dead letters: what no single client can provoke or see.
#include "common/base/random.h"
#include "common/base/text/subject_pattern.h"
#include "gateway/amqp/routing/dead_letter.h"
#include "gateway/amqp/routing/names.h"
#include "gateway/amqp/routing/plans.h"
#include "tests/support/catch.h"

namespace baton::amqp::routing_test {
namespace {

// A catalog and a door's view of it.
struct World : Topology {
  // Returns false if an item has another version by now.
  bool write(const Plan& plan) {
    REQUIRE(!plan.refusal);
    REQUIRE(plan.change.items.size() <= kCatalogWriteItemsMax);
    for (const CatalogItem& item : plan.change.items) {
      if (versions[item.name] != item.version) return false;
    }
    ++index;
    for (const CatalogItem& item : plan.change.items) {
      versions[item.name] = item.value ? index : 0;
      apply({item.name, index, item.value}, {});
    }
    return true;
  }
  v1::StoredQueue new_queue(const std::string& name, const Table& arguments = {}) {
    v1::StoredQueue queue;
    queue.set_id(++index);
    queue.set_name(name);
    queue.set_arguments(arguments.bytes());
    return queue;
  }
  QueuePtr declare(const std::string& name, bool is_temporary = false,
                   const Table& arguments = {}) {
    v1::StoredQueue wanted = new_queue(name, arguments);
    wanted.set_auto_delete(is_temporary);
    REQUIRE(write(plan_queue(*this, name, wanted, is_temporary, 0)));
    return queue(name);
  }
  Plan link(const std::string& source, const std::string& to, const std::string& key,
            bool is_wanted = true) {
    v1::StoredBinding binding;
    binding.set_source(source);
    binding.set_destination(to);
    binding.set_key(key);
    return plan_binding(*this, binding, is_wanted);
  }

  std::map<std::string, CatalogVersion> versions;
  CatalogVersion index = 0;
};

v1::Holder holder(const std::string& manager, std::uint32_t count, bool exclusive = false) {
  v1::Holder made;
  made.set_manager(manager);
  made.set_count(count);
  made.set_exclusive(exclusive);
  return made;
}

TEST_CASE("different names of clients are different names that Baton allows") {
  Random random(1);
  std::map<std::string, std::string> seen;
  for (int i = 0; i < 20'000; ++i) {
    std::string name(random.one_in(4) ? 190 + random.below(6) : 0, 'a');
    for (std::uint64_t more = 1 + random.below(5); more > 0; --more)
      name += "+2B@40.\xff"[random.below(8)];
    const std::string own = baton_name("", name);
    REQUIRE(validate_new_queue_name(own).ok());
    REQUIRE(seen.emplace(own, name).first->second == name);
  }
}

TEST_CASE("priorities 0 to 9 are Baton's ten, 10 counts as 9, and a larger range is scaled") {
  const auto [most, asked, wanted] =
      GENERATE(table<int, std::uint8_t, std::uint32_t>({{9, 0, 1},
                                                        {9, 9, 10},
                                                        {3, 9, 4},
                                                        {10, 9, 10},
                                                        {10, 10, 10},
                                                        {255, 25, 1},
                                                        {255, 26, 2},
                                                        {255, 255, 10}}));
  QueueArguments arguments;
  REQUIRE(!arguments.read({{{"x-max-priority", Value::of_integer(most)}}}));
  TaskOptions options;
  arguments.fill({.priority = asked}, options);
  CHECK(options.priority == wanted);
  CHECK(arguments.settings(/*adopted=*/true) == QueueChange{.ageing = 0});
}

TEST_CASE("a binding that raced with a deletion does not serve the next queue of that name") {
  World w;
  const QueuePtr first = w.declare("q");
  const Plan late = w.link("amq.direct", "q", "k");
  REQUIRE(w.write(plan_queue_deletion(w, *first, "")));
  REQUIRE(w.write(late));
  w.declare("q");
  CHECK(w.route("", {"amq.direct", "k"}).queues.empty());
  CHECK(plan_queue_deletion(w, *first, "").change.items.empty());
  REQUIRE(w.write(plan_sweep(w)));
  CHECK(w.bindings().empty());
}

TEST_CASE(
    "of two doors that each remove one of two bindings, one deletes an auto-delete exchange") {
  World w;
  v1::StoredExchange exchange;
  exchange.set_auto_delete(true);
  REQUIRE(w.write(plan_exchange(w, "x", exchange)));
  w.declare("q");
  REQUIRE((w.write(w.link("x", "q", "a")) && w.write(w.link("x", "q", "b"))));
  const Plan second = w.link("x", "q", "b", false);
  REQUIRE(w.write(w.link("x", "q", "a", false)));
  CHECK(!w.write(second));
  REQUIRE(w.write(w.link("x", "q", "b", false)));
  CHECK(w.exchange("x") == nullptr);
}

TEST_CASE("the uses of a slot count up, also for a door that has missed one") {
  World w;
  const Plan stale = plan_queue(w, "late", w.new_queue("late"), true, 0);
  REQUIRE(w.write(plan_queue_deletion(w, *w.declare("a", true), "")));
  CHECK(!w.write(stale));
  const QueuePtr next = w.declare("b", true);
  CHECK((next->tasks == "amq+adhoc.1" && next->stored.use() == 2));
}

TEST_CASE("an auto-delete queue goes with its last consumer, at whichever door that was") {
  World w;
  const QueuePtr queue = w.declare("q", true);
  CHECK(plan_consumers(w, *queue, holder("A", 0)).change.items.empty());
  REQUIRE(w.write(plan_consumers(w, *queue, holder("A", 2))));
  CHECK(plan_consumers(w, *queue, holder("B", 1, true)).refusal.code == Code::kAccessRefused);
  REQUIRE(w.write(plan_consumers(w, *queue, holder("B", 1))));
  REQUIRE(w.write(plan_consumers(w, *queue, holder("A", 0))));
  CHECK(w.queue("q")->consumers() == 1);
  REQUIRE(w.write(
      plan_clearing(w, *queue, [](const v1::Holder& one) { return one.manager() == "B"; })));
  CHECK(w.queue("q") == nullptr);
}

TEST_CASE("only the ledger's own timeouts make a dead letter expired") {
  CHECK(death_reason("wait timeout: it waited too long for a consumer") == kExpired);
  CHECK(death_reason("total timeout: the time for the whole task was over") == kExpired);
  CHECK(death_reason("total timeout of the payment provider") == kRejected);
}

TEST_CASE("a dead letter that would circle without a consumer is dropped") {
  World w;
  const QueuePtr queue = w.declare("q", false, {{{"x-dead-letter-exchange", Value::of_text("")}}});
  for (const std::string_view reason : {kExpired, kRejected}) {
    Message message{"", "q"};
    make_dead_letter(message, *queue, reason, {});
    std::vector<QueuePtr> queues = w.route("", message).queues;
    break_circles(message, queues);
    CHECK(queues.size() == (reason == kRejected ? 1 : 0));
  }
}

TEST_CASE("the trie finds the bindings that match one by one") {
  World w;
  Random random(1);
  const auto text = [&random] {
    constexpr std::array kWords{"a", "b", "", "*", "#", "a#"};
    std::string words = kWords[random.below(6)];
    for (std::uint64_t more = random.below(5); more > 0; --more)
      (words += ".") += kWords[random.below(6)];
    return words;
  };
  w.declare("q");
  for (int i = 0; i < 300; ++i) {
    REQUIRE(w.write(w.link("amq.topic", "q", text(), /*is_wanted=*/!random.one_in(3))));
    const std::string key = text();
    std::vector<const Binding*> wanted;
    for (const auto& [item, binding] : w.bindings()) {
      if (WordPattern(binding.stored.key()).matches(key)) wanted.push_back(&binding);
    }
    INFO("seed 1, key " << key);
    REQUIRE(w.route("", {"amq.topic", key}).taken == wanted);
  }
}

TEST_CASE("routing looks neither at bindings that do not match nor at those of a deleted queue") {
  World w;
  const QueuePtr queue = w.declare("q");
  const auto headers = [](int n) {
    return Table{{{"a", Value::of_text("same")}, {"n", Value::of_integer(n)}}};
  };
  for (int n = 0; n < 300; ++n) {
    v1::StoredBinding binding;
    binding.set_destination("q");
    binding.set_key("device." + std::to_string(n) + ".#");
    binding.set_arguments(headers(n).bytes());
    for (const char* source : {"amq.topic", "amq.match", "amq.fanout"}) {
      binding.set_source(source);
      REQUIRE(w.write(plan_binding(w, binding, true)));
    }
  }
  const Routes routes =
      w.route("", {GENERATE("amq.topic", "amq.match"), "device.7.heat", {.headers = headers(7)}});
  CHECK((routes.taken.size() == 1 && routes.steps < 10));
  REQUIRE(w.write(plan_queue_deletion(w, *queue, "")));
  CHECK(w.route("", {"amq.fanout", ""}).steps == 0);
}

TEST_CASE("a dead letter forgets its oldest deaths rather than grow too large") {
  World w;
  Message message;
  for (int hop = 0; hop < 30; ++hop) {
    make_dead_letter(message, *w.declare(std::to_string(hop)), kExpired, {});
    shorten_deaths(message, 1000);
    REQUIRE(message.headers().size() <= 1000);
  }
  CHECK(message.header("x-death").value_or(Value()).array().at(0).table().text("queue") == "29");
}

}  // namespace
}  // namespace baton::amqp::routing_test
