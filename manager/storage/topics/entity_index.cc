#include "manager/storage/topics/entity_index.h"

#include <algorithm>
#include <map>
#include <memory>
#include <numeric>
#include <utility>

#include "common/base/bytes.h"
#include "common/storage/files/small_record.h"
#include "manager/storage/records/payload_keys.h"

namespace baton::manager {
namespace {

// Both kinds of record are two numbers.
using NumberPair = std::pair<std::uint64_t, std::uint64_t>;

void put_pair(const std::string& key, NumberPair numbers, KvBatch& changes) {
  std::string body;
  ByteWriter out(body);
  out.varint(numbers.first);
  out.varint(numbers.second);
  changes.put(key, seal_record(key, kEntityVersion, body));
}

Result<NumberPair> get_pair(const KvStore& store, const std::string& key) {
  BATON_ASSIGN_OR_RETURN(const std::string record, store.get(key));
  BATON_ASSIGN_OR_RETURN(const std::string_view body,
                         open_record(key, record, kEntityVersion, "the index of a topic"));
  ByteReader in(body);
  return NumberPair{in.varint(), in.varint()};
}

}  // namespace

EntityIndex::EntityIndex(Worker& worker, KvStore& store, ShardId shard)
    : worker_(worker), store_(store), shard_(shard) {
  // Without this record it is built again.
  if (const Result<NumberPair> stored = get_pair(store_, entity_key(shard_, {})); stored.ok())
    queued_ = progress_ = {Offset(stored.value().first), Offset(stored.value().second)};
}

Result<Newest> EntityIndex::get(const std::string& entity) const {
  const Result<NumberPair> stored = get_pair(store_, entity_key(shard_, entity));
  if (stored.ok()) return Newest{Offset(stored.value().first), stored.value().second != 0};
  if (stored.status().code() == ErrorCode::kNotFound) return Newest();
  return stored.status();
}

void EntityIndex::find(std::vector<std::string> entities,
                       std::function<void(Result<std::vector<Newest>>)> done) {
  const auto found = std::make_shared<Result<std::vector<Newest>>>(std::vector<Newest>());
  worker_.run(gate_.job([this, found, entities = std::move(entities)] {
    // In the order of the keys, each block of a table is read once.
    std::vector<std::size_t> order(entities.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::sort(order, {}, [&](std::size_t i) { return std::string_view(entities[i]); });
    found->value().resize(entities.size());
    for (const std::size_t i : order) {
      const Result<Newest> newest = get(entities[i]);
      if (!newest.ok()) return void(*found = newest.status());
      found->value()[i] = newest.value();
    }
  }),
              gate_.on_loop([found, done = std::move(done)] { done(std::move(*found)); }));
}

void EntityIndex::add(const EventRange& range, Done done) {
  std::map<std::string, NumberPair> newest;
  for (const StoredEvent& event : range.events)
    newest[entity_key(shard_, event.entity())] = {event.offset.value(), event.deleted()};
  const auto fill = [newest = std::move(newest)](KvBatch& changes) {
    for (const auto& [key, numbers] : newest) put_pair(key, numbers, changes);
    return Status();
  };
  run(fill, {range.next, queued_.swept_to}, std::move(done));
}

void EntityIndex::forget(const std::vector<StoredEvent>& tombstones, Done done) {
  std::map<std::string, Offset> named;
  for (const StoredEvent& event : tombstones) named[event.entity()] = event.offset;
  const auto fill = [this, named = std::move(named)](KvBatch& changes) {
    for (const auto& [entity, offset] : named) {
      BATON_ASSIGN_OR_RETURN(const Newest newest, get(entity));
      if (newest.offset == offset) changes.remove(entity_key(shard_, entity));
    }
    return Status();
  };
  run(fill, queued_, std::move(done));
}

void EntityIndex::set_swept_to(Offset offset, Done done) {
  run({}, {queued_.indexed_to, offset}, std::move(done));
}

bool EntityIndex::rebuild() {
  if (std::exchange(rebuilt_, true)) return false;
  progress_.indexed_to = Offset(1);
  run({}, {Offset(1), queued_.swept_to}, [](const Status&) {});
  return true;
}

void EntityIndex::run(std::function<Status(KvBatch&)> fill, Progress next, Done done) {
  queued_ = next;
  const auto outcome = std::make_shared<Status>();
  worker_.run(gate_.job([this, outcome, next, fill = std::move(fill)] {
    KvBatch changes;
    if (fill) *outcome = fill(changes);
    put_pair(entity_key(shard_, {}), {next.indexed_to.value(), next.swept_to.value()}, changes);
    if (outcome->ok()) *outcome = store_.write(changes);
  }),
              gate_.on_loop([this, outcome, next, was_rebuilt = rebuilt_, done = std::move(done)] {
                if (outcome->ok() && was_rebuilt == rebuilt_) progress_ = next;
                done(*outcome);
              }));
}

}  // namespace baton::manager
