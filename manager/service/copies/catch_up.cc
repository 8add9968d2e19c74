#include "manager/service/copies/catch_up.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "manager/storage/records/payload_keys.h"

namespace baton::manager {
namespace {

constexpr Duration kPartTimeout = std::chrono::seconds(10);
constexpr int kTimeoutsToRepair = 2;  // A consumer waits for it.
constexpr Duration kFetchAgain = std::chrono::milliseconds(100);

std::size_t bytes_of_values(const StretchPart& content) {
  std::size_t bytes = 0;
  for (const std::string& value : content.values) bytes += value.size();
  return bytes;
}

void send(v1::CopyPart head, const StretchPart& content, const Reply<v1::CopyPart>& reply) {
  head.mutable_key()->Assign(content.keys.begin(), content.keys.end());
  head.set_is_last(content.is_last);
  for (const std::string& value : content.values)
    head.add_length(static_cast<std::uint32_t>(value.size()));
  const std::vector<std::string_view> values(content.values.begin(), content.values.end());
  reply(head, values);
}

}  // namespace

CatchUp::CatchUp(ServiceContext& context, CopyLinks& links, ShardCopy& copy,
                 const ShardPolicy& policy, std::function<void(const Status&)> on_failed)
    : context_(context),
      links_(links),
      copy_(copy),
      policy_(policy),
      on_failed_(std::move(on_failed)) {
  copy.log().repairer().set_fetch(
      [this](const std::vector<std::string>& keys, const std::function<void(bool)>& done) {
        std::vector<std::string> others;
        for (const Member& member : copy_.group().configuration().members) {
          if (member.id != copy_.group().self()) others.push_back(member.name);
        }
        const std::size_t count = std::min(keys.size(), kBatchItemsMax);
        fetch_records({keys.begin(), keys.begin() + static_cast<std::ptrdiff_t>(count)},
                      std::move(others), count == keys.size(), done);
      });
}

// ---- stretches ----

void CatchUp::advance() {
  if (busy_ || outdated_) return;
  const RaftGroup& group = copy_.group();
  if (!group.needs_snapshot() || from_ != group.committed().next()) {
    answer_.reset();
    after_.clear();
  }
  if (!group.needs_snapshot()) {
    if (bytes_ == 0 || !group.leader()) return;
    return context_.logger.info("caught up by transfer", {kv("shard", copy_.shard()),
                                                          kv("bytes", std::exchange(bytes_, 0))});
  }
  if (answer_) {
    const Status stored = copy_.is_settled() ? store(*answer_) : Status(ErrorCode::kRetryLater, "");
    if (stored.code() == ErrorCode::kRetryLater || busy_) return;
    fetched_to_ = group.committed();
    answer_.reset();
    if (!stored.ok()) return on_failed_(stored);
  }
  if (context_.loop.now() >= not_before_ && group.has_room()) fetch_part();
}

void CatchUp::fetch_part() {
  const RaftGroup& group = copy_.group();
  const Lsn from = group.committed().next();
  // Each copy collects for itself, so a position within a stretch means nothing at another sender.
  if (from_ != from || sender_ != group.leader_name()) after_.clear();
  from_ = from;
  sender_ = group.leader_name();
  v1::CopyFetch request;
  request.set_shard(copy_.shard().value());
  request.set_from(from.value());
  request.set_after(after_.empty() ? dedup_key(copy_.shard(), copy_.log().base().last) : after_);
  busy_ = true;
  links_.fetch(sender_, request, kPartTimeout,
               [this, watch = JobGate::Watch(gate_)](Result<CopyLinks::Answer> answer) {
                 if (!watch.open()) return;
                 busy_ = false;
                 if (!answer.ok() || answer.value().head.last() < from_.value()) {
                   not_before_ = context_.loop.now() + kFetchAgain;
                   return;
                 }
                 bytes_ +=
                     answer.value().head.ByteSizeLong() + bytes_of_values(answer.value().content);
                 answer_ = std::move(answer).value();
                 advance();
               });
}

// The sender has dropped the tombstones below `told`, and this copy may still have the values that they
// deleted. It has none if all of its log came from senders that had already swept that far.
bool CatchUp::may_lack_tombstone(const v1::CopyPart& head) {
  const Offset told(head.tombstones_from());
  const Offset end = copy_.log().next_offset();
  if (end == Offset(1))
    clean_below_ = told;
  else
    clean_below_ =
        fetched_to_ == copy_.group().committed() ? std::min(clean_below_, told) : Offset();
  // What is left of a collected stretch replaces the open one, which was never indexed.
  return head.collected() && copy_.log().stretches().end_offset() < told && clean_below_ < told;
}

Status CatchUp::store(CopyLinks::Answer& answer) {
  outdated_ = may_lack_tombstone(answer.head);
  if (outdated_) return {ErrorCode::kRetryLater, ""};
  if (answer.head.collected()) return store_collected(answer);
  const std::vector<std::string_view> batches(answer.content.values.begin(),
                                              answer.content.values.end());
  return batches.empty() ? Status() : copy_.take_batches(batches, Lsn(answer.head.last()));
}

// A part's values are stored first. advance() then calls this again with the emptied answer, and only
// then is the stretch's record taken, so that no record names a survivor that is not durable.
Status CatchUp::store_collected(CopyLinks::Answer& answer) {
  context_.backup_hold.note_caught_up_from(sender_);
  // If the sender has merged the stretch with others, there are new keys before `after_`. Start over.
  const Lsn last(answer.head.last());
  if (std::exchange(last_, last) != last && !after_.empty()) {
    after_.clear();
    return {};
  }
  std::optional<StretchRecord> record;
  if (!answer.head.stretch().empty()) {
    BATON_ASSIGN_OR_RETURN(StretchRecord sent, decode_stretch(answer.head.stretch()));
    BATON_ASSIGN_OR_RETURN(record, copy_.log().trim_to_follow(std::move(sent)));
  }
  if (answer.content.keys.empty() && !answer.content.is_last) {
    if (!record) return {};
    BATON_ASSIGN_OR_RETURN(const Configuration configuration,
                           decode_configuration(answer.head.configuration()));
    return copy_.take_collected(*std::move(record), configuration);
  }
  busy_ = true;
  if (!answer.content.keys.empty()) after_ = answer.content.keys.back();
  copy_.log().transfer().store_part(std::exchange(answer.content, {}), std::move(record),
                                    [this, watch = JobGate::Watch(gate_)](const Status& stored) {
                                      if (!watch.open()) return;
                                      busy_ = false;
                                      if (!stored.ok()) return on_failed_(stored);
                                      advance();
                                    });
  return {};
}

// ---- single records ----

void CatchUp::fetch_records(std::vector<std::string> keys, std::vector<std::string> members,
                            bool asked_all, const std::function<void(bool)>& done) {
  if (keys.empty() || members.empty()) return done(asked_all);
  v1::CopyFetch request;
  request.set_shard(copy_.shard().value());
  request.mutable_key()->Assign(keys.begin(), keys.end());
  const std::string name = std::move(members.back());
  members.pop_back();
  links_.fetch(
      name, request, kTimeoutsToRepair * copy_.group().election_timeout(),
      [=, this, watch = JobGate::Watch(gate_)](Result<CopyLinks::Answer> answer) mutable {
        if (!watch.open()) return done(false);
        if (!answer.ok()) return fetch_records(keys, members, false, done);
        StretchPart& found = answer.value().content;
        asked_all &= found.is_last && take_replaced(answer.value().head, keys);
        if (found.keys.empty()) return fetch_records(keys, members, asked_all, done);
        std::erase_if(
            keys, [&](const std::string& key) { return std::ranges::count(found.keys, key) > 0; });
        context_.logger.warn(
            "record repaired",
            {kv("shard", copy_.shard()), kv("records", found.keys.size()), kv("from", name),
             kv("hint", "another copy had the data; check this manager's disk")});
        copy_.log().transfer().store_part(
            std::move(found), std::nullopt, [=, this](const Status& stored) {
              if (!watch.open()) return done(false);
              fetch_records(keys, members, asked_all && stored.ok(), done);
            });
      });
}

bool CatchUp::take_replaced(const v1::CopyPart& head, std::vector<std::string>& keys) {
  if (copy_.log().next_offset() < Offset(head.replaced_below())) return head.replaced().empty();
  for (const std::uint64_t offset : head.replaced()) {
    if (std::erase(keys, survivor_key(copy_.shard(), Offset(offset))) > 0)
      copy_.log().repairer().note_replaced(Offset(offset));
  }
  return true;
}

// ---- for the others ----

void CatchUp::serve(const std::string& asker, const v1::CopyFetch& request,
                    Reply<v1::CopyPart> reply) {
  PayloadLog& log = copy_.log();
  if (request.key_size() > 0) {
    const std::vector<std::string> keys(request.key().begin(), request.key().end());
    v1::CopyPart head;
    policy_.describe_records(keys, head);
    return log.transfer().read_survivors(keys, [reply, head](const Result<StretchPart>& part) {
      if (!part.ok()) return reply.fail(part.status());
      send(head, part.value(), reply);
    });
  }
  const std::vector<Member>& members = copy_.group().configuration().members;
  const auto member = std::ranges::find(members, asker, &Member::name);
  const MemberId to = member == members.end() ? MemberId() : member->id;
  if (copy_.group().leads() && !copy_.group().leadership().may_send_to(to))
    return reply.fail({ErrorCode::kRetryLater, "the copy is being filled at --move-rate"});
  const Lsn from(request.from());
  // Raft cannot send a damaged batch. Its stretch has to be closed and collected first.
  if (copy_.led_term() && from > log.base().last && from < copy_.group().store().readable_from())
    copy_.close_stretch();
  log.transfer().read_part(
      from, request.after(),
      [this, to, reply, watch = JobGate::Watch(gate_)](const Result<StretchTransfer::Part>& part) {
        if (!part.ok()) return reply.fail(part.status());
        if (!watch.open()) return reply.fail({ErrorCode::kUnavailable, "the copy has left"});
        const StretchRecord& stretch = part.value().stretch;
        v1::CopyPart head;
        if (const Status now = policy_.describe_stretch(stretch, head); !now.ok())
          return reply.fail(now);
        head.set_last(stretch.last.value());
        head.set_collected(stretch.collected);
        if (part.value().content.is_last) {
          head.set_stretch(encode_stretch(stretch));
          head.set_configuration(encode_configuration(copy_.group().committed_configuration()));
        }
        if (copy_.group().leads())
          copy_.group().leadership().note_sent(to, bytes_of_values(part.value().content));
        send(std::move(head), part.value().content, reply);
      });
}

}  // namespace baton::manager
