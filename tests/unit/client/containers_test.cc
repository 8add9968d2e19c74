// The containers that every task passes through.
#include <map>

#include "client/consumer/operation_queue.h"
#include "client/consumer/token_map.h"
#include "client/threads.h"
#include "common/base/random.h"
#include "tests/unit/client/fake_manager.h"

namespace baton::client {
namespace {

TEST_CASE("a token map behaves like an ordered map whose values stay in place") {
  const std::uint64_t seed = 5;
  INFO("seed " << seed);
  Random random(seed);
  TokenMap<int> map;
  std::map<Token, int*> model;
  for (std::uint64_t step = 0; step < 3000; ++step) {
    const Token token(1 + step / 50 + random.below(40));
    REQUIRE(map.find(token) == (model.contains(token) ? model[token] : nullptr));
    if (model.erase(token) > 0 || random.below(2) == 0) {
      map.erase(token);
    } else {
      model[token] = &map.add(token, 0);
    }
    REQUIRE(map.size() == model.size());
  }
  CHECK(std::ranges::equal(map.items(), model, [](const auto& item, const auto& expected) {
    return item.first == expected.first && &item.second == expected.second;
  }));
}

TEST_CASE("operations that were given up before they were sent are skipped") {
  OperationQueue queue;
  for (int i = 0; i < 4; ++i) queue.add({});
  for (const std::uint64_t seq : {2U, 1U, 4U}) queue.take_answered(OpSeq(seq));
  CHECK(queue.take_to_send(10, 100, {}) == std::vector{queue.find(OpSeq(3))});
  CHECK_FALSE(queue.has_to_send());
}

TEST_CASE("a refused save that is repeated does not undo a later one") {
  OperationQueue queue;
  const auto save = [&queue](std::uint64_t token, const char* checkpoint) -> PendingOperation& {
    PendingOperation& added = queue.add({{.kind = OperationKind::kSave, .token = Token(token)}});
    added.checkpoint = true;
    added.bytes = checkpoint;
    return added;
  };
  const OpSeq older = save(1, "older").seq;
  const OpSeq other = save(2, "of another claim").seq;
  const OpSeq newer = save(1, "newer").seq;
  REQUIRE(queue.take_to_send(10, 100, {}).size() == 3);

  queue.send_again(older);
  CHECK(queue.take_to_send(10, 100, {}).empty());

  SECTION("if that is accepted") {
    queue.supersede_saves(queue.take_answered(newer));
    CHECK(queue.take_to_send(10, 100, {}) == std::vector{queue.find(older)});
    CHECK(queue.find(older)->bytes == "newer");
    CHECK(queue.find(other)->bytes == "of another claim");
  }
  SECTION("if that is refused too") {
    queue.send_again(newer);
    CHECK(queue.take_to_send(10, 100, {}) == std::vector{queue.find(older), queue.find(newer)});
  }
}

TEST_CASE("an inbox hands over whole batches, in order with the closures between them") {
  ClientWorld world;
  const auto home = std::make_shared<Home>(world.context().loop, false);
  std::string seen;
  const auto inbox = std::make_shared<Inbox<char>>(home, [&](std::span<char> items) {
    seen += "[" + std::string(items.begin(), items.end()) + "]";
  });
  inbox->push('a');
  CHECK(inbox->take_now());
  CHECK_FALSE(inbox->take_now());
  inbox->push('b');
  inbox->push('c');
  home->post([&] { seen += "-"; });
  inbox->push('d');
  CHECK_FALSE(inbox->take_now());
  world.run_for(1s);
  inbox->push('e');
  home->close();
  inbox->push('f');
  CHECK_FALSE(inbox->take_now());
  world.run_for(1s);
  CHECK(seen == "[a][bc]-[d]");
}

}  // namespace
}  // namespace baton::client
