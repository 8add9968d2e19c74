#include "common/storage/leveldb/log_record.h"

#include <string>

#include "common/storage/files/small_record.h"

namespace baton {
namespace {

constexpr std::uint8_t kVersion = 1;

std::string meta_key(std::uint32_t log, char kind) {
  std::string key;
  ByteWriter out(key);
  out.u8('h');
  out.be32(log);
  out.u8(static_cast<std::uint8_t>(kind));
  return key;
}

}  // namespace

void put_log_record(std::uint32_t log, char kind, std::string_view body, KvBatch& changes) {
  const std::string key = meta_key(log, kind);
  changes.put(key, seal_record(key, kVersion, body));
}

void remove_log_records(std::uint32_t log, std::string_view kinds, KvBatch& changes) {
  for (const char kind : kinds) changes.remove(meta_key(log, kind));
}

Status read_log_record(const KvStore& store, std::uint32_t log, char kind,
                       const std::function<void(ByteReader&)>& read) {
  const std::string key = meta_key(log, kind);
  const Result<std::string> record = store.get(key);
  if (record.status().code() == ErrorCode::kNotFound) return {};
  BATON_RETURN_IF_ERROR(record.status());
  const std::string what =
      "the bookkeeping record '" + std::string(1, kind) + "' of log " + std::to_string(log);
  BATON_ASSIGN_OR_RETURN(const std::string_view body,
                         open_record(key, record.value(), kVersion, what));
  ByteReader in(body);
  read(in);
  return in.at_end() ? Status() : Status(ErrorCode::kDataLoss, what + " is damaged");
}

Status for_each_log_record(const KvStore& store, std::string_view kinds,
                           const std::function<void(std::uint32_t log)>& visit) {
  return store.scan("h", "i", [&](std::string_view key, std::string_view) {
    if (key.size() == 6 && kinds.find(key.back()) != std::string_view::npos)
      visit(ByteReader(key.substr(1)).be32());
    return true;
  });
}

}  // namespace baton
