// What is saved from a damaged batch is what was written, including the options.
#include <string>
#include <string_view>

#include "manager/storage/records/task_batch.h"
#include "tests/support/catch.h"

namespace baton::manager::salvage_test {
namespace {

TEST_CASE("no flipped bit changes a task's options, and one in a payload costs only that task") {
  const ShardId shard(7);
  TaskAttributes attributes;
  attributes.queue = "mail";
  attributes.options.type = "letter";
  const std::string_view payloads[] = {"first", "second"};
  std::string batch(kBatchHeaderBytes, '\0');
  write_prologue(batch, Offset(1), WallTime{5});
  write_task_run(batch, shard, Offset(1), attributes, payloads);
  seal_batch({shard.value(), Epoch(1), Lsn(1), 0, Lsn()}, batch);

  for (std::size_t bit = 0; bit < batch.size() * 8; ++bit) {
    INFO("bit " << bit);
    std::string damaged = batch;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    const auto saved = TaskBatch::salvage(shard, damaged);
    const Result<TaskBatch::TaskRecord> second = saved->task(Offset(2));
    if (second.ok()) REQUIRE(second.value().attributes == encode_attributes(attributes));
    if (damaged.find(payloads[0]) == std::string::npos) REQUIRE(second.ok());
  }
}

}  // namespace
}  // namespace baton::manager::salvage_test
