#include "center/service/replicas/catch_up_receiver.h"

#include <algorithm>
#include <utility>

namespace baton::center {
namespace {

constexpr Duration kPauseAfterFailure = std::chrono::milliseconds(200);
constexpr Duration kPauseForRoom = std::chrono::seconds(5);

Status strange_offer() {
  return {ErrorCode::kInvalidArgument, "the leader's offer makes no sense"};
}

}  // namespace

struct CatchUpReceiver::Attempt {
  std::string sender;
  Lsn applied;  // The host's archive does not change while this stays.
  bool awaits_answer = false;
  LogPosition snapshot{};
  std::uint32_t chain = 0;
  Configuration configuration{};
  Incoming::Files files{};
  Incoming::Files wanted{};  // The last is fetched first.
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;
  std::optional<LedgerHost::Loaded> loaded{};
  bool prepared = false;
};

CatchUpReceiver::CatchUpReceiver(const NodeContext& context, DurableEnv& env,
                                 const std::string& data, Fellows& fellows, GroupLog& log,
                                 std::uint64_t seed, Events events)
    : context_(context),
      env_(env),
      data_(data),
      fellows_(fellows),
      log_(log),
      random_(seed),
      events_(std::move(events)),
      incoming_(env, data) {}

CatchUpReceiver::~CatchUpReceiver() = default;

void CatchUpReceiver::step(const LedgerHost& host) {
  if (attempt_ && host.ledger().index() != attempt_->applied)
    give_up({});  // The log has it after all.
  if (attempt_) return attempt_->prepared ? adopt(host) : void();
  channel_.reset();
  if (log_.group().needs_snapshot() && host.is_idle() && context_.loop.now() >= not_before_)
    begin(host);
}

void CatchUpReceiver::begin(const LedgerHost& host) {
  const std::string leader = log_.group().leader_name();
  const Result<Address> address = parse_center_address(fellows_.address_of(leader));
  if (!address.ok()) return;
  attempt_ = std::make_shared<Attempt>(Attempt{leader, host.ledger().index()});
  ChannelOptions options;
  options.addresses = {address.value()};
  options.role = v1::ROLE_CENTER;
  options.what = "center " + leader;
  options.dead_after =
      std::max<Duration>(options.connect_timeout, 2 * fellows_.options().election_timeout);
  ChannelEvents events;
  events.fill_hello = [this, leader](v1::Hello& hello) {
    fellows_.mesh().introduce(leader, hello);
  };
  events.on_open = [this](const v1::HelloOk&) {
    // The channel may open again when all has been fetched.
    if (attempt_ && attempt_->files.empty()) ask({});
    return Status();
  };
  events.on_frame = [this](const Frame& frame) { on_frame(frame); };
  events.on_failed = events.on_closed = [this](const Status& why) {
    if (attempt_ &&
        (attempt_->files.empty() || attempt_->awaits_answer || !attempt_->wanted.empty()))
      give_up(why);
  };
  channel_ = Channel::create(context_.loop, context_.transport, context_.logger, random_.next(),
                             std::move(options), std::move(events));
  channel_->set_outstanding(true);
  channel_->start();
}

void CatchUpReceiver::ask(const v1::CatchUp& request) {
  attempt_->awaits_answer = true;
  channel_->send(v1::CATCH_UP, channel_->next_request_id(), request);
}

void CatchUpReceiver::on_frame(const Frame& frame) {
  if (!attempt_ || !std::exchange(attempt_->awaits_answer, false)) return;
  if (frame.type == v1::ERROR) {
    v1::Error error;
    const Status parsed = parse_metadata(frame.metadata, error);
    const Status why = parsed.ok() ? from_error(error) : parsed;
    return why.code() == ErrorCode::kNotFound && !attempt_->wanted.empty() ? on_damaged(why)
                                                                           : give_up(why);
  }
  if (frame.type != v1::CATCH_UP_PART)
    return give_up({ErrorCode::kBadFrame, "the answer is not a part of a snapshot"});
  if (!attempt_->files.empty()) return on_part(frame.payload);
  v1::CatchUpPart offer;
  const Status parsed = parse_metadata(frame.metadata, offer);
  parsed.ok() ? on_offer(offer) : give_up(parsed);
}

void CatchUpReceiver::on_offer(const v1::CatchUpPart& offer) {
  Attempt& attempt = *attempt_;
  Result<Configuration> configuration = decode_configuration(offer.configuration());
  attempt.snapshot = {Term(offer.term()), Lsn(offer.index())};
  if (!configuration.ok() || offer.file().empty() ||
      snapshot_index(offer.file(0).name()) != attempt.snapshot.index)
    return give_up(strange_offer());
  attempt.chain = offer.chain();
  attempt.configuration = std::move(configuration).value();
  attempt.files.assign(offer.file().begin(), offer.file().end());
  attempt.wanted = attempt.files;
  const auto wanted = std::make_shared<Incoming::Files>();
  run(
      [this, wanted](const Attempt& own) -> Status {
        BATON_ASSIGN_OR_RETURN(*wanted, incoming_.begin(own.files));
        std::uint64_t room = env_.free_bytes(data_);
        for (const v1::CatchUpFile& file : *wanted) {
          if (file.bytes() > room)
            return {ErrorCode::kRetryLater,
                    "the disk has no room for the leader's snapshot and archive"};
          room -= file.bytes();
        }
        return {};
      },
      [this, wanted](const Status& status) {
        if (!status.ok()) return give_up(status);
        // The oldest segments are the first that the sender drops.
        attempt_->wanted.assign(wanted->rbegin(), wanted->rend());
        fetch_next();
      });
}

void CatchUpReceiver::fetch_next() {
  if (attempt_->wanted.empty()) {
    return run(
        [this,
         path = log_.snapshots().path_of(attempt_->snapshot.index)](Attempt& attempt) -> Status {
          BATON_ASSIGN_OR_RETURN(std::vector<std::string> pages,
                                 read_snapshot_file(env_, incoming_.path_of(attempt.files.front()),
                                                    attempt.snapshot.index));
          BATON_ASSIGN_OR_RETURN(attempt.loaded,
                                 LedgerHost::load({attempt.snapshot.index, std::move(pages)}));
          return incoming_.prepare(attempt.files, path);
        },
        [this](const Status& status) {
          status.ok() ? void(attempt_->prepared = true) : give_up(status);
        });
  }
  v1::CatchUp request;
  request.set_file(attempt_->wanted.back().name());
  request.set_offset(attempt_->offset);
  ask(request);
}

void CatchUpReceiver::on_part(std::string_view bytes) {
  if (bytes.empty()) return on_damaged({ErrorCode::kDataLoss, "it is cut off"});
  run(
      [this, part = std::string(bytes)](const Attempt& attempt) {
        return incoming_.add(attempt.wanted.back(), attempt.offset, part);
      },
      [this, size = bytes.size()](const Status& status) {
        if (status.code() == ErrorCode::kDataLoss) return on_damaged(status);
        if (!status.ok()) return give_up(status);
        Attempt& attempt = *attempt_;
        attempt.bytes += size;
        attempt.offset += size;
        if (attempt.offset >= attempt.wanted.back().bytes()) {
          attempt.wanted.pop_back();
          attempt.offset = 0;
        }
        fetch_next();
      });
}

// An archive has no holes, so it begins after a segment that the sender has dropped or cannot give.
void CatchUpReceiver::on_damaged(const Status& why) {
  Attempt& attempt = *attempt_;
  const std::string name = attempt.wanted.back().name();
  const auto file = std::ranges::find(attempt.files, name, &v1::CatchUpFile::name);
  if (file == attempt.files.begin()) return give_up(why);
  context_.logger.warn(
      "archive file left out",
      {kv("center", attempt.sender), kv("file", name), kv("reason", why),
       kv("hint",
          "this center will lack some history, but no task; check the other center's disk")});
  attempt.files.erase(snapshot_index(name) ? file : attempt.files.begin() + 1, file + 1);
  attempt.wanted.pop_back();
  attempt.offset = 0;
  fetch_next();
}

void CatchUpReceiver::adopt(const LedgerHost& host) {
  if (!host.is_idle()) return;
  const Status adopted = log_.adopt(attempt_->snapshot, attempt_->chain, attempt_->configuration);
  if (adopted.code() == ErrorCode::kRetryLater) return;
  if (adopted.code() == ErrorCode::kConflict) return give_up({});
  if (!adopted.ok()) return events_.on_failed(adopted);
  channel_.reset();
  events_.on_adopted();
  run([this](const Attempt& attempt) { return incoming_.finish(attempt.snapshot.index); },
      [this](const Status& status) {
        const std::shared_ptr<Attempt> attempt = std::exchange(attempt_, nullptr);
        if (!status.ok() || !attempt->loaded) return events_.on_failed(status);
        context_.logger.info("caught up by transfer",
                             {kv("from", attempt->sender), kv("index", attempt->snapshot.index),
                              kv("bytes", attempt->bytes)});
        events_.on_ready(std::move(*attempt->loaded));
      });
}

// `then` runs only if the attempt is still under way.
void CatchUpReceiver::run(std::function<Status(Attempt&)> job,
                          std::function<void(const Status&)> then) {
  const auto outcome = std::make_shared<Status>();
  context_.worker.run(
      gate_.job([attempt = attempt_, outcome, job = std::move(job)] { *outcome = job(*attempt); }),
      gate_.on_loop([this, attempt = attempt_, outcome, then = std::move(then)] {
        if (attempt == attempt_) then(*outcome);
      }));
}

void CatchUpReceiver::give_up(const Status& why) {
  if (!why.ok())
    context_.logger.warn("cannot catch up", {kv("center", attempt_->sender), kv("reason", why),
                                             kv("hint",
                                                "if this repeats, check both centers' disks and "
                                                "the network; see docs/runbooks/center-down.md")});
  not_before_ = context_.loop.now() +
                (why.code() == ErrorCode::kRetryLater ? kPauseForRoom : kPauseAfterFailure);
  // The log may save a snapshot of that index itself, which the list must not be taken for.
  run([this](const Attempt&) { return incoming_.finish(Lsn()); }, [](const Status&) {});
  attempt_.reset();
  channel_->stop({ErrorCode::kUnavailable, "the transfer has ended"});
}

}  // namespace baton::center
