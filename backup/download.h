// Download: brings a list of files from one daemon into the backup, unless the Writer can reuse them.
//
// It works on a few files at once, and has one part of each in memory. Destroying it ends all that.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "backup/cluster_link.h"
#include "backup/writer.h"

namespace baton::backup {

class Download {
 public:
  using Files = google::protobuf::RepeatedPtrField<v1::BackupFile>;
  // Runs a job on the Worker, and then the closure. If the job fails, it ends the backup instead.
  using OnDisk = std::function<void(std::function<Status(Writer&)>, Closure)>;
  // All of it must outlive the download.
  struct Shared {
    Loop& loop;
    ClusterLink& link;
    const FetchOptions& options;
    FetchProgress& progress;
    OnDisk on_disk;
  };

  // `manager` is empty for the center. `done` is called once and later, with the daemon's error if there
  // is one, and may destroy the download. REQUIRES: there is a file.
  Download(const Shared& shared, std::string manager, Files files, Duration patience,
           std::function<void(const Status&)> done);

  // Returns true if a whole file has come from the daemon.
  [[nodiscard]] bool has_fetched_a_file() const { return has_fetched_a_file_; }

 private:
  void begin_next_file();
  void fetch(const v1::BackupFile& file, const v1::BackupRead& part);
  void store(const v1::BackupFile& file, Answer answer, MonoTime asked_at);
  void end_file();
  void finish(const Status& status);

  const Shared& shared_;
  const std::string manager_;
  const Files files_;
  const Duration patience_;
  std::function<void(const Status&)> done_;
  int begun_ = 0;
  int ended_ = 0;
  bool has_fetched_a_file_ = false;
  MonoTime paid_until_{};  // when the rate allows all that has come so far
  JobGate gate_;
};

}  // namespace baton::backup
