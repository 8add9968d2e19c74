#include "tests/recovery/log_machine.h"

#include <utility>

#include "common/storage/segments/segment_format.h"

namespace baton::recovery {
namespace {

// All alike, so that new batches lie exactly where the old ones of a recycled file do.
constexpr std::size_t kBodyBytes = 700;

}  // namespace

LogMachine::~LogMachine() {
  env().stop();
  close_store();
}

std::unique_ptr<StoreMachine> LogMachine::twin() const {
  auto twin = std::make_unique<LogMachine>(scenario_, seed() * 31 + book_.stamp + life_, plant());
  twin->book_ = book_;
  twin->copy_disk(*this);
  return twin;
}

Status LogMachine::open_store() {
  BATON_ASSIGN_OR_RETURN(data_dir_,
                         DataDir::open(*durable_env_, "/data", StoreKind::kCenter, random_));
  BATON_RETURN_IF_ERROR(open_kv_store(KvStore::Options().write_buffer_bytes, scenario_.appends));
  BatchLog::Options options;
  options.sync_mode = scenario_.sync_mode;
  options.checkpoint_bytes = 4 * kBodyBytes;
  BATON_ASSIGN_OR_RETURN(log_, BatchLog::open(loop_, worker_, *store_, random_, std::move(options),
                                              [](const StoredBatch&) { return Status(); }));
  log_->set_on_failed([this](const Status& status) { on_failed(status); });
  if (env().stopped()) return {};  // the caller handles the crash

  const Lsn last = log_->last_lsn();
  require(last >= book_.told || last == book_.tail_asked, "told batches are gone");
  require(last.value() <= book_.bodies.size(), "dropped batches are back");
  require(log_->first_lsn() == book_.front_told || log_->first_lsn() == book_.front_asked,
          "the log begins somewhere else");
  require(log_->epoch() > book_.term, "the term did not rise");
  book_.bodies.resize(last.value());
  book_.told = last;
  book_.front_told = book_.front_asked = log_->first_lsn();
  book_.tail_asked.reset();
  book_.term = log_->epoch();
  return {};
}

void LogMachine::close_store() {
  log_.reset();
  store_.reset();
  data_dir_.reset();
}

void LogMachine::append(int batches) {
  for (int i = 0; i < batches; ++i) {
    std::string& body = book_.bodies.emplace_back(std::to_string(++book_.stamp));
    body.resize(kBodyBytes, '.');
    log_->gather(1, body.size()).body += body;
    log_->close_batch();
  }
  const Lsn last = log_->last_lsn();
  log_->when_durable(last, [this, last, faults = write_faults_met()](const Status& status) {
    if (!status.ok()) return;
    check_may_acknowledge(faults);
    book_.told = last;
  });
}

void LogMachine::keep_last(std::uint64_t batches) {
  settle();
  book_.front_asked = Lsn(book_.told.value() + 1 - batches);
  log_->truncate_front(book_.front_asked, {}, [this](const Status& status) {
    if (status.ok()) book_.front_told = book_.front_asked;
  });
}

void LogMachine::drop_last(std::uint64_t batches) {
  settle();
  log_->record_term(log_->epoch().next(), {}, [this](const Status& status) {
    if (status.ok()) book_.term = log_->epoch();
  });
  settle();
  const Lsn end(book_.told.value() - batches);
  book_.tail_asked = end;
  end_unless(log_->truncate_tail(end, {}));
  book_.tail_asked.reset();
  book_.told = end;
  book_.bodies.resize(end.value());
}

void LogMachine::expect_recycled() const {
  for (const auto& [path, file] : env().disk().files()) {
    const Result<LogSegmentHeader> header = decode_log_segment_header(file->data, path);
    if (header.ok() && header.value().recycled &&
        !scan_log_segment(header.value(), file->data).batches.empty())
      return;
  }
  require(faults_met() > 0, "the script expects a recycled file");
}

std::string LogMachine::verify() {
  const Status read = log_->reader().scan(
      log_->first_lsn(), log_->last_lsn(), std::nullopt, [this](const StoredBatch& batch) {
        require(batch.body() == book_.bodies.at(batch.lsn().value() - 1),
                "batch " + std::to_string(batch.lsn().value()) + " is another one");
        return Status();
      });
  require(read.ok(), read.to_string());
  require(!log_->reader().get(log_->last_lsn().next()).ok(), "there is a batch behind the end");
  return std::to_string(log_->first_lsn().value()) + " to " + std::to_string(book_.told.value());
}

void LogMachine::go_on() {
  append(1);
  settle();
  require(book_.told.value() == book_.bodies.size(), "a batch is not durable after a while");
}

void LogMachine::check_refuses() {
  run_until_idle(loop_, worker_);
  const std::uint64_t operations = env().operations();
  const Lsn told = book_.told;
  append(1);
  run_until_idle(loop_, worker_);
  require(book_.told == told, "an append after the failure was not refused");
  log_.reset();
  require(env().operations() == operations, "something was written after the failure");
}

}  // namespace baton::recovery
