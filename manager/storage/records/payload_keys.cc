#include "manager/storage/records/payload_keys.h"

#include "common/base/bytes.h"
#include "common/base/check.h"

namespace baton::manager {
namespace {

constexpr std::size_t kNumberedKeyBytes = 13;

std::string key(char kind, ShardId shard, std::uint64_t number) {
  std::string key;
  ByteWriter out(key);
  out.u8(static_cast<std::uint8_t>(kind));
  out.be32(shard.value());
  out.be64(number);
  return key;
}

}  // namespace

std::string stretch_key(ShardId shard, Lsn first) { return key('s', shard, first.value()); }
std::string dedup_key(ShardId shard, Lsn first) { return key('d', shard, first.value()); }
std::string survivor_key(ShardId shard, Offset offset) { return key('v', shard, offset.value()); }
std::string result_survivors_from(ShardId shard, Lsn lsn) { return key('r', shard, lsn.value()); }

std::string entity_key(ShardId shard, std::string_view entity) {
  std::string key = "e";
  ByteWriter(key).be32(shard.value());
  return key.append(entity);
}

std::string result_survivor_key(ShardId shard, const ResultRecordId& id) {
  std::string key = result_survivors_from(shard, id.lsn);
  ByteWriter out(key);
  out.be64(id.task.value());
  out.be64(id.token.value());
  out.u8(static_cast<std::uint8_t>(id.kind));
  return key;
}

bool is_survivor_or_dedup_key(ShardId shard, std::string_view key) {
  return task_of_key(shard, key) || result_of_key(shard, key) ||
         (key.size() == kNumberedKeyBytes && key == dedup_key(shard, Lsn(number_of_key(key))));
}

std::optional<Offset> task_of_key(ShardId shard, std::string_view key) {
  if (key.size() != kNumberedKeyBytes) return std::nullopt;
  const Offset offset(number_of_key(key));
  return offset && key == survivor_key(shard, offset) ? std::optional(offset) : std::nullopt;
}

std::optional<ResultRecordId> result_of_key(ShardId shard, std::string_view key) {
  if (key.size() <= kNumberedKeyBytes) return std::nullopt;
  ByteReader in(key.substr(kNumberedKeyBytes));
  const ResultRecordId id{TaskId(in.be64()), Token(in.be64()), static_cast<RecordKind>(in.u8()),
                          Lsn(number_of_key(key))};
  return key == result_survivor_key(shard, id) ? std::optional(id) : std::nullopt;
}

std::uint64_t number_of_key(std::string_view key) {
  BATON_CHECK(key.size() >= kNumberedKeyBytes);
  return ByteReader(key.substr(5)).be64();
}

}  // namespace baton::manager
