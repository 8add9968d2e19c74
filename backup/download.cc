#include "backup/download.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

namespace baton::backup {
namespace {

// One each for the manager's disk, the network and this disk.
constexpr int kFilesAtOnce = 3;

}  // namespace

Download::Download(const Shared& shared, std::string manager, Files files, Duration patience,
                   std::function<void(const Status&)> done)
    : shared_(shared),
      manager_(std::move(manager)),
      files_(std::move(files)),
      patience_(patience),
      done_(std::move(done)) {
  // The center's parts share a connection with grants, so it sends one at a time.
  for (int i = 0; i < (manager_.empty() ? 1 : kFilesAtOnce); ++i) begin_next_file();
}

void Download::begin_next_file() {
  if (begun_ == files_.size()) return;
  const v1::BackupFile& file = files_[begun_++];
  const auto reused = std::make_shared<std::optional<std::uint64_t>>();
  const auto reuse_or_create = [file, reused](Writer& writer) -> Status {
    BATON_ASSIGN_OR_RETURN(*reused, writer.reuse(file));
    return reused->has_value() ? Status() : writer.create(file);
  };
  shared_.on_disk(reuse_or_create, gate_.on_loop([this, &file, reused] {
    shared_.progress.reused_bytes += reused->value_or(0);
    reused->has_value() ? end_file() : fetch(file, {});
  }));
}

void Download::fetch(const v1::BackupFile& file, const v1::BackupRead& part) {
  v1::BackupRequest request;
  *request.mutable_read() = part;
  *request.mutable_read()->mutable_file() = file;
  shared_.link.ask(manager_, std::move(request), patience_,
                   [this, &file, asked_at = shared_.loop.now(),
                    watch = JobGate::Watch(gate_)](Result<Answer>& answer) {
                     if (!watch.open()) return;
                     answer.ok() ? store(file, std::move(answer).value(), asked_at)
                                 : finish(answer.status());
                   });
}

void Download::store(const v1::BackupFile& file, Answer answer, MonoTime asked_at) {
  shared_.progress.fetched_bytes += answer.bytes.size();
  if (const std::uint64_t rate = shared_.options.rate; rate > 0) {
    const std::chrono::duration<double> cost(static_cast<double>(answer.bytes.size()) /
                                             static_cast<double>(rate));
    paid_until_ = std::max(paid_until_, asked_at) + std::chrono::duration_cast<Duration>(cost);
  }
  const bool is_last = !answer.head.has_next();
  has_fetched_a_file_ |= is_last;
  const Closure go_on = gate_.on_loop([this, &file, is_last, next = answer.head.next()] {
    is_last ? end_file() : fetch(file, next);
  });
  shared_.on_disk(
      [file, is_last, bytes = std::move(answer.bytes)](Writer& writer) -> Status {
        BATON_RETURN_IF_ERROR(writer.append(file, bytes));
        return is_last ? writer.close(file) : Status();
      },
      gate_.on_loop([this, go_on, at = paid_until_] {
        at > shared_.loop.now() ? void(shared_.loop.call_at(at, go_on)) : go_on();
      }));
}

void Download::end_file() { ++ended_ == files_.size() ? finish({}) : begin_next_file(); }

void Download::finish(const Status& status) {
  gate_.close();
  std::exchange(done_, nullptr)(status);
}

}  // namespace baton::backup
