// Tests of what the payload log avoids: copies, waits for the worker, and writes to LevelDB.
#include <set>
#include <string>
#include <vector>

#include "tests/support/catch.h"
#include "tests/support/payload_log_rig.h"

namespace baton::manager {
namespace {

struct CostRig : testing::PayloadLogRig {
  CostRig() {
    set_medium(testing::Medium::kSegments);
    options().stretch_bytes = 256 << 10;
    options().cache_bytes = 2 << 20;
    attributes.queue = "mail";
    attributes.producer = ProducerId(Uuid{1, 2});
    open();
  }
  static std::string payload(std::uint64_t offset, std::size_t bytes) {
    return std::to_string(offset) + std::string(bytes, '.');
  }
  // Appends batches of ten tasks, whose sequence numbers are their offsets.
  void store_batches(int batches, std::size_t bytes = 1000) {
    for (int i = 0; i < batches; ++i) {
      const std::uint64_t first = log().next_offset().value();
      std::vector<std::string> payloads;
      for (std::uint64_t at = first; at < first + 10; ++at) payloads.push_back(payload(at, bytes));
      attributes.seq = ProducerSeq(first);
      append(attributes, payloads);
      settle();
    }
  }
  // Reads one task, and returns whether the answer had to wait for the worker.
  bool waits_for(std::uint64_t offset) {
    std::string found;
    log().read({Offset(offset)}, 1, [&](LogStore::Payloads read) { found = read.at(0).value(); });
    loop().advance(Duration(0));
    const bool waited = found.empty();
    settle();
    REQUIRE(found == payload(offset, 1000));
    return waited;
  }

  TaskAttributes attributes;
};

TEST_CASE_METHOD(CostRig, "recent tasks are read without the worker, also from closed stretches") {
  store_batches(60);
  REQUIRE(log().closed_stretches(2).size() == 2);

  for (std::uint64_t offset = 1; offset <= 600; ++offset) REQUIRE_FALSE(waits_for(offset));
}

TEST_CASE_METHOD(CostRig, "the results of one old batch are read from the disk once") {
  const auto task = [this](std::uint64_t offset) { return TaskId(shard(), Offset(offset)); };
  Lsn lsn;
  for (std::uint64_t i = 1; i <= 20; ++i)
    lsn = log().append_result({task(i), Token(i), RecordKind::kResult, payload(i, 10)});
  settle();
  reopen();

  REQUIRE(read_result(task(20), Token(20), lsn).value() == payload(20, 10));
  const std::uint64_t reads = env().reads();
  REQUIRE(read_result(task(19), Token(19), lsn).value() == payload(19, 10));
  CHECK(env().reads() == reads);
}

TEST_CASE_METHOD(CostRig, "two backlogs that are drained side by side are both read ahead") {
  store_batches(300);
  reopen();

  int waits = 0;
  for (std::uint64_t offset = 1; offset <= 1500; ++offset) {
    waits += static_cast<int>(waits_for(offset)) + static_cast<int>(waits_for(1500 + offset));
  }

  CHECK(waits <= 6);
}

TEST_CASE_METHOD(CostRig, "tasks share their batch and their options, and outlive the log") {
  attributes.options.type = "resize";
  append(attributes, {"one", "two"});
  append("mail", {"plain"});
  settle();
  if (GENERATE(false, true)) reopen();

  LogStore::Tasks tasks;
  log().read_tasks({Offset(1), Offset(2), Offset(3)}, 100,
                   [&](LogStore::Tasks read) { tasks = std::move(read); });
  settle();
  close();

  const StoredTask& one = tasks.at(0).value();
  const StoredTask& two = tasks.at(1).value();
  CHECK(one.payload() == "one");
  CHECK(two.payload().data() - one.payload().data() == 3);
  CHECK(one.options().type == "resize");
  CHECK(&one.options() == &two.options());
  CHECK(&tasks.at(2).value().options() == &StoredTask::no_options());
}

TEST_CASE_METHOD(CostRig,
                 "a dedup record keeps the last window of each producer, and little more") {
  TaskAttributes quiet = attributes;
  quiet.producer = ProducerId(Uuid{3, 4});
  quiet.seq = ProducerSeq(1);
  append(quiet, {"early"});
  while (log().closed_stretches(1).empty()) store_batches(1, 50);
  const std::uint64_t end = log().next_offset().value();
  REQUIRE(end > 3 * kProducerWindow);
  reopen();

  std::set<std::uint64_t> kept;
  const auto keep = [&](const StoredRun& run) {
    for (std::uint64_t i = 0; i < run.count; ++i) kept.insert(run.first.value() + i);
  };
  REQUIRE(log().recent_runs(keep).ok());

  CHECK(kept.contains(1));
  for (std::uint64_t at = end - kProducerWindow; at < end; ++at) REQUIRE(kept.contains(at));
  CHECK(kept.size() <= kProducerWindow + 10);
}

TEST_CASE_METHOD(CostRig, "a steady cycle puts no task into LevelDB and needs no more files") {
  const auto cycle = [this] {
    for (int i = 0; i < 6; ++i) {
      store_batches(30);
      REQUIRE(keys_of_kind('b') + keys_of_kind('v') == 0);
      for (const Stretch& stretch : log().closed_stretches(9))
        REQUIRE(collect(stretch, {}, {}).ok());
    }
    return env().disk().files().size();
  };

  const std::size_t files = cycle();

  CHECK(cycle() <= files + 1);
}

}  // namespace
}  // namespace baton::manager
