// SnapshotKeeper: the folder with a log's snapshot. It writes the next one a few pages per turn of the
// loop, and keeps the old one until the log has recorded the new. Runs on the loop.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/log/replicated_log.h"
#include "common/log/snapshot_file.h"
#include "common/log/snapshot_place.h"
#include "common/storage/log/batch_reader.h"

namespace baton {

class SnapshotKeeper {
 public:
  struct Folders {
    std::string own;
    std::string replaced;  // If empty, a replaced snapshot is deleted.
  };
  using Done = std::function<void(Status)>;
  // Writes `changes`, which make the snapshot current, together with a cut of the log.
  using Cut = std::function<void(const SnapshotPlace&, KvBatch changes, Done done)>;

  // The referenced objects must outlive this one.
  SnapshotKeeper(Worker& worker, DurableEnv& env, Folders folders, SnapshotPlace place)
      : worker_(worker), env_(env), folders_(std::move(folders)), place_(place) {}

  // The current snapshot. A job that is given to the worker now still finds its file.
  [[nodiscard]] const SnapshotPlace& place() const { return place_; }
  [[nodiscard]] std::string path_of(Lsn index) const { return snapshot_path(folders_.own, index); }

  // These three block.
  // Creates the folder, and removes the unfinished or replaced snapshots that a crash has left.
  [[nodiscard]] Status tidy() const;
  // Returns no pages if there is no snapshot.
  [[nodiscard]] Result<std::vector<std::string>> read() const;
  // Learns that another file has become the current one.
  Status replace_by(const SnapshotPlace& place);

  // `log` has the entry, and must outlive this object. REQUIRES: the last call is done.
  void save(Lsn index, Term term, std::unique_ptr<SnapshotSource> source, const BatchReader& log,
            Cut cut, Done done);

 private:
  // The loop produces the pages, and only the worker accesses the file.
  struct Saving {
    SnapshotPlace place;
    std::unique_ptr<SnapshotSource> source;
    const BatchReader& log;
    Cut cut;
    Done done;
    std::unique_ptr<SnapshotFileWriter> file{};
    Status status{};  // of the last job
  };

  void run(std::function<Status()> job, void (SnapshotKeeper::*next)());
  void save_next_pages();
  Status write_if_room(const std::vector<std::string>& pages);
  void switch_to_new();
  void end_saving();
  [[nodiscard]] Status put_away(Lsn replaced) const;

  Worker& worker_;
  DurableEnv& env_;
  const Folders folders_;
  SnapshotPlace place_;
  std::unique_ptr<Saving> saving_;
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton
