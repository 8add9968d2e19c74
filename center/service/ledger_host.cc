#include "center/service/ledger_host.h"

#include <algorithm>
#include <utility>

#include "center/storage/command_codec.h"
#include "center/storage/entry_codec.h"
#include "center/storage/entry_level.h"
#include "center/storage/restore_items.h"
#include "center/storage/snapshot_pages.h"
#include "common/compat/needs.h"

namespace baton::center {

LedgerHost::LedgerHost(Loop& loop, Worker& worker, DurableEnv& env, Logger& logger,
                       std::shared_ptr<ReplicatedLog> log, std::unique_ptr<Archive> archive,
                       Ledger ledger, Options options, Lsn snapshot_index)
    : loop_(loop),
      logger_(logger),
      log_(std::move(log)),
      archive_(std::move(archive)),
      lookups_(std::make_unique<HistoryLookups>(loop, worker, env, *archive_)),
      feed_(
          loop, worker, env, *archive_, [this](ShardId shard) { return ledger_.manager_of(shard); },
          options.feed_bytes),
      options_(std::move(options)),
      ledger_(std::move(ledger)),
      recorder_(std::make_unique<EntryRecorder>(loop, logger, ledger_, *archive_, feed_)),
      schedule_(options_.snapshot_log_bytes),
      audited_from_(snapshot_index.next()),
      snapshot_index_(snapshot_index) {
  archive_->set_name_of([this](const SessionId& id) { return ledger_.session_name(id); });
}

Result<LedgerHost::Loaded> LedgerHost::load(ReplicatedLog::Restored restored) {
  std::uint64_t snapshot_bytes = 0;
  for (const std::string& page : restored.pages) snapshot_bytes += page.size();
  BATON_ASSIGN_OR_RETURN(RestoredCenter center, restore_center(std::move(restored)));
  return Loaded{std::move(center), snapshot_bytes};
}

Result<std::unique_ptr<LedgerHost>> LedgerHost::open(Loop& loop, Worker& worker, DurableEnv& env,
                                                     Logger& logger,
                                                     std::shared_ptr<ReplicatedLog> log,
                                                     Options options,
                                                     std::optional<Loaded> loaded) {
  if (!loaded) {
    BATON_ASSIGN_OR_RETURN(ReplicatedLog::Restored restored, log->restore());
    BATON_ASSIGN_OR_RETURN(loaded, load(std::move(restored)));
  }
  auto& [center, snapshot_bytes] = *loaded;
  const Lsn snapshot_index = center.ledger.index();
  BATON_ASSIGN_OR_RETURN(std::unique_ptr<Archive> archive,
                         Archive::open(loop, worker, env, options.archive, center.archive));
  if (snapshot_index && archive->first_index() > snapshot_index) {
    logger.warn("archive begins with a gap",
                {kv("first_entry", archive->first_index()),
                 kv("hint", "older history is missing, but no task is lost")});
  }
  std::unique_ptr<LedgerHost> host(new LedgerHost(loop, worker, env, logger, std::move(log),
                                                  std::move(archive), std::move(center.ledger),
                                                  std::move(options), snapshot_index));
  host->schedule_.wrote(snapshot_bytes);
  return host;
}

void LedgerHost::start(Events events) {
  events_ = std::move(events);
  archive_->set_on_failed([this](const Status& status) { fail(status); });
  log_->start({
      .on_entry = [this](Lsn index, Term term,
                         std::string_view entry) { apply(index, term, entry); },
      .on_leader = [this](Term term) { lead(term); },
      .on_follower =
          [this](Term) {
            marking_ = false;
            if (std::exchange(serving_, false)) events_.on_stopped();
          },
      .on_failed = [this](const Status& status) { fail(status); },
      .on_mark = [this] { on_mark(); },
  });
}

// The monotonic clock from which the ledger derives real time.
Millis LedgerHost::clock() const {
  return std::chrono::duration_cast<Millis>(loop_.now().time_since_epoch());
}

// Proposes the first entry of a term. Once it is applied, so are all earlier entries. It also
// starts a grace period in which no lease expires, so that consumers can reconnect.
void LedgerHost::lead(Term term) {
  if (failed_) return;
  // Only committed entries are archived, and a leader must have them all. New entries would take the
  // numbers of the lost ones, and the archive would notice that only at the end of a segment.
  if (const auto& segments = archive_->finished();
      !segments.empty() && segments.back().last > ledger_.index()) {
    return fail({ErrorCode::kDataLoss, "the log has lost its end: it stops at entry " +
                                           std::to_string(ledger_.index().value()) + ", but " +
                                           segments.back().path + " goes on to entry " +
                                           std::to_string(segments.back().last.value()) +
                                           "; see docs/runbooks/will-not-start.md"});
  }
  level_ = ledger_.index() ? ledger_.rules() : options_.first_level;
  const Generation wanted = std::max(options_.restored, options_.restores_to);
  const Generation begins = wanted > ledger_.generation() ? wanted : Generation();
  // Other centers, or managers that keep copies, may still run an older program. The Finalizer waits
  // for them, but a restore needs its level now.
  if (!log_->is_shared() && (ledger_.replicas() <= 1 || begins))
    level_ = std::max(level_, options_.level_min);
  if (begins && !needs::kRestore.is_met_at(level_)) {
    return fail({ErrorCode::kUnsupportedVersion,
                 "--restored needs feature level 6, and this ledger has level " +
                     std::to_string(level_number(level_)) +
                     ": add --finalize, after which older versions of Baton refuse the data"});
  }
  v1::LedgerEntry entry;
  const ClusterId cluster = ledger_.cluster() ? ledger_.cluster() : options_.cluster;
  const std::optional<Millis> away = options_.away(ledger_);
  several_ = away.has_value();
  rebooted_ = !several_ && ledger_.boot() != options_.boot;
  inherited_ = ledger_.index();
  encode_command(TermStart{term, cluster, options_.boot, clock(), loop_.wall_now(), begins, away,
                           ledger_.cluster() || options_.replicas == 1 ? 0 : options_.replicas},
                 entry.add_batch()->add_command());
  if (begins) {
    // Copied directories keep their number of copies.
    const WriteCatalog write =
        items_of_restore(ledger_, /*replicas=*/0, options_.voters_before, options_.restored_hold);
    if (!write.items.empty()) encode_command(write, entry.mutable_batch(0)->add_command());
  }
  log_->propose(encode_at_level(entry, level_, loop_.wall_now()), 1,
                [this, term](ProposalFate fate, Lsn index) {
                  if (fate != ProposalFate::kApplied || failed_) return;
                  tell_generation(index);
                  if (options_.replicas > ledger_.replicas()) {
                    logger_.warn("--replicas does nothing once the cluster is founded",
                                 {kv("hint", "run `baton center set --replicas 3`")});
                  }
                  figures_.begin_term();
                  serving_ = true;
                  logger_.info("serving", {kv("term", term), kv("index", index)});
                  events_.on_serving();
                });
}

void LedgerHost::tell_generation(Lsn index) {
  feed_.set_lineage(ledger_.lineage());
  if (!options_.restored) return;
  const LogField generation = kv("generation", ledger_.generation());
  if (ledger_.lineage().start_of(index).first == index) {
    const char* consequences =
        has_restore_hold(ledger_)
            ? "schedules and the retention of topics wait until `baton backup release`"
            : "schedules now catch up on their missed times, and topics delete the events that "
              "have expired";
    return logger_.warn("restored: all claims end and all shards are sealed",
                        {generation, kv("hint", consequences)});
  }
  logger_.warn(
      "--restored does nothing",
      {generation,
       kv("hint",
          "if this is a new restore, it needs a higher number; see docs/runbooks/restore.md")});
}

void LedgerHost::propose(v1::LedgerEntry entry, Applied done, std::uint32_t work) {
  BATON_CHECK(serving_);
  if (!marking_ && log_->is_shared() && is_snapshot_due()) {
    marking_ = true;
    log_->mark_next();
  }
  entry.set_clock_ms(static_cast<std::uint64_t>(clock().count()));
  log_->propose(encode_at_level(entry, level_, loop_.wall_now()), work,
                [this, done = std::move(done)](ProposalFate fate, Lsn index) {
                  const bool applied = fate == ProposalFate::kApplied && !failed_;
                  done(index, applied ? effects_ : nullptr);
                });
}

void LedgerHost::apply(Lsn index, Term term, std::string_view bytes) {
  if (failed_) return;
  bytes = entry_or_empty(bytes, ledger_.rules());
  Result<Entry> entry = decode_entry(index, bytes, ledger_.rules());
  if (!entry.ok()) return fail(entry.status());
  effects_ = &recorder_->apply(std::move(entry).value(), term, bytes);
  if (!serving_) recorder_->catch_up();
  schedule_.applied(effects_->transitions);
  ++entries_;
  events_.on_entry(*effects_);
  figures_.add(*effects_, loop_.now());
  if (serving_) events_.on_applied(*effects_);
  save_snapshot_if_due();
}

void LedgerHost::look_up(TaskId task, std::string_view cursor, std::size_t limit,
                         HistoryLookups::Done done) {
  recorder_->catch_up();
  // "@INDEX" names a public index. The cursors that pages return have that of the log.
  std::string from(cursor);
  if (const auto at = HistoryCursor::parse(cursor); at.ok() && cursor.starts_with('@')) {
    const auto place = ledger_.lineage().find(at.value().index.value());
    if (place) from = "@" + std::to_string(place->index.value());
  }
  lookups_->look_up(task, from, limit,
                    [this, task, done = std::move(done)](const Result<HistoryPage>& found) {
                      if (!found.ok()) return done(found);
                      HistoryPage page = found.value();
                      page.kept_from = Lsn(ledger_.lineage().publish(page.kept_from));
                      for (HistoryEvent& event : page.events) {
                        event.index = Lsn(ledger_.lineage().publish(event.index));
                        const bool of_shard = event.transition.from == TaskState::kNone &&
                                              !is_note(event.transition) && event.manager.empty();
                        if (of_shard) event.manager = ledger_.manager_of(task.shard());
                      }
                      done(page);
                    });
}

void LedgerHost::request_snapshot(Snapshotted done) {
  if (loop_.now() < no_snapshot_until_)
    return done(Status(ErrorCode::kRetryLater, "the center's disk has no room for a snapshot"));
  snapshot_requests_.push_back(std::move(done));
}

bool LedgerHost::is_snapshot_due() const {
  const bool requested = is_snapshot_requested() && ledger_.index() > snapshot_index_;
  return !saving_ && serving_ && (requested || schedule_.is_due(log_->bytes_since_snapshot())) &&
         loop_.now() >= no_snapshot_until_;
}

// A snapshot ends the archive's segment, and where segments end must be the same for all centers. So
// with others it waits for a mark in the log.
void LedgerHost::save_snapshot_if_due() {
  if (is_snapshot_due() && !log_->is_shared()) save_snapshot();
}

// A snapshot without a mark ends a segment at once, and cuts the log later, or after a crash never.
bool LedgerHost::prepare_for_newcomer() {
  if (log_->is_shared()) return true;
  if (loop_.now() < no_snapshot_until_) return !archive_->has_early_end();
  if (!saving_ && archive_->has_early_end()) save_snapshot();
  return !saving_;
}

void LedgerHost::on_mark() {
  marking_ = false;
  if (failed_) return;
  if (!saving_) return save_snapshot();
  recorder_->catch_up();
  archive_->seal([](const Status&) {});
}

// The archive must be durable before the log is truncated. The snapshot captures the ledger as of
// this call, even if entries are applied while it is written.
void LedgerHost::save_snapshot() {
  recorder_->catch_up();
  schedule_.began();
  saving_ = true;
  const Lsn index = ledger_.index();
  auto source =
      std::make_shared<std::unique_ptr<SnapshotSource>>(std::make_unique<CenterSnapshotSource>(
          archive_->head(), ledger_.snapshot(),
          [this](std::size_t bytes) { schedule_.wrote(bytes); }));
  std::vector<PlacedShard> placed;
  if (is_snapshot_requested()) placed = ledger_.placed_shards();
  const auto tell = [requests = std::exchange(snapshot_requests_, {}),
                     shards = std::move(placed)](const Status& saved) {
    for (const Snapshotted& done : requests) saved.ok() ? done(shards) : done(saved);
  };
  archive_->seal([this, index, source, tell](const Status& sealed) {
    if (!sealed.ok() || failed_) return;  // Reported through on_failed.
    log_->save_snapshot(index, std::move(*source), [this, index, tell](const Status& saved) {
      tell(saved);
      if (saved.code() == ErrorCode::kRetryLater) {
        constexpr Duration kTryAgainAfter = std::chrono::minutes(1);
        saving_ = false;
        no_snapshot_until_ = loop_.now() + kTryAgainAfter;
        return logger_.warn(
            "snapshot postponed",
            {kv("reason", saved),
             kv("hint", "check this center's disk; see docs/runbooks/disk-full.md")});
      }
      if (!saved.ok()) return;  // Reported through on_failed.
      const bool was_alone = !log_->is_shared();
      saving_ = false;
      snapshot_index_ = index;
      ++snapshots_;
      archive_->snapshot_saved(index);
      logger_.info("snapshot saved", {kv("index", index), kv("archive_bytes", archive_->bytes())});
      if (was_alone) events_.on_saved_alone();
      save_snapshot_if_due();
    });
  });
}

void LedgerHost::fail(const Status& status) {
  if (std::exchange(failed_, true)) return;
  serving_ = false;
  events_.on_failed(status);
}

}  // namespace baton::center
