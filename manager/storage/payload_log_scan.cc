#include <algorithm>
#include <utility>

#include "manager/storage/payload_log.h"

namespace baton::manager {

// Returns a batch that is far enough for `tasks` tasks, or the last before a collected stretch.
Lsn PayloadLog::last_to_scan(const ReadPlace& place, std::size_t tasks) const {
  for (const StretchRecord& stretch : table_.from(place.start)) {
    if (stretch.collected) return Lsn(stretch.first.value() - 1);
    if (stretch.to.value() - place.offset.value() >= tasks) return stretch.last;
  }
  return durable_lsn();
}

void PayloadLog::scan(Offset from, std::size_t tasks_max,
                      std::function<void(Result<std::vector<StoredRun>>)> done) {
  using Runs = Result<std::vector<StoredRun>>;
  const auto post = [&](Runs runs) {
    loop_.post(gate_.on_loop([done = std::move(done), runs = std::move(runs)] { done(runs); }));
  };
  if (from >= durable_end() || tasks_max == 0) {
    post(std::vector<StoredRun>());
    return;
  }
  const ReadPlace place = place_of(std::max(from, Offset(1)));
  if (place.collected) {
    post(Status(ErrorCode::kConflict, "the attributes of task " +
                                          to_string(TaskId(options_.shard, place.offset)) +
                                          " were collected after being reported to the ledger"));
    return;
  }
  const auto runs = std::make_shared<Runs>(std::vector<StoredRun>());
  const Lsn last = std::min(last_to_scan(place, tasks_max), durable_lsn());
  const Offset end = last == durable_lsn() ? durable_end() : table_.find(last)->to;
  worker_.run(gate_.job([this, place, last, end, tasks_max, runs] {
    *runs = finder_.scan(place.offset, place.start, last, end, tasks_max);
  }),
              gate_.on_loop([this, from, tasks_max, runs, asked_at = collected_so_far_,
                             done = std::move(done)] {
                const bool whole =
                    runs->ok() && (runs->value().empty() || !runs->value().front().unreadable);
                // A stopped store cannot distinguish damage from a collection.
                const Status stopped = store_.failure();
                if (whole) {
                  done(std::move(*runs));
                } else if (!stopped.ok()) {
                  done(stopped);
                } else if (asked_at != collected_so_far_) {
                  // A collection may have removed the batches meanwhile, so retry.
                  scan(from, tasks_max, done);
                } else if (is_copy_ && runs->ok()) {
                  repairer_.scan(runs->value().front(), done);
                } else {
                  done(std::move(*runs));
                }
              }));
}

void PayloadLog::scan_collected(Offset from, Offset to,
                                std::function<void(Result<std::vector<StoredRun>>)> done) {
  const auto runs = std::make_shared<Result<std::vector<StoredRun>>>(std::vector<StoredRun>());
  worker_.run(gate_.job([this, from, to, runs] { *runs = finder_.scan_survivors(from, to); }),
              gate_.on_loop([runs, done = std::move(done)] { done(std::move(*runs)); }));
}

}  // namespace baton::manager
