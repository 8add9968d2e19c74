// Claim::write_log(): how text becomes chunks, and when they are sent.
#include <map>

#include "client/consumer/log_buffer.h"
#include "common/base/log_chunk.h"
#include "tests/unit/client/consumer_rig.h"

namespace baton::client {
namespace {

// Returns the runs of a chunk, each followed by "|".
std::string runs_in(const std::string& bytes) {
  const LogChunk chunk = decode_log_chunk(bytes).value();
  std::string text;
  for (const LogRun& run : chunk.runs) text.append(run.text).append("|");
  return text;
}

TEST_CASE("writes are gathered into a chunk of whole characters, which precedes the ack") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().write_log(LogStream::kStdout, "a\xe2\x82");
  world.claim().write_log(LogStream::kStderr, "b\x1b[3");
  world.claim().write_log(LogStream::kStdout, "\xac");
  world.claim().write_log(LogStream::kStderr, "1m\xc3");
  world.claim().ack();
  std::string payload;
  CHECK(answer_operation(world.manager(), v1::OK, &payload).log_length() == 11);
  CHECK(runs_in(payload) == "a|b|€|\x1b[31m|\xc3|");
  CHECK(answer_operation(world.manager()).kind() == v1::ACK);
}

TEST_CASE("a log that the cluster refuses does not hold up its task") {
  ConsumerWorld world;
  world.start_with_task();
  world.claim().write_log(LogStream::kStdout, std::string(std::size_t{2} * kLogChunkBytesMax, 'x'));
  world.claim().ack();
  CHECK(answer_operation(world.manager(), v1::INVALID_ARGUMENT).kind() == v1::OUTPUT);
  CHECK(answer_operation(world.manager()).kind() == v1::ACK);
}

TEST_CASE("a writer with much unsent log waits, but not for a cluster that does not answer") {
  ConsumerWorld world;
  world.start_with_task();
  bool ready = false;
  world.claim().write_log(LogStream::kStdout, std::string(2 << 20, 'x'), [&] { ready = true; });
  world.manager().expect(v1::OPERATIONS);
  CHECK_FALSE(ready);
  world.run_until([&] { return ready; }, 4s);
  CHECK_FALSE(world.manager().has(v1::OPERATIONS));
}

TEST_CASE("a slow log is merged into few chunks without sending much again") {
  LogBuffer buffer;
  std::map<std::uint64_t, std::uint32_t> listed;
  std::uint64_t sent = 0;
  for (int line = 0; line < 10'000; ++line) {
    buffer.write(LogStream::kStdout, std::string(100, 'x'));
    const LogBuffer::Chunk& chunk = buffer.take();
    listed.erase(listed.lower_bound(chunk.offset), listed.end());
    listed[chunk.offset] = chunk.length;
    sent += chunk.length;
  }
  CHECK(listed.size() < 16);
  CHECK(sent < 8'000'000);
  buffer.send_all_again();
  CHECK(buffer.unsent_bytes() == 1'000'000);
}

TEST_CASE("of a log that cannot be sent, only head and tail stay in memory") {
  LogBuffer buffer;
  buffer.write(LogStream::kStdout, std::string(2 * LogBuffer::kTailBytesMin, 'x'));
  buffer.trim(1000);
  CHECK(buffer.unsent_bytes() < LogBuffer::kTailBytesMin + std::uint64_t{2} * kLogChunkBytesMax);
  CHECK(buffer.take().offset == 0);
  std::uint64_t end = 0;
  while (buffer.unsent_bytes() > 0) end = buffer.take().end();
  CHECK(end == 2 * LogBuffer::kTailBytesMin);
}

}  // namespace
}  // namespace baton::client
