// EntityIndex: where the newest event of each entity of a topic is, in the store's LevelDB.
//
// Each copy builds it for itself, from the events of its closed stretches. So it can always be
// built again. Its jobs run on the Worker, and their callbacks come in the order of the calls.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/storage/leveldb/kv_store.h"
#include "manager/storage/topics/index_digest.h"
#include "manager/storage/topics/topic_log.h"

namespace baton::manager {

inline constexpr std::uint8_t kEntityVersion = 1;

struct Newest {
  Offset offset;  // unset if the entity has no event
  bool deleted = false;

  // Returns the offset of the entity's value, or none.
  [[nodiscard]] Offset value() const { return deleted ? Offset() : offset; }
};

class EntityIndex {
 public:
  using Done = std::function<void(const Status&)>;

  // Blocks. The referenced objects must outlive this one.
  EntityIndex(Worker& worker, KvStore& store, ShardId shard);

  // It has the events below this offset.
  [[nodiscard]] Offset indexed_to() const { return progress_.indexed_to; }
  // The log has no value that a tombstone below this offset has deleted.
  [[nodiscard]] Offset swept_to() const { return progress_.swept_to; }
  // A committed bound of the tombstones, above which no sweep has begun. Unset if that is not known.
  [[nodiscard]] Offset sweep_bound() const { return progress_.sweep_bound; }

  // Gives one for each entity. Fails with data_loss if the index is damaged.
  void find(std::vector<std::string> entities,
            std::function<void(Result<std::vector<Newest>>)> done);

  // Reads the whole index, in steps between which other jobs run. The digest has at least the events
  // below the present indexed_to(). It is null if there are over `entities_max`, or any cannot be read.
  using Digest = std::shared_ptr<const IndexDigest>;
  void read_digest(std::size_t entities_max, std::function<void(Digest)> done);

  // REQUIRES: the range begins at indexed_to(), and no other is being added.
  void add(const EventRange& range, Done done);
  // Forgets the entities whose newest event is still one of these.
  void forget(const std::vector<StoredEvent>& tombstones, Done done);
  void set_swept_to(Offset offset, Done done);
  void set_sweep_bound(Offset offset, Done done);
  // Begins again at the first offset. Returns false if it has done so before in this process.
  bool rebuild();

 private:
  struct Progress {
    Offset indexed_to{1};
    Offset swept_to{1};
    Offset sweep_bound{};
  };

  struct Scan;

  void continue_scan(const std::shared_ptr<Scan>& scan);
  [[nodiscard]] Result<Newest> get(const std::string& entity) const;
  void run(std::function<Status(KvBatch&)> fill, Progress next, Done done);

  Worker& worker_;
  KvStore& store_;
  const ShardId shard_;
  Progress progress_;  // as it is stored
  Progress queued_;    // as it is after the last job
  bool rebuilt_ = false;
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager
