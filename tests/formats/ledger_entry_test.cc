// Pins the formats of the ledger's log entries and archive segments. Each .txt file describes the
// bytes of its .hex file. Changing either changes a format; proto/storage.proto has the procedure.
#include <cstdlib>
#include <fstream>
#include <set>
#include <sstream>

#include <google/protobuf/text_format.h>

#include "center/storage/archive/archive_segment.h"
#include "center/storage/archive/segment_index.h"
#include "center/storage/command_codec.h"
#include "center/storage/entry_codec.h"
#include "center/storage/entry_level.h"
#include "tests/formats/hex_lines.h"
#include "tests/support/catch.h"
#include "tests/support/sim_env.h"

using namespace baton;
using namespace baton::center;

namespace {

std::string read(const std::string& name) {
  std::ifstream file(std::string(BATON_FORMATS_DIR) + "/" + name);
  REQUIRE(file.good());
  std::stringstream text;
  text << file.rdbuf();
  return text.str();
}

v1::LedgerEntry entry_in_words(const std::string& name) {
  v1::LedgerEntry wire;
  REQUIRE(google::protobuf::TextFormat::ParseFromString(read(name + ".txt"), &wire));
  return wire;
}

void check_reads_as(const std::string& bytes, const v1::LedgerEntry& wire, Rules rules) {
  const Result<Entry> entry = decode_entry(Lsn(9), bytes);
  REQUIRE(entry.status() == Status());
  CHECK(entry.value().rules == rules);
  CHECK(entry.value().clock.has_value() == wire.has_clock_ms());
  CHECK(entry.value().clock.value_or(Millis(0)) == Millis(wire.clock_ms()));
  REQUIRE(entry.value().batches.size() == static_cast<std::size_t>(wire.batch_size()));
  for (int i = 0; i < wire.batch_size(); ++i) {
    const Batch& batch = entry.value().batches[static_cast<std::size_t>(i)];
    CHECK(batch.incarnation.value() == wire.batch(i).incarnation());
    REQUIRE(batch.commands.size() == static_cast<std::size_t>(wire.batch(i).command_size()));
    for (int k = 0; k < wire.batch(i).command_size(); ++k) {
      v1::Command command;
      encode_command(batch.commands[static_cast<std::size_t>(k)], &command);
      CHECK(command.DebugString() == wire.batch(i).command(k).DebugString());
    }
  }
}

std::string segment_bytes(std::uint8_t version) {
  ChainHash before{};
  before[0] = 0xab;
  Transition claimed;
  claimed.first = TaskId(ShardId(3), Offset(70'000));
  claimed.count = 5;
  claimed.from = TaskState::kReady;
  claimed.to = TaskState::kClaimed;
  claimed.cause = Cause::kGranted;
  claimed.token = Token((std::uint64_t{1} << 52) | 99);
  claimed.session = SessionId(Uuid{0x0102030405060708, 0x1112131415161718});
  const std::vector<Transition> transitions = {claimed, claimed};
  const std::vector<SessionName> names = {{claimed.session, "worker", "A"}, {{}, "", ""}};
  const LedgerTimes times{Millis(123'456), WallTime{1'790'000'000'123}};
  std::string bytes = encode_segment_header(Lsn(41), before, version);
  const ChainHash first = append_archive_record(
      bytes, before, {Lsn(41), Term(2), times, "an entry", transitions, names}, version);
  const ChainHash second =
      append_archive_record(bytes, first, {Lsn(42), Term(3), {}, "", {}, {}}, version);
  return bytes + encode_segment_footer(Lsn(42), second);
}

// The golden bytes, after checking that today's writer still writes them.
std::string golden(const std::string& name, std::string_view written) {
  const std::string file = name + ".hex";
  if (std::getenv("BATON_REWRITE") != nullptr) {
    std::ofstream(std::string(BATON_FORMATS_DIR) + "/" + file) << to_hex_lines(written);
  }
  CHECK(read(file) == to_hex_lines(written));
  return from_hex_lines(read(file));
}

std::vector<ArchivedEntry> read_back(const std::string& bytes) {
  sim::SimEnv env;
  REQUIRE(leveldb::WriteStringToFile(&env, bytes, "/segment").ok());
  std::vector<ArchivedEntry> entries;
  const Result<SegmentInfo> info = read_segment_info(env, "/segment");
  REQUIRE(info.ok());
  REQUIRE(verify_segment(env, info.value(), [&](const ArchivedEntry& entry) {
            entries.push_back(entry);
          }).ok());
  return entries;
}

}  // namespace

TEST_CASE("the bytes of version 1 are read as the entry they were") {
  check_reads_as(from_hex_lines(read("ledger_entry_v1.hex")), entry_in_words("ledger_entry_v1"),
                 Rules::k1);
}

TEST_CASE("an entry of the ledger's log has the bytes of version 5") {
  const std::string name =
      "ledger_entry_v5_" + GENERATE(as<std::string>(), "times", "titles", "agents");
  const v1::LedgerEntry wire = entry_in_words(name);
  check_reads_as(golden(name, encode_entry(wire, Rules::k5)), wire, Rules::k5);
}

TEST_CASE("an entry of the ledger's log has the bytes of version 6") {
  const v1::LedgerEntry wire = entry_in_words("ledger_entry_v6");
  check_reads_as(golden("ledger_entry_v6", encode_entry(wire, Rules::k6)), wire, Rules::k6);
}

TEST_CASE("an entry of version 7 differs from version 6 only in its first byte") {
  const v1::LedgerEntry wire = entry_in_words("ledger_entry_v6");
  std::string bytes = from_hex_lines(read("ledger_entry_v6.hex"));
  bytes[0] = 7;
  CHECK(encode_entry(wire, Rules::k7) == bytes);
  check_reads_as(bytes, wire, Rules::k7);
}

TEST_CASE("the commands for moves and restores have the bytes of version 7") {
  const v1::LedgerEntry wire = entry_in_words("ledger_entry_v7_moves");
  check_reads_as(golden("ledger_entry_v7_moves", encode_entry(wire, Rules::k7)), wire, Rules::k7);
  CHECK_FALSE(decode_entry(Lsn(9), encode_entry(wire, Rules::k6)).ok());
}

TEST_CASE("an entry of version 8 differs from version 7 only in its first byte") {
  const v1::LedgerEntry wire = entry_in_words("ledger_entry_v7_moves");
  std::string bytes = from_hex_lines(read("ledger_entry_v7_moves.hex"));
  bytes[0] = 8;
  CHECK(encode_entry(wire, Rules::k8) == bytes);
  check_reads_as(bytes, wire, Rules::k8);
}

TEST_CASE("the commands that take grants back and end notices have the bytes of version 8") {
  const char* name = GENERATE("ledger_entry_v8_grants", "ledger_entry_v8_notices");
  const v1::LedgerEntry wire = entry_in_words(name);
  check_reads_as(golden(name, encode_entry(wire, Rules::k8)), wire, Rules::k8);
  CHECK_FALSE(decode_entry(Lsn(9), encode_entry(wire, Rules::k7)).ok());
}

TEST_CASE("pieces, messages and requests to cancel have the bytes of version 8") {
  const v1::LedgerEntry wire = entry_in_words("ledger_entry_v8_workflows");
  check_reads_as(golden("ledger_entry_v8_workflows", encode_entry(wire, Rules::k8)), wire,
                 Rules::k8);
  CHECK_FALSE(decode_entry(Lsn(9), encode_entry(wire, Rules::k7)).ok());
}

TEST_CASE("the steps of polls have the bytes of version 8") {
  v1::LedgerEntry wire;
  encode_poll_steps({{300, false}, {7, true}, {300, true}, {301, false}}, wire);
  const std::string bytes = golden("ledger_entry_v8_polls", encode_entry(wire, Rules::k8));
  CHECK(decode_entry(Lsn(9), bytes).value().poll_steps ==
        PollSteps{{7, true}, {300, false}, {300, true}, {301, false}});
  CHECK_FALSE(decode_entry(Lsn(9), encode_entry(wire, Rules::k7)).ok());
}

TEST_CASE("the settings for finished and dead tasks have the bytes of version 8") {
  const v1::LedgerEntry wire = entry_in_words("ledger_entry_v8_retention");
  check_reads_as(golden("ledger_entry_v8_retention", encode_entry(wire, Rules::k8)), wire,
                 Rules::k8);
}

TEST_CASE("the grace of a renewal has the bytes of version 8, and means nothing in version 7") {
  v1::LedgerEntry wire = entry_in_words("ledger_entry_v8_grace");
  std::string bytes = golden("ledger_entry_v8_grace", encode_entry(wire, Rules::k8));
  check_reads_as(bytes, wire, Rules::k8);
  bytes[0] = 7;
  auto& renew =
      *wire.mutable_batch(0)->mutable_command(0)->mutable_operations()->mutable_operation(0);
  renew.clear_grace_ms();
  check_reads_as(bytes, wire, Rules::k7);
}

TEST_CASE("a fingerprint has the bytes of version 8, and means nothing in version 7") {
  v1::LedgerEntry wire = entry_in_words("ledger_entry_v8_failures");
  check_reads_as(golden("ledger_entry_v8_failures", encode_entry(wire, Rules::k8)), wire,
                 Rules::k8);
  wire.mutable_batch()->RemoveLast();
  std::string bytes = encode_entry(wire, Rules::k8);
  bytes[0] = 7;
  auto& nack =
      *wire.mutable_batch(0)->mutable_command(0)->mutable_operations()->mutable_operation(0);
  nack.clear_fingerprint();
  check_reads_as(bytes, wire, Rules::k7);
  nack.set_fingerprint(std::string(200, 'f'));
  CHECK(decode_entry(Lsn(9), encode_entry(wire, Rules::k8)).ok());
  nack.set_fingerprint(std::string(201, 'f'));
  CHECK_FALSE(decode_entry(Lsn(9), encode_entry(wire, Rules::k8)).ok());
}

TEST_CASE("entries of the versions 2 to 4 are refused by name") {
  const int version = GENERATE(2, 3, 4);
  std::string bytes = from_hex_lines(read("ledger_entry_v1.hex"));
  bytes[0] = static_cast<char>(version);
  CHECK(decode_entry(Lsn(9), bytes).status().to_string() ==
        "unsupported_version: ledger entry 9 has format version " + std::to_string(version) +
            ", which no release of Baton wrote");
}

TEST_CASE("a run in version 5 means the single acks that version 1 writes for it") {
  v1::LedgerEntry wire = entry_in_words("ledger_entry_v5");
  const std::string runs = golden("ledger_entry_v5", encode_at_level(wire, Rules::k5, {}));
  const std::string singles = encode_at_level(wire, Rules::k1, {});
  REQUIRE(wire.batch(0).command(0).operations().operation_size() == 5);
  check_reads_as(singles, wire, Rules::k1);
  wire.set_clock_ms(1000);  // which level 1 does not have
  check_reads_as(runs, wire, Rules::k5);
}

TEST_CASE("a count means nothing in an entry of version 1") {
  v1::LedgerEntry wire = entry_in_words("ledger_entry_v5");
  auto& run =
      *wire.mutable_batch(0)->mutable_command(0)->mutable_operations()->mutable_operation(1);
  run.set_count(GENERATE(3U, UINT32_MAX));
  const std::string bytes = encode_entry(wire, Rules::k1);
  run.clear_count();
  wire.clear_clock_ms();
  check_reads_as(bytes, wire, Rules::k1);
}

TEST_CASE("an entry of version 1 has no labels and no agents") {
  v1::LedgerEntry wire = entry_in_words("ledger_entry_v5_agents");
  auto& commands = *wire.mutable_batch(0)->mutable_command();
  commands.DeleteSubrange(3, commands.size() - 3);
  wire.mutable_batch()->DeleteSubrange(1, wire.batch_size() - 1);
  const Batch batch = decode_entry(Lsn(1), encode_entry(wire, Rules::k1)).value().batches.at(0);
  CHECK(std::get<Created>(batch.commands.at(1)).runs.at(0).options == TaskOptions());
  CHECK_FALSE(std::get<AttachSession>(batch.commands.at(2)).agent);
}

TEST_CASE("fields that an older center logged without knowing them mean nothing") {
  v1::LedgerEntry wire = entry_in_words("ledger_entry_v5_titles");
  auto& commands = *wire.mutable_batch(0)->mutable_command();
  commands.DeleteSubrange(2, commands.size() - 2);
  const Batch batch = decode_entry(Lsn(1), encode_entry(wire, Rules::k1)).value().batches.at(0);
  CHECK(std::get<Created>(batch.commands.at(0)).runs.at(0).options == TaskOptions());
  CHECK_FALSE(std::get<AttachSession>(batch.commands.at(1)).bearer);
}

TEST_CASE("an entry with a command above its level, or below the level before it, is damaged") {
  const v1::LedgerEntry wire = entry_in_words("ledger_entry_v5_titles");
  CHECK(decode_entry(Lsn(9), encode_entry(wire, Rules::k1)).status().to_string() ==
        "data_loss: ledger entry 9: its feature level is too low for RENEW");
  const std::string bytes = encode_entry(wire, Rules::k5);
  CHECK(decode_entry(Lsn(9), bytes, Rules::k5).ok());
  CHECK(decode_entry(Lsn(9), bytes, Rules::k6).status().to_string() ==
        "data_loss: ledger entry 9 has a lower feature level than the one before it");
}

TEST_CASE("no command of copies or of the catalog has a meaning below level 6") {
  const v1::LedgerEntry all = entry_in_words("ledger_entry_v6");
  for (const v1::LedgerBatch& batch : all.batch()) {
    for (const v1::Command& command : batch.command()) {
      if (command.kind_case() < v1::Command::kLead) continue;
      v1::LedgerEntry wire;
      *wire.add_batch()->add_command() = command;
      const std::string what = command.has_write_catalog()   ? "users"
                               : command.has_move_position() ? "topics"
                                                             : "copies of payloads";
      CHECK_THAT(decode_entry(Lsn(9), encode_entry(wire, Rules::k5)).status().message(),
                 Catch::Contains("too low for " + what));
    }
  }
}

TEST_CASE("the golden entries have every kind of command") {
  v1::LedgerEntry wire = entry_in_words("ledger_entry_v5_times");
  wire.MergeFrom(entry_in_words("ledger_entry_v5_agents"));
  wire.MergeFrom(entry_in_words("ledger_entry_v6"));
  wire.MergeFrom(entry_in_words("ledger_entry_v7_moves"));
  wire.MergeFrom(entry_in_words("ledger_entry_v8_grants"));
  wire.MergeFrom(entry_in_words("ledger_entry_v8_notices"));
  std::set<int> kinds;
  for (const v1::LedgerBatch& batch : wire.batch()) {
    for (const v1::Command& command : batch.command()) kinds.insert(command.kind_case());
  }
  CHECK(kinds.size() ==
        static_cast<std::size_t>(v1::Command::descriptor()->oneof_decl(0)->field_count()));
}

TEST_CASE("archive segments of the versions 1 and 3 are refused by name") {
  const auto version = GENERATE(as<std::uint8_t>(), 1, 3);
  sim::SimEnv env;
  REQUIRE(leveldb::WriteStringToFile(&env, segment_bytes(version), "/segment").ok());
  const std::string refusal = "unsupported_version: /segment has format version " +
                              std::to_string(version) + ", which no release of Baton wrote";
  CHECK(read_segment_info(env, "/segment").status().to_string() == refusal);
  CHECK(read_segment_header(env, "/segment").status().to_string() == refusal);
}

TEST_CASE("a flipped bit that makes an archive segment's version 3 is damage") {
  std::string bytes = segment_bytes(2);
  bytes[4] ^= 1;
  sim::SimEnv env;
  REQUIRE(leveldb::WriteStringToFile(&env, bytes, "/segment").ok());
  CHECK(read_segment_info(env, "/segment").status().code() == ErrorCode::kDataLoss);
}

TEST_CASE("a segment of the archive has the bytes of version 2") {
  const std::vector<ArchivedEntry> entries =
      read_back(golden("ledger_entry_segment_v2", segment_bytes(2)));

  REQUIRE(entries.size() == 2);
  CHECK(entries[0].index == Lsn(41));
  CHECK(entries[0].term == Term(2));
  CHECK(entries[0].times == LedgerTimes{Millis(123'456), WallTime{1'790'000'000'123}});
  CHECK(entries[0].names.at(0).consumer == "worker");
  CHECK(entries[0].names.at(0).manager == "A");
  CHECK(entries[0].transitions.size() == 2);
}

TEST_CASE("the index of a segment has the bytes of version 1") {
  SegmentInfo segment;
  segment.first = Lsn(41);
  segment.last = Lsn(42);
  segment.bytes = 999;
  segment.after[31] = 0xcd;
  Postings postings;
  Transition wide;
  wide.first = TaskId(ShardId(9), Offset(1));
  wide.count = 5000;
  Transition run;
  run.first = TaskId(ShardId(3), Offset(70'000));
  run.count = 5;
  postings.add({run, wide}, {{SessionId(Uuid{1, 2}), "worker", "A"}}, 300);
  run.count = 1;
  postings.add({run}, {}, 500);
  IndexBuilder builder(segment, postings);
  while (!builder.step()) {
  }

  const std::string bytes = golden("ledger_entry_index_v1", builder.bytes());

  sim::SimEnv env;
  REQUIRE(leveldb::WriteStringToFile(&env, bytes, "/index").ok());
  const Result<SegmentIndex> index = SegmentIndex::open(env, "/index", segment);
  REQUIRE(index.status() == Status());
  CHECK(index.value().find_task(run.first).value() == std::vector<std::uint32_t>{300, 500});
  CHECK(index.value().find_task(TaskId(ShardId(9), Offset(4999))).value() ==
        std::vector<std::uint32_t>{300});
  CHECK(index.value().find_session(SessionId(Uuid{1, 2})).value() ==
        std::vector<std::uint32_t>{300});
}

TEST_CASE("a segment of version 4 has facts for the feed") {
  const std::vector<Transition> transitions(3);
  const EventFacts facts{WallTime{1'790'000'000'456},
                         {{"mail", ""}, {"mail", "welcome"}},
                         {0, 1, 0},
                         {{Presence::Who::kConsumer, true, SessionId(Uuid{1, 2}), "worker", "A"},
                          {Presence::Who::kManager, false, {}, "", "B"}}};
  std::string bytes = encode_segment_header(Lsn(1), {}, 4);
  const ChainHash hash =
      append_archive_record(bytes, {}, {Lsn(1), Term(1), {}, "e", transitions, {}, &facts}, 4);
  bytes += encode_segment_footer(Lsn(1), hash);

  CHECK(read_back(golden("ledger_entry_segment_v4_facts", bytes)).at(0).facts == facts);
}

TEST_CASE("a segment keeps the news of agents, and whether a grant had a checkpoint") {
  std::vector<Transition> transitions(1);
  transitions[0].from_checkpoint = true;
  const Presence draining{Presence::Who::kAgent, true, SessionId(Uuid{1, 2}), "worker", "A",
                          AgentNews::kDraining};
  EventFacts facts{WallTime{1'790'000'000'456}, {{"mail", ""}}, {0}, {draining, draining}};
  facts.presence[1].news = AgentNews::kHeartbeat;
  facts.presence[1].load = {90, 40, 1, 300, false, true};
  std::string bytes = encode_segment_header(Lsn(1), {}, 4);
  const ChainHash hash =
      append_archive_record(bytes, {}, {Lsn(1), Term(1), {}, "e", transitions, {}, &facts}, 4);
  bytes += encode_segment_footer(Lsn(1), hash);

  const ArchivedEntry entry = read_back(golden("ledger_entry_segment_v4_agents", bytes)).at(0);
  CHECK(entry.facts == facts);
  CHECK(entry.transitions.at(0).from_checkpoint);
}

TEST_CASE("a segment of version 4 writes consecutive tasks and tokens once") {
  std::vector<Transition> transitions;
  for (std::uint64_t i = 1; i <= 300; ++i) {
    transitions.push_back({TaskId(ShardId(3), Offset(i)), 1, TaskState::kReady, TaskState::kClaimed,
                           Cause::kGranted, Token(70 + i), SessionId(Uuid{1, 2})});
  }
  transitions[280].from_checkpoint = true;
  transitions[299].token = Token(999);
  EventFacts facts{WallTime{1'790'000'000'456}, {{"a", ""}, {"b", ""}}, {0, 0}, {}};
  facts.label_of.resize(transitions.size(), 1);
  std::string bytes = encode_segment_header(Lsn(1), {}, 4);
  const ChainHash hash =
      append_archive_record(bytes, {}, {Lsn(1), Term(1), {}, "e", transitions, {}, &facts}, 4);
  bytes += encode_segment_footer(Lsn(1), hash);

  CHECK(bytes.size() < 500);
  const ArchivedEntry entry = read_back(golden("ledger_entry_segment_v4", bytes)).at(0);
  CHECK(entry.facts == facts);
  CHECK(std::ranges::equal(entry.transitions, transitions, same_in_archive));
}
