// LogRig: a BatchLog on a simulated disk, with its batches in segments or as keys of the store.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "common/storage/compat/batch_key.h"
#include "common/storage/log/batch_log.h"
#include "tests/support/catch.h"
#include "tests/support/manual_loop.h"
#include "tests/unit/storage/store_rig.h"

namespace baton::testing {

class LogRig : public StoreRig {
 public:
  explicit LogRig(bool segments = false, sim::SimEnv::Options disk = {})
      : StoreRig(disk), segments(segments), worker(loop) {}
  ~LogRig() { log.reset(); }

  Status try_open_log() {
    log.reset();
    BATON_RETURN_IF_ERROR(try_open({.segments = segments}));
    recovered.clear();
    BATON_ASSIGN_OR_RETURN(
        log, BatchLog::open(loop, worker, store(), random, options, [&](const StoredBatch& batch) {
          recovered.emplace_back(batch.body());
          return Status();
        }));
    return {};
  }
  void open_log() {
    const Status opened = try_open_log();
    if (!opened.ok()) throw std::runtime_error(opened.to_string());
  }
  void end(bool power_cut) {
    env().stop();
    log.reset();
    loop.drop_everything();
    worker.drop_everything();
    power_cut ? cut_power() : kill();
  }

  Lsn add(const std::string& text, std::uint32_t records = 1) {
    const BatchLog::Gathering batch = log->gather(records, text.size());
    batch.body.append(text);
    return batch.lsn;
  }
  // Writes and syncs one batch per text.
  void add_batches(const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      add(text);
      log->close_batch();
    }
    settle();
  }
  void settle() { run_until_idle(loop, worker); }
  Result<StoredBatch> read(Lsn lsn) {
    std::optional<Result<StoredBatch>> answer;
    log->read(lsn, [&](Result<StoredBatch> batch) { answer = std::move(batch); });
    CHECK_FALSE(answer);
    settle();
    return *answer;
  }
  void change(Lsn lsn, const std::function<void(std::string&)>& edit) {
    std::string batch = store().get(batch_key(options.log, lsn)).value();
    edit(batch);
    REQUIRE(put(batch_key(options.log, lsn), batch).ok());
  }

  bool segments;
  ManualLoop loop;
  ManualWorker worker;
  Random random{1};
  BatchLog::Options options;
  std::vector<std::string> recovered;
  std::unique_ptr<BatchLog> log;
};

}  // namespace baton::testing
