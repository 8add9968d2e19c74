// Fetcher: takes a backup of a running cluster, through one of its managers (docs/internals/backups.md).
//
// A backup that succeeds has all that was confirmed before start(). One that fails has no manifest, and
// its files are removed. Calls and callbacks happen on the loop, and the disk is used on the Worker.
#pragma once

#include <functional>
#include <memory>

#include "proto/backup.pb.h"

#include "backup/fetch_options.h"
#include "common/net/node_context.h"

namespace baton::backup {

class Fetcher {
 public:
  // It is called once, and later. It may destroy the fetcher.
  using Done = std::function<void(const Result<v1::BackupManifest>&)>;

  // The objects in `context` must outlive the fetcher.
  static std::unique_ptr<Fetcher> start(const NodeContext& context, FetchOptions options,
                                        Done done);
  // Before `done`, this is like a crash: the files stay, and the holds lapse.
  virtual ~Fetcher() = default;

  // Ends the holds and fails with `why`, unless the manifest is being written already.
  virtual void cancel(const Status& why) = 0;
  [[nodiscard]] virtual const FetchProgress& progress() const = 0;
};

}  // namespace baton::backup
