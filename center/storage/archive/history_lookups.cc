#include "center/storage/archive/history_lookups.h"

#include <string>
#include <utility>
#include <vector>

namespace baton::center {

// Used by the worker while one of its jobs runs, and by the loop otherwise.
struct HistoryLookups::Lookup {
  Lookup(TaskId asked, HistoryCursor from, std::size_t limit, Lsn head, Done then)
      : task(asked), until(head), reader(asked, from, limit), done(std::move(then)) {}

  TaskId task;
  Lsn until;  // The archive's head at the time of the request. The search stops there.
  TaskHistoryReader reader;
  Done done;
  struct Source {
    Archive::Located located;
    std::string index_path;
  };
  std::vector<Source> sources;  // The segments that the next job may read.
  SegmentInfo segment;          // The segment being read.
  Lsn index_made;  // First entry of the segment whose index was last rebuilt for this lookup.
  Status status;   // The result of the last job.
  bool no_index = false;
  bool passed = false;         // The segment was read to its end.
  std::size_t reads_left = 0;  // In this job.

  void read(leveldb::Env& env) {
    reads_left = kReadsAtOnce;
    no_index = false;
    for (const auto& [located, index_path] : sources) {
      // Reset, in case the previous segment was dropped mid-read.
      if (segment.first != located.info.first) reader.pass(Lsn());
      segment = located.info;
      --reads_left;
      status = located.open ? read_open(env, located) : read_closed(env, located, index_path);
      if (!status.ok() || !passed || reader.full()) return;
      reader.pass(located.last);
      if (reads_left == 0) return;
    }
  }
  Status read_open(leveldb::Env& env, const Archive::Located& located) {
    const auto find_session = [&](const SessionId& session) -> Result<std::vector<std::uint32_t>> {
      Postings names;
      names.sessions = located.sessions;
      return names.find_session(session);
    };
    BATON_ASSIGN_OR_RETURN(
        passed, reader.read(env, located.info, located.places, find_session, reads_left));
    return Status();
  }
  Status read_closed(leveldb::Env& env, const Archive::Located& located,
                     const std::string& index_path) {
    const Result<SegmentIndex> index = SegmentIndex::open(env, index_path, located.info);
    no_index = !index.ok();
    if (no_index) return index.status();
    const Result<std::vector<std::uint32_t>> places = index.value().find_task(task);
    no_index = !places.ok();
    if (no_index) return places.status();
    const auto find_session = [&](const SessionId& id) { return index.value().find_session(id); };
    BATON_ASSIGN_OR_RETURN(
        passed, reader.read(env, located.info, places.value(), find_session, reads_left));
    return Status();
  }
};

HistoryLookups::HistoryLookups(Loop& loop, Worker& worker, leveldb::Env& env, Archive& archive)
    : loop_(loop), worker_(worker), env_(env), archive_(archive) {}

void HistoryLookups::look_up(TaskId task, std::string_view cursor, std::size_t limit, Done done) {
  const Result<HistoryCursor> from = HistoryCursor::parse(cursor);
  Status refused = from.status();
  if (refused.ok() && waiting_.size() >= kWaitingMax) {
    refused = Status(ErrorCode::kRetryLater, "too many history lookups are waiting");
  }
  if (!refused.ok()) {
    loop_.post(gate_.on_loop([done = std::move(done), refused] { done(refused); }));
    return;
  }
  waiting_.push_back(
      std::make_shared<Lookup>(task, from.value(), limit, archive_.head().index, std::move(done)));
  if (waiting_.size() == 1) loop_.post(gate_.on_loop([this] { advance(); }));
}

void HistoryLookups::advance() {
  Lookup& lookup = *waiting_.front();
  lookup.sources.clear();
  Lsn from = lookup.reader.position();
  while (!lookup.reader.full() && from <= lookup.until && lookup.sources.size() < kReadsAtOnce) {
    std::optional<Archive::Located> located = archive_.locate(from, lookup.task);
    if (!located) break;
    from = located->last.next();
    std::string index_path = archive_.indexes().path_of(located->info.first);
    lookup.sources.push_back({std::move(*located), std::move(index_path)});
  }
  if (lookup.sources.empty()) return finish(Status());
  worker_.run(gate_.job([this, running = waiting_.front()] { running->read(env_); }),
              gate_.on_loop([this] { on_read(); }));
}

void HistoryLookups::on_read() {
  const Lookup& lookup = *waiting_.front();
  // If a full archive has dropped the segment, continue with the next one.
  if (lookup.status.ok() || archive_.first_index() > lookup.segment.first) return advance();
  if (lookup.no_index && lookup.index_made != lookup.segment.first)
    return make_index(lookup.segment);
  finish(lookup.status);
}

void HistoryLookups::make_index(const SegmentInfo& segment) {
  waiting_.front()->index_made = segment.first;
  // If building the index fails, the next read reports the error.
  const Closure go_on = gate_.on_loop([this] { advance(); });
  archive_.indexes().make_now(segment, [go_on](const Status&) { go_on(); });
}

void HistoryLookups::finish(const Status& status) {
  const std::shared_ptr<Lookup> lookup = std::move(waiting_.front());
  waiting_.pop_front();
  if (!waiting_.empty()) loop_.post(gate_.on_loop([this] { advance(); }));
  // A missing file must not read as a missing task.
  if (status.code() == ErrorCode::kNotFound)
    return lookup->done(Status(ErrorCode::kDataLoss, status.message()));
  if (!status.ok()) return lookup->done(status);
  HistoryPage page = lookup->reader.take(lookup->reader.full());
  page.kept_from = archive_.first_index();
  lookup->done(std::move(page));
}

}  // namespace baton::center
