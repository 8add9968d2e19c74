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

// Both kinds of record are two numbers. That of the progress may have a third, which is left out if it is 0.
struct Numbers {
  std::uint64_t first = 0;
  std::uint64_t second = 0;
  std::uint64_t third = 0;

  friend auto operator<=>(const Numbers&, const Numbers&) = default;
};

void put_numbers(const std::string& key, Numbers numbers, KvBatch& changes) {
  std::string body;
  ByteWriter out(body);
  out.varint(numbers.first);
  out.varint(numbers.second);
  if (numbers.third != 0) out.varint(numbers.third);
  changes.put(key, seal_record(key, kEntityVersion, body));
}

Result<Numbers> open_numbers(std::string_view key, std::string_view record) {
  BATON_ASSIGN_OR_RETURN(const std::string_view body,
                         open_record(key, record, kEntityVersion, "the index of a topic"));
  ByteReader in(body);
  return Numbers{in.varint(), in.varint(), in.remaining() > 0 ? in.varint() : 0};
}

Result<Numbers> get_numbers(const KvStore& store, const std::string& key) {
  BATON_ASSIGN_OR_RETURN(const std::string record, store.get(key));
  return open_numbers(key, record);
}

}  // namespace

struct EntityIndex::Scan {
  static constexpr std::size_t kEntitiesPerStep = 16'384;

  // Runs on the worker.
  void step(const KvStore& store, ShardId shard) {
    if (next.empty()) return digest->sort_some(kEntitiesPerStep);
    const std::size_t prefix = entity_key(shard, {}).size();
    const std::size_t enough = digest->size() + kEntitiesPerStep;
    const auto take = [&](std::string_view key, std::string_view record) {
      if (digest->size() == enough) {
        next = key;
        return false;
      }
      const Result<Numbers> stored = open_numbers(key, record);
      is_intact = stored.ok();
      if (stored.ok()) digest->add(key.substr(prefix), Offset(stored.value().first));
      return stored.ok();
    };
    const Status read = store.scan(std::exchange(next, {}), entity_key(shard.next(), {}), take);
    is_intact &= read.ok();
  }

  std::string next;  // empty at the end
  std::size_t entities_max = 0;
  std::function<void(Digest)> done;
  std::shared_ptr<IndexDigest> digest = std::make_shared<IndexDigest>();
  bool is_intact = true;
};

EntityIndex::EntityIndex(Worker& worker, KvStore& store, ShardId shard)
    : worker_(worker), store_(store), shard_(shard) {
  // Without this record it is built again.
  if (const Result<Numbers> stored = get_numbers(store_, entity_key(shard_, {})); stored.ok())
    queued_ = progress_ = {Offset(stored.value().first), Offset(stored.value().second),
                           Offset(stored.value().third)};
}

Result<Newest> EntityIndex::get(const std::string& entity) const {
  const Result<Numbers> stored = get_numbers(store_, entity_key(shard_, entity));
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

void EntityIndex::read_digest(std::size_t entities_max, std::function<void(Digest)> done) {
  // The key without a name has the progress.
  continue_scan(
      std::make_shared<Scan>(Scan{entity_key(shard_, {}) + '\0', entities_max, std::move(done)}));
}

void EntityIndex::continue_scan(const std::shared_ptr<Scan>& scan) {
  const auto after_step = [this, scan] {
    if (!scan->is_intact || scan->digest->size() > scan->entities_max) return scan->done(Digest());
    scan->digest->is_sorted() ? scan->done(Digest(std::move(scan->digest))) : continue_scan(scan);
  };
  worker_.run(gate_.job([this, scan] { scan->step(store_, shard_); }), gate_.on_loop(after_step));
}

void EntityIndex::add(const EventRange& range, Done done) {
  std::vector<std::pair<std::string, Numbers>> events;
  events.reserve(range.events.size());
  for (const StoredEvent& event : range.events)
    events.emplace_back(event.entity(), Numbers{event.offset.value(), event.deleted()});
  auto fill = [this, events = std::move(events)](KvBatch& changes) mutable {
    std::ranges::sort(events);  // The newest event of an entity comes last.
    for (std::size_t i = 0; i < events.size(); ++i) {
      const auto& [entity, numbers] = events[i];
      if (i + 1 == events.size() || events[i + 1].first != entity)
        put_numbers(entity_key(shard_, entity), numbers, changes);
    }
    return Status();
  };
  run(std::move(fill), {range.next, queued_.swept_to, queued_.sweep_bound}, std::move(done));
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
  run({}, {queued_.indexed_to, offset, queued_.sweep_bound}, std::move(done));
}

void EntityIndex::set_sweep_bound(Offset offset, Done done) {
  run({}, {queued_.indexed_to, queued_.swept_to, offset}, std::move(done));
}

bool EntityIndex::rebuild() {
  if (std::exchange(rebuilt_, true)) return false;
  progress_.indexed_to = Offset(1);
  run({}, {Offset(1), queued_.swept_to, queued_.sweep_bound}, [](const Status&) {});
  return true;
}

void EntityIndex::run(std::function<Status(KvBatch&)> fill, Progress next, Done done) {
  queued_ = next;
  const auto outcome = std::make_shared<Status>();
  worker_.run(gate_.job([this, outcome, next, fill = std::move(fill)] {
    KvBatch changes;
    if (fill) *outcome = fill(changes);
    put_numbers(entity_key(shard_, {}),
                {next.indexed_to.value(), next.swept_to.value(), next.sweep_bound.value()},
                changes);
    if (outcome->ok()) *outcome = store_.write(changes);
  }),
              gate_.on_loop([this, outcome, next, was_rebuilt = rebuilt_, done = std::move(done)] {
                if (outcome->ok() && was_rebuilt == rebuilt_) progress_ = next;
                done(*outcome);
              }));
}

}  // namespace baton::manager
